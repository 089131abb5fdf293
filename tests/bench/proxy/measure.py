"""Speed, memory and the cost of many routes."""

import re
import shlex
import statistics
import time

import peers
from lab import cpu_seconds, kill, resident_mib

IDLE_CONNECTIONS = 10_000
ROUTES = 10_000
# The program with its flags, and the path.
LOADS = {
    "h1-1k": ("wrk -t1 -c64 --timeout 20s -d{seconds}s", "/1k"),
    "h1-1m": ("wrk -t1 -c16 --timeout 20s -d{seconds}s", "/1m"),
    "h2-1k": ("h2load -c16 -m8 -D{seconds}", "/1k"),
    "h2-1m": ("h2load -c8 -m2 -D{seconds}", "/1m"),
    "new-resumed": ("wrk -t1 -c32 --timeout 20s -d{seconds}s -H 'Connection: close'", "/1k"),
    "new-full": ("h2load --h1 -r10 --rate-period 20ms -c{clients} -n{clients}", "/1k"),
}


def speed(lab):
    lab.task("127.0.0.1")
    running = {name: (port, peers.start(lab, name, port)) for name, port in ports(lab)}
    print_head("requests per CPU second", running)
    for load in lab.options.loads:
        print_row(load, compare(lab, load, running.values()))


def routes(lab):
    lab.task("127.0.0.1")
    print_head("requests per CPU second", ["1 route", f"{ROUTES:,} routes", "their MiB"])
    for name, port in ports(lab):
        one, many = (port, peers.start(lab, name, port)), (port + 2, peers.start(lab, name, port + 2, ROUTES))
        size = f"{resident_mib(many[1]):.1f}"
        print_row(name, [*compare(lab, "h1-1k", [one, many]), size])


def memory(lab):
    lab.task("127.0.0.1")
    print_head("resident MiB", ["idle", f"{IDLE_CONNECTIONS:,} of HTTP/1.1", f"{IDLE_CONNECTIONS:,} of HTTP/2"])
    for name, port in ports(lab):
        first, second = peers.start(lab, name, port), peers.start(lab, name, port + 2)
        sizes = [resident_mib(first), held(lab, port, first, ["--h1"]), held(lab, port + 2, second, [])]
        print_row(name, [f"{size:.1f}" for size in sizes])


def held(lab, port, pid, flags):
    """The memory with connections that have each had one request."""
    # At this rate, a connection's second request is not due before the end.
    counts = [f"-c{IDLE_CONNECTIONS}", f"-n{2 * IDLE_CONNECTIONS}", "--rps=0.005", "-r20", "--rate-period=20ms"]
    load = lab.start(["h2load", *flags, *counts, f"https://localhost:{port}/1k"])

    def all_open():
        time.sleep(1)
        return lab.output(["ss", "-Htn", "state", "established", f"sport = :{port}"]).count("\n") >= IDLE_CONNECTIONS

    lab.wait("all connections are open", all_open)
    time.sleep(5)
    size = resident_mib(pid)
    if not all_open():
        raise SystemExit(f"the proxy on port {port} has closed idle connections")
    kill(load)
    return size


def compare(lab, load, running):
    """The proxies take turns, so that other work on the machine hits them alike."""
    rounds = [[rate(lab, load, port, pid) for port, pid in running] for _ in range(lab.options.rounds)]
    return [f"{statistics.median(rates):,.0f} ({min(rates):,.0f}-{max(rates):,.0f})" for rates in zip(*rounds)]


def rate(lab, load, port, pid):
    template, path = LOADS[load]
    words = shlex.split(template.format(seconds=lab.options.seconds, clients=500 * lab.options.seconds))
    before = cpu_seconds(pid)
    output = lab.output([*words, f"https://localhost:{port}{path}"])
    used = cpu_seconds(pid) - before
    good, failed = outcome(output)
    if failed or not good:
        raise SystemExit(f"requests of {load} have failed on port {port}:\n{output}")
    return good / used


def outcome(output):
    """The numbers of good and of failed requests, from what wrk or h2load printed."""
    if found := re.search(r"(\d+) succeeded, (\d+) failed", output):
        return int(found[1]), int(found[2])
    statuses = sum(map(int, re.findall(r"Non-2xx or 3xx responses: (\d+)", output)))
    sockets = sum(map(int, re.findall(r"(?:connect|read|write|timeout) (\d+)", output)))
    found = re.search(r"(\d+) requests in", output)
    return (int(found[1]) - statuses, statuses + sockets) if found else (0, 1)


def ports(lab):
    return [(name, 9000 + 10 * index) for index, name in enumerate(lab.options.proxies)]


def print_head(title, columns):
    print()
    print_row(title, columns)
    print_row("---", ["---"] * len(columns))


def print_row(title, cells):
    print(f"| {title} | {' | '.join(cells)} |", flush=True)
