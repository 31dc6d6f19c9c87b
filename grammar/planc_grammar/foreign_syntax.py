"""Loader for foreign_syntax.toml, which maps the syntax of other languages to plan syntax."""

import re
import tomllib
from dataclasses import dataclass
from functools import cache
from pathlib import Path

_WORD_BOUNDARY = r"(?:(?<!\w)|(?!\w))"
"""Matches anywhere except in the middle of a word."""
_NO_FIELD = r"(?<!\.)"
"""A field can have any name, such as `null`."""


@dataclass(frozen=True, slots=True)
class RewriteRule:
    message: str
    pairs: tuple[tuple[re.Pattern[str], str], ...]
    line: re.Pattern[str] | None
    inside: tuple[str, ...] | None
    code: str
    rounds: int

    def fits(self, line: str, inside: str) -> bool:
        """Return whether the rule applies to this line in a block of kind `inside`."""
        return (self.inside is None or inside in self.inside) and (
            self.line is None or self.line.match(line) is not None
        )


@dataclass(frozen=True, slots=True)
class ForeignKeyword:
    """A keyword of another tool that has no equivalent statement in planc."""

    words: tuple[str, ...]
    inside: tuple[str, ...]
    message: str
    help: str


@dataclass(frozen=True, slots=True)
class Spelling:
    """A phrase with only one meaning, which the parser reads as its standard form."""

    pattern: re.Pattern[str]
    standard: str
    unless: re.Pattern[str] | None


@cache
def load_spellings() -> tuple[Spelling, ...]:
    """Return the accepted spellings in the order in which they are applied."""
    table = tomllib.loads(_read())

    def compiled(pattern: str) -> re.Pattern[str]:
        for name, part in table["part"].items():
            pattern = pattern.replace(name, f"(?:{part})")
        return re.compile(pattern.replace(" ", r"[ \t]++"))

    return tuple(
        Spelling(
            compiled(row["written"]),
            row["standard"],
            compiled(row["unless"]) if "unless" in row else None,
        )
        for row in table["spelling"]
    )


@cache
def load_foreign_keywords() -> tuple[ForeignKeyword, ...]:
    rows = tomllib.loads(_read())["keyword"]
    return tuple(
        ForeignKeyword(tuple(row["words"]), tuple(row["inside"]), row["message"], row["help"])
        for row in rows
    )


def _read() -> str:
    return Path(__file__).with_name("foreign_syntax.toml").read_text("utf-8")


@cache
def load_rewrite_rules() -> tuple[RewriteRule, ...]:
    """Return the rewrite rules in the order in which they are applied."""
    return tuple(
        RewriteRule(
            message=row["message"],
            pairs=tuple(
                (re.compile(pattern, re.IGNORECASE), replacement)
                for pattern, replacement in [
                    *(
                        (f"{_NO_FIELD}{_WORD_BOUNDARY}(?:{phrase}){_WORD_BOUNDARY}", replacement)
                        for phrase, replacement in row.get("words", ())
                    ),
                    *row.get("patterns", ()),
                ]
            ),
            line=re.compile(row["line"], re.IGNORECASE) if "line" in row else None,
            inside=tuple(row["inside"]) if "inside" in row else None,
            code=row.get("code", "PLC0156"),
            rounds=row.get("rounds", 1),
        )
        for row in tomllib.loads(_read())["rule"]
    )
