"""How people say things who come from elsewhere; the schema stands in foreign_syntax.toml."""

from __future__ import annotations

import re
import tomllib
from dataclasses import dataclass
from functools import cache
from pathlib import Path

_EDGE = r"(?:(?<!\w)|(?!\w))"
"""Not in the middle of a word."""


@dataclass(frozen=True, slots=True)
class RewriteRule:
    message: str
    pairs: tuple[tuple[re.Pattern[str], str], ...]
    line: re.Pattern[str] | None
    inside: tuple[str, ...] | None
    code: str

    def fits(self, line: str, inside: str) -> bool:
        """Say whether lines like this one, in such a block, are what the habit is about."""
        return (self.inside is None or inside in self.inside) and (
            self.line is None or self.line.match(line) is not None
        )


@dataclass(frozen=True, slots=True)
class ForeignKeyword:
    """A word that begins a line elsewhere, and for which no line here stands."""

    words: tuple[str, ...]
    inside: tuple[str, ...]
    message: str
    help: str


@cache
def load_foreign_keywords() -> tuple[ForeignKeyword, ...]:
    rows = tomllib.loads(_read())["stranger"]
    return tuple(
        ForeignKeyword(tuple(row["words"]), tuple(row["inside"]), row["why"], row["help"])
        for row in rows
    )


def _read() -> str:
    return Path(__file__).with_name("foreign_syntax.toml").read_text("utf-8")


@cache
def load_rewrite_rules() -> tuple[RewriteRule, ...]:
    """Return all habits in the order in which they are applied."""
    return tuple(
        RewriteRule(
            message=row["why"],
            pairs=tuple(
                (re.compile(pattern, re.IGNORECASE), written)
                for pattern, written in [
                    *(
                        (f"{_EDGE}(?:{phrase}){_EDGE}", written)
                        for phrase, written in row.get("words", ())
                    ),
                    *row.get("signs", ()),
                ]
            ),
            line=re.compile(row["line"], re.IGNORECASE) if "line" in row else None,
            inside=tuple(row["inside"]) if "inside" in row else None,
            code=row.get("code", "PLC0156"),
        )
        for row in tomllib.loads(_read())["habit"]
    )
