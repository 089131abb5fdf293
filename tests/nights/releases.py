"""Counts the requests that good and bad releases cost with a plain file: no health check, and no update_config."""

import contextlib
import http.client
import itertools
import json
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from outside import note
from swarm import started

START_SECONDS = 2
REQUESTS_A_SECOND = 10
VERSIONS = {
    "good": {},
    "crashes at its start": {"WHOAMI_CRASH_AFTER_MS": "500"},
    "crashes after serving 3 s": {"WHOAMI_CRASH_AFTER_MS": str(1000 * (START_SECONDS + 3))},
    "never listens": {"WHOAMI_START_DELAY_MS": "9999999"},
    "answers 500": {"WHOAMI_FAIL_PERCENT": "100"},
}
WAYS = [("port", 1), ("port", 3), ("route", 1), ("route", 3)]


class Site:
    def __init__(self, swarm, number, way, replicas, has_volume=False):
        self.swarm, self.name = swarm, f"site{number}"
        self.port = 8000 + number if way == "port" else 80
        self.service = {"image": "skep/whoami", "healthcheck": {"disable": True}, "scale": replicas}
        self.service |= {"ports": [f"{self.port}:80"]} if way == "port" else {"x-skep": {"http": f"http://{self.name}.internal"}}
        self.service |= {"volumes": ["data:/data"]} if has_volume else {}
        self.volumes = {"data": {}} if has_volume else {}

    def up(self, variables):
        """Returns the exit code."""
        directory, host = self.swarm.project.with_name(self.name), self.swarm.hosts[0]
        directory.mkdir(exist_ok=True)
        environment = {"WHOAMI_START_DELAY_MS": str(1000 * START_SECONDS), **variables}
        file = {"services": {"web": {**self.service, "environment": environment}}, "volumes": self.volumes}
        (directory / "compose.yml").write_text(json.dumps(file))
        command = [*host.enter(directory), host.program, "up", "--quiet"]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        note(f"{self.name}: exit code {done.returncode} {done.stderr}")
        return done.returncode

    def request(self, host):
        """Returns whether it has succeeded, and its time."""
        began = time.monotonic()
        try:
            with contextlib.closing(http.client.HTTPConnection(host.address, self.port, timeout=30)) as connection:
                connection.request("GET", "/", headers={"Host": f"{self.name}.internal"})
                has_succeeded = connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            has_succeeded = False
        return has_succeeded, time.monotonic() - began

    def release(self, variables):
        """Returns the exit code, the failed requests until 5 s after the command, and the longest one."""
        is_over, requests = threading.Event(), []

        def visit(pool):
            for host in itertools.cycle(self.swarm.hosts):
                if is_over.wait(1 / REQUESTS_A_SECOND):
                    return
                requests.append(pool.submit(self.request, host))

        with ThreadPoolExecutor(64) as pool:
            visiting = pool.submit(visit, pool)
            time.sleep(2)
            code = self.up({"VERSION": "2", **variables})
            time.sleep(5)
            is_over.set()
            visiting.result()
        answers = [request.result() for request in requests]
        return code, sum(not has_succeeded for has_succeeded, _ in answers), max(seconds for _, seconds in answers)


def is_as_promised(version, way, code, failed):
    if version == "answers 500":
        # A published port carries any protocol, so nobody reads its answers.
        return way == "port" or (code != 0 and failed <= 10)
    return (code == 0) == (version == "good") and (failed == 0 or version == "crashes after serving 3 s")


def releases(options, result):
    numbers = itertools.count(1)
    with started(3, "site", [], options) as swarm, ThreadPoolExecutor(len(WAYS)) as pool:
        lines = ["| new version | " + " | ".join(f"{way}, {replicas}" for way, replicas in WAYS) + " |", "|---" * 5 + "|"]
        for version, variables in VERSIONS.items():
            sites = [Site(swarm, next(numbers), *way) for way in WAYS]
            if any(pool.map(Site.up, sites, itertools.repeat({}))):
                result["faults"].append("a first deployment has failed")
            outcomes = list(pool.map(Site.release, sites, itertools.repeat(variables)))
            lines.append(f"| {version} | " + " | ".join(f"{failed}, exit {code}" for code, failed, _ in outcomes) + " |")
            for site, (way, replicas), (code, failed, _) in zip(sites, WAYS, outcomes, strict=True):
                if not is_as_promised(version, way, code, failed):
                    result["faults"].append(f"{version}, {way}, {replicas}: {failed} failed requests, exit code {code}")
                swarm.hosts[0].call("stack", "rm", site.name)
        site = Site(swarm, next(numbers), "route", 1, has_volume=True)
        site.up({})
        code, failed, longest = site.release({})
        lines.append(f"| good, with a volume | | | {failed}, exit {code}, held for {longest:.1f} s | |")
        if code or failed or longest > START_SECONDS + 2:
            result["faults"].append(lines[-1])
        (options.logs / "table.md").write_text("\n".join(lines) + "\n")
