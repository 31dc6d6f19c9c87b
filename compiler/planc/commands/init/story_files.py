"""Choice of the files for a story, and for a load beside it, among those that a project has."""

from __future__ import annotations

import itertools
import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from planc.commands.init.printing.merging.checksums import Checksums
from planc.commands.init.printing.merging.plan_index import PlanIndex
from planc.commands.init.printing.merging.plan_items import NotMerged
from planc.commands.init.printing.plan_files import PlanFiles
from planc.commands.init.project_files import StackProject, errors_in
from planc.commands.init.recording_again import in_style
from planc.commands.init.starting.stack_session import NotObserved
from planc.commands.init.story.story_update import (
    checksums_of,
    is_story,
    keep_edits,
    lacking_writes,
)


class StoryFiles:
    """`may_take_main` says whether a new story may have the project's main path."""

    def __init__(
        self, root: Path, project: StackProject, text: str, *, may_take_main: bool
    ) -> None:
        """Raises NotObserved if the text does not compile."""
        self._root, self._project = root, project
        if errors := errors_in(root, project, text)[0]:
            raise NotObserved(f"its plan does not compile: {next(iter(errors)).message}")
        self.notes: list[str] = []
        for path, texts_for in self._choices(project.plan_path, may_take_main=may_take_main):
            try:
                self.path, self.texts = path, texts_for(text)
            except NotMerged as reason:
                self.notes.append(f"{path} is unchanged, because {reason}")
            else:
                self.texts_for = texts_for
                """Returns the files for a later version, as if the first had not been saved."""
                return

    def _choices(
        self, main: str, *, may_take_main: bool
    ) -> Iterator[tuple[str, Callable[[str], dict[str, str]]]]:
        stem = main.removesuffix(".plan")
        further = (f"{stem}_recording_{number}.plan" for number in itertools.count(2))
        for path in itertools.chain([main, f"{stem}_recording.plan"], further):
            files = PlanFiles(self._root, path)
            if _has_story(files):
                yield path, partial(self._updated, files, files.existing(), files.checksums())
            elif may_take_main if path == main else not os.path.lexists(self._root / path):
                yield path, partial(_fresh, files, is_split=files.may_write_requests())

    def _updated(
        self, files: PlanFiles, existing: dict[str, str], earlier_sums: Checksums, text: str
    ) -> dict[str, str]:
        old = PlanIndex(existing)
        if not earlier_sums.authors:
            raise NotMerged(
                f"without {files.sums}, planc cannot tell your edits from its own lines"
            )
        earlier_sums.attribute(old.declared())
        new = PlanIndex(files.split(text) if files.requests in existing else {files.plan: text})
        if lacking := lacking_writes(old, new):
            raise NotMerged(
                f"the recording lacks {', '.join(lacking)}; delete the plan if that is gone"
            )
        sums = checksums_of(new)
        keep_edits(old, new, earlier_sums.offered)
        texts = {path: str(file) for path, file in new.files.items()}
        project = replace(
            self._project, plan_path=files.plan, unsaved=self._project.unsaved | texts
        )
        if errors := errors_in(self._root, project, texts[files.plan])[0]:
            raise NotMerged(f"your edits do not fit the recording: {next(iter(errors)).message}")
        styled = {path: in_style(each, existing[path]) for path, each in texts.items()}
        return {**styled, files.sums: str(sums)}


def load_path(root: Path, main: str) -> str:
    has_story = _has_story(PlanFiles(root, main))
    return f"{main.removesuffix('.plan')}_load.plan" if has_story else main


def _has_story(files: PlanFiles) -> bool:
    with suppress(NotMerged):
        return is_story(PlanIndex(files.existing()))
    return False


def _fresh(files: PlanFiles, text: str, *, is_split: bool) -> dict[str, str]:
    texts = files.split(text) if is_split else {files.plan: text}
    return {**texts, files.sums: str(checksums_of(PlanIndex(texts)))}
