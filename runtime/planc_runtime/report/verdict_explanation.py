"""Builder of the explanation of a scenario's verdict: what was expected, what was measured, and
why.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.operation_kinds import SUBSCRIBERS
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.cycle_diagram import named
from planc_runtime.report.node_role_timeline import DOWN, UNKNOWN, ScenarioEvents
from planc_runtime.report.plain_text import in_short, seconds
from planc_runtime.report.property_definitions import meaning
from planc_runtime.results.failure_text import failures_of
from planc_runtime.results.summary import (
    ExpectationSummary,
    FaultSummary,
    ScenarioSummary,
    ScenarioVerdict,
)
from planc_vocabulary.result_kinds import ResultKind

LINKS = 3
"""The maximum number of cycle edges or faults in a sentence. The diagram shows all."""


@dataclass(frozen=True, slots=True)
class Explanation:
    expected: str
    measured: str
    why: str
    line: str = ""
    """The plan line that decided the verdict."""
    meaning: str = ""
    """The definition of the property that the line names, if any."""
    also: tuple[ExpectationSummary, ...] = ()
    """The other failed expectations."""


def explain_verdict(summary: ScenarioSummary, scenario_events: ScenarioEvents) -> Explanation:
    """Explain a scenario's verdict by the first expectation that decided it."""
    deciding = deciding_expectation(summary)
    match summary.verdict:
        case ScenarioVerdict.PASSED:
            return _passed(summary)
        case ScenarioVerdict.FAILED if summary.known_bug and deciding is None:
            return Explanation("that the known bug makes it fail", "it did not", in_short(summary))
        case ScenarioVerdict.FAILED if deciding is not None:
            why = _failure_reason(deciding, summary, scenario_events)
            also = tuple(
                each
                for each in summary.expectations
                if each.result is Result.FAILED and each is not deciding
            )
            demands = meaning(deciding.text)
            return Explanation(
                _expectation_text(deciding), deciding.measured, why, deciding.line, demands, also
            )
        case ScenarioVerdict.INCONCLUSIVE | ScenarioVerdict.XFAILED if deciding is not None:
            why = in_short(summary) or "the run has no evidence for a pass"
            return Explanation(_expectation_text(deciding), deciding.measured, why, deciding.line)
        case ScenarioVerdict.INCONCLUSIVE:
            expected = "that every fault is applied and every expectation is decided"
            return Explanation(expected, _faults_in_short(summary), in_short(summary))
        case ScenarioVerdict.SKIPPED:
            return Explanation("", "nothing: it was not run", in_short(summary))
        case ScenarioVerdict.INTERRUPTED:
            return Explanation("that the run reaches the end", "it did not", in_short(summary))
    return Explanation("that the scenario can be run", "it could not be run", in_short(summary))


def deciding_expectation(summary: ScenarioSummary) -> ExpectationSummary | None:
    """Return the first failed expectation or, without one, the first inconclusive one."""
    return next(iter(failures_of(summary)), None)


def _passed(summary: ScenarioSummary) -> Explanation:
    number = len(summary.expectations)
    expected = _count(number, "expectation") if number else "that every step succeeds"
    operations = sum(load.operations for load in summary.workloads)
    measured = "all of them held" if number > 1 else "it held" if number else "every step did"
    if operations:
        # The operations of a load are no steps, and many of them may have failed.
        measured += (
            f"{', over' if number else '; the loads sent'} {_count(operations, 'operation')}"
        )
    return Explanation(expected, measured, _faults_in_short(summary))


def _faults_in_short(summary: ScenarioSummary) -> str:
    held = sum(fault.hold is InjectionStatus.INSTALLED for fault in summary.faults)
    if not summary.faults:
        return "no fault was requested"
    if held == len(summary.faults):
        proven = "and verified" if held == 1 else "and each was verified"
        return f"{_count(held, 'fault')} applied {proven}"
    return f"{held} of {_count(len(summary.faults), 'fault')} applied"


def _expectation_text(expectation: ExpectationSummary) -> str:
    """Return the expectation as the plan states it."""
    return expectation.text.removeprefix("expect ") or expectation.wanted


def _failure_reason(
    expectation: ExpectationSummary, summary: ScenarioSummary, scenario_events: ScenarioEvents
) -> str:
    """Explain a failure by its culprit operation and the state of that operation's node."""
    culprit = culprit_of(expectation)
    cycle = _describe_cycle(expectation)
    deaths = [
        line
        for line in summary.because.splitlines()[1:]
        if line.startswith("node ") and "with exit status 0 " not in line
    ]
    if "violations" in expectation.data and expectation.evidence:
        # The evidence of an invariant across services already names the operation and its faults.
        return expectation.evidence[0]
    if culprit is not None and expectation.data["evidence"].get("mark") == "lost":
        return _loss(culprit, summary)
    if culprit is not None:
        return _circumstances(culprit, summary, scenario_events)
    if cycle:
        return cycle
    if deaths:
        return deaths[0]
    if expectation.examples or expectation.kind in (ResultKind.UNEXPECTED_EXIT, ResultKind.RACE):
        return ""  # The lines above it state the cause.
    if expectation.evidence:
        return expectation.evidence[0]
    return in_short(summary)


