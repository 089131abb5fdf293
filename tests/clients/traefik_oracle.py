"""Checks that no request that Traefik refuses passes the routes that `skep stack import` makes of the same labels.

    traefik_oracle.py SKEP TRAEFIK DIRECTORY SEED ROUNDS SITES

It runs on a manager. Each round generates a swarm with SITES sets of routers, each for hosts of its own. A stand-in for
Docker's API shows that swarm to Traefik and to the import. Then both proxies get the same requests.
"""

import base64
import collections
import hashlib
import http.client
import http.server
import json
import random
import re
import socketserver
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

SKEP, TRAEFIK, DIRECTORY = sys.argv[1:4]
SEED, ROUNDS, SITES = map(int, sys.argv[4:7])
TASK_PORT = 8000
# By scheme. Traefik's service says that they are published as 80 and 443.
TRAEFIK_PORTS, SKEP_PORTS = {"http": 8080, "https": 8443}, {"http": 80, "https": 443}
CLIENTS = ["127.1.1.1", "127.1.2.1", "127.2.0.1"]
USERS = {"ann": "one", "bob": "two"}
PREFIXES = ["/", "/a", "/a/", "/a/b", "/ab", "/a/b/", "/a-c", "/b"]
PATHS = PREFIXES + ["/x", "/a/x", "/a.php", "/abc", "/ab/x", "/a/bc", "/a/b/x", "/a-c/x", "/b/", "/b/7", "/A", "/x/old"]
SPELLINGS = [str] * 6 + [
    lambda path: "/" + path,
    lambda path: "/x/.." + path,
    lambda path: path.replace("a", "%61"),
    lambda path: path + ";x",
    lambda path: path + "%2Fx",
    lambda path: path + "?k=v",
]
# On each connection.
REQUESTS = 12


def line(user):
    return f"{user}:{{SHA}}{base64.b64encode(hashlib.sha1(USERS[user].encode()).digest()).decode()}"


MIDDLEWARES = {
    "ann": {"basicauth.users": line("ann")},
    "bob": {"basicAuth.users": line("bob"), "basicAuth.removeHeader": "true"},
    "near": {"ipallowlist.sourcerange": "127.1.1.0/24"},
    "wide": {"ipwhitelist.sourcerange": "127.1.0.0/16, 192.0.2.1"},
    "far": {"ipAllowList.sourceRange": "127.2.0.1,127.1.2.0/24"},
    "deep": {"ipallowlist.sourcerange": "127.0.0.0/8", "ipallowlist.ipstrategy.depth": "1"},
    "yes": {"forwardauth.address": f"http://localhost:{TASK_PORT}/health"},
    "no": {"forwardauth.address": f"http://localhost:{TASK_PORT}/refuse"},
    "digest": {"digestauth.users": "ann:realm:0"},
    "both": {"chain.middlewares": "wide,ann"},
    "secure": {"redirectscheme.scheme": "https"},
    "old": {"redirectregex.regex": "^(https?://.*)/old", "redirectregex.replacement": "${1}/new"},
    "strip": {"stripprefix.prefixes": "/a/"},
    "prefix": {"addprefix.prefix": "/p"},
    "zip": {"compress": "true"},
    "frame": {"headers.framedeny": "true", "headers.browserXssFilter": "true"},
    "hosts": {"headers.allowedhosts": "other.internal"},
    "small": {"buffering.maxrequestbodybytes": "2"},
    "again": {"retry.attempts": "2"},
}
FILE = """
[http.middlewares.lan.chain]
middlewares = ["inner"]
[http.middlewares.inner.ipAllowList]
sourceRange = ["127.1.1.1", "127.2.0.0/16"]
[tls.options.mtls.clientAuth]
clientAuthType = "RequireAnyClientCert"
[tls.options.modern]
minVersion = "VersionTLS12"
"""
REFERENCES = [*MIDDLEWARES, *["ann", "bob", "near@swarm", "wide", "yes", "zip", "strip", "lan@file"] * 3, "lan", "ann@docker", "twice", "of-off"]


