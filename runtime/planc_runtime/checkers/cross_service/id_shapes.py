"""Evidence that a query could return the ids that it must not return.

`no acknowledged OPERATION appears` would pass with the wrong table, column or spelling. A row that
differs from an id only in what the operation supplied shows that the two can match.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from planc_runtime.checkers.cross_service.appearances import IdentifiedRequest
from planc_runtime.checkers.cross_service.row_values import Normalizer

_WORD = re.compile(r"[^\W_]+")
_MAX_SHAPES = 100
"""Generated texts each have a shape of their own, and every shape is tried on every row."""


def similar_rows(requests: Sequence[IdentifiedRequest], rows: Sequence[Any]) -> int:
    """Return the number of distinct rows that have the shape of an operation's id."""
    normalizer = Normalizer()
    normalizer.learn([*(each.id for each in requests), *rows])

    def text(value: Any) -> str:
        return "\0".join(str(normalizer.key(each)) for each in _scalars(value))

    shapes = dict.fromkeys(
        _shape(text(each.id), text([each.operation.args, each.operation.value]))
        for each in requests
        if each.id is not None
    )
    if not shapes:
        return 0
    pattern = re.compile("|".join(list(shapes)[:_MAX_SHAPES]))
    ids = {text(each.id) for each in requests if each.id is not None}
    return sum(each in ids or bool(pattern.fullmatch(each)) for each in set(map(text, rows)))


def _scalars(value: Any) -> Iterator[Any]:
    if isinstance(value, Mapping):
        value = [value[name] for name in sorted(value, key=str)]
    if isinstance(value, list | tuple):
        for each in value:
            yield from _scalars(each)
    elif value is not None:
        yield value


def _shape(id_: str, supplied: str) -> str:
    """Return a pattern for an id, in which a supplied word stands for any word of its kind."""
    pieces, end = [], 0
    for start, stop in _spans(id_, _WORD.findall(supplied)):
        pieces += [re.escape(id_[end:start]), _kind(id_[start:stop])]
        end = stop
    return "".join([*pieces, re.escape(id_[end:])])


def _spans(id_: str, words: Iterable[str]) -> Iterator[tuple[int, int]]:
    # A number that is a part of a longer one is a coincidence.
    choices = [
        rf"(?<!\d){each}(?!\d)" if each.isdecimal() else each
        for each in sorted(set(words), key=lambda each: (-len(each), each))
        if each in id_
    ]
    if choices:
        yield from (each.span() for each in re.finditer("|".join(choices), id_))


def _kind(word: str) -> str:
    if word.isdecimal():
        # Unique values are long, so that a column of serial numbers does not resemble them.
        return rf"\d{{{max(1, len(word) - 1)},{len(word) + 1}}}"
    return r"[^\W\d_]+" if word.isalpha() else r"(?=[^\W_]*\d)(?=\d*[^\W\d_])[^\W_]+"
