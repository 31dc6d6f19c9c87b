"""The places where a plan names code or data of its checks, as opposed to that of its services."""

import posixpath
from collections.abc import Callable, Iterator
from enum import Enum, auto
from typing import NamedTuple

from planc import model as m


class Kind(Enum):
    PYTHON = auto()
    """`module:name`."""
    COMMAND = auto()
    TESTS = auto()
    """A test command, which also finds files by itself."""
    ARGUMENT = auto()
    """A string that a step gets, which may be the name of a file."""


class CheckReference(NamedTuple):
    kind: Kind
    text: str
    folder: str
    """That of the plan or the library."""


Declarations = Callable[[str], m.AnyDeclaration | None]


def check_references(owner: object, find: Declarations) -> Iterator[tuple[CheckReference, m.Item]]:
    """Yield the references of a scenario or a declaration, each with the item that has it."""
    items = [each for each in m.walk(owner) if isinstance(each, m.Item)]
    for item in items:
        folder = posixpath.dirname(item.span.path)
        for kind, text in _named_by(item, find, items):
            yield CheckReference(kind, text, folder), item


def _named_by(item: m.Item, find: Declarations, around: list[m.Item]) -> Iterator[tuple[Kind, str]]:
    given: object = ()
    match item:
        case m.PythonCall():
            yield Kind.PYTHON, item.reference
            given = item.arguments
        case (
            m.Client(python=str() as target)
            | m.ExpectHistory(model=str() as target)
            | m.Values(form="python", described=m.Constant(value=str() as target))
            | m.For(
                generated=m.GeneratedValues(form="python"),
                values=m.Constant(value=str() as target),
            )
        ) if ":" in target:
            yield Kind.PYTHON, target
        case m.ExecCall():
            yield Kind.COMMAND, " ".join(texts_of(item.command, find))
            given = tuple(each for each in m.walk(item.command) if _is_local(each))
        case m.Suite():
            yield Kind.TESTS, " ".join(texts_of(item.command, find))
            given = item.env
        case m.FaultUse():
            given = item.arguments
    if any(map(_is_local, m.walk(given))):
        given = (given, *map(_local_values, around))
    yield from ((Kind.ARGUMENT, text) for text in texts_of(given, find) if "." in text)


def _is_local(part: m.Part) -> bool:
    return isinstance(part, m.Reference) and not part.key and part.type in ("text", "any")


def _local_values(item: m.Item) -> object:
    if isinstance(item, m.Scenario):
        return item.cases, item.loops
    if isinstance(item, m.For):
        return item.values
    return item.value if isinstance(item, m.Bind) else ()


def texts_of(value: object, find: Declarations) -> Iterator[str]:
    """Yield the strings of a value. A star stands for each part that is not a constant."""
    for part in m.walk(value):
        match part:
            case m.Constant(value=str() as text):
                yield text
            case m.Template():
                pieces = (getattr(each, "value", each) for each in part.parts)
                yield "".join(each if isinstance(each, str) else "*" for each in pieces)
            case m.Reference(means="let") if isinstance(let := find(part.key), m.Let):
                yield from texts_of(let.value, find)
