"""Manifest of a pair: a public bug, and the versions of its package before and after the fix."""

import re
from pathlib import Path
from typing import Literal, Self, get_args

import yaml
from pydantic import BaseModel, HttpUrl, model_validator

PAIRS = Path(__file__).absolute().parent / "pairs"

Version = Literal["buggy", "fixed", "current"]
Registry = Literal["pypi", "npm", "go", "maven"]

_PIN: dict[Registry, str] = {
    "pypi": r"\S+==\d[\w.]*",
    "npm": r"\S+@\d+\.\d+\.\d+",
    "go": r"\S+@v\d+\.\d+\.\d+\S*",
    "maven": r"[\w.-]+:[\w.-]+:\d[\w.-]*",
}


class Pair(BaseModel, frozen=True, extra="forbid"):
    name: str
    report: HttpUrl
    bug: str
    kind: Literal["application", "storage"]
    registry: Registry
    buggy: tuple[str, ...]
    fixed: tuple[str, ...]
    """Empty if no release has a fix. Such an entry runs, but counts in no total."""
    common: tuple[str, ...] = ()
    """The packages that both versions install."""
    current: tuple[str, ...] = ()
    """The newest releases of all packages, including the common ones, when they were pinned."""
    shown_by: Literal["plan", "script"]
    """`script` means reproduce.py, for a fault that planc cannot express."""
    group: Literal["original", "added", "set-aside"]
    first_attempt: str | None = None
    """What the first run of an added pair showed, and what had to change."""

    @model_validator(mode="after")
    def _require_two_pinned_versions(self) -> Self:
        if not self.buggy or self.buggy == self.fixed:
            raise ValueError("`buggy` must name packages that differ from those of `fixed`")
        for package in (*self.buggy, *self.fixed, *self.common, *self.current):
            if not re.fullmatch(_PIN[self.registry], package):
                raise ValueError(f"`{package}` does not name one exact version")
        return self

    @property
    def folder(self) -> Path:
        return PAIRS / self.name

    @property
    def versions(self) -> tuple[Version, ...]:
        return tuple(each for each in get_args(Version) if getattr(self, each))

    def packages(self, version: Version) -> tuple[str, ...]:
        if version == "current":
            return self.current
        return (self.buggy if version == "buggy" else self.fixed) + self.common


def load_pairs() -> list[Pair]:
    return [
        Pair(name=path.parent.name, **yaml.safe_load(path.read_text(encoding="utf-8")))
        for path in sorted(PAIRS.glob("*/pair.yaml"))
    ]
