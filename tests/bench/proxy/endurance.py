"""Counts the requests that fail while tasks, routes and the proxy itself are replaced."""

import itertools
import socket
import socketserver
import ssl
import subprocess
import threading
import time
from collections import Counter

import peers
from lab import kill
from measure import outcome

PORT = 9000
SOCKET_PORT = 8081
URL = f"https://localhost:{PORT}/1k"
POSTS = 'wrk.method = "POST"\nwrk.body = string.rep("x", 300)\n'


def million(lab):
    run = Run(lab)
    body, script = lab.write("body", "x" * 300), lab.write("posts.lua", POSTS)
    wrk = ["wrk", "-t1", "-d5s", "--timeout", "20s"]
    loads = {
        "GET": [*wrk, "-c24", URL],
        "POST": [*wrk, "-c24", "-s", script, URL],
        "POST on new connections": [*wrk, "-c1", "-s", script, "-H", "Connection: close", URL],
    }
    while sum(run.good.values()) < lab.options.requests:
        running = {name: lab.start(command, stdout=subprocess.PIPE) for name, command in loads.items()}
        while any(load.poll() is None for load in running.values()):
            # h2load does not connect again after GOAWAY, so it runs between the hand-overs.
            streams = lab.start(["h2load", "-c4", "-m8", "-n4000", "-d", body, URL], stdout=subprocess.PIPE)
            while streams.poll() is None:
                run.replace_task()
            run.count("POST in HTTP/2", streams)
            run.replace_proxy()
            run.use_sockets()
        for name, load in running.items():
            run.count(name, load)
    for name in run.good:
        print(f"{name}: {run.good[name]:,} good, {run.failed[name]:,} failed")
    print(", ".join(f"{count:,} {what}" for what, count in run.changes.items()))
    if any(run.failed.values()):
        raise SystemExit(1)


class Run:
    def __init__(self, lab):
        self.lab, self.drive = lab, peers.Driver(lab, PORT, True)
        self.good, self.failed, self.changes = Counter(), Counter(), Counter()
        self.versions, self.tasks, self.sockets = itertools.count(1), {}, []
        server = lab.enter_context(EchoServer(("127.0.0.1", SOCKET_PORT), Echo))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        lab.callback(server.shutdown)
        for _ in range(3):
            self.add_task()
        self.replace_proxy()

    def table(self):
        routes = [peers.route("localhost", "web"), peers.route("localhost", "echo", "/socket", SOCKET_PORT)]
        routes.append(peers.route(f"other-{self.changes['tables']}.test", "web"))
        web = peers.pool("web", {address: version for address, (version, _) in self.tasks.items()})
        return peers.table(self.lab, routes, [web, peers.pool("echo", {"127.0.0.1": 1})])

    def add_task(self):
        version = next(self.versions)
        address = f"127.0.1.{version % 200 + 1}"
        self.tasks[address] = (version, self.lab.task(address))

    def replace_task(self):
        """The oldest task is killed as soon as it is drained."""
        self.add_task()
        oldest = next(iter(self.tasks))
        _, process = self.tasks.pop(oldest)
        if self.drive({"apply": self.table()}) or not self.drive({"drained": oldest}):
            raise SystemExit(f"the task {oldest} was not drained")
        kill(process)
        self.changes["tables"] += 1

    def replace_proxy(self):
        """Each process keeps a WebSocket until the end."""
        build = str(self.changes["proxy processes"])
        self.drive({"open": {"build": build, "threads": 2, "table": self.table()}})
        self.changes["proxy processes"] += 1
        plain = socket.create_connection(("127.0.0.1", PORT), timeout=60)
        stream = ssl.create_default_context(cafile=self.lab.chain).wrap_socket(plain, server_hostname="localhost")
        stream.sendall(b"GET /socket HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        self.failed["WebSocket messages"] += not stream.recv(4096).startswith(b"HTTP/1.1 101")
        self.sockets.append(stream)

    def use_sockets(self):
        for stream in self.sockets:
            message = b"%d\n" % time.monotonic_ns()
            stream.sendall(message)
            (self.good if stream.recv(4096) == message else self.failed)["WebSocket messages"] += 1

    def count(self, name, load):
        output = load.communicate()[0]
        good, failed = outcome(output)
        self.good[name] += good
        self.failed[name] += failed
        if failed:
            print(output)


class EchoServer(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True


class Echo(socketserver.StreamRequestHandler):
    """Agrees to the upgrade, and then sends each line back."""

    def handle(self):
        while self.rfile.readline().strip():
            pass
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        for line in self.rfile:
            self.wfile.write(line)
