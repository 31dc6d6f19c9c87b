"""Resumable depth-first search for a valid linearization of the operations on one object."""

from collections.abc import Iterator
from enum import IntEnum

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.linearizable.search.call_preprocessing import (
    IMPOSSIBLE,
    PreparedCalls,
    Return,
)

Node = tuple[int, int, int, int]
"""A configuration: the returns processed, a bit mask of linearized pending calls, the indeterminate
calls used, and the state.
"""

_STRETCH = 4096
"""The number of returns after which a forgetting search drops its older configurations."""
_STATES = 1 << 40
_UNUSED = (0,)


class CacheWidth(IntEnum):
    """The number of distinct sets of used indeterminate calls that are cached per configuration."""

    UNLIMITED = 0
    """No sets are cached, because indeterminate calls may be reused without limit."""
    ONE = 1
    SOME = 8
    ALL = 1 << 60


class DepthFirstSearch:
    """A depth-first search that can be interrupted and resumed."""

    def __init__(self, calls: PreparedCalls, budget: Budget, cache_width: CacheWidth) -> None:
        self._calls = calls
        self.returns = calls.returns
        self._budget = budget
        self._cache_width = cache_width
        self._width = max((due.bit for due in calls.returns), default=1).bit_length()
        self._recent: dict[int, tuple[int, ...]] = {}
        self._older: dict[int, tuple[int, ...]] = {}
        self._mark = self._base = 0
        self._stack: list[Iterator[Node]] = [iter([(0, 0, 0, s) for s in calls.initials])]
        self.deepest = 0
        """The greatest number of returns processed so far."""
        self.incomplete = False
        """Whether a branch was skipped, because it was forgotten or ran out of indeterminate
        calls.
        """

    def run(self, patience: int | None = None) -> bool | None:
        """Return whether the calls are linearizable, or None if `patience` runs out first.

        `patience` is the number of configurations that may be visited without progress. Raises
        OutOfBudget.
        """
        stack, size, left = self._stack, len(self.returns), patience
        while stack:
            node = next(stack[-1], None)
            if node is None:
                stack.pop()
                continue
            position, ordered, used, state = self._advance(*node)
            if position == size:
                return True
            if position > self.deepest:
                self.deepest, left = position, patience
            if state < 0 or not self._is_new(position, ordered, used, state):
                continue
            stack.append(self._choices(position, ordered, used, state))
            if self._cache_width is CacheWidth.ONE and position > self._mark + _STRETCH:
                self._forget(position)
            if left is not None:
                left -= 1
                if left < 0:
                    return None
        return False

    def _advance(self, position: int, ordered: int, used: int, state: int) -> Node:
        """Advance while there is no choice, linearizing every read-only call that the state allows.

        The returned state is IMPOSSIBLE at a dead end.
        """
        returns = self.returns
        size = len(returns)
        while position < size:
            due = returns[position]
            for bit, action in due.pure:
                if not ordered & bit and action[state] >= 0:
                    ordered |= bit
            if not ordered & due.bit:
                if due.others or due.uncertain:
                    break
                state = IMPOSSIBLE if due.is_pure else due.action[state]
                if state == IMPOSSIBLE:
                    break
            ordered &= ~due.bit
            position += 1
        return position, ordered, used, state

    def _choices(self, position: int, ordered: int, used: int, state: int) -> Iterator[Node]:
        """Yield the successors: the returning call first, then calls that enable it, then the
        rest.
        """
        due = self.returns[position]
        due_action = due.action
        if not due.is_pure and (after := due_action[state]) >= 0:
            yield position, ordered | due.bit, used, after
        deferred: list[Node] = []
        for bit, action in due.others:
            if not ordered & bit and (after := action[state]) >= 0:
                node = (position, ordered | bit, used, after)
                if due_action[after] >= 0:
                    yield node
                else:
                    deferred.append(node)
        for node in self._uncertain(due, position, ordered, used, state):
            if due_action[node[3]] >= 0:
                yield node
            else:
                deferred.append(node)
        yield from deferred

    def _uncertain(
        self, due: Return, position: int, ordered: int, used: int, state: int
    ) -> Iterator[Node]:
        invoked = due.uncertain
        for group in self._calls.groups:
            if group.numbers[0] >= invoked:
                break
            after = group.action[state]
            if after < 0 or after == state:
                continue
            if self._cache_width is CacheWidth.UNLIMITED:
                yield position, ordered, 0, after
            elif group.is_left(used, invoked):
                yield position, ordered, used + group.one, after
            else:
                self.incomplete = True

    def _is_new(self, position: int, ordered: int, used: int, state: int) -> bool:
        """Cache a configuration, unless a cached one subsumes it or its cache entry is full."""
        key = ((position * _STATES + state) << self._width) | ordered
        seen = self._recent.get(key) or self._older.get(key)
        if seen is None:
            self._budget.spend(self._weight(used, state))
            self._recent[key] = (used,) if used else _UNUSED
            return True
        spare = self._calls.spare
        if len(seen) >= max(1, self._cache_width):
            return False
        if any(((used | spare) - old) & spare == spare for old in seen):
            return False
        self._budget.spend(self._weight(used, state))
        retained = [old for old in seen if ((old | spare) - used) & spare != spare]
        self._recent[key] = (*retained, used)
        return True

    def _weight(self, used: int, state: int) -> int:
        """Return the budget cost of a configuration. A long queue costs more because it uses more
        memory.
        """
        return 1 + self._calls.states.weight(state) + used.bit_length() // 2048

    def _forget(self, position: int) -> None:
        """Drop the cached configurations and open branches from before the last stretch."""
        self._budget.spent -= min(len(self._older), self._budget.spent)
        self._older, self._recent = self._recent, {}
        dropped = min(self._base, len(self._stack) - 1)
        if dropped > 0:
            del self._stack[:dropped]
            self.incomplete = True
        self._base = len(self._stack)
        self._mark = position
