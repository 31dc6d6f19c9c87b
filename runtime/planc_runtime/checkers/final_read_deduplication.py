"""Filter that keeps only the last attempt of each repeated end-of-test read in a history.

The engine repeats final reads while replicas converge. Only the last response of each node counts.
"""

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.history import History, Outcome


def without_repeated(history: History) -> History:
    """Return the history without the final reads that a later successful one supersedes."""
    answered = [o for o in history if o.f == "final_read" and o.outcome is Outcome.OK]
    last = {(canonical(o.key), o.display_node): o for o in answered}
    if len(last) == len(answered):
        return history
    superseded = {id(o) for o in answered} - {id(o) for o in last.values()}
    return history.where(lambda o: id(o) not in superseded)
