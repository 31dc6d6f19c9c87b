"""The diagram that opens a failure: the last right answer, the faults, and the first wrong one.

It draws the account that the terminal prints. The steps are in the order of time, so a fault that
began before the first operation is drawn before it. Of a cycle of transactions, which has no such
account, it shows the dependency that points furthest back in time.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from planc_runtime.history.verdict import Result
from planc_runtime.history.witness import Witness
from planc_runtime.report.cycle_diagram import named
from planc_runtime.results import fault_selection
from planc_runtime.results.account_rows import losses_without_fault, replica_rows, without_fault
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.story import Story, StoryFault
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.phrases import plural

MAX_FAULTS = 5
"""The number of faults that are named. The others are counted."""


class Role(StrEnum):
    ACKNOWLEDGED = "acknowledged"
    FAULT = "fault"
    VIOLATION = "violation"
    NEUTRAL = "neutral"


@dataclass(frozen=True, slots=True)
class Step:
    role: Role
    heading: str
    lines: Sequence[str] = ()
    start: float | None = None
    note: str = ""
    end: float | None = None
    operation: int | None = None
    """The index of its operation in the history."""

    @property
    def time(self) -> str:
        if self.start is None:
            return ""
        if self.role is not Role.FAULT:
            return f"at {self.start:.3f} s"
        if self.end is None:
            return f"from {self.start:.3f} s on"
        return f"from {self.start:.3f} to {self.end:.3f} s"


@dataclass(frozen=True, slots=True)
class Conflict:
    expectation: ExpectationSummary
    steps: Sequence[Step]


def first_conflict(summary: ScenarioSummary) -> Conflict | None:
    """Return the diagram of the first failure, if that has an account or a cycle."""
    first = next(iter(stories_of(summary)), None)
    # The summary does not hold the faults of the scenario's other run.
    if first is None or first.rounds[0].result is not Result.FAILED or first.rounds[0].run:
        return None
    failure, story = first.rounds[0], first.story
    proof = failure.data.get("evidence")
    # The request that a node did not answer before its exit contradicts nothing.
    if story.witness and (failure.witness or proof):
        return Conflict(failure, _account(story, story.witness))
    steps = _cycle(proof, summary.faults) if isinstance(proof, dict) else []
    return Conflict(failure, steps) if steps else None


def _account(story: Story, witness: Witness) -> list[Step]:
    outcome = ", on ".join(filter(None, (witness.outcome, witness.node)))
    role = Role.ACKNOWLEDGED if witness.is_loss else Role.NEUTRAL
    first = Step(
        role, "A client sent this", [witness.call], witness.sent, outcome, operation=witness.index
    )
    if right := witness.last_right:
        note = f"{witness.call} at {witness.sent:.3f} s: {outcome}"
        heading = "The last right answer"
        first = Step(
            Role.ACKNOWLEDGED, heading, [right.text], right.at, note, operation=right.index
        )
    began = right.at if right else witness.sent
    unharmed = losses_without_fault(story)
    steps = _among_faults(first, began, story.faults, story.other_faults, [unharmed, *story.notes])
    if absence := without_fault(story, witness):
        earlier = "".join(f" {each.text} at {each.start:.3f} s" for each in story.faults[-1:])
        steps = [first, Step(Role.NEUTRAL, "No fault was active", note=absence + earlier)]
    found = story.found[:1] or [story.measured]
    replicas = ": ".join(text for _, text in replica_rows(witness))
    if witness.read_at is None:
        return [*steps, Step(Role.VIOLATION, "planc found this", found, note=replicas)]
    heading, index = "The first wrong answer", witness.read_index
    last = Step(Role.VIOLATION, heading, found, witness.read_at, replicas, operation=index)
    return [*steps, last]


def _cycle(proof: Mapping[str, Any], faults: Sequence[FaultSummary]) -> list[Step]:
    """Return the steps of the dependency that points furthest back in time."""
    by_id = {o.get("id"): o for o in proof.get("operations", ()) if o.get("start") is not None}
    edges = [e for e in proof.get("edges", ()) if {e.get("source"), e.get("target")} <= set(by_id)]
    if not edges:
        return []
    edge = max(edges, key=lambda e: by_id[e["source"]]["start"] - by_id[e["target"]]["start"])
    first, second = by_id[edge["target"]], by_id[edge["source"]]
    name, end = str(first.get("label")), second.get("end") or second["start"]
    active = fault_selection.overlapping(fault_selection.disturbances(faults), first["start"], end)
    role = Role.ACKNOWLEDGED if first.get("outcome") == "ok" else Role.NEUTRAL
    sender = f"{name}: client {first.get('process')}"
    reason = f"{second.get('label')}: {named(str(edge.get('text')), name)}"
    heading = "No order explains this transaction"
    sent = Step(role, "A client sent this", [str(first.get("text"))], first["start"], sender)
    return [
        *_among_faults(sent, first["start"], fault_selection.for_story(active)),
        Step(Role.VIOLATION, heading, [str(second.get("text"))], second["start"], reason),
    ]


def _among_faults(
    step: Step, at: float, faults: Sequence[StoryFault], others: int = 0, notes: Sequence[str] = ()
) -> list[Step]:
    """Put a step after the faults whose displayed start is earlier, and before the rest."""
    earlier = [each for each in faults if round(each.start, 3) < round(at, 3)]
    later = [each for each in faults if each not in earlier]
    if not faults:
        return [step, Step(Role.NEUTRAL, "No fault was active")]
    if not later:
        return [_faults(earlier, others, notes), step]
    return [*([_faults(earlier)] if earlier else []), step, _faults(later, others, notes)]


def _faults(faults: Sequence[StoryFault], others: int = 0, notes: Sequence[str] = ()) -> Step:
    shown = faults[:MAX_FAULTS]
    count = others + sum(each.count for each in faults)
    more = count - sum(each.count for each in shown)
    heading = f"planc injected {'a fault' if count == 1 else plural(count, 'fault')}"
    rest = f"and {more:,} more, in the table of faults" if more else ""
    note = "; ".join(filter(None, (rest, *notes)))
    lines = [each.text for each in shown]
    return Step(Role.FAULT, heading, lines, shown[0].start, note, shown[-1].end)
