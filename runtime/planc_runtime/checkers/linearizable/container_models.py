"""Sequential specifications of sets, lists, strings, counters, queues, stacks and locks for
linearizability checking.
"""

import math
from collections.abc import Hashable, Sequence
from typing import Any, ClassVar

from planc_runtime.checkers.linearizable.call_record import Call, make_call
from planc_runtime.checkers.linearizable.models import ILLEGAL, NamedModel, Verb
from planc_runtime.history.operation import Operation
from planc_vocabulary.decimals import LongNumber, fraction_of, parse_decimal
from planc_vocabulary.operation_verbs import VERBS


class Set(NamedModel):
    """A set with add, remove, contains, and a read that returns all elements."""

    name = "set"
    initial: Hashable = frozenset()
    verbs: ClassVar = {
        "add": Verb("add", 1),
        "remove": Verb("remove", 1),
        "contains": Verb("contains", 1),
        "read": Verb("read", 0),
        "final_read": Verb("read", 0),
    }
    reads = frozenset({"contains", "read"})

    def step(self, state: Any, call: Call) -> Any:
        match call.f:
            case "add":
                return state | {call.args[0]}
            case "remove":
                return state - {call.args[0]}
            case "contains":
                return state if (call.args[0] in state) == (call.value == "true") else ILLEGAL
            case _:
                same = state == elements(call.value) and not repeated(call.value)
                return state if same else ILLEGAL

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        """Drop indeterminate adds of elements never seen, and removes of elements never missed."""
        reads = [elements(call.value) for call in calls if call.f == "read"]
        lookups = [call for call in calls if call.f == "contains"]
        held = frozenset[Hashable]().union(*reads)
        held |= {call.args[0] for call in lookups if call.value == "true"}
        missed = {call.args[0] for call in lookups if call.value != "true"}
        if reads:
            known = held | {call.args[0] for call in calls if call.f == "add"}
            missed |= known - frozenset.intersection(*reads)
        relevant = {"add": held, "remove": missed}
        return [call for call in calls if call.certain or call.args[0] in relevant[call.f]]


class Element(Set):
    """One element of a set that is never read as a whole."""

    bounded = True


def elements(value: Hashable) -> frozenset[Hashable]:
    """Return the elements of a collection that a client returned. Any other value is the empty
    set.
    """
    return frozenset(value) if isinstance(value, (tuple, frozenset)) else frozenset()


def repeated(value: Hashable) -> list[Hashable]:
    """Return the elements that occur more than once in a set that a client returned."""
    if not isinstance(value, tuple) or len(value) == len(frozenset(value)):
        return []
    seen: set[Hashable] = set()
    found: dict[Hashable, None] = {}
    for element in value:
        if element in seen:
            found[element] = None
        seen.add(element)
    return list(found)


class List(NamedModel):
    """An append-only list with a read that returns all elements in order."""

    name = "list"
    initial: Hashable = ()
    verbs: ClassVar = {
        "append": Verb("append", 1),
        "read": Verb("read", 0),
        "final_read": Verb("read", 0),
    }
    reads = frozenset({"read"})

    def step(self, state: Any, call: Call) -> Any:
        if call.f == "append":
            return (*state, call.args[0])
        return state if state == listed(call) else ILLEGAL

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        """Drop indeterminate appends of elements that no read returned."""
        seen = {element for call in calls if call.f == "read" for element in listed(call)}
        return [call for call in calls if call.certain or call.args[0] in seen]


def listed(read: Call) -> tuple[Hashable, ...]:
    return read.value if isinstance(read.value, tuple) else ()


class Text(NamedModel):
    """A string that is written, appended to and read. Its initial value is the empty string."""

    name = "text"
    initial: Hashable = ""
    verbs: ClassVar = {
        **dict.fromkeys((*VERBS["read"].names, "final_read"), Verb("read", 0)),
        **dict.fromkeys(VERBS["write"].names, Verb("write", 1)),
        "append": Verb("append", 1),
        "delete": Verb("delete", 0),
    }
    reads = frozenset({"read"})

    def step(self, state: Any, call: Call) -> Any:
        match call.f:
            case "read":
                return state if state == (call.value or "") else ILLEGAL
            case "write":
                return _text(call.args[0])
            case "delete":
                return ""
            case _:
                return state + _text(call.args[0])

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        """Drop indeterminate changes that appear in no read."""
        seen = {_text(call.value) for call in calls if call.f == "read"}
        return [
            call
            for call in calls
            if call.certain
            or any((_text(call.args[0]) if call.args else "") in found for found in seen)
        ]


