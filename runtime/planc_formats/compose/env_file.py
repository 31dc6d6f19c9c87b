"""Parser of `.env` files and of the files that `env_file` names."""

import re

from planc_formats.compose.interpolation import (
    MAX_LENGTH,
    BadTemplate,
    Interpolator,
    Lookup,
)

_BLANK = re.compile(r"(?:\s+|#[^\n]*)*")
_KEY = re.compile(r"(?:export[ \t]+)?([\w.\-\[\]]+)[ \t]*([=:]|(?=\n)|\Z)[ \t]*")
_QUOTED = {quote: re.compile(rf"{quote}((?:[^{quote}\\]|\\.)*){quote}", re.S) for quote in "'\""}
_ESCAPE = re.compile(r"\\(0[0-3][0-7]{2}|.)", re.S)
_ESCAPES = dict(zip('abfnrtv"\\', '\a\b\f\n\r\t\v"\\', strict=True)) | {"$": "$$"}


class BadEnvFile(Exception):
    """A syntax error. The message never quotes the file, whose values may be secret."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line


def parse_env_file(
    text: str, lookup: Lookup, earlier: dict[str, str], *, provisional: bool = False
) -> dict[str, str]:
    """Return the variables of a file. Values can use `lookup`, and then earlier variables."""
    found: dict[str, str] = {}

    def variable(name: str) -> str | None:
        value = lookup(name)
        return found.get(name, earlier.get(name)) if value is None else value

    interpolator = Interpolator(variable, provisional)
    position = total = 0
    while (position := _skip_blanks(text, position)) < len(text):
        start = position
        try:
            key = _KEY.match(text, position)
            if key is None:
                raise ValueError("expected NAME=VALUE, with a name that has no spaces")
            position = key.end()
            if key[2]:
                found[key[1]], position = _value(text, position, interpolator)
                if (total := total + len(found[key[1]])) > 16 * MAX_LENGTH:
                    raise ValueError("the values expand to more than 16 MiB")
            elif (inherited := lookup(key[1])) is not None:
                found[key[1]] = inherited
        except (ValueError, BadTemplate) as error:
            # The text after `?` in `${NAME:?text}` belongs to the file.
            reason = str(error).partition(": ")[0]
            raise BadEnvFile(text.count("\n", 0, start) + 1, reason) from None
    return found


def parse_raw_env_file(text: str, lookup: Lookup) -> dict[str, str]:
    """Return the variables of a file with `format: raw`, which has no quotes or variables."""
    found = {}
    for line in map(str.lstrip, text.split("\n")):
        name, equals, value = line.partition("=")
        if name and name[0] != "#" and (equals or lookup(name) is not None):
            found[name] = value if equals else lookup(name) or ""
    return found


def _skip_blanks(text: str, position: int) -> int:
    match = _BLANK.match(text, position)
    return match.end() if match else position


def _value(text: str, position: int, interpolator: Interpolator) -> tuple[str, int]:
    quote = text[position : position + 1]
    if quote not in _QUOTED:
        end = text.find("\n", position)
        end = len(text) if end < 0 else end
        return interpolator.text(text[position:end].partition(" #")[0].rstrip()), end
    match = _QUOTED[quote].match(text, position)
    if match is None:
        raise ValueError("a quote is never closed")
    if quote == "'":
        return _ESCAPE.sub(lambda m: "'" if m[1] == "'" else m[0], match[1]), match.end()
    return interpolator.text(_ESCAPE.sub(_unescape, match[1])), match.end()


def _unescape(match: re.Match[str]) -> str:
    return chr(int(match[1], 8)) if len(match[1]) > 1 else _ESCAPES.get(match[1], match[0])
