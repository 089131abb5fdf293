"""A fresh swarm with one project, on hosts that have a disk of their own and can shut down."""

import contextlib
import shutil
import subprocess
from pathlib import Path

from hosts import Failure, Host, create_switch, directory_in_memory, form_swarm, retry, run
from outside import Receiver, note, serve_names


class Server(Host):
    def __init__(self, number, directory, binary, logs, has_ext4):
        super().__init__(number, directory, binary, private=["/etc/skep", *[directory / "projects"] * (number > 1)])
        # The host outlives its daemon.
        self.daemon = ["sh", "-c", '"$@"; sleep infinity', "-", *self.daemon, "--metrics-addr", f"{self.address}:9323"]
        self.log = logs / self.log.name
        self.state = "off"
        self.data.mkdir()
        self.image = directory / f"{self.name}.ext4" if has_ext4 else None
        if has_ext4:
            run("mkfs.ext4", "-q", self.image, "20g")
            self.mount_ext4()
        else:
            run("mount", "-t", "tmpfs", "-o", "size=20g", "none", self.data)

    def mount_ext4(self):
        run("mount", "-o", "loop,noinit_itable", self.image, self.data)

    def thaw(self):
        with contextlib.suppress(Failure):
            run("fsfreeze", "--unfreeze", self.data)

    def cgroup_of(self, controller):
        """The parent of the host's containers."""
        return Path("/sys/fs/cgroup") / controller / "skep" / self.cgroup

    def __exit__(self, *_):
        # Processes that wait for a frozen disk cannot be killed.
        if self.image:
            self.thaw()
        self.cut_power()

    def boot(self):
        super().boot()
        self.state = "up"

    def cut_power(self):
        self.state = "off"
        super().cut_power()

    def shell(self, line):
        return run(*self.enter(), "sh", "-c", line)

    def ask(self, *arguments, seconds=40):
        """Runs a command of Skep that may fail."""
        command = [*self.enter(), "timeout", str(seconds), self.program, *arguments]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def shut_down(self):
        """As packaging/skep.service does."""
        drain = self.ask("system", "drain", seconds=150)
        self.state = "off"
        self.shell("pid=$(cat /run/skep/skep.pid); kill $pid; timeout 150 tail --pid $pid -f /dev/null")
        # Purge has no --data-root, and the daemon refuses to have it both ways.
        settings = self.disk / "etc/skep/daemon.json"
        settings.write_text(f'{{"data-root": "{self.data}"}}')
        purge = self.ask("system", "purge", "--keep-data", seconds=150)
        settings.unlink()
        note(f"{self.name} has shut down: drain {drain.returncode}, purge {purge.returncode} {drain.stderr}{purge.stderr}")
        self.cut_power()


class Swarm:
    def __init__(self, size, stack, directory, options, has_ext4):
        self.stack = stack
        self.logs = options.logs
        self.project = shutil.copytree(Path(__file__).with_name(stack), directory / "projects" / stack)
        self.hosts = [Server(number + 1, directory, options.binary, self.logs, has_ext4) for number in range(size)]
        self.managers = self.hosts if size == 3 else self.hosts[:1]
        self.receiver = Receiver()

    def up(self, **variables):
        first = self.hosts[0]
        run(*first.enter(self.project), *(f"{name.upper()}={value}" for name, value in variables.items()), first.program, "up")

    def quorum(self):
        """The managers that should have a quorum, by what the test has done to them."""
        up = [host for host in self.managers if host.state == "up"]
        return up if 2 * len(up) > len(self.managers) else []

    def diagnose(self, name):
        commands = "why {0},stack ps --no-trunc {0},stack ls,doctor,alert ls,node ls,route ls,logs -t --tail 10 {0}".format(self.stack)
        with (self.logs / f"{name}.txt").open("w") as file:
            for host in self.quorum()[:1]:
                for command in commands.split(","):
                    done = host.ask(*command.split())
                    print(f"{host.name}$ skep {command}\n{done.stdout}{done.stderr}", file=file)


def share_cpu(running, name):
    """The containers of all daemons share one cgroup, which weighs as much as one process. Under cgroup v1, these get their own."""
    top = Path("/sys/fs/cgroup/cpu")
    if top.is_mount():
        (top / name / "skep").mkdir(parents=True)
        running.callback(run, "find", top / name, "-type", "d", "-delete")
        run("mount", "--bind", top / name, top)
        running.callback(run, "umount", top)


@contextlib.contextmanager
def started(size, stack, images, options, has_ext4=False):
    create_switch()
    serve_names()
    Path("/etc/skep").mkdir(exist_ok=True)
    with directory_in_memory() as directory, contextlib.ExitStack() as running:
        share_cpu(running, directory.name)
        swarm = Swarm(size, stack, directory, options, has_ext4)
        for host in swarm.hosts:
            running.enter_context(host).boot()
            for image in images:
                host.call("load", "--input", options.cache / f"{image}.tar")
        form_swarm(*swarm.hosts)
        first = swarm.hosts[0]
        for host in swarm.managers[1:]:
            retry(lambda: first.call("node", "promote", host.name))
            retry(lambda: host.call("node", "ls"))
        first.call("alert", "add", "--name", "pager", Receiver.url)
        first.call("alert", "test", "pager")
        try:
            yield swarm
        except Failure:
            swarm.diagnose("end")
            raise
