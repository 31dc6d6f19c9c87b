"""Reach: the conditions that a run must have produced before its pass means anything."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.explain.meetings import Meetings
from planc_runtime.engine.judge.overlaps import ENOUGH, count_overlaps
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.entities import Workload
from planc_runtime.results.detection_power import KEY
from planc_runtime.results.summary import Reached, ScenarioSummary
from planc_vocabulary.measures import ERROR_MEASURES
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.scenario_facts import Feature

if TYPE_CHECKING:
    from planc_runtime.engine.judge.side_evidence import SideEvidence

OVERLAPS = "overlaps"
"""The entry of a verdict's data with the number of conflicting operations that overlapped."""
UNASKED_SIDE = "unasked_side"
"""The entry of a verdict's data which says that a side of a partition got no request."""


@dataclass(frozen=True, slots=True)
class OverlapCheck:
    """Requires that a property has been exposed to conflicting operations, on each side of a
    partition.
    """

    oplog: OperationLog
    phases: RunPhases
    is_required: bool
    """False for a finding at a point, whose fault may end the load at its first request."""

    def exposed(self, verdict: Verdict, workload: Workload | None) -> Verdict:
        """Return the verdict on a property of one workload's keys, or of all keys."""
        workloads = [
            each
            for each in self.phases.workloads
            if workload is None or each.key_name == workload.key_name
        ]
        if verdict.result is not Result.PASSED or not workloads:
            return verdict
        count = sum(count_overlaps(self.oplog.history, workloads))
        names = {each.name for each in workloads}
        loads = (load for block in self.phases.blocks for load in block.loads)
        contending = [load.name for load in loads if load.contends and load.name in names]
        if self.is_required and contending and not count:
            reason = (
                f"no two conflicting operations of {contending[0]} overlapped, so no race could "
                "show: send more operations, with at least two `clients`"
            )
            return vacuous(verdict.wanted, reason, **{OVERLAPS: 0})
        if self.is_required and (gap := next(self.gaps(names, probed=True), None)):
            advice = "write `stress on`, or give the client `route any` and a short `timeout`"
            return vacuous(verdict.wanted, f"{gap}: {advice}", **{UNASKED_SIDE: True})
        measured = verdict.measured
        if not count and KEY in verdict.data:
            measured += ", but no race, because no conflicting operations overlapped"
        return replace(verdict, measured=measured, data={**verdict.data, OVERLAPS: count})

    def gaps(self, workloads: Collection[str], *, probed: bool) -> Iterator[str]:
        """Describe the sides that were not asked, by loads that side probes can or cannot join."""
        if self.phases.divisions:
            for division, text in self._sides().gaps(workloads):
                if probed != (division.workload.name in self.phases.unprobed):
                    yield text

    def _sides(self) -> SideEvidence:
        from planc_runtime.engine.judge.side_evidence import SideEvidence

        loads = [load for block in self.phases.blocks for load in block.loads]
        return SideEvidence(self.oplog.history, loads, self.phases.divisions)

    def counts(self, *, is_checked: bool) -> Iterator[Reached]:
        """Yield the overlaps of the whole run if a check or the load's clumps concern them."""
        loads = (load for block in self.phases.blocks for load in block.loads)
        if is_checked or any(load.contends for load in loads):
            found = count_overlaps(self.oplog.history, self.phases.workloads)
            count = sum(found)
            text = (
                f"{'at least ' * (count >= ENOUGH)}{plural(found.on_one_key, 'overlap')} on one key"
            )
            if found.without_key:
                text += f", {found.without_key:,} with an operation that has no key"
            yield Reached(condition="overlap", count=count, text=text)
        if self.phases.divisions:
            yield from self._sides().counts()


@dataclass(frozen=True, slots=True)
class Reach:
    """Records the counts of a run in its summary."""

    config: ScenarioConfig
    summary: ScenarioSummary
    notes: RunNotes
    overlaps: OverlapCheck
    meetings: Meetings

    def record(self, of_nodes: Iterable[Reached]) -> None:
        """Record the counts of a run after its last expectation, with those of restarted nodes."""
        expectations = self.summary.expectations
        has_failed = any(each.result is Result.FAILED for each in expectations)
        is_checked = any(OVERLAPS in each.data for each in expectations)
        facts = self.config.declaration.facts
        # A race can also show as an error, which a scenario may check with a measure alone.
        shows_races = Feature.CHECK in facts.features or not ERROR_MEASURES.isdisjoint(
            facts.measures
        )
        is_checked |= self.summary.run is not None and shows_races
        self.summary.reach = [
            *self.overlaps.counts(is_checked=is_checked),
            *(self.meetings.counts() if is_checked else ()),
            *of_nodes,
        ]
        if not has_failed:
            self.notes.remarks += [*self._without_stress(), *self.meetings.remarks()]
            names = {each.name for each in self.overlaps.phases.workloads}
            if gap := next(self.overlaps.gaps(names, probed=False), None):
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
