"""Turns a combination of features into a compose file and a checkout.

The service `app` has the features. `peer` is its neighbour, and `setup` runs once if `app` awaits a completion.
"""

import json

from features import MOUNTS, TMPFS, UNMOUNTED
from image import PLAIN, WITH_VOLUME

FIRST_PORT = 20000
# Long enough that a service which does not wait for another starts too early.
SLOW_START_SECONDS = 1
# Frequent only until it passes: a hundred containers share the processors.
HEALTH_CHECK = {"test": ["CMD", "/probe", "check"], "interval": "1m", "start_period": "1m", "start_interval": "500ms"}
AWAITED = {
    "started": {"peer": {"condition": "service_started"}},
    "healthy": {"peer": {"condition": "service_healthy"}},
    "completed": {"setup": {"condition": "service_completed_successfully"}},
}
# Those of the app, and those of the other services.
NETWORKS = {"default": (["default"], ["default"]), "two": (["front", "inner"], ["inner"]), "apart": (["front"], ["back"])}


class Project:
    def __init__(self, name, number, features):
        self.name = name
        self.port = FIRST_PORT + number
        self.host_name = f"{name}.test"
        self.kinds = [value for key, value in features if key == "mount"]
        self.options = {key: value for key, value in features if key != "mount"}
        mounts = [MOUNTS[kind] for kind in self.kinds]
        self.volumes = [volume.replace("NAME", name) for mount in mounts for volume in mount.volumes]
        self.places = [UNMOUNTED, *(place for mount in mounts for place in mount.places)]
        self.configuration = [file for mount in mounts for file in mount.configuration]
        self.other_files = {file: "project\n" for mount in mounts for file in mount.constant}
        self.other_files |= {file: "" for mount in mounts for file in mount.empty}

    def describe(self):
        return " ".join(["+".join(self.kinds), *(f"{option}={value}" for option, value in self.options.items())])

    def sources(self, *prefixes):
        return [volume.split(":")[0] for volume in self.volumes if ":" in volume and volume.startswith(prefixes)]

    def has_route(self, release):
        return {"none": False, "always": True, "added": release > 1}[self.options["route"]]

    def awaits_peer(self):
        return self.options["depends_on"] in ("healthy", "completed")

    def check_out(self, directory, release, wording):
        directory.mkdir(parents=True)
        write_files(directory, self.other_files)
        self.write_configuration(directory, wording)
        self.write_compose_file(directory, release)

    def write_configuration(self, directory, wording):
        write_files(directory, dict.fromkeys(self.configuration, f"{wording}\n"))

    def write_compose_file(self, directory, release):
        services = {"app": self.app(release), "peer": self.peer()}
        if self.options["depends_on"] == "completed":
            services["setup"] = self.service("set-up", SLOW_START_SECONDS) | {"depends_on": AWAITED["healthy"]}
        networks = {name: {"internal": name == "inner"} for service in services.values() for name in service["networks"]}
        volumes = {source: {} for source in self.sources("") if "/" not in source}
        # JSON is YAML, and needs no library.
        (directory / "compose.yml").write_text(json.dumps({"services": services, "networks": networks, "volumes": volumes}, indent=2))

    def service(self, *command):
        return {
            "image": PLAIN,
            "command": ["/probe", *map(str, command)],
            "networks": NETWORKS[self.options["networks"]][1],
            "stop_signal": "SIGKILL",
            "deploy": {"update_config": {"monitor": "500ms"}},
        }

    def server(self, role, is_slow):
        service = self.service(role, SLOW_START_SECONDS if is_slow else 0, self.name)
        if self.options["restart"] != "unset":
            service["restart"] = self.options["restart"]
        return service

    def peer(self):
        peer = self.server("peer", self.awaits_peer())
        if self.awaits_peer():
            peer["healthcheck"] = HEALTH_CHECK
        return peer

    def app(self, release):
        options = self.options
        app = self.server("app", options["health"] == "slow")
        app |= {"environment": {"RELEASE": str(release)}, "volumes": self.volumes, "networks": NETWORKS[options["networks"]][0]}
        if "image-volume" in self.kinds:
            app["image"] = WITH_VOLUME
        if "tmpfs" in self.kinds:
            app["tmpfs"] = [TMPFS]
        if options["health"] != "none":
            app["healthcheck"] = HEALTH_CHECK
        if options["depends_on"] != "none":
            app["depends_on"] = AWAITED[options["depends_on"]]
        if options["ports"] != "none":
            address = "127.0.0.1:" if options["ports"] == "loopback" else ""
            app["ports"] = [f"{address}{self.port}:80"]
        if self.has_route(release):
            app["x-skep"] = {"http": f"http://{self.host_name}"}
        return app


def write_files(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        # In place: a mount of a single file would not see a new one.
        (directory / name).write_text(text)
