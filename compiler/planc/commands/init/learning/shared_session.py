"""The replay of a whole recording on shared records, as `explore together` sends it."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from planc.commands.init.binding.acknowledgements import acknowledgement_of
from planc.commands.init.binding.nouns import VERBS, path_words
from planc.commands.init.binding.replay import Replayer
from planc.commands.init.binding.steps import Given, JarCookie, Source, Step, slots_of
from planc.commands.init.learning.lessons import SessionCall, SharedSession, Write
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE


class SessionReplay:
    """`writes` are those that succeed each time, and `harmful` those that must not be sent."""

    def __init__(
        self, replayer: Replayer, writes: Sequence[Write], harmful: Collection[Step]
    ) -> None:
        self._replayer, self._script = replayer, replayer.script
        self._writes = {each.step: each for each in writes}
        self._harmful = harmful
        self._reusable: set[Source] = set()

    def session(self) -> SharedSession:
        for step in self._writes:
            self._try_tokens(step)
        steps = self._steps()
        # Repeated creations share one record, which a deletion would take from the later steps.
        deferred = sorted(steps, key=self._is_deletion)
        found = [self._replay(deferred)]
        if found[0].refused and deferred != steps:
            found.append(self._replay(steps))
        return min(found, key=lambda each: len(each.refused))

    def _steps(self) -> list[Step]:
        """Return the distinct writes and reads, with all that they need."""
        script, once = self._script, self._script.once
        skipped = {*script.closure(once), *script.repeats}
        distinct: dict[object, int] = {}
        for step in (each for each in script.steps if each.index not in skipped):
            if not step.is_read:
                # A deletion that names no record may be that of the account or the session.
                is_blind = self._is_deletion(step) and not script.prerequisites(step)
                if step in self._writes or not (is_blind or step in self._harmful):
                    distinct[step] = step.index
            elif not DISRUPTIVE.search(step.route) and step.answer.status // 100 == 2:
                fields = (name for name, _ in step.query)
                distinct.setdefault((step.door, step.label, *fields), step.index)
        steps = (script.steps[each] for each in script.closure(distinct.values(), without=once))
        return [each for each in steps if each not in self._harmful]

    def _is_deletion(self, step: Step) -> bool:
        write = self._writes.get(step)
        if write and not step.has_number and any(e.is_removed for e in write.footprint.marks[:1]):
            return True
        words = path_words([*step.path, *step.selectors])
        return step.method == "DELETE" or (not step.is_read and "delete" in map(VERBS.get, words))

    def _tokens(self, step: Step) -> list[Given]:
        """Return the values that a write takes from pages, except the ids in its path."""
        origins = (each.origin for each in step.slots if each not in slots_of(step.path))
        givens = (e for e in origins if isinstance(e, Given) and e.step not in self._script.once)
        return [
            each
            for each in givens
            if self._script.steps[each.step].is_read and not isinstance(each.source, JarCookie)
        ]

    def _try_tokens(self, step: Step) -> None:
        """A token is reusable if it outlasts both its use and another visit to its page."""
        replayer, visit = self._replayer, self._replayer.session.copy()
        tokens = [each for each in self._tokens(step) if each.source not in self._reusable]
        if not tokens or replayer.run(visit, [*self._script.prerequisites(step), step.index]):
            return
        pages = dict(visit.pages)
        replayer.run(visit, sorted({each.step for each in tokens}))
        visit.pages = pages
        if replayer.run(visit, [step.index]) is None:
            self._reusable.update(each.source for each in tokens)

    def _replay(self, steps: Sequence[Step]) -> SharedSession:
        found, visit = SharedSession(), self._replayer.session.copy()
        done = set(self._script.once)
        for step in steps:
            tokens = [] if step.is_read else self._tokens(step)
            pages = sorted({each.step for each in tokens if each.source not in self._reusable})
            problem: object = None
            if missing := step.needs - done:
                problem = f"it needs {self._script.steps[min(missing)].label}"
            # The session has a write's response if the fitting has used up its only success.
            elif step.is_read or step in self._writes or step.index not in visit.pages:
                problem = self._replayer.run(visit, [*pages, step.index])
            if problem:
                found.refused += [] if step.is_read else [(step, str(problem))]
                continue
            done.add(step.index)
            write = self._writes.get(step)
            if not (write or step.is_read):
                write = Write(
                    step, acknowledgement_of(self._script, step, [visit.pages[step.index]])
                )
            found.calls.append(SessionCall(step, write, tuple(pages)))
        found.has_cookies = visit.had_cookies
        return found
