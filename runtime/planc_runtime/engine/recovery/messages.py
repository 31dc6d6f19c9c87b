"""The wording of a service's failure to recover."""

from collections.abc import Iterable, Sequence

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.judge.rejected_load import describe_errors
from planc_runtime.engine.nodes.log_tail import excerpt
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.recovery.probes import Outage
from planc_runtime.engine.recovery.suspects import Suspect, answers_to, is_served
from planc_vocabulary.allowances import OUTAGE, Allowance
from planc_vocabulary.phrases import plural
lazy from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    with_first_answers,
)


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
    if suspect.is_unproven:
        since = [each for each in since if suspect.nodes[0].received(each)]
    if Answer.ERROR not in answers_to(suspect.workload, since):
        return []
    requests = plural(len(since), f"`{suspect.operation}` request")
    key = f" for {value_text(since[-1].key)}" if suspect.is_of_key else ""
    nodes = ", ".join(sorted(each.display_name for each in suspect.nodes))
    unserved = [each for each in since if not is_served(suspect.workload, each)]
    errors = describe_errors(with_first_answers(unserved))
    return [f"of {requests}{key} to {nodes} after the heal, {errors}"]


def how_to_allow(workload: str, broken: Iterable[str]) -> tuple[str, ...]:
    """If only one operation is broken, the advice names it, so that it accepts no others."""
    names = set(broken)
    line = Allowance(OUTAGE, names.pop() if len(names) == 1 else None, workload)
    return (f'if the outage is intended, write `{line} "REASON"`',)


def ends_of_logs(nodes: Iterable[ClusterNode]) -> tuple[str, ...]:
    logs = ((node.display_name, excerpt(node.save_log())) for node in nodes)
    return tuple(f"the log of {name} ends with: {lines[-1]}" for name, lines in logs if lines)


def stuck(outage: Outage, seconds: float) -> str:
    request = f"a single `{outage.suspect.operation}` on {outage.node.display_name}"
    return f"{seconds:.0f} s after the load, {request} still {outage.ending}"


def subject_of(cluster: str, operations: Sequence[str] = ()) -> str:
    names = " and ".join(f"`{each}`" for each in operations)
    return f"{names} on {cluster}" if names else cluster
