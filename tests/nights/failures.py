"""The failures. Each begins, yields while it lasts, and ends."""

import contextlib
import random
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from hosts import Failure, ip, retry, run


def power_cut(host, _program):
    host.cut_power()
    yield
    host.boot()


def reboot(host, _program):
    host.shut_down()
    yield
    host.boot()


def partition(host, _program):
    host.state = "cut off"
    ip(f"link set {host.name} nomaster")
    yield
    ip(f"link set {host.name} master switch")
    host.state = "up"


def stall(host, _program):
    host.state = "stalled"
    host.shell("kill -STOP $(cat /run/skep/skep.pid)")
    yield
    host.shell("kill -CONT $(cat /run/skep/skep.pid)")
    host.state = "up"


def full_disk(host, _program):
    # The disk is in memory, so it shrinks first. One that is always small would always have an alert.
    host.shell(f"mount -o remount,size=400m {host.data}")
    host.shell(f"cat /dev/zero 2>&1 >{host.data}/filler | grep 'No space'")
    yield
    host.shell(f"rm {host.data}/filler && mount -o remount,size=20g {host.data}")


def main_processes(host, program):
    containers = host.call("ps", "--quiet", "--filter", f"label=com.docker.swarm.service.name=shop_{program}").split()
    return [host.call("inspect", "--format", "{{.State.Pid}}", container) for container in containers]


def clean_exit(host, program):
    host.shell(f"kill -{'INT' if program == 'db' else 'TERM'} {' '.join(main_processes(host, program))}")
    yield


def hang(host, program):
    mains = main_processes(host, program)
    host.shell(f"kill -STOP {' '.join(mains)}")
    # Children may end at any time, and Skep may replace the whole container.
    children = host.shell(f"echo $(pgrep --parent {','.join(mains)})")
    host.shell(f"kill -STOP {children} || true")
    yield
    host.shell(f"kill -CONT {children} {' '.join(mains)} || true")


def unchecked_hang(host, program):
    """The site has no health check."""
    yield from hang(host, program)


def read_only_disk(host, _program):
    # That is what ext4 does after an I/O error. Only a new mount ends it.
    run("sync", "--file-system", host.data)
    run("mount", "-o", "remount,abort", host.data)
    host.state = "broken"
    yield
    host.cut_power()
    run("umount", host.data)
    # The other hosts still have the aborted file system in their copies of the mount table.
    broken = host.image.rename(host.image.with_suffix(".broken"))
    run("cp", "--sparse=always", broken, host.image)
    host.mount_ext4()
    host.boot()


def frozen_disk(host, _program):
    run("fsfreeze", "--freeze", host.data)
    host.state = "broken"
    yield
    host.thaw()
    host.state = "up"


def slow_recovery(host, program):
    host.shell(f"touch {host.data}/volumes/shop_db/_data/recover")
    host.shell(f"kill -KILL {' '.join(main_processes(host, program))}")
    yield


def shortage(host, limit, value, greedy):
    """Limits all containers of the host together, and starts one that takes what it can. It needs cgroup v1."""
    file = host.cgroup_of(limit.split(".")[0]) / limit
    before = file.read_text()
    host.call("run", "--detach", "--name", "greedy", "local/python:1", "python3", "-c", greedy)
    file.write_text(value)
    yield
    file.write_text(before)
    retry(lambda: host.call("rm", "--force", "greedy"))


def short_memory(host, _program):
    # Its workers are smaller than the database, so the kernel kills others first.
    worker = "import time; time.sleep(5); taken = b'x' * (8 << 20); time.sleep(999)"
    greedy = f"import subprocess, time\nwhile True: subprocess.Popen(['python3', '-c', {worker!r}]); time.sleep(1)"
    yield from shortage(host, "memory.limit_in_bytes", str(300 << 20), greedy)


def short_processes(host, _program):
    greedy = "import os, time\nwhile True:\n try: os.fork() or time.sleep(999)\n except OSError: time.sleep(0.01)"
    yield from shortage(host, "pids.max", "200", "import time; time.sleep(3)\n" + greedy)


def short_cpu(host, _program):
    """The daemon shares a twentieth of a core with the containers, as on a burstable machine without credits."""
    group, daemon = host.cgroup_of("cpu"), run("pgrep", "--oldest", "--full", f"^[^ ]* daemon .*--data-root {host.data}$")
    (group / "cgroup.procs").write_text(daemon)
    host.state = "broken"
    yield from shortage(host, "cpu.cfs_quota_us", "5000", "while True: pass")
    (group.parent / "cgroup.procs").write_text(daemon)
    host.state = "up"


PLAIN = (power_cut, reboot, partition, stall, clean_exit, hang, full_disk)
CREEPING = (read_only_disk, frozen_disk, short_memory, short_processes, short_cpu, slow_recovery, unchecked_hang)
KINDS = {kind.__name__: kind for kind in (*PLAIN, *CREEPING)}
# As in shop/compose.yml.
RECOVERY_SECONDS = 260


def draw(seed, number):
    """The kinds take turns, and the rest is random."""
    pick = random.Random(f"{seed}/{number}").choice
    kind = list(KINDS)[(number - 1) % len(KINDS)]
    hosts = range(1, 1 + pick([2, 3] if kind == "partition" else [1, 2, 3]))
    plan = SimpleNamespace(kind=kind, hosts=len(hosts), database=pick(hosts), replicas=pick([1, 2]))
    plan.restart, plan.unconnected = pick(["always", "on-failure:3"]), pick(["exits", "stays"])
    plan.seconds = 0 if kind == "clean_exit" else pick([5, 20, 60, 130, 160, 200])
    if KINDS[kind] in CREEPING:
        # A short one would be over before anybody could tell.
        plan.seconds = RECOVERY_SECONDS if kind == "slow_recovery" else pick([130, 160, 200])
    if kind in ("clean_exit", "hang"):
        plan.victim = pick(["web", "web", "db", "db", "worker"])
    elif kind in ("slow_recovery", "unchecked_hang"):
        plan.victim = "db" if kind == "slow_recovery" else "web"
    else:
        may_hit_all = kind in ("power_cut", "reboot", "short_cpu")
        plan.victim = pick([f"host{plan.database}", f"host{pick(hosts)}", *["all"] * may_hit_all])
    return plan


@contextlib.contextmanager
def inflicted(plan, hosts):
    victims = [host for host in hosts if plan.victim in ("all", host.name) or main_processes(host, plan.victim)]
    if not victims:
        raise Failure(f"{plan.victim} runs nowhere")
    failures = [KINDS[plan.kind](host, plan.victim) for host in victims]
    with ThreadPoolExecutor() as pool:
        list(pool.map(next, failures))
        yield
        list(pool.map(list, failures))
