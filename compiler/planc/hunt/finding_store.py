"""Store that saves the reproducible failures found by `planc hunt` as plan files."""

from __future__ import annotations

import os
import re
import textwrap
import threading
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from planc.atomic_write import write_atomically
from planc.errors import UsageError
from planc.hunt.advisories import Advisory
from planc.hunt.finding_titles import title_of
from planc.hunt.plan_printer import FINDING_TITLE_PREFIX, print_plan
from planc.hunt.trial import Episode, PlanFile, Trial
from planc.hunt.trial_result import TrialResult, TrialViolation
from planc.pipeline.lint_driver import lint_files
from planc.project.lint_selection import selection_of
from planc.project.project import Project
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk, with_fields
from planc_vocabulary import bundled_libraries
from planc_vocabulary.result_kinds import ResultKind

DEFAULT_FOLDER = "found"
"""Relative to the project's plans folder."""
REPLAY_FILE = "hunt-replay.plan"
"""The name under which a finding is compiled before it is complete."""
_MAX_NAME_LENGTH = 64
_COMMENT_WIDTH = 96


@dataclass(frozen=True)
class Finding:
    """A trial that causes a violation, and the plan in which it is saved."""

    plan: PlanFile
    violation: TrialViolation
    trial: Trial
    details: tuple[str, ...] = ()
    """The timeline, and the results of the controls and replays."""
    result: TrialResult = field(default_factory=lambda: TrialResult("failed"))
    is_shrunk: bool = True
    retraction: str = ""
    """Why its replays or controls have shown that it is no finding."""
    advisory: Advisory | None = None
    known_bug: str = ""
    """The reason of its `xfail`."""
    is_earlier: bool = False
    """Whether an earlier hunt has saved it."""
    episodes: tuple[Episode, ...] = ()
    """The episodes of this hunt that it explains."""


