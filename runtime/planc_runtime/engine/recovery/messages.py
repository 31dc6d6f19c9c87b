"""The wording of a service's failure to recover."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.judge.rejected_load import describe_errors
from planc_runtime.engine.nodes.log_tail import excerpt
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.recovery.probes import Outage
from planc_runtime.engine.recovery.suspects import Suspect, answers_to, is_served
from planc_runtime.engine.state.run_notes import RecoveryBound
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.implied_checks import WORKS_AGAIN
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import ResultKind

TEXT = WORKS_AGAIN.name
_WANTED = "requests that worked before the faults work again after them"


def still_failing(outage: Outage, seconds: float, healed: float) -> str:
    suspect = outage.suspect
    request = f"`{suspect.operation}` on {outage.node.display_name}"
    probed = f"{seconds:.0f} s after the last fault, {request} still {outage.ending}"
    return "; ".join([probed, *errors_after(suspect, healed)])


def still_failing_without(outage: Outage, absent: Sequence[ClusterNode], seconds: float) -> str:
    names = ", ".join(each.display_name for each in absent)
    request = f"`{outage.suspect.operation}` on {outage.node.display_name}"
    return f"{seconds:.0f} s after the load, and without {names}, {request} still {outage.ending}"


def errors_after(suspect: Suspect, healed: float) -> list[str]:
    """Describe the requests after the heal in one line, or in none if none got an error."""
    since = [each for each in suspect.requests if each.invoked >= healed]
    if Answer.ERROR not in answers_to(suspect.workload, since):
        return []
    requests = plural(len(since), f"`{suspect.operation}` request")
    key = f" for {value_text(since[-1].key)}" if suspect.is_of_key else ""
    nodes = ", ".join(sorted(each.display_name for each in suspect.nodes))
    errors = describe_errors([each for each in since if not is_served(suspect.workload, each)])
    return [f"of {requests}{key} to {nodes} after the heal, {errors}"]


def lasting_error(measured: str, broken: Sequence[Suspect], window: str) -> Verdict:
    """The advice names no more than the operations that are broken, so it excuses no others."""
    verdict = Verdict(Result.FAILED, measured, _WANTED, kind=ResultKind.NOT_SERVING)
    if not broken:
        return verdict
    names = {each.operation for each in broken}
    of = f" of {names.pop()}" if len(names) == 1 else ""
    measure = f"availability{of} on {broken[0].workload.name} {window}"
    return replace(
        verdict, evidence=[f"if the outage is intended, write `expect {measure} < 100%`"]
    )


def beyond_bound(verdict: Verdict, bound: RecoveryBound) -> Verdict:
    allowed = f"{bound.line} allows {bound.seconds:g} s for a recovery"
    return replace(verdict, measured=f"{verdict.measured}; the wait ended early, because {allowed}")


def deferred(verdict: Verdict) -> Verdict:
    """The limit is one for the declared load, so a stress run cannot fail by it."""
    measured = f"not decided in the stress run: {verdict.measured}"
    return replace(verdict, result=Result.INCONCLUSIVE, measured=measured)


def as_in_stress_run(verdict: Verdict) -> Verdict:
    """A short wait is inconclusive, so the failure remains that of the stress run."""
    cause = "the wait ended early, because the stress run has failed in the same way"
    return replace(verdict, result=Result.INCONCLUSIVE, measured=f"{verdict.measured}; {cause}")


def doubted(verdict: Verdict, doubt: str) -> Verdict:
    measured = f"{verdict.measured}, but {doubt}"
    return replace(verdict, result=Result.INCONCLUSIVE, measured=measured)


def never_tried(measured: str) -> Verdict:
    measured += "; it was first sent after a fault, so it may never have worked"
    advice = "inject the first fault later, or give the operation a larger share of the `mix`"
    return Verdict(Result.INCONCLUSIVE, measured, _WANTED, [advice], kind=ResultKind.NOT_SERVING)


def outage_with_logs(measured: str, nodes: Iterable[ClusterNode]) -> Verdict:
    logs = ((node.display_name, excerpt(node.save_log())) for node in nodes)
    evidence = [f"the log of {name} ends with: {lines[-1]}" for name, lines in logs if lines]
    return Verdict(Result.FAILED, measured, _WANTED, evidence, kind=ResultKind.NOT_SERVING)


def stuck(outage: Outage, seconds: float) -> Verdict:
    request = f"a single `{outage.suspect.operation}` on {outage.node.display_name}"
    measured = f"{seconds:.0f} s after the load, {request} still {outage.ending}"
    wanted = "the service works again after requests have overlapped"
    return Verdict(Result.FAILED, measured, wanted, kind=ResultKind.NOT_SERVING)


def subject_of(cluster: str, operations: Sequence[str] = ()) -> str:
    names = " and ".join(f"`{each}`" for each in operations)
    return f"{names} on {cluster}" if names else cluster
