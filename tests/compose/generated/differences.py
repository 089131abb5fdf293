"""Where Skep may answer otherwise than Compose. Each difference names its row in the manual's table."""

from dataclasses import dataclass
from typing import Callable

from answers import RUNNING
from features import TMPFS, UNMOUNTED
from hosts import ROOT, Failure

MANUAL = ROOT / "docs/compose.md"
HEADING = "## Differences from Compose"


@dataclass
class Difference:
    # The first cell of the row.
    row: str
    questions: tuple
    compose: str
    skep: str
    # Gets the trial and the step's name.
    applies: Callable
    # Whether Compose's answer is right for Skep too.
    is_optional: bool = False


def finds_an_edit(trial, step):
    """On a host, the probe's notes change the original of writable configuration, and `up` cannot tell who has made a change."""
    if step == "edit":
        return bool(trial.project.configuration)
    writes_original = trial.site.name == "local" and bool({"config-file", "config-dir"} & set(trial.project.kinds))
    return writes_original and (step.startswith("up after") or step == "second checkout")


DIFFERENCES = [
    Difference(
        "no service in the file has `restart`", (RUNNING,), compose="0", skep="1",
        applies=lambda trial, _: trial.project.options["restart"] == "unset",
    ),
    Difference(
        "files outside volumes", (f"{UNMOUNTED} kept",), compose="all", skep="nothing",
        applies=lambda trial, _: trial.killed_since_note,
    ),
    # A new release has a new container. Optional, because a mount that is not sent shows the edit without one.
    Difference(
        "an edit of a mounted config file", (f"{UNMOUNTED} kept", f"{TMPFS} kept"), compose="all", skep="nothing",
        applies=finds_an_edit, is_optional=True,
    ),
    Difference(
        "a service's name, asked from another service", ("peer's name gives its address",), compose="yes", skep="no",
        applies=lambda *_: True,
    ),
]


def check_manual():
    section = MANUAL.read_text().partition(HEADING)[2].partition("\n## ")[0]
    for difference in DIFFERENCES:
        if f"\n| {difference.row} |" not in section:
            raise Failure(f"the table of differences in {MANUAL} has no row {difference.row!r}")


def allowed_answers(trial, step, question, compose):
    for difference in DIFFERENCES:
        if question in difference.questions and compose == difference.compose and difference.applies(trial, step):
            return [compose, difference.skep] if difference.is_optional else [difference.skep]
    return [compose]
