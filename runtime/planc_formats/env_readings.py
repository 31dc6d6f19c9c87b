"""Every value that a common loader could take from a dotenv file, for the masking of secrets.

The format has no specification, and planc does not know which loader a service uses. Each line is
therefore read in each dialect. It is also read by itself, whatever quote an earlier line left open.
"""

from __future__ import annotations

import codecs
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial

Variable = tuple[str, str]
"""A name and its value."""

_WIDE_ENCODINGS = {
    "utf-32": (codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE),
    "utf-16": (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE),
}
_ASSIGNMENT = re.compile(
    r"""(?mx) ^ [^\S\n]*+ (?: (?:export|set) [^\S\n]++ )?
    '? (?P<name> [^\s=:\#'"]++ ) '? \s*+ [=:] [^\S\n]*+"""
)
_LINE_START = re.compile(r"^", re.M)
_REST_OF_LINE = re.compile(r".*")
# Python 3.11.2 misreads a lookahead inside `*+` or `++`, so those patterns use `(?>...)`.
_QUOTED = re.compile(r"""\s*+("{3}|'{3}|["'`])((?>(?:\\.|(?!\1)[^\\])*))\1""", re.S)
_QUOTED_WITHOUT_ESCAPES = re.compile(r"""\s*+(["'`])(.*?)\1""", re.S)
_SHELL_PART = re.compile(
    r"""'([^']*+)'|\$'((?:\\.|[^'\\])*+)'|\$?"((?:\\.|[^"\\])*+)"|"""
    r"""((?>(?:\\.|(?!\$['"])[^ \t\n'"\\;&|<>])+))""",
    re.S,
)
"""A part of a word: in single quotes, in bash's `$'...'`, in double quotes, or without quotes."""
_C_ESCAPE = re.compile(r"""\\(?:[abfnrtv\\'"]|[0-3]?[0-7]{1,2}|x[\da-fA-F]{2}|u[\da-fA-F]{4})""")
_SHELL_WORD = re.compile(rf"[ \t;&|]*+(?!#)(?:{_SHELL_PART.pattern})+", re.S)
_CONTROLS = dict(zip("abfnrtv", "\a\b\f\n\r\t\v", strict=True))
_ESCAPED = ("nr", "nr$", "'", "\\'", "\\'\"abfnrtv", '\\"$abfnrtv')
"""What follows a backslash in Node, and in each kind of quotes of python-dotenv and Compose."""
_ASSIGNING = re.compile(r"""\$\{(\w++):?=["']?([^{}]*?)["']?\}""")
_BRACED = r"\$\{(?P<braced>\w++)(?::?[-=](?P<default>[^{}]*+)|:?\+(?P<instead>[^{}]*+))?\}"
_REFERENCES = (
    re.compile(_BRACED),
    re.compile(rf"{_BRACED}|\\(?P<dollar>\$)|\$(?P<bare>[A-Za-z_]\w*)", re.ASCII),
    re.compile(rf"{_BRACED}|[\\$](?P<dollar>\$)|\$(?P<bare>[A-Za-z_]\w*)", re.ASCII),
    re.compile(rf"{_BRACED}|\\(?P<dollar>\$)|\$(?P<bare>[\d@*!]|\w+)", re.ASCII),
)
"""The references of python-dotenv, dotenv-expand, Compose and a shell."""
_UNPREDICTABLE = re.compile(r"\\?\$(?:\{[^{}]*+\}|\$|\w*)|\\$", re.M | re.ASCII)
"""A reference, which may see other variables in the service than here, or a continued line."""
_MIN_PART_LENGTH = 8
_MAX_INSERTED = 1024
"""The longest value that a reference inserts, so that a file cannot grow exponentially."""


def readings(data: bytes, inherited: Mapping[str, str]) -> set[Variable]:
    """Return the variables of a file under any encoding, quoting and expansion."""
    found: set[Variable] = set()
    for variables in {tuple(each) for text in _texts(data) for each in _dialects(text)}:
        found.update(variables)
        for reference in _REFERENCES:
            found.update(_expanded(variables, reference, inherited))
            # dotenv-expand also inserts a variable that the file defines further down.
            found.update(_expanded(variables, reference, {**dict(variables), **inherited}))
    parts = ((name, part) for name, value in found for part in _UNPREDICTABLE.split(value))
    return found | {(name, part) for name, part in parts if len(part) >= _MIN_PART_LENGTH}


