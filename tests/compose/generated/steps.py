"""The day. All projects take each step together, because they share the hosts."""

import time
from dataclasses import dataclass
from multiprocessing.pool import ThreadPool
from typing import Callable

from answers import STOPPED
from hosts import Failure
from observe import find_apps
from trial import Trial

# The commands mostly wait, so this is more than there are processors.
AT_ONCE = 8
# Seconds for which an expected answer is awaited, after the last project has made progress.
PATIENCE = 20
# Seconds for which answers must stay the same to be recorded.
SETTLED = 3
SETTLING_LIMIT = 180
# Longer than a restart's delay: only then does a stopped app count as one that stays down.
RESTART_SECONDS = 7
POLL_SECONDS = 1


@dataclass
class Step:
    name: str
    on_project: Callable = lambda trial: None
    on_site: Callable = lambda site: None
    pause: int = 0


def crash(name):
    return Step(name, Trial.crash, pause=RESTART_SECONDS)


def reboot(name):
    return Step(name, Trial.lose_power, lambda site: site.cut_power(), RESTART_SECONDS)


# An `up` follows each crash and reboot, to bring back the apps that have no restart policy.
STEPS = [
    Step("up", Trial.up),
    Step("edit", Trial.edit),
    Step("release", Trial.new_release),
    crash("crash"),
    Step("up after crash", Trial.up),
    reboot("reboot"),
    Step("up after reboot", Trial.up),
    Step("added hosts", on_site=lambda site: site.add_hosts(), pause=SETTLED),
    Step("second checkout", Trial.up_from_second_checkout),
    Step("late release", Trial.new_release),
    crash("late crash"),
    Step("up after late crash", Trial.up),
    reboot("late reboot"),
    Step("up after late reboot", Trial.up),
]


def for_each(trials, action):
    with ThreadPool(AT_ONCE) as pool:
        pool.map(action, [trial for trial in trials if not trial.abandoned], chunksize=1)


def look(site, trials):
    apps = find_apps(site.hosts)
    for_each(trials, lambda trial: trial.look(apps[trial.project.name]))


def is_restarting(site, trials):
    """On a busy machine dockerd can take a long time to notice a crash."""
    stopped = {trial.project.name for trial in trials if trial.answers == STOPPED}
    return bool(stopped & site.apps_meant_to_run())


def wait_until_settled(site, trials):
    deadline = time.monotonic() + SETTLING_LIMIT
    while time.monotonic() < deadline:
        before = [trial.answers for trial in trials]
        time.sleep(SETTLED)
        look(site, trials)
        if before == [trial.answers for trial in trials] and not is_restarting(site, trials):
            return
    raise Failure("the answers do not settle")


def may_improve(trial, step):
    """Waiting brings back no files, and seldom mends what was wrong at the last step."""
    return any(not question.startswith("/") for question in trial.mismatches(step).keys() - trial.wrong)


def wait_until_right(site, trials, step):
    waiting = len(trials)
    deadline = time.monotonic() + PATIENCE
    while trials := [trial for trial in trials if may_improve(trial, step)]:
        if len(trials) < waiting:
            waiting = len(trials)
            deadline = time.monotonic() + PATIENCE
        if time.monotonic() > deadline:
            return
        time.sleep(POLL_SECONDS)
        look(site, trials)


def take(step, site, trials, is_recording):
    for_each(trials, lambda trial: trial.write_log(f"== {step.name}"))
    step.on_site(site)
    for_each(trials, lambda trial: trial.attempt(step.name, step.on_project))
    time.sleep(step.pause)
    trials = [trial for trial in trials if not trial.abandoned]
    look(site, trials)
    if is_recording:
        wait_until_settled(site, trials)
    else:
        wait_until_right(site, trials, step.name)
    for_each(trials, lambda trial: trial.attempt(step.name, lambda _: trial.conclude(step.name)))
