"""Preprocessing of one object's operations into the ordered, memoized form that the linearizability
search uses.

The search repeatedly computes the same state transitions. Each action therefore memoizes its
transitions in a table from state ID to state ID, and equal calls share one table.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import ILLEGAL, Model, NamedModel
from planc_runtime.checkers.linearizable.search.local_refutation import InAnyState
from planc_runtime.checkers.realtime_order import Moment

IMPOSSIBLE = -1
"""The table entry for a call that is invalid in a state."""


class States:
    """Integer IDs for the states of a model, in order of discovery."""

    def __init__(self, model: Model, budget: Budget) -> None:
        self._model = model
        self._budget = budget
        self._numbers: dict[Hashable, int] = {}
        self._states: list[Any] = []

    def number(self, state: Hashable) -> int:
        number = self._numbers.get(state)
        if number is None:
            number = self._numbers[state] = len(self._states)
            self._states.append(state)
        return number

    def after(self, number: int, call: Call) -> int:
        """Return the state after a call, or IMPOSSIBLE. Raises OutOfBudget.

        This is the only place that calls the model. It checks the deadline because a custom model
        can be slow.
        """
        self._budget.check_deadline()
        state = self._model.step(self._states[number], call)
        return IMPOSSIBLE if state is ILLEGAL else self.number(state)

    def weight(self, number: int) -> int:
        """Return the additional budget cost of a state, which grows with its size."""
        state = self._states[number]
        return len(state) // 32 if isinstance(state, (tuple, frozenset)) else 0


class Action(dict[int, int]):
    """The lazily filled transition table of one call, from state ID to state ID."""

    __slots__ = ("_call", "_states")

    def __init__(self, states: States, call: Call) -> None:
        super().__init__()
        self._states = states
        self._call = call

    def __missing__(self, state: int) -> int:
        after = self[state] = self._states.after(state, self._call)
        return after


Open = tuple[tuple[int, Action], ...]
"""Pending calls, each with its bit in the mask."""


@dataclass(slots=True)
class Return:
    """The completion of an ok call, which must be linearized by then, and the calls pending
    then.
    """

    bit: int
    action: Action
    is_pure: bool
    pure: Open
    """The read-only calls that are pending at this point, including the returning one."""
    others: Open
    """The other pending calls, except the returning one."""
    uncertain: int
    """The number of indeterminate calls invoked before this point."""
    call: Call


@dataclass(frozen=True, slots=True)
class Group:
    """Equal indeterminate calls, in order of invocation.

    The earliest is always used first, so a count identifies the used ones. The counts of all groups
    are packed into one integer, each in a bit field with a guard bit above it.
    """

    numbers: tuple[int, ...]
    action: Action
    shift: int
    mask: int

    @property
    def one(self) -> int:
        return 1 << self.shift

    def is_left(self, used: int, begun: int) -> bool:
        """Return whether an unused call of this group has already been invoked."""
        count = (used >> self.shift) & self.mask
        return count < len(self.numbers) and self.numbers[count] < begun


class PreparedCalls:
    """The calls of one object, preprocessed for the search."""

    def __init__(self, model: Model, calls: Sequence[Call], budget: Budget | None = None) -> None:
        self.model = model
        self.states = States(model, budget or Budget())
        initials = model.initials if isinstance(model, InAnyState) else (model.initial,)
        self.initials = [self.states.number(state) for state in initials]
        self._actions: dict[Hashable, Action] = {}
        useful = model.useful([c for c in calls if c.certain or not model.pure(c)])
        uncertain = sorted((c for c in useful if not c.certain), key=lambda call: call.start)
        self.groups, self.spare = self._grouped(uncertain)
        certain = [(call, self._action(call), model.pure(call)) for call in useful if call.certain]
        self.returns = _returns(certain, [call.start for call in uncertain])

    def _action(self, call: Call) -> Action:
        """Return the transition table of a call.

        Built-in models depend only on the fields that equal calls share. So does a custom model for
        indeterminate calls, because nothing else distinguishes them.
        """
        key: Hashable = id(call)
        if isinstance(self.model, NamedModel) or not call.certain:
            key = call.f, call.args, call.answered, call.value
        action = self._actions.get(key)
        if action is None:
            action = self._actions[key] = Action(self.states, call)
        return action

    def _grouped(self, uncertain: Sequence[Call]) -> tuple[list[Group], int]:
        """Group equal indeterminate calls, earliest group first. Also return the mask of guard
        bits.
        """
        group: dict[int, tuple[Action, list[int]]] = {}
        for number, call in enumerate(uncertain):
            action = self._action(call)
            group.setdefault(id(action), (action, []))[1].append(number)
        groups, shift, spare = [], 0, 0
        for action, numbers in group.values():
            width = len(numbers).bit_length()
            groups.append(Group(tuple(numbers), action, shift, (1 << width) - 1))
            spare |= 1 << (shift + width)
            shift += width + 1
        return groups, spare


def _returns(
    certain: Sequence[tuple[Call, Action, bool]], uncertain_starts: Sequence[Moment]
) -> list[Return]:
    """Return the completions of the ok calls in order. A bit is reused once its call has
    returned.
    """
    events = [(call.start, 0, number) for number, (call, _, _) in enumerate(certain)]
    events += [(call.end, 1, number) for number, (call, _, _) in enumerate(certain)]
    events.sort()
    free: list[int] = []
    pure: dict[int, tuple[int, Action]] = {}
    changing: dict[int, tuple[int, Action]] = {}
    returns: list[Return] = []
    begun, latest = 0, len(uncertain_starts)
    for moment, is_return, number in events:
        call, action, is_pure = certain[number]
        group = pure if is_pure else changing
        if not is_return:
            group[number] = (free.pop() if free else 1 << (len(pure) + len(changing)), action)
            continue
        while begun < latest and uncertain_starts[begun] <= moment:
            begun += 1
        bit, _ = group.pop(number)
        seen = (*pure.values(), (bit, action)) if is_pure else tuple(pure.values())
        returns.append(Return(bit, action, is_pure, seen, tuple(changing.values()), begun, call))
        free.append(bit)
    return returns