def _text(value: Hashable) -> str:
    return "" if value is None else value if isinstance(value, str) else repr(value)


class Counter(NamedModel):
    """A counter with read, and with increment and decrement by one or by a given amount.

    If an increment returns a number, that number is the new value, as in Redis.
    """

    name = "counter"
    initial: Hashable = 0
    verbs: ClassVar = {
        "increment": Verb("increment", 0),
        "decrement": Verb("decrement", 0),
        "read": Verb("read", 0),
        "final_read": Verb("read", 0),
    }
    reads = frozenset({"read"})

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        verb = self.verbs.get(operation.f)
        if verb is None or len(operation.args) > (1 if verb.f == "read" else 2):
            return None
        key = repr(operation.args[0]) if operation.args else None
        return key, make_call(operation, verb.f, operation.args[1:])

    def step(self, state: Any, call: Call) -> Any:
        if call.f == "read":
            return state if state == number(call.value) else ILLEGAL
        amount = number(call.args[0]) if call.args else 1
        after = state + (amount if call.f == "increment" else -amount)
        has_value = (
            call.answered and isinstance(call.value, str) and call.value.lstrip("-").isdigit()
        )
        return after if not has_value or number(call.value) == after else ILLEGAL


class Amount(LongNumber):
    """A fraction whose sums are exact, so that a checker can use `+` and `-` on any amount."""

    def __add__(self, other: float) -> float:
        if isinstance(other, float) and not math.isfinite(other):
            return other
        return Amount(self.exact + fraction_of(other))

    __radd__ = __add__

    def __sub__(self, other: float) -> float:
        return self + -other

    def __rsub__(self, other: float) -> float:
        return -self + other


def number(value: Hashable) -> float:
    """Convert a canonical value to a number. None is zero, and a non-numeric value is NaN."""
    if value is None:
        return 0
    try:
        return int(str(value))
    except ValueError:
        pass
    try:
        found = parse_decimal(str(value))
    except ValueError:
        return float("nan")
    return Amount(fraction_of(found)) if math.isfinite(found) else found


class Queue(NamedModel):
    """A FIFO queue. A dequeue that returns None found the queue empty."""

    name = "queue"
    initial: Hashable = ()
    verbs: ClassVar = {"enqueue": Verb("enqueue", 1), "dequeue": Verb("dequeue", 0)}
    reads = frozenset[str]()

    def pure(self, call: Call) -> bool:
        return call.f == "dequeue" and call.answered and call.value is None

    def step(self, state: Any, call: Call) -> Any:
        if call.f == "enqueue":
            return (*state, call.args[0])
        if not call.answered:
            return state[1:]
        if not state:
            return state if call.value is None else ILLEGAL
        return state[1:] if state[0] == call.value else ILLEGAL


class Stack(NamedModel):
    """A LIFO stack. A pop that returns None found the stack empty."""

    name = "stack"
    initial: Hashable = ()
    verbs: ClassVar = {"push": Verb("push", 1), "pop": Verb("pop", 0)}
    reads = frozenset[str]()

    def pure(self, call: Call) -> bool:
        return call.f == "pop" and call.answered and call.value is None

    def step(self, state: Any, call: Call) -> Any:
        if call.f == "push":
            return (*state, call.args[0])
        if not call.answered:
            return state[:-1]
        if not state:
            return state if call.value is None else ILLEGAL
        return state[:-1] if state[-1] == call.value else ILLEGAL


class Lock(NamedModel):
    """A mutex that the calling process, or a named owner, acquires and releases."""

    name = "lock"
    initial: Hashable = None
    bounded = True
    verbs: ClassVar = {"acquire": Verb("acquire", 0), "release": Verb("release", 0)}
    reads = frozenset[str]()

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        verb = self.verbs.get(operation.f)
        if verb is None or len(operation.args) > 2:
            return None
        lock, *owner = operation.args or (None,)
        return repr(lock), make_call(operation, verb.f, tuple(owner) or (operation.process,))

    def pure(self, call: Call) -> bool:
        return call.answered and call.value == "false"

    def step(self, state: Any, call: Call) -> Any:
        owner = call.args[0]
        if self.pure(call):
            return state
        if call.f == "acquire":
            return owner if state is None else ILLEGAL
        return None if state == owner else ILLEGAL
