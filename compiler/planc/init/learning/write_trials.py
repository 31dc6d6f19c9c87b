"""The replays without faults that show where each write lands.

All writes go through each phase together, because most of the time is spent waiting for quiet.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from planc.init.binding.acknowledgements import acknowledgement_of
from planc.init.binding.replay import Refusal, Replayer, Visit
from planc.init.binding.steps import Step
from planc.init.learning.learned_load import Write
from planc.init.learning.read_back import ReadTrial, keyed_reads
from planc.init.learning.stores.footprints import Replays
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.system_stores import SystemStores
from planc_runtime.races.stack.settling import Settling
from planc_vocabulary.overlaps import job_window

_REPLAYS, _ENOUGH = 4, 3
_POLL_SECONDS = 0.25
_PENDING_SECONDS, _BACKLOG_SECONDS = 15.0, 30.0
"""The time for the first job while a record awaits work, and for the jobs of all replays."""


@dataclass
class _Trial:
    step: Step
    reads: list[ReadTrial] = field(default_factory=list)
    prepared: list[Visit] = field(default_factory=list)
    done: list[Visit] = field(default_factory=list)
    early: list[Snapshot] = field(default_factory=list)
    refusal: Refusal | None = None


class WriteTrials:
    def __init__(
        self, replayer: Replayer, steps: Sequence[Step], stores: SystemStores, *, has_worker: bool
    ) -> None:
        self._replayer, self._bound, self._stores = replayer, replayer.bound, stores
        usual = job_window(has_workers=has_worker)
        self._quiet = max([usual, *(each.job_delay for each in steps)])
        self._trials = [_Trial(each) for each in steps]
        for trial in self._trials:
            reads = keyed_reads(self._bound, trial.step)
            trial.reads = [ReadTrial(replayer, trial.step, each, trial.done) for each in reads]
        self._before: Snapshot | None = None
        self.left_out: list[tuple[Step, str]] = []
        self.pending: list[Step] = []
        """The writes whose records still say that they await work."""
        self.jobs: list[Step] = []
        """Those for which a read other than that of the record says so."""
        self.job_seconds = 0.0

    def _split(self, step: Step) -> tuple[list[int], list[int]]:
        """Return the steps that create what a write needs, and those that go with the write."""
        steps = self._bound.prerequisites(step)
        # A form's token may last only until the next page.
        writes = [index for index in steps if not self._bound.steps[index].is_read]
        first = steps[: steps.index(writes[-1]) + 1] if writes else []
        return first, [*steps[len(first) :], step.index]

    def prepare(self) -> None:
        for trial in self._trials:
            for _ in range(_REPLAYS):
                visit = self._replayer.session.copy()
                refusal = self._replayer.run(visit, self._split(trial.step)[0])
                trial.prepared += [] if refusal else [visit]
                trial.refusal = refusal or trial.refusal
        if any(self._split(each.step)[0] for each in self._trials):
            self._settle(lambda: self._stores.snapshot(self._replayer.used))
        self._before = self._stores.snapshot(self._replayer.used)

    def send(self, *, is_held: bool) -> None:
        """Send the prepared writes. While the workers are held, stop at the first that fails."""
        for trial in self._trials:
            while trial.prepared:
                visit, steps = trial.prepared.pop(), self._split(trial.step)[1]
                reads = trial.reads if trial.done else []
                refusal = self._replayer.run(visit, steps[:-1])
                if not refusal:
                    for each in reads:
                        each.look_before(visit)
                if refusal := refusal or self._replayer.run(visit, steps[-1:]):
                    trial.refusal = refusal
                    for each in reads:
                        del each.before[len(trial.done) - 1 :]
                    if is_held:
                        return
                    continue
                trial.done.append(visit)
                trial.early.append(self._stores.snapshot(visit.numbers.values()))
                for each in reads:
                    each.look_early(visit)

    def conclude(self, is_private: Callable[[str], bool]) -> Iterator[tuple[Write, list[Visit]]]:
        """Wait for quiet, and yield each write with its replays."""
        assert self._before is not None
        trials = [each for each in self._trials if len(each.done) >= _ENOUGH]
        self.left_out += (
            (e.step, f"when repeated, {e.refusal}") for e in self._trials if e not in trials
        )
        busy = self._settle(lambda: self._look(trials))
        # A read may write too, as to a table of visits. The first replay stays unread until the
        # snapshot, so that such rows differ between the replays.
        if any(self._is_pending(each, replay=-1) for each in trials) and not busy:
            busy = self._settle(lambda: self._look(trials), _PENDING_SECONDS - self._quiet)
        settled, late = self._stores.snapshot(self._replayer.used), 0
        for trial in trials:
            step, subject = trial.step, self._bound.subject(trial.step)
            replays = Replays(
                tuple(each.numbers[step.index] for each in trial.done if step.has_number),
                tuple(each.numbers[subject] for each in trial.done if subject is not None),
                is_private,
            )
            pages = [each.pages[step.index] for each in trial.done]
            write = Write(step, acknowledgement_of(self._bound, step, pages))
            write.footprint = self._stores.footprint(replays, self._before, trial.early, settled)
            step.table = next((each.table for each in write.footprint.marks), "")
            found = [*read.results() for read in trial.reads]
            blind = [e.read for e in trial.reads if e.hides_absence and write.footprint.marks]
            found = [each for each in found if each.step not in blind]
            # An update may move its record to another key.
            found.sort(key=lambda each: each.is_removed and step.has_number)
            write.reads = found[:1]
            write.reads += [e for e in found[1:] if e.is_late and not found[0].is_late][:1]
            late += len(trial.done) * write.is_late
            self.pending += [step] if not write.is_late and self._is_pending(trial) else []
            own = [each.step for each in write.reads]
            others = [each for each in trial.reads if own and each.read not in own]
            self.jobs += [step] if self._is_pending(replace(trial, reads=others)) else []
            yield write, trial.done
        # The last change is seen up to two polls after it has happened.
        self.job_seconds = max(busy - 2 * _POLL_SECONDS, _POLL_SECONDS / 10) / late if late else 0.0

    def _is_pending(self, trial: _Trial, replay: int = 0) -> bool:
        visit = trial.done[replay]
        return any(e.is_pending(visit) for e in trial.reads if trial.step.index in e.read.needs)

    def _look(self, trials: Sequence[_Trial]) -> object:
        snapshot = self._stores.snapshot(self._replayer.used)
        if self._stores.readable:
            return snapshot
        return [read.progress(each) for e in trials for read in e.reads[:2] for each in e.done[1:]]

    def _settle(self, look: Callable[[], object], patience: float = 0.0) -> float:
        """Wait until nothing changes for a while. Return the seconds until the last change."""
        settling, last = Settling(time.monotonic, self._quiet, _BACKLOG_SECONDS, patience), look()
        while not settling.is_over:
            time.sleep(_POLL_SECONDS)
            if (now := look()) != last:
                last = now
                settling.note_change()
        return settling.busy_seconds
