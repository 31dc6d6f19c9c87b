"""Listing of the files in a Docker build context, according to its `.dockerignore`."""

import os
import posixpath
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path

IGNORE_FILE = ".dockerignore"
_TOKEN = re.compile(r"\*\*/?|\*|\?|\\.|\[(?:\\.|[^\]\\])+\]|.", re.DOTALL)


class PatternError(ValueError):
    """A line of an ignore file is not a valid pattern."""


@dataclass(frozen=True, slots=True)
class _Rule:
    pattern: re.Pattern[str]
    """Matches a path and everything below it."""
    includes: bool
    literal_prefix: str


class IgnoreRules:
    """The rules of an ignore file. The last rule that matches a path decides."""

    def __init__(self, text: str = "") -> None:
        lines = (line.strip() for line in text.splitlines() if not line.startswith("#"))
        self._rules = [_rule(line) for line in lines if line]

    @classmethod
    def of(cls, context: Path, dockerfile: Path | None = None) -> IgnoreRules:
        """Read the ignore file of a Dockerfile, or else of the context."""
        own = [Path(f"{dockerfile}{IGNORE_FILE}")] if dockerfile else []
        for file in (*own, context / IGNORE_FILE):
            if file.is_file():
                return cls(file.read_text(encoding="utf-8-sig", errors="surrogateescape"))
        return cls()

    def ignores(self, path: str) -> bool:
        matching = (rule for rule in reversed(self._rules) if rule.pattern.match(path))
        return not next((rule.includes for rule in matching), True)

    def may_include_below(self, folder: str) -> bool:
        """Return whether an exception may match a path inside an ignored directory."""
        inside = f"{folder}/"
        prefixes = (rule.literal_prefix for rule in self._rules if rule.includes)
        return any(inside.startswith(prefix) or prefix.startswith(inside) for prefix in prefixes)


def walk(context: Path, rules: IgnoreRules, skipped: Collection[Path] = ()) -> Iterator[str]:
    """Yield the relative paths that a build receives, sorted, each directory before its contents.

    `skipped` are further directories to leave out. Raises OSError.
    """
    yield from _walk(str(context), "", rules, set(map(str, skipped)))


def _walk(folder: str, prefix: str, rules: IgnoreRules, skipped: set[str]) -> Iterator[str]:
    with os.scandir(folder) as listing:
        entries = sorted(listing, key=lambda entry: entry.name)
    for entry in entries:
        if entry.path in skipped:
            continue
        path, is_folder = prefix + entry.name, entry.is_dir(follow_symlinks=False)
        if not rules.ignores(path):
            yield path
            if is_folder:
                yield from _walk(entry.path, f"{path}/", rules, skipped)
        elif (
            is_folder
            and rules.may_include_below(path)
            and os.access(entry.path, os.R_OK | os.X_OK)
            and (included := list(_walk(entry.path, f"{path}/", rules, skipped)))
        ):
            yield path
            yield from included


def _rule(line: str) -> _Rule:
    includes = line.startswith("!")
    text = posixpath.normpath(line.removeprefix("!").strip()).lstrip("/")
    tokens = _TOKEN.findall(text)
    pieces = [_regex(token, last=index == len(tokens)) for index, token in enumerate(tokens, 1)]
    try:
        pattern = re.compile("".join(pieces) + r"(?:/|\Z)", re.DOTALL)
    except re.error:
        raise PatternError(f"{line!r} is not a valid pattern") from None
    return _Rule(pattern, includes, re.split(r"[*?\[\\]", text)[0])


def _regex(token: str, *, last: bool) -> str:
    if token.startswith("**"):
        return ".*" if last else "(?:.*/)?"
    if token.startswith("["):
        return token
    return {"*": "[^/]*", "?": "[^/]"}.get(token) or re.escape(token[-1])
