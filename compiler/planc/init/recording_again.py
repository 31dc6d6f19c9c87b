"""The update of a saved plan from a new recording, and the trial and the report of a load."""

import itertools
import os
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

from planc.init.printing.merging.plan_index import PlanIndex
from planc.init.printing.merging.plan_items import NotMerged
from planc.init.printing.merging.plan_update import PlanUpdate
from planc.init.printing.plan_files import PlanFiles
from planc.init.project_files import StackProject, errors_in
from planc.init.starting.stack_session import StackSessions
from planc.init.trying.merged_trial import MergedTrial
from planc.syntax import nodes as n

SECOND_PLAN = "the recording is in {0}; keep both plans, or fix that, delete {0} and record again"


class SavedPlan:
    """The files of a plan, as they are now. Raises NotMerged."""

    def __init__(self, root: Path, project: StackProject, path: str) -> None:
        self._root, self._project, self.files = root, project, PlanFiles(root, path)
        self.texts, self._sums = self.files.existing(), self.files.checksums()

    def updated(self, text: str) -> tuple[PlanUpdate, dict[str, str]]:
        """Return the update with a new plan's text, and the files to save. Raises NotMerged."""
        files = self.files
        if not self._sums.written:
            raise NotMerged(f"planc has no checksums in {files.sums} to recognize your edits")
        new = files.split(text) if files.requests in self.texts else {files.plan: text}
        update = PlanUpdate(self.texts, self._sums, PlanIndex(new))
        texts = update.texts
        unsaved = self._project.unsaved | texts
        project = replace(self._project, plan_path=files.plan, unsaved=unsaved)
        if errors := errors_in(self._root, project, texts[files.plan])[0]:
            raise NotMerged(f"your edits do not fit the recording: {next(iter(errors)).message}")
        return update, {**texts, files.sums: str(update.checksums)}


def record_again(
    sessions: StackSessions, project: StackProject, announce: Callable[[str], None]
) -> None:
    """Update the first load that can take the project's new one, or else find it a free path."""
    first, learned = project.plan_path, project.files.pop(project.plan_path)
    further = (f"{first.removesuffix('.plan')}_{number}.plan" for number in itertools.count(2))
    for path in itertools.chain([first], further):
        project.plan_path = path
        if not os.path.lexists(sessions.root / path):
            project.files[path] = learned
            break
        try:
            saved = SavedPlan(sessions.root, project, path)
            update, texts = saved.updated(learned)
        except NotMerged as reason:
            project.report.append(f"warning: {path} is unchanged, because {reason}")
            continue
        project.replaced |= {
            name: text for name, text in texts.items() if text != saved.texts.get(name)
        }
        project.report += [*_changes(update)] or [f"{path} is unchanged"]
        as_learned = _outline(PlanIndex({path: learned}), "")
        project.has_edits = _outline(update.plan, saved.files.use) != as_learned
        # The learned plan has had its trial.
        if project.has_edits:
            announce(f"running the updated {path} without faults")
            trial = MergedTrial(update.plan, saved.files.use)
            assert project.plan is not None
            trial.run(sessions, project.plan.draft.variables)
            project.report += trial.warnings()
            project.has_broken_lines = bool(trial.failures)
        break
    if path != first:
        project.report.append(SECOND_PLAN.format(path))


def _outline(plan: PlanIndex, use: str) -> list[str]:
    lines = (line for line in plan.items() if not isinstance(line.node, n.Comment | n.Header))
    return [line.words for line in lines if line.words != use]


def _changes(update: PlanUpdate) -> Iterator[str]:
    for line, before in update.replaced.items():
        yield from (f"replaced {before}", f"    with {line.words}")
    moved = {item.words for item in update.removed} & {item.words for item in update.added}
    for verb, items in (("removed", update.removed), ("added", update.added)):
        for item in (item for item in items if item.children or item.words not in moved):
            for line in item.children if isinstance(item.node, n.Together) else [item]:
                if isinstance(line.node, n.Operation):
                    yield f"{verb} the operation {line.name}"
                elif not isinstance(line.node, n.Comment):
                    yield f"{verb} {line.words.removesuffix(' {')}"
    yield from (f"warning: {warning}" for warning in update.warnings)
