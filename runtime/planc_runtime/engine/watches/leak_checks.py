"""The samples of `levels off`, and the extra rounds of a `repeat` that tell a pool from a leak."""

import asyncio
import math
import operator
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from planc_runtime.checkers.growth_trend import Trend, trend_of
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.judge.growth import LEVEL
from planc_runtime.engine.monitor.level_sampler import LevelSample, LevelSampler, SampledLevel
from planc_runtime.engine.record.claims import NoGrowth
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.plan.expressions.expr import Probe
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.expectations import LevelsOff
from planc_runtime.results.summary import PartSummary
from planc_vocabulary.limits import LEVEL_SAMPLES, LOOP_EXTENSION
from planc_vocabulary.result_kinds import Routine

_DESCRIPTORS = ("connections", "open_files")


@dataclass(eq=False, slots=True)
class _Series:
    location: SourceLocation | None
    expectation: LevelsOff
    first: int
    """The number of samples that the scenario had taken before this series."""
    samples: list[LevelSample] = field(default_factory=list)
    part: PartSummary | None = None
    """The titled part that took the last sample."""

    def worst(self) -> tuple[Trend, str, Sequence[float]]:
        """Return the trend, the name and the values of the number that grows most clearly."""
        subject = self.samples[0].subject
        columns = list(zip(*(e.values for e in self.samples if e.values), strict=False)) or [()]
        trends = list(map(trend_of, columns))
        at = trends.index(max(trends, key=list(Trend).index))
        is_per_node = len(columns) == len(subject.nodes) > 1
        name = (
            f"{subject.text} on {subject.nodes[at].display_name}" if is_per_node else subject.text
        )
        return trends[at], name, columns[at]

    def doubt(self) -> str:
        """Return why level samples would prove nothing."""
        first, last = self.samples[0], self.samples[-1]
        if flaw := next((each.flaw for each in self.samples if each.flaw), ""):
            return flaw
        if reset := [name for name, life in first.lives.items() if last.lives.get(name) != life]:
            return f"{', '.join(reset)} went down or started between samples, which can hide a leak"
        if len(self.samples) < LEVEL_SAMPLES:
            return (
                f"it needs {LEVEL_SAMPLES} samples, and has {len(self.samples)}; "
                "write it inside `repeat 10 times`"
            )
        if first.variables is not None and all(
            map(operator.is_, first.variables, last.variables or (), strict=False)
        ):
            return "the value was computed only once; read it inside the loop"
        return ""

    def needs_samples(self, planned: int, largest_pool: int) -> bool:
        """`planned` is the number of samples before the extra rounds."""
        trend, _, values = self.worst()
        if trend is not Trend.GROWING:
            return trend is not Trend.SETTLED and not self.doubt()
        # A fast leak must be reported before it reaches a hard limit, where it would level off.
        # Other numbers have no unit in which the size of a pool is known.
        sampled = self.expectation.sampled
        is_count = isinstance(sampled, Probe) and sampled.what in _DESCRIPTORS
        return not is_count or min(values[-2:]) - max(values[:planned]) <= largest_pool

    def claim(self, cut_short: str) -> NoGrowth:
        _, name, values = self.worst()
        return NoGrowth(name, tuple(values), self.doubt(), cut_short)


@dataclass(slots=True)
class LeakChecks:
    sampler: LevelSampler
    recorder: Recorder
    controls: ControlHooks
    time_limit: TimeLimit
    taken: int = 0
    """The number of samples so far."""
    _open: dict[tuple[SourceLocation | None, SampledLevel], _Series] = field(default_factory=dict)
    _ends: dict[object, _Series] = field(default_factory=dict)
    """The last sample of each finished loop. A leak may lie between the runs of an inner loop."""

    async def sample(
        self, location: SourceLocation | None, expectation: LevelsOff, *, may_wait: bool
    ) -> None:
        def previous(subject: SampledLevel) -> tuple[float, ...]:
            series = self._open.get((location, subject))
            return series.samples[-1].values if series else ()

        sampler, value = self.sampler, expectation.sampled
        sample = await (sampler.read_lowest(value, previous) if may_wait else sampler.read(value))
        new = _Series(location, expectation, self.taken)
        series = self._open.setdefault((location, sample.subject), new)
        series.samples.append(sample)
        series.part = self.recorder.part
        self.taken += 1

    def extra_rounds(self, count: int, taken_before: int) -> Iterator[int]:
        """Continue a finished loop while one of its values may grow, and record their verdicts.

        A series with too few samples stays open for a loop around this one.
        """
        own = {
            key: series
            for key, series in self._open.items()
            if series.first >= taken_before and len(series.samples) >= LEVEL_SAMPLES
        }
        # The statements after the loop need time too.
        reserve, rounds, most = self._time_left() / 2, count, count * LOOP_EXTENSION
        cut_short: dict[_Series, str] = {}
        name = ""
        planned = {series: len(series.samples) for series in own.values()}
        while rounds < most:
            growing = [e for e in own.values() if e.needs_samples(planned[e], most)]
            has_leak = any(e not in growing and e.worst()[0] is Trend.GROWING for e in planned)
            if has_leak or not growing:
                cut_short = dict.fromkeys(growing, "another leak ended the loop")
                break
            if self._time_left() < reserve:
                advice = "raise the scenario's `timeout`, which left no time for more rounds"
                cut_short = dict.fromkeys(growing, advice)
                break
            name = growing[0].worst()[1]
            text = f"round {rounds + 1} of at most {most}, because {name} may still grow"
            self.recorder.emit_step(growing[0].location, text)
            yield rounds
            rounds += 1
        if rounds > count:
            self.recorder.remark(
                Routine(
                    f"`repeat {count} times` ran {rounds} times, to see whether {name} levels off"
                )
            )
        for key, series in own.items():
            self._ends.setdefault(key, replace(series, samples=[])).samples += series.samples[-1:]
            self._record(self._open.pop(key), cut_short.get(series, ""))

    def finish(self) -> None:
        """Record the remaining verdicts. Statements that ran once form one series per subject."""
        joined: dict[object, _Series] = {}
        for (_, subject), series in self._open.items():
            key = subject if len(series.samples) == 1 else series
            if key in joined:
                series.samples[:0] = joined[key].samples
            joined[key] = series
        self._open.clear()
        for series in joined.values():
            self._record(series)
        for series in self._ends.values():
            if series.worst()[0] is Trend.GROWING:
                self._record(series, "it grows with the outer loop, so write it in that one")

    def abandon(self) -> None:
        """Show the values that were growing when a step failed, which a leak may have caused."""
        for series in self._open.values():
            if len(series.samples) >= LEVEL_SAMPLES and series.worst()[0] not in LEVEL:
                self._record(series, "the scenario ended before its last sample")
            elif series.part is not None:
                series.part.doubts.append("the scenario ended before `levels off` was judged")

    def _record(self, series: _Series, cut_short: str = "") -> None:
        text = f"expect {series.expectation.describe()}"
        with (
            self.recorder.in_part(series.part),
            self.controls.check(series.location, series.expectation),
        ):
            self.recorder.record_at_once(series.location, text, series.claim(cut_short))

    def _time_left(self) -> float:
        deadline = self.time_limit.timeout.when() if self.time_limit.timeout else None
        return math.inf if deadline is None else deadline - asyncio.get_running_loop().time()
