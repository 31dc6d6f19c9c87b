"""Diagnostics for a line that starts with a misspelt or misplaced keyword."""

import re
from dataclasses import replace

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.diagnostics.spelling import mistyped_keyword
from planc.source.span import Span
from planc.syntax.error_context import ErrorContext
from planc.syntax.expected_tokens import blocks_allowing, keywords


def unknown_word(here: ErrorContext) -> Diagnostic | None:
    """Explain a line whose first word cannot start a line in its block."""
    if here.kind == "NAME" and _begins_line(here, here.start):
        return wrong_first_word(
            here.facts.inside, here.place, here.lexer.value, keywords(here.expected)
        )
    before = here.word_before
    word = here.source.text[before.start : before.end]
    if word.isidentifier() and here.parser.states[1:] and _is_first(here, before.start):
        alternatives = here.parser.expected(before_last=True) - {"BROKEN"}
        if "NAME" in alternatives and len(keywords(alternatives)) > 3:
            return wrong_first_word(here.facts.inside, before, word, keywords(alternatives))
    return None


def _begins_line(here: ErrorContext, start: int) -> bool:
    text = here.source.text
    line = text[text.rfind("\n", 0, start) + 1 : start].strip()
    return not line or line.endswith(("{", ";")) or _is_first(here, start)


def _is_first(here: ErrorContext, start: int) -> bool:
    """Return whether the word at `start` is first in its line or follows a prefix like `at 5s`."""
    text = here.source.text
    line = text[text.rfind("\n", 0, start) + 1 : start].strip()
    return not line or line.endswith("{") or bool(re.match(r"(?:at|weight)\s+\S+$", line))


def wrong_first_word(
    inside: str, span: Span, word: str, valid_keywords: list[str]
) -> Diagnostic | None:
    """Explain a word that is none of the keywords with which a line of a block can start."""
    here = f"in a `{inside}` block" if inside else "at the top level of a file"
    if word in valid_keywords:
        return None
    if word.lower() in valid_keywords:
        return Diagnostic(
            "PLC0146",
            f"keywords are lowercase: `{word.lower()}`",
            span,
            label="not a keyword",
            help=f"write `{word.lower()}`",
            fix=(Edit(span, word.lower()),),
        )
    if allowed_blocks := blocks_allowing(word):
        found = _misplaced(span, word, allowed_blocks, here)
        if inside == "scenario" and word in ("extend", "param"):
            help = "to change a parameter here, write `cluster NAME { set PARAM = VALUE }`"
            return replace(found, help=help)
        return found
    plain = Diagnostic(
        "PLC0102",
        f"no line {here} can start with `{word}`",
        span,
        label="unknown keyword",
        help=_list_valid_keywords(valid_keywords),
    )
    if (suggestion := mistyped_keyword(word, valid_keywords)) is None:
        return plain
    fix = (Edit(span, suggestion),)
    return replace(plain, help=f"did you mean `{suggestion}`?", fix=fix, replaces=plain)


def _list_valid_keywords(valid_keywords: list[str]) -> str:
    if "expect" not in valid_keywords:
        return f"a line here starts with one of: {', '.join(valid_keywords)}"
    return (
        "a line here is a fault (`crash n1`), `run WORKLOAD for 30s`, `wait` or `expect`; call a "
        "declared fault with parentheses: `name(store)`"
    )


def _misplaced(span: Span, word: str, allowed_blocks: list[str], here: str) -> Diagnostic:
    if "" in allowed_blocks:
        code, allowed_location = "PLC0135", "at the top level of a file"
    elif "fault" in allowed_blocks:
        code, allowed_location = "PLC0137", "in a scenario"
    else:
        code = "PLC0136"
        allowed_location = "in " + " or ".join(f"a `{place}`" for place in allowed_blocks)
    return Diagnostic(
        code,
        f"`{word}` is not allowed {here}",
        span,
        label="wrong block",
        help=f"`{word}` belongs {allowed_location}",
    )
