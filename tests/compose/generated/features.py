"""What projects are made of: kinds of mounts, and the other options of a service."""

from dataclasses import dataclass

# A directory of the container that is in no mount.
UNMOUNTED = "/unmounted"
IMAGE_VOLUME = "/declared"
TMPFS = "/scratch"


@dataclass(frozen=True)
class Mount:
    # Entries of the service's `volumes`. NAME stands for the project's name.
    volumes: tuple = ()
    # The paths in the container that the probe examines. The image has content at each.
    directories: tuple = ()
    files: tuple = ()
    # Files of the checkout: those that the day edits, those that it leaves alone, and empty ones.
    configuration: tuple = ()
    constant: tuple = ()
    empty: tuple = ()

    @property
    def places(self):
        return self.directories + self.files


# Data starts empty, because a remote client does not send it. No two kinds share a path, so that any of them can be combined.
MOUNTS = {
    "named": Mount(("named:/named",), ("/named",)),
    "anonymous": Mount(("/anonymous",), ("/anonymous",)),
    "image-volume": Mount(directories=(IMAGE_VOLUME,)),
    "directory": Mount(("./data:/data",), ("/data",)),
    "sibling": Mount(("../NAME-media:/media",), ("/media",)),
    "absolute": Mount(("/srv/NAME:/absolute",), ("/absolute",)),
    "file": Mount(("./state.db:/state.db",), files=("/state.db",), empty=("state.db",)),
    "read-only": Mount(("./conf:/conf:ro",), ("/conf",), configuration=("conf/content",)),
    "config-file": Mount(("./app.conf:/etc/app.conf",), files=("/etc/app.conf",), configuration=("app.conf",)),
    "config-dir": Mount(("./conf.d:/etc/app.d",), ("/etc/app.d",), configuration=("conf.d/content",)),
    "tmpfs": Mount(directories=(TMPFS,)),
    # The volume must be filled from the image, and not from the files that it covers.
    "volume-in-bind": Mount(("./src:/src", "/src/modules"), ("/src", "/src/modules"), constant=("src/modules/content",)),
    "volume-in-read-only": Mount(
        ("./site:/site:ro", "cache:/site/cache"), ("/site", "/site/cache"),
        configuration=("site/content",), constant=("site/cache/content",),
    ),
    "bind-in-volume": Mount(("store:/store", "./uploads:/store/uploads"), ("/store", "/store/uploads")),
    "file-in-dir": Mount(
        ("./home:/home", "./settings.ini:/home/settings.ini:ro"), ("/home",), ("/home/settings.ini",), configuration=("settings.ini",)
    ),
}

OPTIONS = {
    "restart": ("unset", "no", "on-failure", "unless-stopped", "always"),
    "health": ("none", "quick", "slow"),
    "depends_on": ("none", "started", "healthy", "completed"),
    # The peer is on the default network, on the internal one of the service's two, or on none of the service's.
    "networks": ("default", "two", "apart"),
    "ports": ("none", "public", "loopback"),
    # A route that is "added" comes with the first release, when there is data already.
    "route": ("none", "always", "added"),
}
