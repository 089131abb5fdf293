"""One trial: a failure, and the two promises."""

from time import monotonic, sleep

import failures
import views
from hosts import Failure
from outside import Visitor, note
from swarm import started

TELL_WITHIN = 90
HEAL_WITHIN = 180
# Longer than an alert takes to fire.
CALM = 60


class Night:
    def __init__(self, swarm, result):
        self.swarm = swarm
        self.result = result
        self.visitor = Visitor(swarm.hosts)
        self.quorum_since = {}
        self.next_look = 0

    def fault(self, text):
        faults = self.result["faults"]
        if text not in faults:
            faults.append(text)
            note(f"FAULT {len(faults)}: {text}")
            self.swarm.diagnose(f"fault{len(faults)}")

    def begin(self):
        """A view that always shows trouble would keep the first promise."""
        deadline = monotonic() + HEAL_WITHIN
        while self.visitor.served_at - self.visitor.failed_at < 20 or self.swarm.receiver.open_alerts():
            if monotonic() > deadline:
                raise Failure("the site fails or has an alert before the failure")
            sleep(1)
        if wrong := views.disagreeing(self.swarm.hosts[0], self.swarm.receiver, trouble=False):
            self.fault(f"not ok before the failure: {', '.join(wrong)}")

    def watch(self):
        """Lets a second pass, and checks the first promise."""
        sleep(1)
        now, served_at = monotonic(), self.visitor.served_at
        self.result["outage"] = max(self.result["outage"], int(now - served_at))
        self.quorum_since = {host: self.quorum_since.get(host, now) for host in self.swarm.quorum()}
        due = [host for host, since in self.quorum_since.items() if now - max(since, served_at) >= TELL_WITHIN]
        if not due or now < self.next_look:
            return
        self.next_look = now + 15
        silent = views.disagreeing(due[self.result["looks"] % len(due)], self.swarm.receiver, trouble=True)
        self.result["looks"] += 1
        # The views may have seen a recovery before the visitor's next request.
        sleep(2)
        if silent and self.visitor.served_at == served_at:
            self.fault(f"promise 1: the outage is not shown by {', '.join(silent)}")

    def watch_for(self, seconds):
        end = monotonic() + seconds
        while monotonic() < end:
            self.watch()

    def heal(self):
        """Checks the second promise. It watches past the deadline, so that the timeline tells late from never."""
        start = monotonic()
        deadline = start + HEAL_WITHIN
        while monotonic() < deadline + CALM:
            self.watch()
            alerts = self.swarm.receiver.open_alerts()
            if self.visitor.failed_at > deadline:
                self.fault("promise 2: requests still fail")
            if alerts and monotonic() > deadline:
                self.fault("promise 2: alerts are still open")
            if not alerts and self.visitor.served_at - max(start, self.visitor.failed_at) >= CALM:
                self.result["healed"] = max(0, round(self.visitor.failed_at - start))
                return


def night(options, result):
    plan = failures.draw(options.seed, int(options.inside))
    result.update(plan=vars(plan), outage=0, looks=0)
    note(plan)
    with started(plan.hosts, "shop", ["postgres", "python"], options, has_ext4=plan.kind in ("read_only_disk", "frozen_disk")) as swarm:
        if plan.kind == "unchecked_hang":
            (swarm.project / "compose.override.yml").write_text("services: {web: {healthcheck: {test: [NONE]}}}")
        swarm.up(**vars(plan))
        trial = Night(swarm, result)
        trial.begin()
        note("the failure begins")
        with failures.inflicted(plan, swarm.hosts):
            trial.watch_for(plan.seconds)
        note("the failure has ended")
        if (plan.kind, plan.victim, plan.restart) == ("clean_exit", "web", "on-failure:3"):
            trial.watch_for(HEAL_WITHIN)
        else:
            trial.heal()
        result["alerts"] = list(swarm.receiver.alerts)
