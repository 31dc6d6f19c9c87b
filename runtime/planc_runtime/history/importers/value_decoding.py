"""Decoding of Jepsen's `f` and `value` fields into planc's operation names and arguments.

The single `value` field holds what is written, what was read, and possibly the key. Its meaning is
inferred from all operations together. If every read is invoked with a pair such as `[3 nil]`,
values are pairs of a key and a value. `add 5` is an increment if reads return a number, and inserts
an element if they return a collection.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.importers.edn import EdnSet, text_of
from planc_vocabulary.operation_verbs import VERBS, canonical_verb
lazy from planc_runtime.history.importers.events import Event

_RETURNING_VERBS = frozenset(
    {"read", "dequeue", "pop", "acquire", "release", "read_all", "watch", "drain"}
)
"""Verbs whose completion carries a result."""
_COUNTS = frozenset({"increment", "decrement"})
_STEPS = ("r", "w", "append", "read", "write")
_MIN_STEP_LENGTH, _MAX_STEP_LENGTH = 2, 3
"""The length of a transaction step: the function, the key and an optional value."""


class Undecided(ValueError):
    """The history has two possible interpretations, and the user must choose one."""


@dataclass(slots=True)
class DecodedOperation:
    f: str
    args: tuple[Any, ...]
    value: Any = None


@dataclass(frozen=True, slots=True)
class Encoding:
    """The conventions by which one history encodes its operations."""

    keyed: bool
    """Whether values are pairs of a key and a value."""
    counts: bool
    """Whether `add` is an increment."""
    lists_are_messages: bool = False
    """Whether a dequeued list is one message and not a batch."""

    def read(self, event: Event, ok: Event | None) -> DecodedOperation:
        """Decode an invocation and its ok completion, if it has one."""
        argument, result = event.value, None if ok is None else ok.value
        if is_transaction(argument) or is_transaction(result):
            steps = _steps(argument or result)
            # A completion without a value confirms the writes but gives no read results.
            written = [step for step in steps if step[0] != "r"] if is_transaction(steps) else []
            return DecodedOperation(
                "txn", (steps,), None if ok is None else _steps(result or written)
            )
        key: tuple[Any, ...] = () if event.key is None else (event.key,)
        if self.keyed:
            key, argument = _split_pair(argument)
            result = None if ok is None else _split_pair(result)[1]
        if self.counts and not key:
            # The amount is the second argument, so the counter needs a key.
            key = ("counter",)
        return self._decode(event.f, key, argument, result)

    def _decode(self, f: str, key: tuple[Any, ...], argument: Any, result: Any) -> DecodedOperation:
        verb = canonical_verb(f)
        if argument is None and verb not in _RETURNING_VERBS and verb in VERBS:
            argument = result  # The client chose the value, and recorded it with the completion.
        if verb in _COUNTS or (f == "add" and self.counts):
            name = "increment" if f == "add" else f
            return DecodedOperation(name, key if argument is None else (*key, argument))
        if self.lists_are_messages:
            argument, result = _messages(verb, argument, result)
        if verb in _RETURNING_VERBS:
            return DecodedOperation(f, key, result)
        if verb == "cas" and _is_pair(argument):
            return DecodedOperation(f, (*key, *argument), True if result is not None else None)
        if verb == "cas":
            return DecodedOperation(f, ([*key, argument] if key else argument,))
        if verb == "transfer" and isinstance(argument, dict):
            return DecodedOperation(
                f, tuple(argument.get(name) for name in ("from", "to", "amount"))
            )
        if verb == "delete" and key:
            return DecodedOperation(f, key)
        if verb in VERBS:
            return DecodedOperation(f, (*key, argument) if argument is not None or key else ())
        return DecodedOperation(f, key if argument is None else (*key, argument), result)


def _messages(verb: str, argument: Any, result: Any) -> tuple[Any, Any]:
    """Replace messages that are lists with their string form."""

    def message(value: Any) -> Any:
        return text_of(value) if isinstance(value, list) else value

    if verb == "drain" and isinstance(result, list):
        return argument, type(result)(map(message, result))
    return (
        (message(argument), message(result))
        if verb in ("enqueue", "dequeue")
        else (argument, result)
    )


def infer_encoding(
    pairs: Sequence[tuple[Event | None, Event | None]], keyed: bool | None
) -> Encoding:
    """Infer a history's conventions. Raises ValueError if they are ambiguous."""
    events = [event for pair in pairs for event in pair if event is not None]
    result = [
        each.value for each in events if each.type == "ok" and canonical_verb(each.f) == "read"
    ]
    if keyed is None:
        keyed = _keyed([invoked for invoked, _ in pairs if invoked is not None])
        if keyed and not all(value is None or _is_pair(value) for value in result):
            raise Undecided(
                "its requests look like pairs of a key and a value, but not its results"
            )

    def values(of: Iterable[Any]) -> list[Any]:
        return [_split_pair(value)[1] if keyed else value for value in of]

    names = {event.f for event in events}
    numbers = any(type(value) in (int, float) for value in values(result))
    counts = bool(names & _COUNTS) or ("add" in names and numbers)
    messages = values(event.value for event in events if canonical_verb(event.f) == "enqueue")
    lists = any(isinstance(each, list) and not _has_steps(each) for each in messages)
    return Encoding(keyed, counts, lists)


def _has_steps(message: list[Any]) -> bool:
    """Return whether a message is really a list of steps, as in the kafka workload."""
    return any(isinstance(step, list) and step[:1] in (["send"], ["poll"]) for step in message)


def _is_pair(value: Any) -> bool:
    return isinstance(value, list) and len(value) == 2 and not isinstance(value, EdnSet)


def _keyed(invoked: Iterable[Event]) -> bool:
    """Return whether all values are pairs of a key and a value."""
    values = [(canonical_verb(event.f), event.value) for event in invoked]
    if not values or not all(_is_pair(value) for _, value in values):
        return False
    if all(is_transaction(value) or _has_steps(value) for _, value in values):
        return False
    if any(verb == "txn" and isinstance(value[0], list) for verb, value in values):
        return False
    reads = [value for verb, value in values if verb in _RETURNING_VERBS]
    if reads:
        return all(value[1] is None for value in reads)
    swaps = [value for verb, value in values if verb == "cas"]
    if swaps:
        return all(isinstance(value[1], list) for value in swaps)
    raise Undecided("its values may be pairs of a key and a value, or values of two parts")


def _split_pair(value: Any) -> tuple[tuple[Any, ...], Any]:
    """Split a pair into its key and its value."""
    if _is_pair(value):
        return (value[0],), value[1]
    return (), value


def is_transaction(value: Any) -> bool:
    """Return whether a value is a list of steps such as `[r x nil]`."""
    return isinstance(value, list) and bool(value) and all(map(_is_step, value))


def _is_step(step: Any) -> bool:
    return (
        isinstance(step, list)
        and _MIN_STEP_LENGTH <= len(step) <= _MAX_STEP_LENGTH
        and step[0] in _STEPS
    )


def _steps(value: Any) -> Any:
    """Normalize the steps of a transaction. Any other value is returned unchanged."""
    names = {"read": "r", "write": "w"}
    if not is_transaction(value):
        return value
    return [[names.get(step[0], step[0]), step[1], (*step[2:], None)[0]] for step in value]
