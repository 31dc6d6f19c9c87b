"""Near-linear linearizability check of a stack whose values are unique.

It is exact unless pops are indeterminate.

If all pop outcomes are known, a history is linearizable exactly when its lifetimes can be nested
(see `stack_nesting`) and each empty pop overlaps a time that no core covers. Splitting at such a
time loses no solutions, so the stack can be assumed to be empty at all of them.

An indeterminate pop may have removed any unseen value at any time after its invocation, or none.
This module does not decide every such history. It proves a violation in two ways: the history
without unseen values and indeterminate pops is invalid, or a value must be gone before enough of
these pops have started. It proves validity by assigning these pops to the values in order of
deadline and nesting the result. The remaining cases go to the general search.
"""

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    TAKEN_BY,
    TAKEN_FROM,
    ContainerHistory,
    container_history,
)
from planc_runtime.checkers.linearizable.unique_values.empty_dequeue_check import (
    describe_unknown_takes,
    empty_take_violation,
    format_values,
    invalid_empty_take,
)
from planc_runtime.checkers.linearizable.unique_values.indeterminate_pops import (
    Shortage,
    can_be_nested,
    deadlines,
    never_popped,
    shortage,
)
from planc_runtime.checkers.linearizable.unique_values.stack_nesting import (
    find_unnestable,
    shrink_unnestable,
)


def check_unique_pushes(name: str, calls: Sequence[Call]) -> CheckResult | None:
    """Check the history of one stack.

    Return None if its values are not unique, or if indeterminate pops leave it undecided.
    """
    found = container_history(name, calls, "push")
    if not isinstance(found, ContainerHistory):
        return found
    return _check_indeterminate(name, found) if found.unknown_starts else _check_known(name, found)


def _check_known(name: str, found: ContainerHistory) -> CheckResult:
    chain = find_unnestable(found.lifetimes)
    if chain is not None:
        return _nesting_violation(name, found, chain)
    empty_take = invalid_empty_take(found.lifetimes, found.empty_spans, found.unknown_starts)
    return (
        Linearizable()
        if empty_take is None
        else empty_take_violation(name, found, empty_take, "pop")
    )


def _check_indeterminate(name: str, found: ContainerHistory) -> CheckResult | None:
    """Check a history with indeterminate pops. Return None if it is undecided."""
    left = never_popped(found.lifetimes)
    urgent = deadlines(found.lifetimes, left)
    if can_be_nested(found.lifetimes, found.empty_spans, found.unknown_starts, left, urgent):
        return Linearizable()
    violation = _check_known(name, _seen(found))
    if isinstance(violation, Violation):
        return violation
    short = shortage(urgent, found.unknown_starts)
    if short is not None:
        return _shortage_violation(name, found, short)
    empty_take = invalid_empty_take(found.lifetimes, found.empty_spans, found.unknown_starts)
    return None if empty_take is None else empty_take_violation(name, found, empty_take, "pop")


def _seen(found: ContainerHistory) -> ContainerHistory:
    """Return the history without unseen values and without indeterminate pops."""
    seen = [p for p, lifetime in enumerate(found.lifetimes) if lifetime[TAKEN_FROM] < inf]
    return replace(
        found,
        lifetimes=[found.lifetimes[p] for p in seen],
        puts=[found.puts[p] for p in seen],
        takes=[found.takes[p] for p in seen],
        lost=[],
        unknown_starts=[],
    )


def _nesting_violation(name: str, found: ContainerHistory, chain: Sequence[int]) -> Violation:
    chain = shrink_unnestable(found.lifetimes, chain)
    if len(chain) > 2:
        reason = (
            f"{name} always held at least one of {format_values(found, chain)}, so one of them was "
        )
        reason += "at the bottom; but each was pushed after another or popped before another"
        return Violation(reason, found.calls(chain))
    lower, upper = sorted(chain, key=lambda p: found.lifetimes[p][TAKEN_BY])
    one, other = found.name(lower), found.name(upper)
    if found.takes[upper] is None:
        reason = (
            f"{one} was popped although {other}, which was never popped, had been pushed on "
            "top of it"
        )
    else:
        reason = f"{one} was popped before {other}, which had been pushed on top of it"
    return Violation(reason, found.calls((lower, upper)), found.takes[lower])


def _shortage_violation(name: str, found: ContainerHistory, short: Shortage) -> Violation:
    """Explain which values were never popped although values below them were."""
    lost = found.lost[: bisect_right(found.unknown_starts, short.moment)]
    gone = [position for position, _ in short.gone]
    below = [position for _, position in short.gone]
    reason = (
        f"{format_values(found, gone)} never came out of {name}, but values pushed earlier did, "
    )
    reason += f"and {describe_unknown_takes(lost, 'pop')}"
    last = found.takes[below[-1]]
    return Violation(reason, [*found.calls((*gone, *below)), *lost], last)
