"""Single-token repair: a search for one token edit that makes a line valid."""

from __future__ import annotations

import re

from planc.syntax.error_context import ErrorContext
from planc.syntax.expected_tokens import insertable_tokens
from planc.syntax.foreign_syntax_rewrites import is_valid_in

_REMOVABLE = frozenset(
    {":", "=", ",", ";", "->", "-", "the", "a", "an", "is", "from", "with", "port"}
)
_PREPOSITIONS = frozenset(
    {"if", "in", "into", "of", "on", "to", "by", "for", "at", "as", "over", "via", "using", "when"}
)


def repair_line(context: ErrorContext) -> str | None:
    """Return the line with the rejected token quoted, replaced, deleted or preceded by another.

    Only expected tokens are tried. Return None if there is no repair or it is ambiguous.
    """
    line = context.line
    start, end = context.start - line.start, context.end - line.start
    if context.line_ends or not 0 <= start < end <= len(line.text):
        return None
    before, word, after = line.text[:start], line.text[start:end], line.text[end:]
    insertable = [
        each for each in insertable_tokens(context.expected) if each != "-"
    ]  # A minus is valid almost anywhere.
    is_argument = re.search(rf"\([^()]*\b{re.escape(word)}\b[^()]*\)", before)
    # Replacing any other word would change the meaning, as in `delete pod` for `delete data`.
    is_connective = word in _REMOVABLE | _PREPOSITIONS or not word.isalnum()
    strategies = (
        [f'{before}"{{{word}}}"{after}'] if is_argument and "TEXT" in context.expected else [],
        [f"{before.rstrip()} {each} {after.lstrip()}" for each in insertable if is_connective],
        [f"{before.rstrip()} {after.lstrip()}"] if word in _REMOVABLE else [],
        [f"{before.rstrip()} {each} {word}{after}" for each in insertable],
    )
    for candidates in strategies:
        found = [each for each in candidates if is_valid_in(each, context.facts.inside)]
        if found:
            return found[0] if len(found) == 1 else None
    return None
