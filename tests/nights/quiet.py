"""Ordinary work, which must send no alert."""

import time

from hosts import Failure, retry
from outside import Visitor, get, note
from swarm import started

RELEASES = 50


def check_release(swarm, release):
    pages = [get(host.address) for host in swarm.hosts for _ in range(2)]
    replicas = swarm.hosts[0].call("service", "ls", "--format", "{{.Replicas}}")
    nodes = swarm.hosts[0].call("node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}").splitlines()
    if set(pages) != {(200, str(release))} or replicas != "2/2" or set(nodes) != {"Ready Leader", "Ready Reachable"}:
        raise Failure(f"release {release} has not settled: {pages}, {replicas}, {nodes}")


def quiet(options, result):
    with started(3, "site", ["python"], options) as swarm:
        swarm.up(release=0)
        retry(lambda: check_release(swarm, 0))
        visitor = Visitor(swarm.hosts)
        for release in range(1, RELEASES + 1):
            note(f"release {release}")
            swarm.up(release=release)
            retry(lambda: check_release(swarm, release))
        busy = next(host for host in swarm.hosts if host.call("ps", "--quiet"))
        note(f"draining {busy.name}")
        busy.call("node", "drain", busy.name)
        time.sleep(60)
        busy.call("node", "update", "--availability", "active", busy.name)
        for host in swarm.hosts:
            host.shut_down()
            time.sleep(60)
            host.boot()
            note(f"{host.name} has booted")
            retry(lambda: check_release(swarm, RELEASES))
        time.sleep(90)
        result["failed_requests"] = visitor.failures
        if swarm.receiver.alerts:
            raise Failure(f"alerts were sent: {', '.join(swarm.receiver.alerts)}")
