"""Sequential specifications for linearizability checking: the model interface, registers and custom
models.

A model is a pure function from a state and a call to the next state. The names of the operations
select it:

- read, write, cas and delete select a register, or a map of registers.
- add, remove and contains select a set, and append selects a list.
- increment selects a counter, and enqueue and dequeue select a queue.
- acquire and release select a lock. With a time to live or renew, they select a lease.
"""

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, Final, Protocol

from planc_runtime.checkers.linearizable.call_record import Call, make_call
from planc_runtime.history.operation import Operation
from planc_vocabulary.operation_verbs import VERBS


class _Illegal:
    def __repr__(self) -> str:
        return "ILLEGAL"


ILLEGAL: Final = _Illegal()
"""The result of `step` for a call that is invalid in the given state."""


class Model(Protocol):
    name: str
    initial: Hashable
    bounded: bool
    """Whether a finite set of calls, repeated indefinitely, reaches only finitely many states."""

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        """Return the key of the object and the call, or None if the model has no such operation.

        Linearizability is a local property, so each object is checked separately.
        """

    def pure(self, call: Call) -> bool:
        """Return whether the call is read-only, which allows removing it from a history."""

    def step(self, state: Any, call: Call) -> Any:
        """Return the state after the call, or ILLEGAL. States are hashable and never modified."""

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        """Drop indeterminate calls whose effect no other call can have observed."""


@dataclass(frozen=True, slots=True)
class Verb:
    f: str
    """The model's name for the operation."""
    arguments: int
    """The number of value arguments. One additional first argument is the key."""


class NamedModel:
    """Base of the built-in models, which look up verbs by name and take the key as first
    argument.
    """

    name: str
    initial: Hashable
    bounded = False
    verbs: ClassVar[Mapping[str, Verb]]
    reads: frozenset[str]

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        verb = self.verbs.get(operation.f)
        if verb is None or not 0 <= len(operation.args) - verb.arguments <= 1:
            return None
        named = len(operation.args) > verb.arguments
        call = make_call(operation, verb.f, operation.args[1:] if named else operation.args)
        return (repr(operation.args[0]) if named else None), call

    def pure(self, call: Call) -> bool:
        return call.f in self.reads

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        return calls


class Register(NamedModel):
    """A register with read, write, compare-and-set and delete. An empty register holds None.

    A cas that returned false must have observed a value other than the expected one.
    """

    name = "register"
    initial: Hashable = None
    bounded = True
    verbs: ClassVar = {
        **dict.fromkeys((*VERBS["read"].names, "final_read"), Verb("read", 0)),
        **dict.fromkeys(VERBS["write"].names, Verb("write", 1)),
        "cas": Verb("cas", 2),
        "delete": Verb("delete", 0),
    }
    reads = frozenset({"read"})

    def pure(self, call: Call) -> bool:
        return call.f == "read" or refused(call)

    def step(self, state: Any, call: Call) -> Any:
        match call.f:
            case "read":
                return state if state == call.value else ILLEGAL
            case "write":
                return call.args[0]
            case "delete":
                return None
            case _:
                old, new = call.args
                if refused(call):
                    return state if state != old else ILLEGAL
                return new if state == old else ILLEGAL

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        seen = {call.value for call in calls if call.f == "read"}
        seen |= {call.args[0] for call in calls if call.f == "cas"}
        differs = any(refused(call) for call in calls)
        return [c for c in calls if c.certain or differs or written_value(c) in seen]


def refused(call: Call) -> bool:
    """Return whether the call is a cas that reported a mismatch."""
    return call.f == "cas" and call.answered and call.value == "false"


def written_value(call: Call) -> Hashable:
    """Return the value that a write, cas or delete leaves in a register."""
    return None if call.f == "delete" else call.args[-1]


class ModelFailed(Exception):
    """A custom model raised an exception or returned an unhashable state."""


def frozen(value: Any) -> Hashable:
    """Convert a value to a hashable state: lists become tuples, and records become tuples of
    pairs.
    """
    match value:
        case list() | tuple():
            return tuple(map(frozen, value))
        case dict():
            return tuple(sorted((key, frozen(each)) for key, each in value.items()))
        case set():
            return frozenset(value)
    return value  # type: ignore[no-any-return]


class Custom:
    """A model defined in user code as a pure function `(state, operation) -> state`.

    States must be hashable. The function returns NotImplemented if the operation is invalid in that
    state. It receives an operation with an unknown outcome with `value` set to None. If every
    operation has a key, each key is a separate object.
    """

    name = "custom"
    bounded = False

    def __init__(
        self,
        function: Callable[[Any, Operation], Any],
        initial: Any = None,
        key_of: Callable[[Operation], Hashable] = lambda _: None,
    ) -> None:
        self._function = function
        self._key_of = key_of
        self.initial: Hashable = frozen(initial)

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        return self._key_of(operation), make_call(operation, operation.f, operation.args)

    def pure(self, call: Call) -> bool:
        return False

    def step(self, state: Any, call: Call) -> Any:
        try:
            after = self._function(state, call.operation)
            hash(after)
        except Exception as error:
            message = f"{type(error).__name__}: {error}"
            raise ModelFailed(f"the model failed at {call.f}: {message}") from error
        return ILLEGAL if after is NotImplemented else after

    def useful(self, calls: Sequence[Call]) -> Sequence[Call]:
        return calls
