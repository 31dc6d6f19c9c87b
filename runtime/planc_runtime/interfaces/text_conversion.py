"""Shared helpers that convert numbers, booleans and bytes to printable text and shorten long
output.

If a value were sent in one form and compared in another, a correct response would look wrong.
"""

from collections.abc import Sequence
from typing import Any, Self

from planc_vocabulary.decimals import LongNumber, decimal_text


class WrittenNumber:
    """A number that keeps the text of its cell, such as `3.10`. Arithmetic gives a plain one."""

    text: str

    def __deepcopy__(self, _: object) -> Self:
        return self

    def __reduce__(self) -> tuple[Any, ...]:
        plain = without_text(self)
        return plain.__reduce__() if isinstance(plain, LongNumber) else (type(plain), (plain,))


class WrittenFloat(WrittenNumber, float):
    pass


class WrittenLongNumber(WrittenNumber, LongNumber):
    def __neg__(self) -> Any:
        return -without_text(self)

    def __abs__(self) -> Any:
        return abs(without_text(self))


class WrittenInteger(WrittenNumber, int):
    pass


def without_text(value: Any) -> Any:
    """Return a value for a driver or the user's code, which may accept only the exact type."""
    if isinstance(value, LongNumber):
        return float(value) if value.is_endless else LongNumber(value.exact)
    if isinstance(value, WrittenFloat):
        return float(value)
    return int(value) if isinstance(value, WrittenInteger) else value


def scalar_text(value: float) -> str:
    """Format a number or a boolean: true, and 5 for 5.0."""
    if isinstance(value, WrittenNumber):
        return value.text
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    return decimal_text(value) if isinstance(value, float) else str(value)


def number_text(value: float) -> str:
    """Format a number for a message, with all the digits that tell it from any other."""
    return repr(value if isinstance(value, int | LongNumber) else float(value)).removesuffix(".0")


def printable(text: str) -> str:
    """Escape lone surrogates, so that the string can be written to any file or terminal.

    They come from JSON and from clients that decode bytes that are not valid UTF-8.
    """
    return text if text.isascii() else text.encode("utf-8", "backslashreplace").decode("utf-8")


def bytes_text(value: bytes) -> str:
    """Decode bytes as UTF-8 and escape invalid sequences."""
    return value.decode("utf-8", "backslashreplace")


def head_lines(lines: Sequence[str], most: int, rest: str) -> list[str]:
    """Return the first lines and a count of the others. `rest` completes the line with the
    count.
    """
    if len(lines) <= most + 1:
        return list(lines)
    return [*lines[:most], f"... {len(lines) - most:,} more lines {rest}"]


def file_text(content: bytes) -> str:
    """Decode the content of a file as `Path.read_text` does, with universal newlines."""
    return content.decode(errors="replace").replace("\r\n", "\n").replace("\r", "\n")
