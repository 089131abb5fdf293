"""One project's day on one target."""

import json
import shutil
import subprocess
import time
import tomllib

from hosts import Failure, retry, run

# Seconds for an application to give the expected answers.
PATIENCE = 90
# Seconds for which answers must stay the same to be recorded.
SETTLED = 5


class Day:
    def __init__(self, source, directory, target, log, record):
        self.name = source.name
        self.directory = shutil.copytree(source, directory / self.name)
        self.target = target
        self.log = log
        self.record = record
        self.script = tomllib.loads((source / "day.toml").read_text())
        self.answers_file = source / "answers.json"
        # For each step, the answers that it changes.
        self.changes = {} if record else json.loads(self.answers_file.read_text())
        self.expected = {}
        # The questions that were answered wrongly after the last step.
        self.wrong = set()
        self.failed = False
        self.abandoned = False
        log.write_text("")

    def before_power_cut(self):
        self.step("first start", self.first_start)
        self.step("write data", lambda: self.execute(self.script["write"].replace("NOTE", "apple")))
        self.step("edit a config file", self.edit)
        self.step("new image", self.new_image)
        self.step("one-off command", self.one_off)
        self.step("restart", self.restart)

    def after_power_cut(self):
        self.step("power cut", lambda: None)
        self.step("down and up", self.down_and_up)
        if self.record and not self.failed:
            self.answers_file.write_text(json.dumps(self.changes, indent=2) + "\n")

    def after_drain(self) -> None:
        """Compose has no drain, so the answers must stay as they were."""
        self.changes["drain"] = {}
        self.step("drain", lambda: None)

    def first_start(self):
        self.call("up", "-d")
        if "install" in self.script:
            retry(lambda: self.execute(self.script["install"]))

    def edit(self):
        service, name = self.script["edit"].split(": ")
        file = self.directory / name
        file.write_text(file.read_text().replace("draft", "edited"))
        self.call("up", "-d")
        # Compose does not notice an edit of a mounted file. A service that `up` has started may still need this one.
        retry(self.ask_settled, PATIENCE)
        self.call("restart", service)

    def new_image(self):
        (self.directory / ".env").write_text("TAG=2\n")
        self.call("up", "-d")

    def one_off(self):
        service, command = self.script["write"].replace("NOTE", "pear").split(": ", 1)
        self.call(*self.target.one_off(self.name, service), "sh", "-c", command)

    def restart(self):
        for service in self.script["restart"]:
            self.call("restart", service)

    def down_and_up(self):
        self.call("down")
        self.call("up", "-d")

    def call(self, *arguments):
        self.note(f"$ {' '.join(arguments)}")
        self.note(self.target.call(self.directory, *arguments))

    def execute(self, line):
        """Runs `SERVICE: COMMAND`, or gets `PORT: PATH` from outside."""
        where, what = line.split(": ", 1)
        if where.isdigit():
            return run("curl", "-fsS", "--max-time", 10, f"http://{self.target.hosts[-1].address}:{where}{what}")
        return self.target.call(self.directory, "exec", where, "sh", "-c", what, seconds=30, stderr=subprocess.PIPE)

    def ask(self, question):
        return " ".join(self.execute(self.script["ask"][question]).split())

    def ask_settled(self):
        questions = [question for question in self.script["ask"] if question not in self.wrong]
        answers = {question: self.ask(question) for question in questions}
        time.sleep(SETTLED)
        if answers != {question: self.ask(question) for question in questions}:
            raise Failure(f"the answers keep changing: {answers}")
        return answers

    def check(self, question):
        answer = self.ask(question)
        if answer != self.expected[question]:
            raise Failure(f"expected {self.expected[question]!r}, got {answer!r}")

    def compare(self, step):
        if self.record:
            answers = retry(self.ask_settled, PATIENCE)
            self.changes[step] = {key: answer for key, answer in answers.items() if answer != self.expected.get(key)}
            self.expected = answers
            return
        self.expected |= self.changes[step]
        if not self.target.is_oracle:
            self.expected |= self.script.get("skep", {}).get(step, {})
        start = time.monotonic()
        for question in self.script["ask"]:
            patience = SETTLED if question in self.wrong else start + PATIENCE - time.monotonic()
            try:
                retry(lambda: self.check(question), patience)
                self.wrong.discard(question)
            except Failure as failure:
                self.wrong.add(question)
                self.report(f"{step}, {question}", failure)

    def step(self, name, action):
        if self.abandoned:
            return
        self.note(f"== {name}")
        try:
            action()
            self.compare(name)
        except Failure as failure:
            self.abandoned = True
            self.report(f"{name}, which ends its day", failure)
        if self.abandoned or self.wrong:
            self.note("\n".join(self.target.diagnose(self.directory)))

    def report(self, where, failure):
        self.failed = True
        self.note(f"{where}: {failure}")
        ending = "\n    ".join(str(failure).splitlines()[-3:])
        print(f"FAILED: {self.target.name}, {self.name}, {where}:\n    {ending}", flush=True)

    def note(self, text):
        with self.log.open("a") as log:
            print(time.strftime("%T"), text, file=log)
