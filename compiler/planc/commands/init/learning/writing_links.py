"""Search for the `GET` requests that change data, such as a link that closes a task."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import ExitStack

from planc.commands.init.binding.nouns import ID, VERBS, path_words
from planc.commands.init.binding.replay import Replayer
from planc.commands.init.binding.shapes import shape_of
from planc.commands.init.binding.steps import Given, Step, Unique
from planc.commands.init.learning.concealment import Concealment, undecided
from planc.commands.init.learning.effects import Effects
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE
from planc_host.secret_variables import SECRET_FIELD

_MAX_TRIED = 20


class WritingLinks:
    """`writes` are those that succeed each time."""

    def __init__(
        self,
        replayer: Replayer,
        effects: Effects,
        concealment: Concealment,
        writes: Collection[Step],
    ) -> None:
        self._replayer, self._script, self._effects = replayer, replayer.script, effects
        self._concealment, self._writes = concealment, writes
        self.left_out: list[tuple[Step, str]] = []

    def find(self) -> Iterator[Step]:
        """Mark each request that changes its record, and yield the first of each kind."""
        kinds = sorted(self._candidates(), key=lambda each: not self._is_suspect(each[0]))
        for at, (step, *copies) in enumerate(kinds):
            changes = (self._stores_texts(step) or self._changes(step)) if at < _MAX_TRIED else None
            if changes is None and self._is_suspect(step):
                self.left_out.append((step, f"it may change data, but {self._obstacle(step)}"))
            elif changes and self._changes(step):
                if self._shows_record(step) and not self._is_suspect(step):
                    reason = "it changes data, but counts as a read because it shows its record"
                    self.left_out.append((step, reason))
                    continue
                for each in (step, *copies):
                    each.is_writing_link = True
                self._script.repeats.update(each.index for each in copies)
                yield step

    def _stores_texts(self, step: Step) -> bool:
        """Vary the texts of a query if they get into its record, as when a script saves a form."""
        found = undecided(each for _, each in step.query if not ID.fullmatch(each.name))
        shapes = {e: shape for text in found if (shape := shape_of(text)) for e in found[text]}
        if not (shapes and self._is_suspect(step)):
            return False
        with ExitStack() as undo:
            undo.callback(setattr, step, "is_writing_link", False)
            step.is_writing_link = True
            for slot, shape in shapes.items():
                slot.try_out(Unique(step.index, self._concealment.like(shape)), undo)
            if self._changes(step) and self._effects.is_stored(step):
                undo.pop_all()
        return step.is_writing_link

    def _obstacle(self, step: Step) -> str:
        if needed := self._unrepeatable(step):
            return f"it needs {needed.label}"
        if not self._script.records(step):
            return "it names no recorded record"
        return "no replay could show that"

    def _unrepeatable(self, step: Step) -> Step | None:
        needed = (self._script.steps[each] for each in self._script.prerequisites(step))
        return next((each for each in needed if not (each.is_read or each in self._writes)), None)

    def _candidates(self) -> list[list[Step]]:
        script = self._script
        pages = {index for each in script.steps for index in each.needs} | {*script.once}
        kinds: dict[object, list[Step]] = {}
        for step in script.steps:
            if step.method == "GET" and not DISRUPTIVE.search(step.route):
                fields = ((name, e.is_choice and e.recorded) for name, e in step.query)
                kinds.setdefault((step.door, step.label, *fields), []).append(step)
        return [each for each in kinds.values() if pages.isdisjoint(e.index for e in each)]

    def _is_suspect(self, step: Step) -> bool:
        """Return whether a request has a verb or a page's token, and gets no form."""
        words = path_words([*step.path, *(e.recorded for _, e in step.query if e.is_choice)])
        has_verb = any(
            VERBS.get(each, "get") != "get" for each in (*words, *step.action.split("_"))
        )
        tokens = (each.origin for _, each in step.query if SECRET_FIELD.search(each.name))
        has_token = any(isinstance(e, Given) and e.step not in self._script.once for e in tokens)
        if step.answer.status == 200:
            return has_verb and step.answer.text is not None and "<" not in step.answer.text
        return has_verb or has_token

    def _shows_record(self, step: Step) -> bool:
        visit = self._replayer.session.copy()
        self._replayer.run(visit, self._script.prerequisites(step))
        page = self._replayer.read(visit, step)
        # A short link shows its record in the redirect, and may lose some counts of its clicks.
        shown = page.text if page.is_ok else page.location
        return any(str(each) in shown for each in visit.numbers.values())

    def _changes(self, step: Step) -> bool | None:
        """None means that nothing could be compared."""
        found = None if self._unrepeatable(step) else self._effects.changed_records(step)
        return None if found is None else self._script.subject(step) in found
