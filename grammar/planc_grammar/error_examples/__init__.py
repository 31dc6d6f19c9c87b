"""Loader of the table of invalid plans, which gives the parser its hints and serves as tests.

There is one TOML file per range of codes, as in planc.diagnostics.codes. Every entry is a test:

    [[mistake]]
    code = "PLC0109"      # the expected diagnostic
    line = 4              # its line
    column = 12           # its column (optional)
    contains = "=="       # a substring of its message, label or help (optional)
    only = true           # no other diagnostic is allowed (default: true)
    plan = '''...'''      # the malformed file
    other."lib.plan" = '''...'''     # additional files (optional)

`syntax.toml` is also the parser's error table. An entry with a `message` applies if all its `when`
conditions hold at a syntax error, and the first such entry is reported:

    when.found    = ["=", ...]   # the rejected token is one of these
    when.kind     = "NAME"       # it is of this kind
    when.like     = "regex"      # it matches this pattern in full
    when.expected = "COMPARE"    # the parser accepts this terminal here
    when.before   = "regex"      # the statement before the token ends with a match
    when.after    = "regex"      # the text after the token starts with a match
    when.inside   = ["run", ""]  # the innermost block is one of these ("" is the top level)
    message, label, help         # templates with {found}, {before}, {expected} and {inside}
    at            = "found"      # the caret position: "found" or "before" (the previous word)
    fix           = "=="         # the replacement for the marked text (optional)
    vague         = true         # apply only if nothing in foreign_syntax.toml matches
"""

import re
import tomllib
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any


@dataclass(frozen=True, slots=True)
class MatchCondition:
    found: tuple[str, ...] = ()
    kind: str = ""
    like: str = ""
    expected: str = ""
    before: str = ""
    after: str = ""
    inside: tuple[str, ...] = ()

    def holds(self, facts: ErrorFacts) -> bool:
        """Return whether a syntax error meets all conditions that are set."""
        return (
            (not self.found or facts.found in self.found)
            and (not self.kind or facts.kind == self.kind)
            and (not self.like or bool(re.fullmatch(self.like, facts.found)))
            and (not self.expected or self.expected in facts.expected)
            and (not self.before or bool(re.search(f"(?:{self.before})$", facts.before)))
            and (not self.after or bool(re.match(self.after, facts.after)))
            and (not self.inside or facts.inside in self.inside)
        )


@dataclass(frozen=True, slots=True)
class ErrorFacts:
    """The properties of a syntax error that the error table can match."""

    kind: str
    found: str
    before: str
    """The statement text before the rejected token, without trailing whitespace."""
    after: str
    """The rest of the line after the rejected token, without leading whitespace."""
    inside: str
    """The keyword of the enclosing block, or "" at the top level."""
    expected: frozenset[str]
    """The terminals that the parser accepts here."""


@dataclass(frozen=True, slots=True)
class ErrorExample:
    code: str
    plan: str
    line: int
    column: int | None = None
    contains: str = ""
    only: bool = True
    other: dict[str, str] = field(default_factory=dict)
    when: MatchCondition = MatchCondition()
    message: str = ""
    label: str = ""
    help: str = ""
    at: str = "found"
    fix: str | None = None
    vague: bool = False
    range: str = ""


@cache
def load_error_examples(range_name: str = "") -> tuple[ErrorExample, ...]:
    """Return the examples of one range, or of all ranges, in file order."""
    found: list[ErrorExample] = []
    for file in sorted(Path(__file__).parent.glob("*.toml")):
        if range_name in ("", file.stem):
            rows = tomllib.loads(file.read_text("utf-8")).get("mistake", [])
            found.extend(_from_row(row, file.stem) for row in rows)
    return tuple(found)


def _from_row(row: dict[str, Any], range_name: str) -> ErrorExample:
    conditions: dict[str, Any] = {
        name: tuple(value) if isinstance(value, list) else value
        for name, value in row.get("when", {}).items()
    }
    values = {name: value for name, value in row.items() if name != "when"}
    return ErrorExample(**values, when=MatchCondition(**conditions), range=range_name)
