"""The account of whether a majority that had stopped serving came back after its fault."""

from collections.abc import Iterable, Sequence
from math import inf

from planc_runtime.engine.monitor.majority_service import is_change, needed_consent
from planc_runtime.engine.state.run_phases import MajorityOutage
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.results.fault_selection import disturbances, overlapping
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.phrases import plural


def describe_recovery(
    outage: MajorityOutage, history: Iterable[Operation], all_faults: Sequence[FaultSummary]
) -> str:
    """Return one sentence, or "" if the run has not seen the end of the fault."""
    faults = disturbances(all_faults)
    causes = overlapping(faults, outage.at, outage.at)
    healed = max((inf if each.end is None else each.end for each in causes), default=inf)
    if healed == inf:
        return ""
    later = (e for e in history if e.invoked >= healed and e.cluster in (None, outage.cluster))
    changes = [each for each in later if is_change(normalize_operation(each))]
    if not changes:
        return "no change was sent after the fault ended, so the service may or may not be back"
    served = (each for each in changes if needed_consent(normalize_operation(each)))
    back = min((each.completed or inf for each in served), default=inf)
    restarts = [e for e in faults if e.kind in HEALED_BY_START and healed <= e.start < back]
    until = restarts[0].start if restarts else back
    unserved = [each for each in changes if (each.completed or inf) < until]
    further = sum(healed <= each.start < until for each in faults)
    meanwhile = f" ({plural(further, 'further fault')} came in between)" if further else ""
    if back < inf and not (restarts and unserved):
        return f"the service came back {back - healed:.1f} s after the fault ended{meanwhile}"
    if not unserved:
        return ""
    seconds = max(each.completed or healed for each in unserved) - healed
    text = (
        "the service did not come back after the fault ended: it acknowledged none of "
        f"{plural(len(unserved), 'change')} in the next {seconds:.1f} s{meanwhile}"
    )
    answering = {each.display_node for each in unserved if each.reply_class not in UNANSWERED}
    if silent := sorted({e.display_node for e in unserved if e.display_node} - answering):
        text += f", and {', '.join(silent)} did not even answer"
    if back < inf:
        text += f"; it served again only after `{restarts[0].label}`"
    if not answering:
        text += "; the nodes seem to hang, which may not need the fault"
    return text
