"""The targets of the generated projects: those of ../targets.py, with hosts that join and a second checkout."""

import os
from pathlib import Path

from hosts import DOCKER, Host, form_swarm, join_swarm
from image import PLAIN, WITH_VOLUME
from targets import Compose, OneHost, ThreeHosts

SRV = Path("/srv")
# Docker's default pools are enough for only 31 networks.
ADDRESS_POOL = "base=10.200.0.0/16,size=24"
PROJECT_OF_CONTAINER = '{{.Label "com.docker.compose.project"}}'


class Site:
    """A step that makes no sense on a target does nothing there."""

    has_second_checkout = False

    def __init__(self, directory, projects):
        self.checkouts = directory / "projects"
        self.first_checkout = self.checkouts / "first"
        self.second_checkout = self.checkouts / "elsewhere/second"
        self.projects = projects

    def provision(self):
        """Gives each host its own empty directories, so that a task which moves starts without its data instead of failing."""
        for host in self.hosts:
            for project in self.projects:
                for source in project.sources("/"):
                    Path(f"{host.disk}{source}").mkdir(parents=True)

    def add_hosts(self):
        pass


class Oracle(Site, Compose):
    def __init__(self, directory, projects, options):
        super().__init__(directory, projects)
        host = Host(1, directory, DOCKER, private=[SRV])
        host.daemon = ["env", f"PATH={options.docker}:{os.environ['PATH']}", *host.daemon, "--default-address-pool", ADDRESS_POOL]
        self.hosts = [host]

    def apps_meant_to_run(self):
        """The projects whose app dockerd counts as running or restarting."""
        listed = self.hosts[0].call("ps", "--filter", "label=com.docker.compose.service=app", "--format", PROJECT_OF_CONTAINER)
        return set(listed.split())

    def version(self):
        """That of Compose is set in tests/prepare. Its build does not know it."""
        return "dockerd " + self.hosts[0].call("version", "--format", "{{.Server.Version}}")


class Local(Site, OneHost):
    """The client is on the first host, which alone has the checkout. The others join later."""

    name = "local"

    def __init__(self, directory, projects, options):
        super().__init__(directory, projects)
        self.hosts = [Host(1, directory, options.binary, private=[SRV])]
        self.hosts += [Host(number, directory, options.binary, private=[SRV, self.checkouts]) for number in (2, 3)]

    def prepare(self):
        form_swarm(self.hosts[0])

    def add_hosts(self):
        join_swarm(*self.hosts)


class Remote(Site, ThreeHosts):
    """Three hosts from the start. The client has a deploy token, and no host sees its files."""

    name = "remote"
    has_second_checkout = True

    def __init__(self, directory, projects, options):
        super().__init__(directory, projects)
        self.hosts = [Host(number, directory, options.binary, private=[SRV, self.checkouts]) for number in (1, 2, 3)]

    def prepare(self):
        form_swarm(*self.hosts)
        for project in self.projects:
            self.hosts[0].call("stack", "allow", project.name, *self.grants(project))
        self.environment = {"SKEP_TOKEN": self.hosts[0].call("token", "create", "--role", "deploy")}

    def grants(self, project):
        """For the images, which come from no registry, and for paths outside the project."""
        checkouts = (self.first_checkout, self.second_checkout)
        paths = {os.path.normpath(top / project.name / source) for top in checkouts for source in project.sources("/", "../")}
        return [f"--image={PLAIN}", f"--image={WITH_VOLUME}", *(f"--bind={path}" for path in sorted(paths))]


SITES = {site.name: site for site in (Oracle, Local, Remote)}
