"""Choice of the files for a recorded plan, and for a load beside it, among those that a project
has.
"""

import itertools
import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path

from planc.init.printing.merging.plan_index import PlanIndex
from planc.init.printing.merging.plan_items import NotMerged
from planc.init.printing.plan_files import PlanFiles
from planc.init.project_files import StackProject, errors_in
from planc.init.recording_again import SECOND_PLAN, SavedPlan
from planc.init.starting.stack_session import NotObserved


class RecordedPlanFiles:
    """`may_take_main` says whether a new recorded plan may have the project's main path."""

    def __init__(
        self, root: Path, project: StackProject, text: str, *, may_take_main: bool
    ) -> None:
        """Raises NotObserved if the text does not compile."""
        self._root, self._project = root, project
        if errors := errors_in(root, project, text)[0]:
            raise NotObserved(f"its plan does not compile: {next(iter(errors)).message}")
        self.notes: list[str] = []
        refusals: list[str] = []
        for path, texts_for in self._choices(project.plan_path, may_take_main=may_take_main):
            try:
                self.path, self.texts = path, texts_for(text)
            except NotMerged as reason:
                refusals.append(f"{path} is unchanged, because {reason}")
            else:
                self.texts_for = texts_for
                """Returns the files for a later version, as if the first had not been saved."""
                break
        if refusals:
            self.notes += [*refusals, SECOND_PLAN.format(self.path)]

    def _choices(
        self, main: str, *, may_take_main: bool
    ) -> Iterator[tuple[str, Callable[[str], dict[str, str]]]]:
        for path in _recorded_plan_paths(main):
            files = PlanFiles(self._root, path)
            if _has_recorded_plan(files):
                yield path, partial(self._updated, SavedPlan(self._root, self._project, path))
            elif may_take_main if path == main else not os.path.lexists(self._root / path):
                yield path, partial(files.with_sums, is_split=files.may_write_requests())

    def _updated(self, saved: SavedPlan, text: str) -> dict[str, str]:
        update, texts = saved.updated(text)
        self.notes += update.warnings
        return texts


def _recorded_plan_paths(main: str) -> Iterator[str]:
    stem = main.removesuffix(".plan")
    yield from (main, f"{stem}_recording.plan")
    yield from (f"{stem}_recording_{number}.plan" for number in itertools.count(2))


def load_path(root: Path, main: str) -> str:
    has_recorded_plan = _has_recorded_plan(PlanFiles(root, main))
    return f"{main.removesuffix('.plan')}_load.plan" if has_recorded_plan else main


def _has_recorded_plan(files: PlanFiles) -> bool:
    with suppress(NotMerged):
        return PlanIndex(files.existing()).is_recorded
    return False