class Swarm:
    """Services with generated labels, and Traefik's service with generated flags."""

    def __init__(self, chance, number):
        self.chance, self.hosts, self.count = chance, [], 0
        self.is_old = number % 3 == 2
        self.flags = self.static_flags(number)
        names = ["one_a", "one_b", "two_c", "one_gate", "one_off", "one_typo", "two_quiet"]
        self.labels = {name: {f"http.services.{name}.loadbalancer.server.port": str(TASK_PORT), "enable": "true"} for name in names}
        for name, options in MIDDLEWARES.items():
            self.labels["one_gate"].update({f"http.middlewares.{name}.{key}": value for key, value in options.items()})
        self.labels["one_off"].update({"enable": "false", "http.middlewares.of-off.compress": "true"})
        self.labels["one_typo"]["http.middlewares.unused.headers.framedenny"] = "true"
        del self.labels["two_quiet"]["enable"]
        self.labels["one_a"]["http.middlewares.twice.compress"] = "true"
        self.labels["two_c"]["http.middlewares.twice.retry.attempts"] = "1"
        self.sentinels = [f"{name[-1]}.r{number}.internal" for name in names[:3]]
        for name, host in zip(names, self.sentinels):
            self.add(name, {"rule": f"Host(`{host}`)", "entrypoints": "websecure", "tls": "true", "priority": "9999"})
        for site in range(SITES):
            self.add_site(f"s{site}.r{number}.internal")
        if chance.random() < 0.5:
            anywhere = "HostRegexp(`{any:.+}`)" if self.is_old else "HostRegexp(`.+`)"
            self.add("one_a", {"rule": anywhere, "entrypoints": "web", "middlewares": "secure"})
        if chance.random() < 0.5:
            self.add("two_c", {"rule": "PathPrefix(`/a/b`)", "tls": "true", "middlewares": "bob", "priority": "45"})

    def static_flags(self, number):
        flags = [
            f"--providers.swarm.endpoint=unix://{DIRECTORY}/docker.sock",
            f"--providers.file.filename={DIRECTORY}/dynamic.toml",
            "--global.checkNewVersion=false",
            "--entrypoints.web.address=:8080",
            "--entrypoints.websecure.address=:8443",
            "--entrypoints.vpn.address=:8444",
        ]
        optional = [
            "--entrypoints.websecure.http.tls=true",
            "--providers.swarm.exposedByDefault=false",
            "--entrypoints.web.http.middlewares=far@swarm",
            "--entrypoints.web.http.middlewares=zip@swarm",
            "--entrypoints.websecure.http.middlewares=wide@swarm",
            "--entrypoints.web.http.redirections.entrypoint.to=websecure",
            self.chance.choice(["--entrypoints.vpn.asDefault=true", "--entrypoints.websecure.asDefault=true"]),
        ]
        flags += [flag for flag in optional if self.chance.random() < 0.3]
        return flags + ["--core.defaultRuleSyntax=v2"] * self.is_old

    def add(self, service, settings):
        self.count += 1
        self.labels[service].update({f"http.routers.r{self.count}.{key}": value for key, value in settings.items()})

    def add_site(self, site):
        pick, roll = self.chance.choice, self.chance.random
        self.hosts.append([site] * 8 + ["www." + site, "other." + site])
        # An open router for the whole host gets whatever the import overlooks.
        if roll() < 0.8:
            tls = {"tls": "true"} if roll() < 0.85 else {}
            self.add(pick(["one_a", "two_c"]), {"rule": f"Host(`{site}`)", "entrypoints": "web,websecure", **tls})
        for _ in range(self.chance.randint(1, 3)):
            settings = {"rule": self.rule(site)}
            for key, share, values in [
                ("entrypoints", 0.6, ["websecure"] * 5 + ["web", "web", "vpn", "web,websecure", "vpn,websecure", "webSecure"]),
                ("tls", 0.8, ["true"] * 12 + ["false"]),
                ("tls.options", 0.06, ["mtls@file", "modern@file", "default", "mtls"]),
                ("priority", 0.2, ["1", "45", "45", "100", "-1"]),
                ("service", 0.1, ["one_a", "two_c@swarm", "noop@internal", "one_off", "missing"]),
            ]:
                if roll() < (0.15 if key == "tls" and settings.get("entrypoints") == "web" else share):
                    settings[key] = pick(values)
            if roll() < 0.6:
                settings["middlewares"] = ",".join(self.chance.sample(REFERENCES, pick([1, 1, 1, 2, 3])))
            self.add(pick(["one_a", "one_b", "two_c"] * 8 + ["one_off", "one_typo", "two_quiet"]), settings)

    def rule(self, site):
        pick, escaped = self.chance.choice, site.replace(".", r"\.")
        host = pick(
            [f"Host(`{site}`)"] * 12
            + [f"Host(`www.{site}`)", f"(Host(`{site.upper()}`) || host(`www.{site}`))", f"Host(`{site}`, `www.{site}`)"]
            + [f"HostRegexp(`{{name}}.{site}`)" if self.is_old else rf"HostRegexp(`^.+\.{escaped}$`)"]
            + [f"HostRegexp(`{{name:w+}}.{site}`)" if self.is_old else rf"HostRegexp(`^(www\.)?{escaped}$`)"]
        )
        return pick([host] * 2 + [f"{host} && {self.condition()}"] * 5 + [f"{host} && {self.condition()} && {self.condition()}"])

    def condition(self):
        pick = self.chance.choice
        return pick(
            [f"PathPrefix(`{pick(PREFIXES)}`)"] * 10
            + [f"Path(`{pick(PREFIXES)}`)", f"!PathPrefix(`{pick(PREFIXES)}`)", f"!Path(`{pick(PREFIXES)}`)"]
            + [f"(Path(`{pick(PREFIXES)}`) || PathPrefix(`{pick(PREFIXES)}`))", f"!(Method(`GET`) && PathPrefix(`{pick(PREFIXES)}`))"]
            + ["Method(`POST`)", "Header(`Key`, `1`)", "Headers(`Key`, `1`)", "ClientIP(`127.1.0.0/16`)", "!ClientIP(`127.1.1.1`)"]
            + ["PathPrefix(`/b/{id:[0-9]+}`)", pick(["PathRegexp(`^/ab?/`)", "PathRegexp(`x$`)", "PathRegexp(`^/a/b.*`)"])]
        )

    def services(self):
        def service(name, labels, container, **more):
            labels = {f"traefik.{key}": value for key, value in labels.items()} | {"com.docker.stack.namespace": name.split("_")[0]}
            task = {"ContainerSpec": container, "Networks": [{"Target": "net", "Aliases": ["localhost"] * (name == "one_gate")}]}
            spec = {"Name": name, "Labels": labels, "TaskTemplate": task, "UpdateConfig": {"Monitor": 1000000}, **more}
            return {"ID": name, "Spec": spec}

        whoami = {"Image": "skep/whoami", "Env": [f"WHOAMI_PORT={TASK_PORT}"], "StopGracePeriod": 1000000}
        ports = [{"TargetPort": own, "PublishedPort": outer} for own, outer in [(8080, 80), (8443, 443), (8444, 8444)]]
        traefik = service("edge_traefik", {"enable": "false"}, {"Image": "traefik:v3", "Args": self.flags}, EndpointSpec={"Ports": ports})
        return [service(name, labels, whoami) for name, labels in self.labels.items()] + [traefik]