def _texts(data: bytes) -> set[str]:
    texts = [
        data.decode(encoding, "replace")
        for encoding, marks in _WIDE_ENCODINGS.items()
        if data.startswith(marks)
    ]
    # A shell skips null bytes. That also reads the UTF-16 which PowerShell appends to any file.
    narrow = data.replace(b"\0", b"").replace(codecs.BOM_UTF8, b"").lstrip(b"\xfe\xff")
    try:
        texts.append(narrow.decode())
    except UnicodeDecodeError:
        texts += (narrow.decode(each, "replace") for each in ("utf-8", "cp1252", "latin-1"))
        texts.append(narrow.decode("utf-8", "ignore"))
    return {re.sub(r"\r\n?", "\n", each) for each in texts}


def _dialects(text: str) -> Iterator[Iterable[Variable]]:
    assignments = list(_ASSIGNMENT.finditer(text))
    for read in _VALUE_READERS:
        variables = [(each["name"], read(text, each.end())) for each in assignments]
        yield variables
        for escaped in _ESCAPED:
            yield [(name, _unescaped(value, escaped)) for name, value in variables]
    yield _shell_variables(text)
    # A shell assigns in `: "${NAME:=value}"`.
    yield _ASSIGNING.findall(text)


def _line_value(comment: str, text: str, start: int) -> str:
    """Return the rest of a line up to a comment, without the quotes at its ends."""
    rest = _REST_OF_LINE.match(text, start - 1)
    assert rest is not None
    # The character before the value decides whether a leading `#` begins a comment.
    value = re.split(comment, rest[0], maxsplit=1)[0][1:]
    return value.strip().strip("\"'`")


def _quoted_value(quoted: re.Pattern[str], text: str, start: int) -> str:
    found = quoted.match(text, start)
    return found[2] if found else _line_value(r"\s#", text, start)


_VALUE_READERS: tuple[Callable[[str, int], str], ...] = (
    partial(_line_value, r"$"),  # `docker run --env-file` and systemd
    partial(_line_value, r"#"),  # Node's dotenv
    partial(_line_value, r"\s#"),  # python-dotenv and Compose
    partial(_quoted_value, _QUOTED),
    partial(_quoted_value, _QUOTED_WITHOUT_ESCAPES),  # `node --env-file`
)


def _unescaped(value: str, escaped: str) -> str:
    return re.sub(rf"\\([{re.escape(escaped)}])", lambda m: _CONTROLS.get(m[1], m[1]), value)


def _shell_variables(text: str) -> Iterator[Variable]:
    """A shell joins quoted parts, ends a value at a space, and takes several from one line."""
    visited = set()
    for line in _LINE_START.finditer(text):
        position = line.start()
        while position not in visited and (word := _SHELL_WORD.match(text, position)):
            visited.add(position)
            position = word.end()
            unquoted = "".join(_unquoted(*part) for part in _SHELL_PART.findall(word[0]))
            name, equals, value = unquoted.partition("=")
            if equals and name.isidentifier():
                yield name, value


def _unquoted(single: str, with_escapes: str, double: str, bare: str) -> str:
    """Return the text of a `_SHELL_PART`, which has only one of these forms."""
    if single or with_escapes:
        return single + _C_ESCAPE.sub(lambda m: codecs.decode(m[0], "unicode_escape"), with_escapes)
    # A quote ends the name of a reference, as in `"$name"suffix`.
    text = re.sub(r"(?<!\\)\$([A-Za-z_]\w*)\Z", r"${\1}", double or bare, flags=re.ASCII)
    return re.sub(r'\\(?:\n|([\\"$`]))' if double else r"\\(?:\n|(.))", r"\1", text)


def _expanded(
    variables: Iterable[Variable], reference: re.Pattern[str], inherited: Mapping[str, str]
) -> Iterator[Variable]:
    visible = dict(inherited)

    def insertion(found: re.Match[str]) -> str:
        parts = found.groupdict("")
        value = visible.get(parts["braced"] or parts.get("bare", ""), "")
        # The service may have the variable of `${NAME:+text}`, even if planc does not.
        return parts.get("dollar") or parts["instead"] or value[:_MAX_INSERTED] or parts["default"]

    for name, value in variables:
        visible[name] = reference.sub(insertion, value)
        yield name, visible[name]
