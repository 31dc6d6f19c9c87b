"""The update of an existing plan from a new recording: merge, trial and report."""

from __future__ import annotations

import itertools
import os
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace

from planc.commands.init.printing.merging.plan_index import OperationName, PlanIndex
from planc.commands.init.printing.merging.plan_items import Author, Item, NotMerged
from planc.commands.init.printing.merging.plan_merge import PlanMerge
from planc.commands.init.printing.plan_files import PlanFiles
from planc.commands.init.project_files import StackProject, errors_in
from planc.commands.init.starting.stack_session import StackSessions
from planc.commands.init.trying.merged_trial import MergedTrial
from planc.syntax import nodes as n
from planc.tools.format import format_source


def record_again(
    sessions: StackSessions, project: StackProject, announce: Callable[[str], None]
) -> None:
    """Merge the project's learned plan into the one that exists, or give it a path of its own."""
    path, learned = project.plan_path, project.files.pop(project.plan_path)
    try:
        _Update(sessions, project, learned, announce).apply()
    except NotMerged as error:
        paths = (f"{path.removesuffix('.plan')}_{n}.plan" for n in itertools.count(2))
        project.plan_path = next(e for e in paths if not os.path.lexists(sessions.root / e))
        project.files[project.plan_path] = learned
        project.report = [
            f"warning: {path} is unchanged, and the recording gets a new plan, because {error}"
        ]


class _Update:
    def __init__(
        self,
        sessions: StackSessions,
        project: StackProject,
        learned: str,
        announce: Callable[[str], None],
    ) -> None:
        self._sessions, self._project, self._announce = sessions, project, announce
        self._files = PlanFiles(sessions.root, project.plan_path)
        self._existing, self._learned = self._files.existing(), learned

    def apply(self) -> None:
        """What fails in a trial may be replaced in the next merge, so both repeat."""
        failing: set[OperationName] = set()
        merge, texts = self._merged(failing)
        while True:
            plan = PlanIndex(texts)
            merge.checksums.attribute(plan.declared())
            trial = self._tried(plan)
            failing.update(trial.suspects())
            again, other = self._merged(failing) if trial.failures else (merge, texts)
            if other == texts:
                break
            merge, texts = again, other
        added = {each.words for each in merge.changes.added}
        if (
            trial.failures
            and not merge.changes.replaced
            and all(e.words in added for e in trial.failures)
        ):
            problem = next(iter(trial.failures.values()))
            raise NotMerged(f"the new requests fail beside its own: {problem}")
        changed = {path: text for path, text in texts.items() if text != self._existing[path]}
        report = [*_changes(merge)] if changed else [f"{self._files.plan} is unchanged"]
        self._project.report = [*report, *_warnings(plan, trial)]
        self._project.has_broken_lines = bool(trial.failures)
        self._project.replaced |= {**changed, self._files.sums: str(merge.checksums)}

    def _merged(self, failing: Collection[OperationName]) -> tuple[PlanMerge, dict[str, str]]:
        """An earlier check may need a parameter that its write no longer has."""
        project, sums = self._project, self._files.checksums()
        for is_strict in (False, True):
            merge = PlanMerge(self._existing, sums, self._learned, failing, is_strict=is_strict)
            texts = {e: in_style(text, self._existing[e]) for e, text in merge.texts.items()}
            edited = replace(project, unsaved=project.unsaved | texts)
            if not (errors := errors_in(self._sessions.root, edited, texts[project.plan_path])[0]):
                return merge, texts
        first = next(iter(errors))
        line = texts.get(first.span.path, "").splitlines()[first.span.line - 1 : first.span.line]
        raise NotMerged(f"`{''.join(line).strip()}` would have an error: {first.message}")

    def _tried(self, plan: PlanIndex) -> MergedTrial:
        assert self._project.plan is not None
        trial = MergedTrial(plan, self._files.use)
        # The learned plan has had its trial.
        if self._outline(plan) != self._outline(PlanIndex({"learned": self._learned})):
            self._announce(f"running the updated {self._files.plan} without faults")
            trial.run(self._sessions, self._project.plan.draft.variables)
        return trial

    def _outline(self, plan: PlanIndex) -> list[str]:
        lines = (e for e in plan.items() if not isinstance(e.node, n.Comment | n.Header))
        return [each.words for each in lines if each.words != self._files.use]


def in_style(text: str, original: str) -> str:
    """Keep the format of a file, its line endings and its byte order mark."""
    before = original.removeprefix("\ufeff").replace("\r\n", "\n")
    if text == before:
        return original
    text = format_source(text) if format_source(before) == before else text
    text = text.replace("\n", "\r\n") if "\r\n" in original else text
    return "\ufeff" * original.startswith("\ufeff") + text


def _changes(merge: PlanMerge) -> Iterator[str]:
    changes = merge.changes
    for before, each in changes.replaced:
        yield from (f"replaced {before}", f"    with {each.words}")
    for each in changes.removed:
        if each.head and not isinstance(each.node, n.Comment):
            yield f"removed {each.words.removesuffix(' {')}"
    for each in changes.added:
        if isinstance(each.node, n.Operation):
            yield f"added the operation {each.name}"
        elif isinstance(each.node, n.Scenario | n.Workload | n.Expect):
            yield f"added {each.words.removesuffix(' {')}"
    for name in changes.retired:
        yield f"warning: {name} is no longer tested, because it fails and the recording lacks it"
    if changes.keeps_incidents:
        yield "note: the plan keeps its own incidents; to get today's, rename it and record again"


def _warnings(plan: PlanIndex, trial: MergedTrial) -> Iterator[str]:
    for line, problem in trial.failures.items():
        yield f"warning: {_place(line)} does not work, even without faults: {line.words}"
        yield f"  {problem}"
        used = [line, *(plan.operations[each] for each in dict.fromkeys(plan.sent(line.node)))]
        edited = [each for each in used if each.author is not Author.INIT]
        for each in edited:
            verb = "has" if each.author is Author.USER else "may have"
            yield f"  {_place(each)} {verb} your edits, so correct it yourself: {each.words}"
        if not edited:
            yield "  record its request again, or delete the line"
    for scenario, reason in trial.untried.items():
        yield f"warning: could not try {_place(scenario)} without faults: {reason}"


def _place(item: Item) -> str:
    return f"{item.node.span.path}:{item.node.span.line}"