class Server(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Api-Version", "1.44")
        self.end_headers()
        self.wfile.write(body * (self.command != "HEAD"))

    def log_message(self, *_):
        pass


class Task(Server):
    """Traefik's tasks, and its service for forward authentication."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.answer(*((404, b"") if self.path == "/refuse" else (200, b"Hostname: task")))

    do_POST = do_GET


class Docker(Server):
    swarm = None

    def do_GET(self):
        path = re.sub(r"^/v[\d.]+", "", urllib.parse.urlsplit(self.path).path)
        task = {"ID": "t", "Status": {"State": "running"}, "NetworksAttachments": [{"Network": {"ID": "net"}, "Addresses": ["127.0.0.1/8"]}]}
        answers = {"/version": {"ApiVersion": "1.44"}, "/tasks": [task], "/configs": [], "/networks": [{"Id": "net", "Name": "net"}]}
        self.answer(200, json.dumps(Docker.swarm.services() if path == "/services" else answers.get(path, {})).encode())

    do_HEAD = do_GET


class Proxy:
    """Sends requests to one proxy, and keeps the connections."""

    tls = ssl._create_unverified_context()

    def __init__(self, ports):
        self.ports, self.connections = ports, {}

    def passes(self, request):
        scheme, host, client, method, path, headers = request
        for _ in range(2):
            try:
                if (scheme, host, client) not in self.connections:
                    connection = http.client.HTTPConnection("127.0.0.1", self.ports[scheme], 30, (client, 0))
                    connection.auto_open = False
                    connection.connect()
                    if scheme == "https":
                        connection.sock = self.tls.wrap_socket(connection.sock, server_hostname=host)
                    self.connections[scheme, host, client] = connection
                connection = self.connections[scheme, host, client]
                connection.request(method, path, b"body" if method == "POST" else None, {"Host": host, **headers})
                body = connection.getresponse().read()
                # skep/whoami knows only a few paths. A refusal of forward authentication is passed on, too.
                return body.startswith((b"Hostname: ", b"nothing is at ")) and b"/refuse" not in body
            except (OSError, http.client.HTTPException):
                # Only a kept connection may have ended for a reason that has nothing to do with this request.
                if not self.connections.pop((scheme, host, client), None):
                    break
        return False


def skep(*arguments, text=None):
    done = subprocess.run([SKEP, *arguments], input=text, capture_output=True, text=True)
    assert done.returncode == 0, f"skep {arguments}: {done.stderr}"
    return done.stderr


def requests(chance, hosts):
    for scheme in ["https", "https", "https", "http"]:
        host, client = chance.choice(hosts), chance.choice(CLIENTS)
        for _ in range(REQUESTS):
            headers = {"Key": "1"} if chance.random() < 0.3 else {}
            if user := chance.choice([None, None, *USERS]):
                headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{USERS[user]}".encode()).decode()
            yield scheme, host, client, chance.choice(["GET"] * 3 + ["POST"]), chance.choice(SPELLINGS)(chance.choice(PATHS)), headers


def wait_for(ports, hosts):
    end = time.monotonic() + 60
    while not all(Proxy(ports).passes(("https", host, CLIENTS[0], "GET", "/", {})) for host in hosts):
        assert time.monotonic() < end, f"the proxy on {ports} does not serve {hosts}"
        time.sleep(0.1)


def compare(number, counts):
    chance = random.Random(SEED + number)
    swarm = Docker.swarm = Swarm(chance, SEED + number)
    traefik = subprocess.Popen([TRAEFIK, *swarm.flags], stdout=subprocess.DEVNULL, env={})
    try:
        files = f"{DIRECTORY}/round{number}"
        said = skep("stack", "import", "--from", f"unix://{DIRECTORY}/docker.sock", "--routes", "--traefik-config", f"{DIRECTORY}/dynamic.toml", files)
        assert "x-skep" not in said, said
        for stack in ["one", "two"]:
            skep("stack", "deploy", "-c", f"{files}/{stack}.yml", stack)
        wait_for(TRAEFIK_PORTS, swarm.sentinels)
        wait_for(SKEP_PORTS, swarm.sentinels)
        for hosts in swarm.hosts:
            proxies = Proxy(TRAEFIK_PORTS), Proxy(SKEP_PORTS)
            for request in requests(chance, hosts):
                outcome = tuple(proxy.passes(request) for proxy in proxies)
                counts[outcome] += 1
                if outcome == (False, True) and counts[outcome] <= 10:
                    labels = [(name, key, value) for name, own in swarm.labels.items() for key, value in own.items()]
                    routers = tuple(key[:-4] for _, key, value in labels if key.endswith(".rule") and hosts[0] in value.lower().replace("\\", ""))
                    print(f"seed {SEED + number} opens {request}", swarm.flags[6:], *(it for it in labels if it[1].startswith(routers)), sep="\n  ")
    finally:
        traefik.kill()
        traefik.wait()


def main():
    with open(f"{DIRECTORY}/dynamic.toml", "w") as file:
        file.write(FILE)
    for server in [socketserver.ThreadingUnixStreamServer(f"{DIRECTORY}/docker.sock", Docker), http.server.ThreadingHTTPServer(("127.0.0.1", TASK_PORT), Task)]:
        server.daemon_threads, server.handle_error = True, lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()
    skep("network", "create", "net")
    for user in USERS:
        skep("secret", "create", f"{user}_users", "-", text=f"{user}:{USERS[user]}")
    counts = collections.Counter()
    for number in range(ROUNDS):
        compare(number, counts)
    both, opened, closed, neither = (counts[it] for it in [(True, True), (False, True), (True, False), (False, False)])
    print(f"{both} passed both, {neither} neither, {closed} only Traefik, {opened} only Skep")
    # To deny everything would open nothing either.
    sys.exit(opened > 0 or both <= closed)


main()
