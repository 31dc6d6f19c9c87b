"""The variables in a project's dotenv files, and the choice of the file that the plan reads."""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from planc.init.service.repository_files import is_aside, text_of
from planc.init.service.settings.setting import Origin, Setting
from planc_formats.env_files import BadEnvFile, assignments, expanded, read_text
from planc_vocabulary.products import Product, product_named

_EXAMPLE = frozenset(
    {"example", "sample", "dist", "template", "tpl", "tmpl", "default", "defaults"}
)
_ELSEWHERE = frozenset({"prod", "production", "staging", "test", "testing", "ci", "docker"})
_CODE = frozenset({"py", "js", "ts", "mjs", "cjs", "go", "rs", "json", "yml", "yaml", "md", "php"})
_COMMENTED = re.compile(r"(?m)^[ \t]*#+[ \t]*((?:export )?[A-Z][A-Z0-9_]*=.*)")
_MAX_FILES = 20


@dataclass
class DotenvFiles:
    loaded: str | None = None
    """The file for `env from`."""
    problem: str = ""
    """Why the plan cannot read the file that it should."""
    settings: list[Setting] = field(default_factory=list)


def dotenv_files(root: Path, wanted: Sequence[Product]) -> DotenvFiles:
    """Read the files. Among several examples, one that names the `wanted` servers is chosen."""
    names = _names(root, "*")
    examples = sorted(filter(_is_example, names), key=lambda name: _rank(root / name, wanted))
    private = [name for name in names if not _is_example(name) and not _words(name) & _ELSEWHERE]
    chosen = next(iter(examples), ".env" if ".env" in private else None)
    found = DotenvFiles()
    if chosen is not None:
        found.problem = _problem(root, chosen)
        found.loaded = None if found.problem else chosen
    for name in examples[:1]:
        text = text_of(root / name)
        found.settings += _settings(text, Origin.EXAMPLE, name)
        for line in _COMMENTED.findall(text):
            found.settings += _settings(line, Origin.INACTIVE, name)
    for name in sorted(private, key=lambda each: each != ".env"):
        found.settings += _settings(text_of(root / name), Origin.PRIVATE, name)
    below = (name for name in _names(root, "*/*") if _is_example(name) and not is_aside(name))
    if not examples:
        for name in below:
            found.settings += _settings(text_of(root / name), Origin.INACTIVE, name)
    return found


def _words(name: str) -> set[str]:
    return set(re.split(r"[._-]", name.rpartition("/")[2].lower()))


def _names(root: Path, pattern: str) -> list[str]:
    paths = (each for each in sorted(root.glob(f"{pattern}env*")) if os.path.isfile(each))
    names = (each.relative_to(root).as_posix() for each in paths)
    return [e for e in names if "env" in _words(e) and not _words(e) & _CODE][:_MAX_FILES]


def _is_example(name: str) -> bool:
    return bool(_words(name) & _EXAMPLE)


def _rank(path: Path, wanted: Sequence[Product]) -> tuple[bool, int, int]:
    values = (each.value for each in _settings(text_of(path), Origin.EXAMPLE, ""))
    named = {product_named(value[:100]) for value in values}
    words = _words(path.name)
    return bool(words & _ELSEWHERE), -len(named.intersection(wanted)), len(words - {""})


def _problem(root: Path, name: str) -> str:
    if not (root / name).resolve().is_relative_to(root.resolve()):
        return f"`{name}` is a link to a file outside the project"
    try:
        expanded(assignments(read_text(root / name)), {}, {})
    except BadEnvFile as error:
        return error.about(name)
    return ""


def _settings(text: str, origin: Origin, file: str) -> Iterator[Setting]:
    with suppress(BadEnvFile):
        for name, value in expanded(assignments(text, skips_errors=True), {}, {}).items():
            yield Setting(name, value, origin, file)
