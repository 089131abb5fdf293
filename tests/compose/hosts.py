"""Hosts made of namespaces, on a switch without a route out. They exist inside tests/sandbox."""

import contextlib
import hashlib
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCKER = ROOT / "target/current-clients/bin/docker"
SWITCH = "192.168.77.254"
# The shell stays as process 1, and reaps orphans.
BOOT = """
hostname "$0"
mount -t tmpfs none /run
mount -t tmpfs none /etc/docker
for path in $2; do
  mkdir -p "$1$path"
  mount --bind "$1$path" "$path"
done
"${@:3}" &
wait
"""


class Failure(Exception):
    """A command failed, or a wait ran out."""


def run(*command, stderr=subprocess.PIPE, **options):
    """Returns the output of a command that must succeed."""
    words = [str(word) for word in command]
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr, text=True, timeout=600, **options)
    except subprocess.TimeoutExpired as error:
        raise Failure(str(error)) from None
    if done.returncode:
        raise Failure(f"{' '.join(words)}: exit code {done.returncode}\n{done.stdout}{done.stderr or ''}")
    return done.stdout.strip()


def retry(attempt, seconds=60):
    deadline = time.monotonic() + seconds
    pause = 0.25
    while time.monotonic() < deadline:
        with contextlib.suppress(Failure):
            return attempt()
        time.sleep(pause)
        pause = min(pause * 2, 3)
    return attempt()


def ip(*lines):
    for line in lines:
        run("ip", *line.split())


def create_switch():
    ip("link add switch address 02:00:00:00:77:fe type bridge", f"addr add {SWITCH}/24 dev switch", "link set switch up")
    os.makedirs("/etc/docker", exist_ok=True)


@contextlib.contextmanager
def directory_in_memory():
    # Not in TMPDIR, which may be below the /run that each host replaces.
    with tempfile.TemporaryDirectory(prefix="skep-compose-", dir="/tmp") as directory:
        run("mount", "-t", "tmpfs", "none", directory)
        try:
            yield Path(directory)
        finally:
            run("umount", "--lazy", directory)


class Host:
    """Runs the daemon of `program`, which is Skep or Docker's client. In place of each directory in `private` it has one of its own."""

    def __init__(self, number, directory, program, private=()):
        self.number = number
        self.name = f"host{number}"
        self.address = f"192.168.77.{number}"
        self.program = program
        self.private = private
        # Holds the private directories, so that they outlast a power cut.
        self.disk = directory / f"{self.name}-disk"
        self.data = directory / self.name
        self.log = directory / f"{self.name}.log"
        # Skep names its cgroup after its two directories.
        self.cgroup = hashlib.sha256(f"{self.data} /run/skep".encode()).hexdigest()[:12]
        self.daemon = ["dockerd", "--cgroup-parent", f"/skep/{self.cgroup}"] if program == DOCKER else [program, "daemon"]
        self.process = None

    def boot(self):
        name = self.name
        ip(
            f"netns add {name}",
            f"link add {name} type veth peer eth0 address 02:00:00:00:77:{self.number:02} netns {name}",
            f"link set {name} master switch up",
            f"-n {name} addr add {self.address}/24 dev eth0",
            f"-n {name} link set lo up",
            f"-n {name} link set eth0 up",
            f"-n {name} route add default via {SWITCH}",
        )
        enter = f"nsenter --net=/run/netns/{name} unshare --pid --mount-proc --uts --ipc --kill-child".split()
        private = " ".join(map(str, self.private))
        command = [*enter, "bash", "-ec", BOOT, name, self.disk, private, *self.daemon, "--data-root", self.data]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        retry(lambda: self.call("version"))

    def init(self):
        """The id of the host's process 1."""
        return run("pgrep", "--parent", self.process.pid)

    def enter(self, directory="/"):
        """The start of a command line that runs on this host."""
        return ["nsenter", "--all", "--target", self.init(), "env", "--chdir", directory]

    def call(self, *arguments):
        return run(*self.enter(), self.program, *arguments)

    def cut_power(self):
        """Kills all processes at once. Mounts, /run and the network's state go with them."""
        if not self.process:
            return
        with contextlib.suppress(Failure):
            os.kill(int(self.init()), signal.SIGKILL)
        self.process.wait()
        self.process = None
        ip(f"link del {self.name}", f"netns del {self.name}")
        for pattern in ("skep", "*/skep"):
            for top in Path("/sys/fs/cgroup").glob(f"{pattern}/{self.cgroup}"):
                for group, _, _ in os.walk(top, topdown=False):
                    os.rmdir(group)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cut_power()


def form_swarm(manager, *workers):
    manager.call("swarm", "init", "--advertise-addr", manager.address)
    join_swarm(manager, *workers)


def join_swarm(manager, *workers):
    token = manager.call("swarm", "join-token", "--quiet", "worker")
    for worker in workers:
        worker.call("swarm", "join", "--token", token, f"{manager.address}:2377")
