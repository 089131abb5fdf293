"""Where a project runs, and how each command is spelled there."""

import contextlib
import os
import subprocess
from collections.abc import Iterator

from hosts import DOCKER, Failure, Host, form_swarm, run
from images import IMAGES


class Target:
    environment = {}

    @contextlib.contextmanager
    def started(self, archives):
        with contextlib.ExitStack() as stack:
            for host in self.hosts:
                stack.enter_context(host).boot()
                for archive in archives:
                    host.call("load", "--input", archive)
            self.prepare()
            yield

    def prepare(self):
        """Runs once, when the daemons are up."""

    def call(self, directory, *arguments, seconds=150, stderr=subprocess.STDOUT):
        # `timeout` ends the whole process group, and so the client behind nsenter.
        command = ["timeout", "--verbose", seconds, *self.client(directory), *arguments]
        return run(*command, cwd=directory, env=os.environ | self.environment, stderr=stderr)

    def cut_power(self):
        for host in self.hosts:
            host.cut_power()
        for host in self.hosts:
            host.boot()

    def drains(self) -> Iterator[None]:
        """Drains each host in turn, if there are several, and yields while it is empty."""
        manager = self.hosts[0]
        for host in self.hosts if len(self.hosts) > 1 else []:
            manager.call("node", "drain", host.name)
            yield
            manager.call("node", "update", "--availability", "active", host.name)

    def diagnose(self, directory):
        for arguments in self.diagnostics(directory.name):
            try:
                yield self.call(directory, *arguments, seconds=15)
            except Failure as failure:
                yield str(failure)


class Compose(Target):
    name = "compose"
    is_oracle = True

    def __init__(self, directory, _binary):
        self.hosts = [Host(1, directory, DOCKER)]

    def client(self, directory):
        return [*self.hosts[0].enter(directory), DOCKER.with_name("docker-compose")]

    def one_off(self, _project, service):
        return ["run", "--rm", service]

    def diagnostics(self, _project):
        return [["ps", "--all"], ["logs", "--tail", "20"]]


class OneHost(Target):
    name = "one-host"
    is_oracle = False

    def __init__(self, directory, binary):
        self.hosts = [Host(1, directory, binary)]

    def prepare(self):
        form_swarm(*self.hosts)

    def client(self, directory):
        return [*self.hosts[0].enter(directory), self.hosts[0].program]

    def one_off(self, project, service):
        return ["service", "run", f"{project}_{service}"]

    def diagnostics(self, project):
        return [["stack", "ps", "--no-trunc", project], ["why", project], ["logs", "--tail", "20", project]]


class ThreeHosts(OneHost):
    """The client has a deploy token, and no host sees its files."""

    name = "three-hosts"

    def __init__(self, directory, binary):
        self.projects = directory / "projects"
        self.hosts = [Host(number, directory, binary, private=[self.projects]) for number in (1, 2, 3)]

    def prepare(self):
        super().prepare()
        # The only grants: these images come from no registry, and one project chooses its subnet.
        for project in self.projects.iterdir():
            self.hosts[0].call("stack", "allow", project.name, "--setting=ipam", *(f"--image=local/{name}" for name in IMAGES))
        self.environment = {"SKEP_TOKEN": self.hosts[0].call("token", "create", "--role", "deploy")}

    def client(self, _directory):
        return [self.hosts[0].program]


TARGETS = {target.name: target for target in (Compose, OneHost, ThreeHosts)}
