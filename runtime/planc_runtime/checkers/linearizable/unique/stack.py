"""Near-linear check of a stack whose values are unique. It is exact unless pops are indeterminate.

If all pop outcomes are known, a history is linearizable exactly when its lifetimes can be nested
(see `stack_nesting`) and each empty pop overlaps a time that no core covers. Splitting at such a
time loses no solutions, so the stack can be assumed to be empty at all of them.

An indeterminate pop may have removed any unseen value at any time after its invocation, or none.
This module does not decide every such history. It proves a violation in two ways: the history
without unseen values and indeterminate pops is invalid, or a value must be gone before enough of
these pops have started. It proves validity by assigning these pops to the values in order of
deadline and nesting the result. The remaining cases go to the general search.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.linearizable.answer import Answer, Orderable, Violation
from planc_runtime.checkers.linearizable.call import Call
from planc_runtime.checkers.linearizable.unique.crowds import crowded, crowded_look, names, only
from planc_runtime.checkers.linearizable.unique.lost import (
    Shortage,
    can_be_nested,
    deadlines,
    left_behind,
    shortage,
)
from planc_runtime.checkers.linearizable.unique.nesting import fewest, tangled
from planc_runtime.checkers.linearizable.unique.stays import TAKEN_BY, TAKEN_FROM, Visits, visits


def check_unique_pushes(name: str, calls: Sequence[Call]) -> Answer | None:
    """Check the history of one stack.

    Return None if its values are not unique, or if indeterminate pops leave it undecided.
    """
    found = visits(name, calls, "push")
    if not isinstance(found, Visits):
        return found
    return _check_lost(name, found) if found.chances else _check_known(name, found)


def _check_known(name: str, found: Visits) -> Answer:
    chain = tangled(found.stays)
    if chain is not None:
        return _tangled(name, found, chain)
    look = crowded_look(found.stays, found.looks, found.chances)
    return Orderable() if look is None else crowded(name, found, look, "pop")


def _check_lost(name: str, found: Visits) -> Answer | None:
    """Check a history with indeterminate pops. Return None if it is undecided."""
    left = left_behind(found.stays)
    urgent = deadlines(found.stays, left)
    if can_be_nested(found.stays, found.looks, found.chances, left, urgent):
        return Orderable()
    wrong = _check_known(name, _seen(found))
    if isinstance(wrong, Violation):
        return wrong
    short = shortage(urgent, found.chances)
    if short is not None:
        return _short(name, found, short)
    look = crowded_look(found.stays, found.looks, found.chances)
    return None if look is None else crowded(name, found, look, "pop")


def _seen(found: Visits) -> Visits:
    """Return the history without unseen values and without indeterminate pops."""
    seen = [p for p, stay in enumerate(found.stays) if stay[TAKEN_FROM] < inf]
    return replace(
        found,
        stays=[found.stays[p] for p in seen],
        puts=[found.puts[p] for p in seen],
        takes=[found.takes[p] for p in seen],
        lost=[],
        chances=[],
    )


def _tangled(name: str, found: Visits, chain: Sequence[int]) -> Violation:
    chain = fewest(found.stays, chain)
    if len(chain) > 2:
        reason = f"{name} always held at least one of {names(found, chain)}, so one of them was "
        reason += "at the bottom; but each was pushed after another or popped before another"
        return Violation(reason, found.calls(chain))
    lower, upper = sorted(chain, key=lambda p: found.stays[p][TAKEN_BY])
    one, other = found.name(lower), found.name(upper)
    if found.takes[upper] is None:
        reason = (
            f"{one} was popped although {other}, which was never popped, had been pushed on "
            "top of it"
        )
    else:
        reason = f"{one} was popped before {other}, which had been pushed on top of it"
    return Violation(reason, found.calls((lower, upper)), found.takes[lower])


def _short(name: str, found: Visits, short: Shortage) -> Violation:
    """Explain which values were never popped although values below them were."""
    lost = found.lost[: bisect_right(found.chances, short.moment)]
    gone = [position for position, _ in short.gone]
    below = [position for _, position in short.gone]
    reason = f"{names(found, gone)} never came out of {name}, but values pushed earlier did, "
    reason += f"and {only(lost, 'pop')}"
    last = found.takes[below[-1]]
    return Violation(reason, [*found.calls((*gone, *below)), *lost], last)
