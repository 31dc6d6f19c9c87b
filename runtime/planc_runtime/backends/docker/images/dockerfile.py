"""Reader of the images and remote sources that a Dockerfile refers to."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

_CONTINUED = r"(?:[ \t]|[\\`]\r?\n)+"
_ARG = re.compile(r"^\s*ARG[ \t]+((?:\\\r?\n|.)+)", re.IGNORECASE | re.MULTILINE)
_REFERENCE = re.compile(
    rf"^[ \t]*FROM{_CONTINUED}(?:--\S+{_CONTINUED})*(\S+)(?:{_CONTINUED}AS{_CONTINUED}(\S+))?"
    r"|(?:--|[=,])from=([^\s,]+)",
    re.IGNORECASE | re.MULTILINE,
)
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?-([^}$]*))?\})")
_REMOTE_SOURCE = re.compile(
    r"^\s*ADD\s(?:\\\r?\n|.)*(?:://|git@|\$)|^\s*ONBUILD\s", re.IGNORECASE | re.MULTILINE
)


@dataclass(frozen=True, slots=True)
class Reference:
    """The name of an image after FROM or `from=`. A variable without a value stays in it."""

    name: str
    span: tuple[int, int]


def references(text: str, args: Mapping[str, str]) -> list[Reference]:
    """Return the images that a build reads, without its own stages."""
    values = _arguments(text, args)
    stages, found = {"scratch"}, []
    for match in _REFERENCE.finditer(text):
        group = 1 if match[1] else 3
        name = _expand(match[group].strip("\"'"), values)
        if name.lower() not in stages and not name.isdigit():
            found.append(Reference(name, match.span(group)))
        stages.add((match[2] or "").lower())
    return found


def has_remote_sources(text: str) -> bool:
    """Return whether the build may read something that only the engine can check for changes."""
    return _REMOTE_SOURCE.search(text) is not None


def with_images(text: str, replacements: Mapping[Reference, str]) -> str:
    """Return the Dockerfile with other images in the place of some references."""
    for reference in sorted(replacements, key=lambda each: each.span, reverse=True):
        start, end = reference.span
        text = text[:start] + replacements[reference] + text[end:]
    return text


def _arguments(text: str, args: Mapping[str, str]) -> dict[str, str]:
    """Return the values of the arguments before the first stage, which are those that FROM sees."""
    first = _REFERENCE.search(text)
    values: dict[str, str] = {}
    for line in _ARG.findall(text[: first.start()] if first else text):
        for word in line.split():
            name, has_default, default = word.partition("=")
            if name in args:
                values[name] = args[name]
            elif has_default:
                values[name] = _expand(default.strip("\"'"), values)
    return values


def _expand(word: str, values: Mapping[str, str]) -> str:
    def value(match: re.Match[str]) -> str:
        return values.get(match[1] or match[2]) or match[3] or match[0]

    return _VARIABLE.sub(value, word)
