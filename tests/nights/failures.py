"""The failures. Each begins, yields while it lasts, and ends."""

import contextlib
import random
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from hosts import Failure, ip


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


KINDS = {kind.__name__: kind for kind in (power_cut, reboot, partition, stall, clean_exit, hang, full_disk)}


def draw(seed, number):
    """The kinds take turns, and the rest is random."""
    pick = random.Random(f"{seed}/{number}").choice
    kind = list(KINDS)[(number - 1) % len(KINDS)]
    hosts = range(1, 1 + pick([2, 3] if kind == "partition" else [1, 2, 3]))
    plan = SimpleNamespace(kind=kind, hosts=len(hosts), database=pick(hosts), replicas=pick([1, 2]))
    plan.restart, plan.unconnected = pick(["always", "on-failure:3"]), pick(["exits", "stays"])
    plan.seconds = 0 if kind == "clean_exit" else pick([5, 20, 60, 130, 160, 200])
    if kind in ("clean_exit", "hang"):
        plan.victim = pick(["web", "web", "db", "db", "worker"])
    else:
        plan.victim = pick([f"host{plan.database}", f"host{pick(hosts)}", *["all"] * (kind in ("power_cut", "reboot"))])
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
