"""Finds the apps' processes, and asks the probe beside them.

It enters their namespaces itself: that is the same on every target, and far cheaper than thousands of `exec` commands.
"""

import contextlib
import http.client
import ipaddress
import re
from collections import defaultdict
from pathlib import Path

from hosts import run

APP = re.compile(r"httpd\0.*\0app-of-([\w-]+)\0")
# The server forks for each request, and only the first process stands for the container.
FIRST_IN_CONTAINER = re.compile(r"^NSpid:.*\t1$", re.MULTILINE)
HTTP_SECONDS = 2


def find_apps(hosts):
    """The process ids of each project's running apps. The cgroup tells ours from those of another run."""
    found = defaultdict(list)
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            app = APP.fullmatch((process / "cmdline").read_text(errors="replace"))
            if app and FIRST_IN_CONTAINER.search((process / "status").read_text()):
                cgroups = (process / "cgroup").read_text()
                if any(host.cgroup in cgroups for host in hosts):
                    found[app[1]].append(int(process.name))
    return found


def probe(pid, *arguments):
    output = run("nsenter", "--target", pid, "--mount", "--net", "--uts", "--root", "--wd", "/probe", *arguments)
    return dict(line.split("=", 1) for line in output.splitlines())


def look(pid, places):
    answers = probe(pid, "look", *places)
    addresses = [ipaddress.ip_address(address) for address in answers.pop("addresses").split()]
    subnets = [ipaddress.ip_network(route) for route in answers.pop("on-link routes").split()]
    on_link = addresses and all(any(address in subnet for subnet in subnets) for address in addresses)
    return answers | {"address is in an on-link subnet": "yes" if on_link else "no"}


def answers_from_outside(project, address, port):
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=HTTP_SECONDS)) as connection:
        try:
            connection.request("GET", "/", headers={"Host": project.host_name})
            body = connection.getresponse().read()
        except (OSError, http.client.HTTPException):
            return "no"
    return "yes" if body == f"app of {project.name}\n".encode() else "no"
