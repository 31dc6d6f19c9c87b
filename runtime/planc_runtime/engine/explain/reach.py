"""The counts of the conditions that a run has produced, which say what its pass is worth."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from planc_runtime.engine.explain.meetings import Meetings
from planc_runtime.engine.judge.exposure import OVERLAPS, sides_of, unasked_sides
from planc_runtime.engine.judge.overlaps import ENOUGH, count_overlaps
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fact_collector import FactCollector
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.results.summary import Reached, ScenarioSummary
from planc_vocabulary.measures import ERROR_MEASURES
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.scenario_facts import Feature


@dataclass(frozen=True, slots=True)
class Reach:
    """Adds the counts of a run to its description."""

    config: ScenarioConfig
    summary: ScenarioSummary
    notes: RunNotes
    fact_collector: FactCollector
    meetings: Meetings

    def record(self, of_nodes: Iterable[Reached]) -> None:
        """Record the counts of a run after its last expectation, with those of restarted nodes."""
        record, run_results = self.fact_collector.current(), self.notes.run_results
        is_checked = any(OVERLAPS in each.verdict.data for each in run_results.findings)
        facts = self.config.declaration.facts
        # A race can also show as an error, which a scenario may check with a measure alone.
        shows_races = Feature.CHECK in facts.features or not ERROR_MEASURES.isdisjoint(
            facts.measures
        )
        is_checked |= self.summary.run is not None and shows_races
        self.notes.accounts.description.reach = [
            *_overlaps(record, is_checked=is_checked),
            *(self.meetings.counts() if is_checked else ()),
            *of_nodes,
        ]
        if not run_results.has_failure:
            self.notes.remarks += [*self._without_stress(), *self.meetings.remarks()]
            names = {each.name for each in record.workloads}
            if gap := next(unasked_sides(record, names, probed=False), None):
                advice = "planc asks it if the workload has several `clients` and no `operations`"
                self.notes.remarks.append(f"{gap}; {advice}")

    def _without_stress(self) -> Iterator[str]:
        declaration = self.config.declaration
        if self.summary.run is None:
            return
        if declaration.stress is False:
            yield Routine("no race was provoked, because of `stress off`")
        elif declaration.stress is None and self.notes.is_running_system:
            yield "no race was provoked, because a running system needs `stress on` for that"


def _overlaps(record: RunRecord, *, is_checked: bool) -> Iterator[Reached]:
    """Yield the overlaps of the whole run if a check or the load's clumps concern them."""
    if is_checked or any(load.contends for load in record.loads):
        found = count_overlaps(record.history, record.workloads)
        count = sum(found)
        text = f"{'at least ' * (count >= ENOUGH)}{plural(found.on_one_key, 'overlap')} on one key"
        if found.without_key:
            text += f", {found.without_key:,} with an operation that has no key"
        yield Reached(condition="overlap", count=count, text=text)
    if sides := sides_of(record):
        yield from sides.counts()
