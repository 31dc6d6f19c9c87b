"""What a hunt has found, as plans that stay."""

from __future__ import annotations

import os
import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.atomic_write import write_atomically
from planc.errors import UsageError
from planc.hunt.plan_printer import FOUND, Case, write
from planc.pipeline.lint_driver import lint_files
from planc.project.lint_selection import selection_of
from planc.project.project import Project
from planc.runner.violations import Violation

FOLDER = "found"
"""Below the project's plans."""
_LONGEST = 50
_WIDTH = 96


@dataclass(frozen=True)
class Found:
    path: str
    text: str
    broken: Violation
    case: Case


class Finds:
    """Names finds, words them and writes them."""

    def __init__(
        self, project: Project, save: Path | None, command: str, backend: str = "sim"
    ) -> None:
        self._backend = backend
        self._project = project
        self._root = project.root.absolute()
        self._save = (
            Path(os.path.abspath(save)) if save else self._root / project.config.plans / FOLDER
        )
        self._command = command
        self._taken: set[Path] = set()
        if not self._save.is_relative_to(self._root):
            raise UsageError(f"`{save}` lies outside the project", "a plan is found from its root")

    def kept(self, case: Case, broken: Violation) -> Iterator[tuple[str, str]]:
        """Yield the finds of earlier hunts that broke the same, each with its text."""
        for path in sorted(self._folder(case).glob("*.plan")):
            text = path.read_text(encoding="utf-8-sig", errors="replace")
            head = "".join(text.partition("\nplan ")[0].replace("\n#", "").split())
            same = all(use in text for use, _ in case.start.uses[:1])
            if same and head.startswith("#" + "".join(_told(broken).split())):
                yield path.relative_to(self._root).as_posix(), text

    def is_find(self, plan: str) -> bool:
        return f'plan "{FOUND}' in (self._root / plan).read_text("utf-8", "replace")

    def _folder(self, case: Case) -> Path:
        return (self._root / case.start.plan).parent if case.start.bound else self._save

    def draft(self, case: Case, broken: Violation) -> Found:
        """Return the plan of a find: formatted, and with nothing that lint would ask about."""
        path = self._place(case, broken).relative_to(self._root).as_posix()
        return Found(path, self.worded(case, broken, path), broken, case)

    def worded(self, case: Case, broken: Violation, path: str, story: Sequence[str] = ()) -> str:
        on = "" if self._backend == self._project.config.backend else f" --on {self._backend}"
        plant = f" --plant {case.bug}" if case.bug else ""
        notes = [
            *textwrap.wrap(f"{_told(broken)} {broken.measured}", _WIDTH),
            *story,
            f"Found by: {self._command}",
            f"Seen again by: planc run {path}{on}{plant}",
        ]
        allowed = [("fixed-seed", "a schedule that was found, kept as it was")]
        title = _title(case, broken)
        text = write(case, notes, allowed, title)
        more = [(rule, "as it was found") for rule in self._asked(path, text)]
        return write(case, notes, [*allowed, *more], title) if more else text

    def keep(self, found: Found) -> None:
        path = self._root / found.path
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(path, found.text)
        except OSError as error:
            raise UsageError(f"cannot write `{found.path}`: {error.strerror}") from error

    def _place(self, case: Case, broken: Violation) -> Path:
        folder = self._folder(case)
        kinds = dict.fromkeys(each.words.split()[0] for each in case.strikes)
        words = " ".join(
            (broken.text.removeprefix("expect "), *(["after", *kinds] if kinds else []))
        )
        name = (
            "_".join(
                textwrap.shorten(
                    re.sub(r"[^a-z0-9]+", " ", words.lower()), _LONGEST, placeholder=""
                ).split()
            )
            or "find"
        )
        number, path = 1, folder / f"{name}.plan"
        while path.exists() or path in self._taken:
            number += 1
            path = folder / f"{name}_{number}.plan"
        self._taken.add(path)
        return path

    def _asked(self, path: str, text: str) -> Sequence[str]:
        """Return the rules of lint that ask something about a plan."""
        linted = lint_files(
            str(self._root), [path], selection_of(self._project), texts={path: text}
        )
        return sorted({each.code for each in linted.found})


def _title(case: Case, broken: Violation) -> str:
    """Return what must hold through which faults."""
    kinds = dict.fromkeys(each.words.split()[0] for each in case.strikes)
    promise = re.sub(r'["{}\\]', "'", broken.text.removeprefix("expect "))
    return " ".join([promise, *(["through", " and ".join(kinds)] if kinds else [])])


def _told(broken: Violation) -> str:
    return f"`{broken.text}` did not hold:"
