"""One project on one target: its commands, what its probe says, and how that compares with Compose."""

import contextlib
import os
import signal
import time

import observe
from answers import RUNNING, STOPPED
from differences import allowed_answers
from hosts import Failure

ROUTE_PORT = 80
# The probe finds this at every start, but only the first `up` promises an order.
AWAITED = "awaited service was ready"
ROUTE = "route answers"


class Trial:
    def __init__(self, project, site, log, recorded):
        self.project = project
        self.site = site
        self.log = log
        # Compose's answers for each step, or None while they are being recorded.
        self.recorded = recorded
        self.directory = site.first_checkout / project.name
        self.release = 1
        self.wording = "draft"
        self.pids = []
        self.answers = {}
        self.history = {}
        # For each place, the notes that it had after the last one was written.
        self.notes = {}
        self.found_notes = {}
        self.killed_since_note = False
        # The questions that were answered wrongly when they were last compared.
        self.wrong = set()
        # Pairs of a step and what went wrong in it.
        self.faults = []
        self.abandoned = False
        log.write_text(f"{project.describe()}\n")
        project.check_out(self.directory, self.release, self.wording)

    def up(self):
        self.write_log(self.site.call(self.directory, "up", "-d"))

    def edit(self):
        self.wording = "edited"
        self.project.write_configuration(self.directory, self.wording)
        self.up()

    def new_release(self):
        self.release += 1
        self.project.write_compose_file(self.directory, self.release)
        self.up()

    def up_from_second_checkout(self):
        if self.site.has_second_checkout:
            self.directory = self.site.second_checkout / self.project.name
            self.project.check_out(self.directory, self.release, self.wording)
        self.up()
        # The probe's notes are edits of writable configuration, and excuse a new container. There is none between these two.
        before = observe.find_apps(self.site.hosts)[self.project.name]
        self.up()
        if before and not set(observe.find_apps(self.site.hosts)[self.project.name]) & set(before):
            raise Failure("an `up` without any change has replaced the app")

    def crash(self):
        self.killed_since_note = True
        for pid in observe.find_apps(self.site.hosts)[self.project.name]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def lose_power(self):
        self.killed_since_note = True

    def look(self, pids):
        self.pids = pids
        self.answers = {RUNNING: str(len(pids))}
        if len(pids) != 1:
            return
        try:
            self.answers |= self.look_inside() | self.look_from_outside()
        except Failure as failure:
            # The container may have ended meanwhile.
            self.write_log(failure)
            self.answers = {RUNNING: "one that the probe cannot enter"}

    def look_inside(self):
        answers = observe.look(self.pids[0], self.project.places)
        if self.history or not self.project.awaits_peer():
            answers.pop(AWAITED, None)
        self.found_notes = {place: answers[f"{place} kept"].split() for place in self.project.places}
        # Relative to the last step, so that one loss is not reported at all the later ones.
        for place, notes in self.found_notes.items():
            answers[f"{place} kept"] = "all" if notes and notes == self.notes.get(place) else " ".join(notes) or "nothing"
        return answers

    def look_from_outside(self):
        address = self.site.hosts[0].address
        answers = {}
        if self.project.options["ports"] != "none":
            answers["port answers"] = observe.answers_from_outside(self.project, address, self.project.port)
        if self.project.has_route(self.release):
            # Compose has no routes. One should answer whenever Compose runs the app.
            answers[ROUTE] = "yes" if self.site.is_oracle else observe.answers_from_outside(self.project, address, ROUTE_PORT)
        return answers

    def write_note(self):
        note = len(self.history) + 1
        self.answers |= observe.probe(self.pids[0], "write", note, *self.project.places)
        for place, notes in self.found_notes.items():
            self.notes[place] = [*notes, f"note-{note}"] if self.answers[f"{place} is writable"] == "yes" else notes

    def mismatches(self, step):
        """Describes each wrong answer. A question that was not asked has none: its precondition has one."""
        wrong = {}
        for question, compose in self.recorded[step].items():
            allowed = [compose] if self.site.is_oracle else allowed_answers(self, step, question, compose)
            if question in self.answers and self.answers[question] not in allowed:
                wrong[question] = f"{question}: {self.answers[question]}, expected {' or '.join(allowed)}"
        return wrong

    def conclude(self, step):
        # Where Compose has no container it has no note either.
        gets_note = self.answers[RUNNING] == "1" and (self.recorded is None or self.recorded[step] != STOPPED)
        if gets_note:
            self.write_note()
        self.history[step] = self.answers
        self.write_log(self.answers)
        if self.recorded is not None:
            self.compare(step)
        if gets_note:
            self.killed_since_note = False

    def compare(self, step):
        wrong = self.mismatches(step)
        self.faults += [(step, fault) for fault in wrong.values()]
        if wrong.keys() - self.wrong:
            self.write_log("\n".join([*wrong.values(), *self.site.diagnose(self.directory)]))
        compared = self.answers.keys() & self.recorded[step].keys()
        self.wrong = (self.wrong - compared) | wrong.keys()

    def attempt(self, step, action):
        """A failure ends the project's day."""
        try:
            action(self)
        except Failure as failure:
            self.abandoned = True
            # Without the name, the report lists equal failures together.
            reason = str(failure).strip().splitlines()[-1].replace(self.project.name, "NAME")
            self.faults.append((step, f"the day ends: {reason}"))
            self.write_log("\n".join([str(failure), *self.site.diagnose(self.directory)]))

    def write_log(self, text):
        with self.log.open("a") as log:
            print(time.strftime("%T"), text, file=log)
