"""The wait for a write without a known job, until what it has started has come to rest.

The first run cannot show a job that has overtaken its response. Such a job shows in a later run,
which at first lacks some of what the first one did.
"""

from collections import Counter
from collections.abc import Hashable
from dataclasses import dataclass, field, replace

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.stopwatch import spends
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import parts_of
from planc_runtime.races.record.jobs import Effect
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.job_finder import JobFinder
from planc_runtime.races.study.ledger import Recording
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import JOB_WINDOW

_QUIET = 0.15
_SIGHTINGS = 3
"""How often runs of one shape are followed, before that shape is taken for a state of rest."""
_LONGEST_JOB = 20
"""The most periods of `_QUIET` for which changes prolong the wait, because some never end."""

_Shape = frozenset[Hashable]
"""What a write has done, without values: its commits, the parts of tables, and routes of mocks."""


@dataclass(slots=True)
class Rest:
    job_finder: JobFinder
    _seen: Counter[tuple[StudiedCall, _Shape]] = field(default_factory=Counter)
    _outlasted: set[tuple[StudiedCall, _Shape]] = field(default_factory=set)
    """The shapes that have stayed the same through the whole wait of a confirmation."""

    @spends(Phase.JOBS)
    async def after(
        self, write: StudiedCall, before: Stage, seconds: float, *, is_first: bool
    ) -> Contents:
        """Follow a write that has just been answered for at least some seconds, and note its job.

        Only the first write of a run must do all that it did at first.
        """
        ledger = self.job_finder.ledger
        observer, answered = ledger.observer, ledger.observer.now()
        contents = await observer.read()
        shape = self._shape(self._effect(before, contents))
        sightings = self._seen[write, shape]
        if sightings >= _SIGHTINGS and not seconds:
            return contents
        lacking = self._shape(Effect(write.change, write.sent)) - shape
        # Their commits tell whether they are still to come. An upsert may update, and add no row.
        lacking -= self.job_finder.parts_with_own_sql(write)
        if observer.statements and not (lacking or seconds):
            return contents  # Each commit of the first run has come.
        recording = await ledger.after_response(contents, observer.effects.count())

        def present() -> _Shape:
            return self._shape(self._effect(before, recording.contents))

        if lacking and is_first and not sightings:
            await recording.follow(
                JOB_WINDOW, until=lambda: bool(recording.changes) and lacking <= present()
            )
        is_known = (write, shape) in self._outlasted
        await self._until_quiet(recording, _QUIET if is_known else max(seconds, _QUIET))
        late = [
            replace(each, follows_response=True)
            for each in recording.changes
            if not self.job_finder.periodic_writes.explain(each)
        ]
        whole = self._effect(before, recording.contents)
        job = self.job_finder.expected_of(write, late, answered, whole, recording)
        # An unknown timer neither completes the write nor changes its new rows.
        if late and (job.unfinished or lacking & present()):
            write.late = job
        self._seen[write, present()] += 1
        if seconds and not late:
            self._outlasted.add((write, shape))
        return recording.contents

    async def _until_quiet(self, recording: Recording, seconds: float) -> None:
        for _ in range(_LONGEST_JOB):
            count = len(recording.changes)
            await recording.follow(seconds)
            if all(map(self.job_finder.periodic_writes.explain, recording.changes[count:])):
                return
            seconds = _QUIET

    def _effect(self, before: Stage, contents: Contents) -> Effect:
        observer = self.job_finder.ledger.observer
        commits = self.job_finder.commits_in(observer.statements)
        change = replace(change_between(before.contents, contents), commits=commits)
        return Effect(change, observer.effects.count() - before.sent)

    def _shape(self, effect: Effect) -> _Shape:
        commits = ((sql, at) for sql, count in effect.change.commits.items() for at in range(count))
        facts = self.job_finder.ledger.observer.relevance.with_bookkeeping(effect.change)
        return frozenset([*commits, *parts_of(facts), *effect.sent])
