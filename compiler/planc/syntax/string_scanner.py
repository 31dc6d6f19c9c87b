"""Scanner for string literals, their interpolations and their escape sequences.

A string ends on its line unless it is triple-quoted. `{` opens an interpolation, which can contain
nested strings. `{{` and `}}` are literal braces, and a backslash starts an escape sequence.
"""

import re
from dataclasses import dataclass, field

_SIMPLE = re.compile(r'"(?!"")[^"\\{}\n]*"(?!")|""(?!")')
_SPECIAL = re.compile(r'\\|\{\{|\}\}|[{}"\n]')
_NESTED = r"""\{(?:[^][{}"':,\n]|\[[^][{}"\n]*\]|\([^(){}"\n]*\))+\}"""
"""A value that is inserted as a width or a precision. A record has a colon, and does not match."""
_FORMAT = (
    r"""(?:[^][(){}"'\n]?[<>=^])?[-+]?z?#?"""
    rf"(?:0?{_NESTED}|\d*)[,_]?(?:\.(?:{_NESTED}|\d+))?[bcdeEfFgGosxX%]?"
)
FORMAT = re.compile(rf":({_FORMAT})(?<!:)\Z")
"""Python's format specification at the end of an interpolation. A space cannot be its sign."""
DATA = re.compile(
    rf"""\s*(?:\\?["'][^"'\n]*["']\s*:|[\w.-]+\s*:(?!{_FORMAT}(?<!:)\}})|[^{{}}"\n]*;)"""
)
"""Text after a `{` that looks like JSON, YAML or configuration instead of an expression."""
_INTERPOLATION_SPECIAL = re.compile(r'["{}\n]')
_BRACE = re.compile(r'[{}]|"""')
DECLARATION_START = re.compile(
    r"^(?:plan|library|use|scenario|service|cluster|client|workload|fault|machine|mock|schedule)"
    r'[ \t]+["\w]',
    re.MULTILINE,
)
"""An unindented declaration. Anything still open before it is unclosed."""
_MAX_DEPTH = 16
"""The nesting limit for strings inside interpolations."""


@dataclass(slots=True)
class StringShape:
    """The extent of a string and its interpolations, as offsets into the file."""

    start: int
    end: int
    triple: bool = False
    closed: bool = True
    unclosed_interpolation: int | None = None
    """The offset of an unclosed `{`."""
    interpolations: list[tuple[int, int]] = field(default_factory=list)
    """The range of each interpolation, excluding its braces."""
    stray: list[int] = field(default_factory=list)
    """The offsets of unmatched `}`."""
    data: int | None = None
    """The offset of the first `{` that looks like data instead of an interpolation."""

    @property
    def inner(self) -> tuple[int, int]:
        quotes = 3 if self.triple else 1
        return self.start + quotes, self.end - (quotes if self.closed else 0)


def scan_string(text: str, start: int, limit: int, depth: int = 0) -> StringShape:
    """Scan the string whose opening quote is at `start`.

    An unterminated string ends with its line. If it is triple-quoted, it ends before the next
    unindented declaration or at the end of the file.
    """
    if match := _SIMPLE.match(text, start, limit):
        return StringShape(start, match.end())
    triple = text.startswith('"""', start)
    shape = StringShape(start, limit, triple)
    position = start + (3 if triple else 1)
    while found := _SPECIAL.search(text, position, limit):
        delimiter = found.group()
        position = found.end()
        if delimiter == "\\":
            position += 1
        elif delimiter == "{" and DATA.match(text, position, limit):
            shape.data = found.start() if shape.data is None else shape.data
            position = _end_of_data(text, position, limit, triple)
        elif delimiter == "{":
            end = _interpolation_end(text, position, limit, triple, depth)
            if end is None:
                return _end_at_next_quote(text, shape, position, limit)
            shape.interpolations.append((position, end))
            position = end + 1
        elif delimiter == "}":
            shape.stray.append(found.start())
        elif delimiter == '"' and not triple:
            shape.end = position
            return shape
        elif delimiter == '"' and text.startswith('"""', found.start()):
            shape.end = found.start() + 3
            return shape
        elif delimiter == "\n" and not triple:
            return _unclosed(text, shape, found.start())
    return _unclosed(text, shape, limit)


def _end_of_data(text: str, position: int, limit: int, triple: bool) -> int:
    """Return the offset after the `}` that closes embedded data. Quotes in the data are skipped."""
    line_end = limit if triple else text.find("\n", position, limit)
    limit = limit if line_end < 0 else line_end
    data_start, depth = position, 1
    while depth and (found := _BRACE.search(text, position, limit)):
        if found.group() == '"""':
            return found.start()
        depth += 1 if found.group() == "{" else -1
        position = found.end()
    return data_start if depth else position


def _interpolation_end(
    text: str, position: int, limit: int, triple: bool, depth: int
) -> int | None:
    """Return the offset of the `}` that closes an interpolation."""
    if depth >= _MAX_DEPTH:
        return None
    open_braces = 0
    while found := _INTERPOLATION_SPECIAL.search(text, position, limit):
        delimiter = found.group()
        position = found.end()
        if delimiter == "\n":
            if not triple:
                return None
        elif delimiter == '"':
            inner = scan_string(text, found.start(), limit, depth + 1)
            if not inner.closed or inner.unclosed_interpolation is not None:
                return None
            position = inner.end
        elif delimiter == "{":
            open_braces += 1
        elif open_braces:
            open_braces -= 1
        else:
            return found.start()
    return None


def _end_at_next_quote(text: str, shape: StringShape, position: int, limit: int) -> StringShape:
    """End the string at the next matching quote, because probably only the `}` is missing."""
    shape.unclosed_interpolation = position - 1
    quote = '"""' if shape.triple else '"'
    line_end = limit if shape.triple else text.find("\n", position, limit)
    line_end = limit if line_end < 0 else line_end
    end = text.find(quote, position, line_end)
    if end < 0:
        return _unclosed(text, shape, line_end)
    shape.end = end + len(quote)
    return shape


def _unclosed(text: str, shape: StringShape, end: int) -> StringShape:
    """End an unterminated string at `end`, or before the next declaration if it is
    triple-quoted.
    """
    found = DECLARATION_START.search(text, shape.start, end) if shape.triple else None
    shape.end = found.start() - 1 if found else end
    shape.closed = False
    return shape


_ESCAPE = re.compile(
    r"\\(?:u([0-9A-Fa-f]{4})|U([0-9A-Fa-f]{8})|x([0-9A-Fa-f]{2})|(.|\n|$))|\{\{|\}\}"
)
_SIMPLE_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "\\": "\\", '"': '"', "{": "{", "}": "}"}


def unescape(raw: str, bad: list[int]) -> str:
    """Decode escape sequences and doubled braces. Append the offsets of unknown escapes to
    `bad`.
    """
    if "\\" not in raw and "{" not in raw and "}" not in raw:
        return raw

    def value(match: re.Match[str]) -> str:
        written = match.group()
        if written in ("{{", "}}"):
            return written[0]
        digits = match[1] or match[2] or match[3]
        if digits:
            number = int(digits, 16)
            if number <= 0x10FFFF and not 0xD800 <= number <= 0xDFFF:
                return chr(number)
        elif (found := _SIMPLE_ESCAPES.get(match[4])) is not None:
            return found
        bad.append(match.start())
        return written

    return _ESCAPE.sub(value, raw)
