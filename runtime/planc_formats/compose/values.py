"""Converters from YAML nodes to the scalar types of the Compose specification."""

import re
from collections.abc import Callable
from decimal import Decimal

from planc_formats.compose.yaml_tree import Node

_SECONDS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}
_DURATION_PART = r"(\d{1,18}(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h|d|w)"
_BOOLEANS = dict.fromkeys(("true", "y", "yes", "on"), True) | dict.fromkeys(
    ("false", "n", "no", "off"), False
)
_WORD = re.compile(
    r"""(?:\$\([^()]*\)|`[^`]*`|[^\s'"`()\\;&|<>]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+""", re.S
)
_ESCAPES = {"n": "\n", "t": "\t"}
_WORD_PIECE = re.compile(r"""\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)\"""", re.S)


def mapping(node: Node) -> dict[str, Node]:
    if node.value is not None and not isinstance(node.value, dict):
        raise node.expected("a mapping", "write `key: value` on the indented lines below it")
    return node.value or {}


def items(node: Node) -> list[Node]:
    if node.value is not None and not isinstance(node.value, list):
        raise node.expected("a list", "start each entry with `- `, or write `[a, b]`")
    return node.value or []


def text(node: Node) -> str:
    """Return a scalar as text. Numbers and booleans are formatted as Compose formats them."""
    value = node.value
    if value is None or isinstance(value, dict | list):
        raise node.expected("a string", "quote a value that contains `: ` or starts with `{`")
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, float):
        exact = Decimal(repr(value)).normalize()
        if -4 <= exact.adjusted() < 6:
            return f"{exact:f}"
        return f"{exact.scaleb(-exact.adjusted()):f}e{exact.adjusted():+03d}"
    if "\0" in str(value):
        raise node.error("the value contains a NUL character", "remove it")
    return str(value)


def boolean(node: Node) -> bool:
    value = _BOOLEANS.get(text(node).lower())
    if value is None:
        raise node.expected("`true` or `false`")
    return value


def integer(node: Node) -> int:
    if not re.fullmatch(r"[-+]?[0-9]{1,19}", text(node)):
        raise node.expected("a whole number")
    return int(text(node))


def count(node: Node) -> int:
    if integer(node) < 0:
        raise node.expected("a whole number that is not negative")
    return integer(node)


def number(node: Node) -> float:
    if not re.fullmatch(r"[0-9]{1,18}(\.[0-9]*)?|\.[0-9]+", text(node)):
        raise node.expected("a number")
    return float(text(node))


def file_mode(node: Node) -> int:
    if type(node.value) is int:
        return node.value
    if not re.fullmatch("(0o)?[0-7]{1,6}", text(node)):
        raise node.expected("an octal mode such as `0440`")
    return int(text(node), 8)


def duration(node: Node) -> float:
    """Return seconds."""
    written = text(node)
    if written != "0" and not re.fullmatch(f"(?:{_DURATION_PART})+", written):
        raise node.expected("a duration with a unit, such as `10s` or `1m30s`")
    units = _SECONDS | {"d": 86400, "w": 7 * 86400}
    return sum(float(n) * units[unit] for n, unit in re.findall(_DURATION_PART, written)) + 0.0


def size(node: Node) -> int:
    """Return bytes. All units are binary."""
    match = re.fullmatch(r"(-1|[0-9]{1,19}(?:\.[0-9]+)?) ?(?:([kmgtp])i?)?b?", text(node).lower())
    if match is None:
        raise node.expected("a size such as `256m` or `1gb`")
    return int(Decimal(match[1]) * 1024 ** (" kmgtp".index(match[2] or " ")))


def one_of(*choices: str) -> Callable[[Node], str]:
    def convert(node: Node) -> str:
        if text(node) not in choices:
            raise node.expected("one of " + ", ".join(f"`{each}`" for each in choices))
        return text(node)

    return convert


def words(node: Node) -> list[str]:
    """Split a command as Compose does. No shell runs, and a shell operator ends the command."""
    if isinstance(node.value, list):
        return [text(item) for item in node.value]
    found, rest = split_command(text(node))
    if rest and rest[0] not in ";&|<>":
        raise node.error(
            "the command has an unclosed quote or an unquoted parenthesis",
            "correct the quotes, or write the command as a list",
        )
    return found


def split_command(line: str) -> tuple[list[str], str]:
    """Return the words of a command line, and the text at which splitting stopped."""
    found, position = [], len(line) - len(line.lstrip())
    while match := _WORD.match(line, position):
        position = match.end()
        if match[0][0].isdigit() and line[position : position + 1] == ">":
            break  # The word is a file descriptor, as in `2>&1`.
        found.append(_WORD_PIECE.sub(_unquote, match[0]))
        while line[position : position + 1].isspace():
            position += 1
    return found, line[position:]


def _unquote(match: re.Match[str]) -> str:
    if match[3] is not None:
        return re.sub(r"\\(.)", lambda m: _ESCAPES.get(m[1], m[1]), match[3], flags=re.S)
    return _ESCAPES.get(match[1], match[1]) or match[2]
