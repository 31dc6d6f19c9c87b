"""The conditions that a run must have produced before its pass means anything."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.judge.overlaps import count_overlaps
from planc_runtime.engine.record.claims import WorkloadName
from planc_runtime.engine.record.facts import DivisionFacts
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.results.detection_power import KEY
lazy from planc_runtime.engine.judge.side_evidence import SideEvidence

OVERLAPS = "overlaps"
"""The entry of a verdict's data with the number of conflicting operations that overlapped."""
UNASKED_SIDE = "unasked_side"
"""The entry of a verdict's data which says that a side of a partition got no request."""


def exposed(verdict: Verdict, workload: WorkloadName | None, record: RunRecord) -> Verdict:
    """Require that a property has met conflicting operations, on each side of a partition."""
    workloads = [e for e in record.workloads if workload is None or e.key_name == workload.key_name]
    if verdict.result is not Result.PASSED or not workloads:
        return verdict
    count, names = sum(count_overlaps(record.history, workloads)), {e.name for e in workloads}
    contending = [load.name for load in record.loads if load.contends and load.name in names]
    is_required = record.rules.requires_overlaps
    if is_required and contending and not count:
        reason = (
            f"no two conflicting operations of {contending[0]} overlapped, so no race could "
            "show: send more operations, with at least two `clients`"
        )
        return vacuous(verdict.wanted, reason, **{OVERLAPS: 0})
    if is_required and (gap := next(unasked_sides(record, names, probed=True), None)):
        advice = "write `stress on`, or give the client `route any` and a short `timeout`"
        return vacuous(verdict.wanted, f"{gap}: {advice}", **{UNASKED_SIDE: True})
    measured = verdict.measured
    if not count and KEY in verdict.data:
        measured += ", but no race, because no conflicting operations overlapped"
    return replace(verdict, measured=measured, data={**verdict.data, OVERLAPS: count})


def unasked_sides(record: RunRecord, workloads: Collection[str], *, probed: bool) -> Iterator[str]:
    """Describe the sides that were not asked, by loads that side probes can or cannot join."""
    unprobed = {each.name for each in record.workloads if each.is_unprobed}
    if sides := sides_of(record):
        for division, text in sides.gaps(workloads):
            if probed != (division.workload in unprobed):
                yield text


def sides_of(record: RunRecord) -> SideEvidence | None:
    if not (divisions := record.facts(DivisionFacts)):
        return None
    return SideEvidence(record.history, record.loads, divisions)
