"""Compose's recorded answers. For each project the file has its features, and for each step the answers that the step changed."""

import json
from pathlib import Path

from hosts import Failure

FILE = Path(__file__).with_name("answers.json")
RUNNING = "containers running"
STOPPED = {RUNNING: "0"}


def load(project):
    """Returns all the answers of each step."""
    recorded = json.loads(FILE.read_text()).get(project.name, {})
    if recorded.pop("features", None) != project.describe():
        raise Failure(f"{FILE.name} has no answers for {project.name} as it is now: run with --record")
    steps = {}
    latest = {}
    for step, changes in recorded.items():
        latest = latest | changes
        is_stopped = latest[RUNNING] == STOPPED[RUNNING]
        steps[step] = STOPPED if is_stopped else {question: answer for question, answer in latest.items() if answer is not None}
    return steps


def changes_of(steps):
    latest = {}
    for step, answers in steps.items():
        # A stopped app keeps its other answers, or each restart would repeat them all.
        current = latest | answers if answers == STOPPED else dict.fromkeys(latest) | answers
        yield step, {question: answer for question, answer in current.items() if answer != latest.get(question)}
        latest = current


def save(version, trials, names):
    """Replaces the answers of these trials, and keeps those of the other projects in `names`."""
    recorded = json.loads(FILE.read_text()) if FILE.exists() else {}
    for trial in trials:
        recorded[trial.project.name] = {"features": trial.project.describe(), **dict(changes_of(trial.history))}
    entries = [f'"oracle": {json.dumps(version)}']
    for name in filter(recorded.get, names):
        lines = ",\n".join(f" {json.dumps(key)}: {json.dumps(value)}" for key, value in recorded[name].items())
        entries.append(f'"{name}": {{\n{lines}}}')
    FILE.write_text("{\n" + ",\n".join(entries) + "\n}\n")
