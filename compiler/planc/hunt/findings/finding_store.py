"""The files in which `planc hunt` saves findings, and their reports."""

import os
import re
import textwrap
import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from planc.errors import UsageError
from planc.hunt.findings.advisories import Advisory
from planc.hunt.findings.failure_signature import symptom_of
from planc.hunt.findings.finding_text import literal
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.trials.trial import Episode, PlanFile, Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.pipeline.lint_driver import lint_files
from planc.project.lint_selection import selection_of
from planc.project.project import Project
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc_host.atomic_files import write_source
from planc_host.written_files.changes import discard_listed
from planc_vocabulary.hunt_faults import FINDING_TITLE_PREFIX

DEFAULT_FOLDER = "found"
"""Relative to the project's plans folder."""
REPLAY_FILE = "hunt-replay.plan"
"""The name under which a finding is compiled before it is complete."""
_MAX_NAME_LENGTH = 64


@dataclass(frozen=True)
class Finding:
    """A symptom that a hunt has met. Its first scenario gives the violation, trial and result."""

    plan: PlanFile
    """An accepted advisory is not saved, so its path and text are empty."""
    violation: TrialViolation
    trial: Trial
    details: tuple[str, ...] = ()
    """The other checks that failed with it, and the results of the comparison runs and replays."""
    result: TrialResult = field(default_factory=lambda: TrialResult("failed"))
    advisory: Advisory | None = None
    known_bug: str = ""
    """The reason of its `xfail`."""
    is_earlier: bool = False
    """Whether an earlier hunt has saved it."""
    episodes: tuple[Episode, ...] = ()
    """The episodes of this hunt that it explains."""
    occasions: tuple[str, ...] = ()
    """One phrase for each of its causes, such as "when db stalls"."""
    replay: str = ""
    id: str = ""
    """The ledger gives it one, which does not depend on the seed or on the faults."""
    report: Path | None = None
    """The page of its first scenario, which may not have been rendered."""

    @property
    def symptom(self) -> tuple[object, ...]:
        """The services that have failed, and how."""
        base = self.trial.base
        return tuple(sorted(base.services)), *symptom_of(self.violation, base)


class FindingStore:
    """The saved findings of a project. `command` is the command line that is recorded in each."""

    def __init__(
        self, project: Project, folder: Path | None, command: str, backend: str = "sim"
    ) -> None:
        self.command = command
        self.is_deterministic = backend == "sim"
        self._backend = backend
        self._project = project
        self._root = project.root.absolute()
        self._plans = self._root / project.config.plans
        self._folder = folder or self._plans / DEFAULT_FOLDER
        self._written: set[Path] = set()
        """Every path that this hunt has used, including those of files that it has removed."""
        self._lock = threading.Lock()
        self.library = cache(self._declarations_of)
        self._own_lint_rules = cache(self._lint_rules_of)
        if not self._folder.is_relative_to(self._root):
            raise UsageError(
                f"`{folder}` is outside the project", "choose a folder inside the project"
            )

    def is_finding(self, plan: str) -> bool:
        header = self._read(self._root / plan)[1].header
        return header is not None and literal(header.title).startswith(FINDING_TITLE_PREFIX)

    def earlier_files(self, trial: Trial) -> list[tuple[PlanFile, n.File]]:
        """Return the plans that an earlier hunt may have saved, wherever the user has put them."""
        with self._lock:
            near = {*self._folder_for(trial).glob("*.plan")}
            paths = {*near, *self._plans.rglob("*.plan")} - self._written
        if trial.is_as_written:
            # A finding that is being shrunk does not explain its own failure.
            paths.discard(self._root / trial.base.plan)
        prefix = FINDING_TITLE_PREFIX.encode()
        files = (each for each in sorted(paths) if each.is_file())
        return [self._read(each) for each in files if each in near or prefix in each.read_bytes()]

    def folder_of(self, trial: Trial) -> str:
        return self._folder_for(trial).relative_to(self._root).as_posix()

    def reserve_path(self, trial: Trial, title: str) -> str:
        """Return an unused path that is named after a title."""
        words = re.sub(r"[^a-z0-9]+", " ", title.lower())
        name = "_".join(textwrap.shorten(words, _MAX_NAME_LENGTH, placeholder="").split())
        name, folder = name or "finding", self._folder_for(trial)
        number, path = 1, folder / f"{name}.plan"
        with self._lock:
            while path in self._written or path.exists():
                number += 1
                path = folder / f"{name}_{number}.plan"
            self._written.add(path)
        return path.relative_to(self._root).as_posix()

    def unsaved(self, trial: Trial) -> PlanFile:
        """Return the plan with which a trial is replayed, in the folder of its finding."""
        path = (self._folder_for(trial) / REPLAY_FILE).relative_to(self._root).as_posix()
        return PlanFile(path, print_plan(trial))

    def replay_command(self, path: str, planted_bug: str | None, *, is_advisory: bool) -> str:
        on = "" if self._backend == self._project.config.backend else f" --on {self._backend}"
        plant = f" --plant {planted_bug}" if planted_bug else ""
        return f"planc run {path}{on}{plant}" + (" -- --runxfail" if is_advisory else "")

    def report_folder(self, path: str, number: int) -> Path:
        """Return the folder for the report of a finding's scenario. The first has the number 1."""
        name = Path(path).stem + (f"-{number}" if number > 1 else "")
        return self._project.reports(None) / "hunted" / name

    def rules_to_allow(self, plan: PlanFile, base: str) -> Sequence[str] | None:
        """Return the lint rules that a finding violates, or None if it does not compile."""
        if not (rules := self._violated_lint_rules(plan.path, plan.text)):
            return rules
        # A project that does not follow a rule in its own plan needs no excuse in a finding.
        return [each for each in rules if each not in self._own_lint_rules(base)]

    def save(self, plan: PlanFile) -> None:
        path = self._root / plan.path
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            write_source(path, plan.text)
        except OSError as error:
            raise UsageError(f"cannot write `{plan.path}`: {error.strerror}") from error

    def remove(self, path: str) -> None:
        (self._root / path).unlink(missing_ok=True)

    def remove_report(self, path: str, number: int) -> None:
        discard_listed(self.report_folder(path, number))

    def _folder_for(self, trial: Trial) -> Path:
        return (
            (self._root / trial.base.plan).parent if trial.base.uses_local_files else self._folder
        )

    def _read(self, path: Path) -> tuple[PlanFile, n.File]:
        text = path.read_text(encoding="utf-8-sig", errors="replace")
        plan = PlanFile(Path(os.path.relpath(path, self._root)).as_posix(), text)
        return plan, parse(from_text(text, plan.path))[0]

    def _declarations_of(self, path: str) -> Sequence[n.Node]:
        file = self._root / path
        return self._read(file)[1].declarations if file.suffix == ".plan" and file.is_file() else ()

    def _lint_rules_of(self, path: str) -> Sequence[str]:
        return self._violated_lint_rules(path, self._read(self._root / path)[0].text) or ()

    def _violated_lint_rules(self, path: str, text: str) -> Sequence[str] | None:
        linted = lint_files(
            str(self._root), [path], selection_of(self._project), texts={path: text}
        )
        return None if list(linted.errors) else sorted({each.code for each in linted.found})