class FindingStore:
    """The saved findings of a project. `command` is the command line that is recorded in each."""

    def __init__(
        self, project: Project, folder: Path | None, command: str, backend: str = "sim"
    ) -> None:
        self._backend = backend
        self._project = project
        self._root = project.root.absolute()
        default = self._root / project.config.plans / DEFAULT_FOLDER
        self._folder = Path(os.path.abspath(folder)) if folder else default
        self._command = command
        self._written: set[Path] = set()
        """Every path that this hunt has used, including those of drafts that it has replaced."""
        self._lock = threading.Lock()
        if not self._folder.is_relative_to(self._root):
            raise UsageError(
                f"`{folder}` is outside the project", "choose a folder inside the project"
            )

    def is_finding(self, plan: str) -> bool:
        header = self._read(self._root / plan)[1].header
        return header is not None and _literal(header.title).startswith(FINDING_TITLE_PREFIX)

    def earlier_findings(
        self, trial: Trial, violation: TrialViolation, *, own: bool = False
    ) -> Iterator[tuple[PlanFile, n.File]]:
        """Yield the findings of earlier hunts that use the same library and violate the check.

        With `own`, those of this store are included.
        """
        libraries = {bundled_libraries.written(use.path) for use in trial.base.uses[:1]} - {
            trial.base.plan
        }
        with self._lock:
            paths = set(self._folder_for(trial).glob("*.plan")) - (set() if own else self._written)
        for plan, tree in map(self._read, sorted(paths)):
            used = {_literal(each.path) for each in tree.declarations if isinstance(each, n.Use)}
            # The comment is wrapped at arbitrary points, so white space is ignored.
            comments = "".join(each.text.removeprefix("#") for each in tree.comments)
            recorded = "".join(comments.split()).startswith("".join(_headline(violation).split()))
            if recorded and (libraries <= used or trial.base.plan in used):
                yield plan, tree

    def reserve_path(
        self, trial: Trial, violation: TrialViolation, draft: Finding | None = None
    ) -> str:
        """Return a path that is named after the violation and the faults, and is not in use except
        by the draft of the same finding.
        """
        own = self._root / draft.plan.path if draft else None
        words = re.sub(r"[^a-z0-9]+", " ", title_of(trial, violation).lower())
        name = "_".join(textwrap.shorten(words, _MAX_NAME_LENGTH, placeholder="").split())
        name, folder = name or "finding", self._folder_for(trial)
        number, path = 1, folder / f"{name}.plan"
        with self._lock:
            while path != own and (path in self._written or path.exists()):
                number += 1
                path = folder / f"{name}_{number}.plan"
            self._written.add(path)
        return path.relative_to(self._root).as_posix()

    def unsaved(self, trial: Trial) -> PlanFile:
        """Return the plan with which a trial is replayed, in the folder of its finding."""
        path = (self._folder_for(trial) / REPLAY_FILE).relative_to(self._root).as_posix()
        return PlanFile(path, print_plan(trial))

    def format(
        self,
        trial: Trial,
        violation: TrialViolation,
        path: str,
        details: Sequence[str] = (),
        *,
        catches: bool = True,
    ) -> Finding:
        """Return a finding whose plan is formatted and passes lint. `details` are comment lines."""
        on = "" if self._backend == self._project.config.backend else f" --on {self._backend}"
        plant = f" --plant {trial.planted_bug}" if trial.planted_bug else ""
        comments = [
            *textwrap.wrap(f"{_headline(violation)} {violation.measured}", _COMMENT_WIDTH),
            *(line for each in details for line in _wrap(each)),
            f"Found by: {self._command}",
            f"Replay with: planc run {path}{on}{plant}",
        ]
        # On real servers, a seed adds nothing to an episode, which has no random choice.
        is_pinned = self._backend == "sim" or trial.episode is None
        allowed = [("fixed-seed", "this seed reproduces the failure")] if is_pinned else []
        saved = replace(
            trial, must_serve=trial.must_serve or violation.kind is ResultKind.NOT_SERVING
        )
        title = title_of(trial, violation)
        printed = partial(
            print_plan, saved, comments, title=title, catches=catches, is_pinned=is_pinned
        )
        if rules := self._violated_lint_rules(path, text := printed(allowed)):
            # A project that does not follow a rule in its own plan needs no excuse in a finding.
            own = self._violated_lint_rules(
                trial.base.plan, self._read(self._root / trial.base.plan)[0].text
            )
            rules = [each for each in rules if each not in own]
            text = printed([*allowed, *((rule, "as it was found") for rule in rules)])
        return Finding(PlanFile(path, text), violation, trial, tuple(details))

    def save(self, finding: Finding, replacing: Finding | None = None) -> None:
        path = self._root / finding.plan.path
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(path, finding.plan.text)
            if replacing is not None and replacing.plan.path != finding.plan.path:
                (self._root / replacing.plan.path).unlink(missing_ok=True)
        except OSError as error:
            raise UsageError(f"cannot write `{finding.plan.path}`: {error.strerror}") from error

    def remove(self, finding: Finding) -> None:
        (self._root / finding.plan.path).unlink(missing_ok=True)

    def _folder_for(self, trial: Trial) -> Path:
        return (
            (self._root / trial.base.plan).parent if trial.base.uses_local_files else self._folder
        )

    def _read(self, path: Path) -> tuple[PlanFile, n.File]:
        text = path.read_text(encoding="utf-8-sig", errors="replace")
        plan = PlanFile(Path(os.path.relpath(path, self._root)).as_posix(), text)
        return plan, parse(from_text(text, plan.path))[0]

    def _violated_lint_rules(self, path: str, text: str) -> Sequence[str]:
        linted = lint_files(
            str(self._root), [path], selection_of(self._project), texts={path: text}
        )
        return sorted({each.code for each in linted.found})


def known_bug_in(finding: n.File, check: n.Node | None) -> str:
    """Return the reason of the `xfail` on a finding or on its violated check, if there is one."""
    for node in walk(finding):
        match node:
            case n.Setting(word="xfail", arguments=(n.Text() as reason,)):
                return " ".join(_literal(reason).split())
        if (mark := getattr(node, "xfail", None)) and with_fields(node, xfail=None) == check:
            return " ".join(_literal(mark.reason).split())
    return ""


def _wrap(line: str) -> list[str]:
    return textwrap.wrap(line, _COMMENT_WIDTH, subsequent_indent=" " * 10, break_on_hyphens=False)


def _literal(string: n.Text) -> str:
    return "".join(part for part in string.parts if isinstance(part, str))


def _headline(violation: TrialViolation) -> str:
    """Return the start of a finding's comment, by which later hunts recognize the finding."""
    return f"`{violation.text}` did not hold:"
