"""The doubt about a store that has acknowledged writes to planc's own keys, and never held them.

An SQL `update` of a row that does not exist succeeds, and stores nothing. So does a store that
drops long keys, or all writes since its restart. Only the plan can tell these apart.
"""

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.history import History, Result, Verdict
from planc_runtime.history.operation_kinds import PROBE_KEY, is_probe, verb_of
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.phrases import first_few


def unless_keys_dropped(verdict: Verdict, history: History) -> Verdict:
    """Withdraw a pass if a reserved key, or the key of the last probe, was not found."""
    if verdict.result is not Result.PASSED or not (keys := _dropped_keys(history)):
        return verdict
    reason = (
        f"the store acknowledged writes to {first_few(keys, 3)}, which planc has added, and kept "
        "none of them: if it holds only certain keys, let `write` fail for the others, as with "
        "`fails when changed == 0`"
    )
    return Verdict(Result.INCONCLUSIVE, reason, verdict.wanted)


def _dropped_keys(history: History) -> list[str]:
    void = [each for each in history if each.error_class is ReplyClass.VOID]
    if not void:
        return []
    keys = [value_text(each.key) for each in void if each.f == "final_read"]
    # A probe is repeated until it finds its value, so only its last read tells.
    last_probes = {
        each.cluster: each
        for each in history
        if is_probe(each) and PROBE_KEY in each.args and verb_of(each) == "read"
    }
    if any(o.error_class is ReplyClass.VOID and o.value is None for o in last_probes.values()):
        keys.append(PROBE_KEY)
    return list(dict.fromkeys(keys))
