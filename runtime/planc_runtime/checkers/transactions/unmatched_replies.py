"""The rule that no check of transactions passes while it ignores one that was committed."""

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.transactions.transaction_parser import is_unmatched
from planc_runtime.checkers.verdicts import inconclusive
from planc_runtime.history import History, Result, Verdict
from planc_vocabulary.phrases import plural


def unless_unmatched(verdict: Verdict, history: History) -> Verdict:
    """Make a pass inconclusive if the reads of some transaction have no results.

    A violation stands, because further reads could not undo it.
    """
    if verdict.result is Result.FAILED:
        return verdict
    unmatched = [operation for operation in history if is_unmatched(operation)]
    if not unmatched:
        return verdict
    first = unmatched[0]
    reason = (
        f"the reads of {plural(len(unmatched), 'transaction')} could not be checked, because the "
        f"reply does not match the steps: {value_text(next(iter(first.args), None))} returned "
        f"{value_text(first.value)}; let the operation return a list with one item for each step, "
        "also for a write"
    )
    return inconclusive(verdict.wanted, reason)
