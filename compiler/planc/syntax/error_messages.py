"""Diagnostics for syntax errors: the unexpected token, the expected tokens and a likely fix.

The checks run in this order: unbalanced delimiters, the syntax of other languages
(planc_grammar/foreign_syntax.toml), the error table (planc_grammar/error_examples/syntax.toml), and
misspelt or misplaced keywords. The fallback lists the expected tokens.
"""

import re
from collections.abc import Callable, Iterable
from dataclasses import replace

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.diagnostics.spelling import mistyped_keyword
from planc.source.file import SourceFile
from planc.syntax.delimiter_errors import (
    missing_brace,
    stray_brace,
    unclosed,
    unclosed_bracket,
    unterminated_string,
)
from planc.syntax.error_context import ErrorContext
from planc.syntax.expected_tokens import describe, keywords, line_keywords
from planc.syntax.foreign_syntax_rewrites import Line, is_valid_in, suggest_rewrite
from planc.syntax.lalr import LalrParser
from planc.syntax.similar_examples import examples
from planc.syntax.unknown_keyword_errors import unknown_word
from planc_grammar.error_examples import ErrorExample, load_error_examples
from planc_grammar.foreign_syntax import load_foreign_keywords

_Check = Callable[[ErrorContext], Diagnostic | None]


def explain(source: SourceFile, parser: LalrParser, kind: str) -> tuple[Diagnostic, Line]:
    """Return the diagnostic for the token that the parser rejected, and the line that contains
    it.
    """
    context = ErrorContext(source, parser, kind)
    if found := _first(_DELIMITER_CHECKS, context):
        return found, context.line
    error = _first(_CHECKS, context) or unexpected(context)
    rewrite = suggest_rewrite(context.line, context.facts.inside)
    if rewrite is None:
        return error, context.line
    if known := _in_table(context, vague=False):
        rewrite = replace(known, help=rewrite.help, fix=rewrite.fix)
    return replace(rewrite, replaces=error), context.line


def _first(checks: Iterable[_Check], context: ErrorContext) -> Diagnostic | None:
    return next(filter(None, (check(context) for check in checks)), None)


def known_error(context: ErrorContext) -> Diagnostic | None:
    """Look the error up in the error table and among the keywords of other tools."""
    known = _in_table(context, vague=False)
    return known or _foreign_keyword(context) or _in_table(context, vague=True)


def _foreign_keyword(context: ErrorContext) -> Diagnostic | None:
    """Explain a line that starts with a keyword of another tool that planc has no equivalent
    for.
    """
    line, inside = context.line, context.facts.inside
    first = re.match(r"[\w-]+", line.text)
    word = first[0].lower() if first else ""
    if first is None or first[0] in line_keywords(inside):
        return None
    for keyword in load_foreign_keywords():
        if (
            word in keyword.words
            and ("service" if inside == "extend" else inside) in keyword.inside
        ):
            span = line.source.span(line.start, line.start + len(word))
            return Diagnostic(
                "PLC0115",
                keyword.message.replace("{found}", first[0]),
                span,
                label="keyword of another language",
                help=keyword.help,
            )
    return None


def _in_table(context: ErrorContext, *, vague: bool) -> Diagnostic | None:
    for entry in load_error_examples("syntax"):
        if entry.message and entry.vague == vague and entry.when.holds(context.facts):
            return _from_table_entry(context, entry)
    return None


def _from_table_entry(context: ErrorContext, entry: ErrorExample) -> Diagnostic:
    place = context.word_before if entry.at == "before" else context.place
    substitutions = {
        "{found}": context.lexer.value,
        "{before}": context.source.text[context.word_before.start : context.word_before.end],
        "{inside}": context.facts.inside or "the file",
        "{expected}": describe(context.expected) or "something else",
    }

    def filled(text: str) -> str:
        return re.sub(r"\{\w+\}", lambda part: substitutions.get(part[0], part[0]), text)

    fix = () if entry.fix is None else (Edit(place, filled(entry.fix)),)
    return Diagnostic(
        entry.code,
        filled(entry.message),
        place,
        label=filled(entry.label),
        help=filled(entry.help),
        fix=fix,
    )


def misspelt(context: ErrorContext) -> Diagnostic | None:
    """Suggest a keyword in place of the previous word, if that makes the line valid."""
    place, line = context.word_before, context.line
    word = context.source.text[place.start : place.end]
    if not word.isidentifier() or len(context.parser.states) < 2:
        return None
    alternatives = context.parser.expected(before_last=True)
    suggestion = mistyped_keyword(word, keywords(alternatives))
    if suggestion is None or suggestion == word or not line.start <= place.start < line.end:
        return None
    start, end = place.start - line.start, place.end - line.start
    if not is_valid_in(f"{line.text[:start]}{suggestion}{line.text[end:]}", context.facts.inside):
        return None
    return Diagnostic(
        "PLC0101",
        f"`{word}` is not a keyword",
        place,
        label="unknown keyword",
        help=f"did you mean `{suggestion}`?",
        fix=(Edit(place, suggestion),),
    )


def unexpected(context: ErrorContext) -> Diagnostic:
    """Report the unexpected token and the expected ones."""
    expected_text = describe(context.expected)
    before = context.source.text[context.word_before.start : context.word_before.end]
    similar_examples = " or ".join(f"`{each}`" for each in examples(context.line.text))
    help_text = f"for example, {similar_examples}" if similar_examples else ""
    if before and expected_text and not similar_examples and " or " not in expected_text:
        help_text = f"write {expected_text} after `{before}`"
    help_text = help_text or "`planc explain language` shows the forms"
    known = keywords(context.expected)
    suggestion = mistyped_keyword(context.lexer.value, known) if context.kind == "NAME" else None
    if context.line_ends:
        message = f"{context.shown} where {expected_text or 'more'} was expected"
        return Diagnostic(
            "PLC0126", message, context.place, label="incomplete statement", help=help_text
        )
    plain = Diagnostic(
        "PLC0101",
        f"{context.shown} is not expected here",
        context.place,
        label=f"expected {expected_text}" if expected_text else "not allowed here",
        help=help_text,
    )
    if suggestion is None:
        return plain
    fix = (Edit(context.place, suggestion),)
    return replace(plain, help=f"did you mean `{suggestion}`?", fix=fix, replaces=plain)


_DELIMITER_CHECKS: tuple[_Check, ...] = (unclosed, unterminated_string, stray_brace, missing_brace)
_CHECKS: tuple[_Check, ...] = (
    known_error,
    unclosed_bracket,
    unknown_word,
    misspelt,
)