def culprit_of(expectation: ExpectationSummary) -> dict[str, Any] | None:
    evidence = expectation.data.get("evidence")
    operations = evidence.get("operations", ()) if isinstance(evidence, dict) else ()
    return next((each for each in operations if each.get("culprit")), None)


def _loss(write: dict[str, Any], summary: ScenarioSummary) -> str:
    """Name the faults that followed a lost write, because it was lost after it was sent."""
    at = float(write.get("start") or 0.0)
    node = f" on {write['node']}" if write.get("node") else ""
    text = f"client {write.get('process')} {write.get('text')}{node} at {at:.3f} s"
    faults = [fault for fault in summary.faults if fault.hold is not InjectionStatus.SKIPPED]
    during = [f"`{f.name}` was active" for f in faults if _is_active(f, at) and f.end is not None]
    later = [f"`{f.name}` followed at {f.start:.3f} s" for f in faults if f.start > at]
    named = [*during, *later] or [
        f"`{f.name}` came before, at {f.start:.3f} s" for f in faults[-1:]
    ]
    more = [f"and {_count(len(named) - LINKS, 'more fault')}"] if len(named) > LINKS else []
    return "; ".join([text, *(named[:LINKS] or ["no fault was injected"]), *more])


def _circumstances(
    culprit: dict[str, Any], summary: ScenarioSummary, scenario_events: ScenarioEvents
) -> str:
    at = float(culprit.get("start") or 0.0)
    node = culprit.get("node")
    client_label = f"client {culprit.get('process')}"
    if not node:
        return f"{client_label}: {culprit.get('text')} at {at:.3f} s"
    lane = scenario_events.lane(node)
    segment = lane.at(at) if lane else None
    # A start is recorded after it has happened, so a response outweighs the recorded state.
    doubtful = (UNKNOWN, DOWN) if culprit.get("outcome") == "ok" else (UNKNOWN,)
    known = segment is not None and segment.role not in doubtful
    role = f", which was {segment.role} at that time" if known and segment else ""
    around = list(_around(summary, node, at))
    event = f"{client_label} sent the request to"
    if str(culprit.get("workload")).endswith(SUBSCRIBERS):
        event = f"subscriber {culprit.get('process')} received the message from"
    text = f"{event} {node} at {at:.3f} s{role}"
    return text + (f"; {around[0]}" if around else "; no fault was active")


def _describe_cycle(expectation: ExpectationSummary) -> str:
    """Explain a dependency cycle edge by edge."""
    evidence = expectation.data.get("evidence")
    if not isinstance(evidence, dict) or not evidence.get("edges"):
        return ""
    names = {each.get("id"): str(each.get("label")) for each in evidence.get("operations", ())}
    edges = evidence["edges"]
    steps = []
    for edge in edges[:LINKS]:
        source = names.get(edge.get("source"), "")
        target = names.get(edge.get("target"), "")
        steps.append(f"{source} before {target}: {named(str(edge.get('text')), target)}")
    more = f"; and {len(edges) - LINKS} more" if len(edges) > LINKS else ""
    return f"the dependencies form a cycle: {'; '.join(steps)}{more}"


def _around(summary: ScenarioSummary, node: str, at: float) -> Iterator[str]:
    """Describe the faults active at a time, those on the node first, and then the last one that
    ended.
    """
    faults = sorted(summary.faults, key=lambda fault: node not in fault.targets)
    for fault in faults:
        if _is_active(fault, at):
            since = seconds(at - fault.start)
            on = " on it" if node in fault.targets else ""
            yield f"`{fault.name}` had been active{on} for {since}"
    ended_faults = [f for f in summary.faults if f.end is not None and f.end <= at]
    if ended_faults:
        last = max(ended_faults, key=lambda fault: fault.end or 0.0)
        yield f"`{last.name}` had ended {seconds(at - (last.end or 0.0))} before"


def _is_active(fault: FaultSummary, at: float) -> bool:
    ends = fault.end is None or at <= fault.end
    return fault.hold is not InjectionStatus.SKIPPED and fault.start <= at and ends


def _count(number: int, noun: str) -> str:
    return f"{number:,} {noun}{'' if number == 1 else 's'}"
