"""Formatters that describe history operations and values in the messages of checkers."""

import zlib
from collections.abc import Iterable
from typing import Any

from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.text_conversion import printable
from planc_vocabulary.operation_verbs import canonical_verb, names_of
from planc_vocabulary.phrases import first_few
from planc_vocabulary.phrases import plural as plural

_LONGEST_VALUE = 60
_CHECKSUM_DIGITS = 6
_LONGEST_LIST = 4
_MAX_LISTED = 5
_READS, _WRITES = names_of("read") | {"final_read"}, names_of("write")
_QUERY_VERBS = frozenset({"read", "final_read", "read_all", "contains", "dequeue", "pop", "watch"})
"""Verbs for which None is a meaningful result."""


def seconds(moment: float) -> str:
    return f"{moment:.3f}"


def duration(length: float) -> str:
    """Format a duration, such as "120 ms", "1.25 s" or "35 µs"."""
    if length >= 1:
        return f"{length:.3g} s" if length < 100 else f"{length:.0f} s"
    if length >= 0.001:
        return f"{length * 1e3:.3g} ms"
    return f"{length * 1e6:.3g} µs" if length > 0 else "just"


def value_text(value: Any) -> str:
    """Format a value on one line, truncating it if it is long.

    A truncated value ends with a checksum, by which a reader can tell two such values apart.
    """
    text = "nothing" if value is None else format_value(value)
    text = text.replace("\n", "\\n") or "''"
    if len(text) <= _LONGEST_VALUE:
        return text
    ending = f"…#{zlib.crc32(text.encode()) % 16**_CHECKSUM_DIGITS:0{_CHECKSUM_DIGITS}x}"
    return text[: _LONGEST_VALUE - len(ending)] + ending


def looks_alike(one: str, other: str) -> bool:
    """Return whether `value_text` cuts one of two strings, and shows the same start of both."""
    shown = _LONGEST_VALUE - len("…#") - _CHECKSUM_DIGITS
    return max(len(one), len(other)) > _LONGEST_VALUE and one[:shown] == other[:shown]


def list_some(elements: Iterable[Any]) -> str:
    """List the first few elements and count the rest."""
    names = sorted(map(value_text, elements), key=lambda name: (len(name), name))
    return first_few(names, _MAX_LISTED)


def format_value(value: Any) -> str:
    """Return a string unchanged and any other value as its repr, with sets in a deterministic
    order.
    """
    return printable(value if isinstance(value, str) else _inside(value))


def _inside(value: Any) -> str:
    text = repr(value)
    if "{" not in text:
        return text
    match value:
        case set() | frozenset():
            return "{" + ", ".join(sorted(map(_inside, value))) + "}"
        case dict():
            return "{" + ", ".join(f"{key!r}: {_inside(each)}" for key, each in value.items()) + "}"
        case list():
            return "[" + ", ".join(map(_inside, value)) + "]"
        case tuple():
            return "(" + ", ".join(map(_inside, value)) + (",)" if len(value) == 1 else ")")
        case _:
            return text


def action(operation: Operation) -> str:
    """Describe an operation's action, such as `wrote x = 7`, `read x = 7` or `cas x 7 -> 9`.

    An operation with a client-specific name keeps that name: `book(x, 7)`.
    """
    own = operation.own or operation
    normalized = normalize_operation(own)
    if normalized.f == "txn" and (steps := _steps(normalized)):
        return "; ".join(steps)
    named = canonical_verb(own.f) == normalized.f
    args = [value_text(argument) for argument in (normalized if named else own).args]
    answer = value_text(operation.value)
    match own.f if named or own.f == "final_read" else None, args:
        case verb, [key] if verb in _READS:
            return f"read {key} = {answer}" if operation.outcome is Outcome.OK else f"read {key}"
        case verb, [key, value] if verb in _WRITES:
            return f"wrote {key} = {value}"
        case "cas", [key, old, new]:
            return f"cas {key} {old} -> {new}"
        case _:
            call = f"{own.f}({', '.join(args)})"
            answered = normalized.f in _QUERY_VERBS and operation.outcome is Outcome.OK
            return f"{call} = {answer}" if answered or operation.value is not None else call


def _steps(operation: Operation) -> list[str]:
    """Describe each step of a transaction, or return an empty list if it is malformed."""
    found = operation.value if operation.outcome is Outcome.OK else None
    steps = found if isinstance(found, list) else next(iter(operation.args), None)
    if not isinstance(steps, list) or not all(_is_step(step) for step in steps):
        return []
    return [_step(*step, known=steps is found) for step in steps]


def _is_step(step: Any) -> bool:
    return isinstance(step, list | tuple) and len(step) == 3


def _step(f: Any, key: Any, value: Any, *, known: bool) -> str:
    name = value_text(key)
    match f:
        case "append":
            return f"append {name} {value_text(value)}"
        case "r":
            return f"read {name} = {_newest(value)}" if known else f"read {name}"
        case "w":
            return f"write {name} = {value_text(value)}"
        case _:
            return f"{f} {name} {value_text(value)}"


def _newest(value: Any) -> str:
    """Format a value. For a long list show only the end, which distinguishes its versions."""
    if not isinstance(value, list) or len(value) <= _LONGEST_LIST:
        return value_text(value)
    end = ", ".join(value_text(each) for each in value[-_LONGEST_LIST + 1 :])
    return f"[… {end}]"


def describe(operation: Operation) -> str:
    """Describe an operation in one line: its client, action, times and node, and its outcome if not
    ok.
    """
    description = f"client {operation.process} {action(operation)}"
    if not operation.workload and operation.f == "final_read":
        description = _final_read(operation)
    return _with_timing_and_outcome(description, operation)


def describe_missing(read: Operation, lacking: Iterable[Any], size: int) -> str:
    """Describe a read of a collection by its missing elements if the whole result is too long."""
    if len(format_value(read.value)) <= _LONGEST_VALUE:
        return describe(read)
    reader = "the final read" if read.f == "final_read" else f"client {read.process}"
    of = value_text(read.key) if read.args else "the collection"
    description = (
        f"{reader} found {of} without {list_some(lacking)} (it had {plural(size, 'element')})"
    )
    return _with_timing_and_outcome(description, read)


def _with_timing_and_outcome(description: str, operation: Operation) -> str:
    invoked_at, where = (
        seconds(operation.invoked),
        f" on {operation.display_node}" if operation.display_node else "",
    )
    if operation.outcome is Outcome.OK and operation.completed is not None:
        when = f"from {invoked_at} to {seconds(operation.completed)} s"
        status = f" ({operation.own.error})" if operation.own and operation.own.error else ""
        return f"{description}{status} {when}{where}"
    ending = {
        Outcome.UNKNOWN: "its outcome is unknown",
        Outcome.FAIL: "it definitely failed",
        Outcome.OK: "ok",
    }[operation.outcome]
    reason = f" ({operation.error})" if operation.error else ""
    return f"{description}, invoked at {invoked_at} s{where}: {ending}{reason}"


def _final_read(operation: Operation) -> str:
    of = " ".join(value_text(argument) for argument in operation.args)
    if operation.outcome is not Outcome.OK:
        return f"the final read of {of}" if of else "the final read"
    answer = value_text(operation.value)
    return f"the final read found {of} = {answer}" if of else f"the final read found {answer}"


def describe_all(operations: Iterable[Operation]) -> list[str]:
    """Describe each distinct operation in one line, in order of invocation."""
    unique = {operation.index: operation for operation in operations}
    ordered = sorted(unique.values(), key=lambda o: (o.invoked, o.index))
    return [describe(operation) for operation in ordered]
