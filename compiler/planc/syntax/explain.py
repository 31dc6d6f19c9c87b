"""A syntax error in words: what was found, what could stand there, what was probably meant.

First come the mistakes that the parser sees by itself (something is not closed), then what people
say who come from elsewhere (planc_grammar/habits.toml), the table of mistakes by example
(planc_grammar/mistakes/syntax.toml), words that are misspelt or stand in the wrong place, and last
the plain truth: this was found, that was expected.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.diagnostics.nearest import nearest
from planc.source.file import SourceFile
from planc.syntax.examples import examples
from planc.syntax.expected import describe, keywords, words_of
from planc.syntax.first_words import unknown_word
from planc.syntax.lalr import LalrParser
from planc.syntax.meant import Line, said_otherwise, stands
from planc.syntax.repairs import repaired
from planc.syntax.situation import Situation
from planc.syntax.unclosed import missing_brace, open_text, stray_brace, unclosed, unclosed_bracket
from planc_grammar.habits import load_strangers
from planc_grammar.mistakes import Mistake, load_mistakes


def explain(source: SourceFile, parser: LalrParser, kind: str) -> tuple[Diagnostic, Line]:
    """Return the diagnostic for the token at which the parser cannot go on, and its line."""
    here = Situation(source, parser, kind)
    for check in _CHECKS:
        if found := check(here):
            return found, here.line
    return unexpected(here), here.line


def known_mistake(here: Situation) -> Diagnostic | None:
    """Look the error up in the table of mistakes by example; offer the line as it was meant."""
    known = _in_table(here, vague=False)
    offer = said_otherwise(here.line, here.facts.inside)
    if known and offer:
        return replace(known, help=offer.help, fix=offer.fix)
    return known or offer or _stranger(here) or _in_table(here, vague=True)


def _stranger(here: Situation) -> Diagnostic | None:
    """Explain a line that begins with a word for which the language needs none."""
    line, inside = here.line, here.facts.inside
    first = re.match(r"[\w-]+", line.text)
    word = first[0].lower() if first else ""
    if first is None or first[0] in words_of(inside):
        return None
    for stranger in load_strangers():
        if word in stranger.words and inside in stranger.inside:
            span = line.source.span(line.start, line.start + len(word))
            return Diagnostic(
                "PLC0115",
                stranger.why.replace("{said}", first[0]),
                span,
                label="a word of another language",
                help=stranger.help,
            )
    return None


def _in_table(here: Situation, *, vague: bool) -> Diagnostic | None:
    for mistake in load_mistakes("syntax"):
        if mistake.message and mistake.vague == vague and mistake.when.holds(here.facts):
            return _told(here, mistake)
    return None


def _told(here: Situation, mistake: Mistake) -> Diagnostic:
    place = here.word_before if mistake.at == "before" else here.place
    words = {
        "{found}": here.lexer.value,
        "{before}": here.source.text[here.word_before.start : here.word_before.end],
        "{inside}": here.facts.inside or "the file",
        "{expected}": describe(here.expected) or "something else",
    }

    def filled(text: str) -> str:
        return re.sub(r"\{\w+\}", lambda part: words.get(part[0], part[0]), text)

    fix = () if mistake.fix is None else (Edit(place, filled(mistake.fix)),)
    return Diagnostic(
        mistake.code,
        filled(mistake.message),
        place,
        label=filled(mistake.label),
        help=filled(mistake.help),
        fix=fix,
    )


def misspelt(here: Situation) -> Diagnostic | None:
    """Offer the keyword that the word before was meant to be, if the line can be read with it."""
    place, line = here.word_before, here.line
    word = here.source.text[place.start : place.end]
    if not word.isidentifier() or len(here.parser.states) < 2:
        return None
    below = here.parser.expected(before_last=True)
    meant = nearest(word, keywords(below))
    if meant is None or meant == word or not line.start <= place.start < line.end:
        return None
    start, end = place.start - line.start, place.end - line.start
    if not stands(f"{line.text[:start]}{meant}{line.text[end:]}", here.facts.inside):
        return None
    return Diagnostic(
        "PLC0101",
        f"`{word}` is no word of the language",
        place,
        label="not known here",
        help=f"did you mean `{meant}`?",
        fix=(Edit(place, meant),),
    )


def unexpected(here: Situation) -> Diagnostic:
    """Say what was found and what could have stood there."""
    wanted = describe(here.expected)
    before = here.source.text[here.word_before.start : here.word_before.end]
    alike = " or ".join(f"`{each}`" for each in examples(here.line.text))
    write = f"for instance {alike}" if alike else ""
    if before and wanted and not alike and " or " not in wanted:
        write = f"write {wanted} after `{before}`"
    known = keywords(here.expected)
    meant = nearest(here.lexer.value, known) if here.kind == "NAME" else None
    if meant is None and (mended := repaired(here)):
        line = here.line
        return Diagnostic(
            "PLC0101",
            f"{here.shown} is not expected here",
            here.place,
            label=f"expected {wanted}" if wanted else "cannot stand here",
            help=f"write `{mended}`",
            fix=(Edit(line.source.span(line.start, line.end), mended),),
        )
    if here.line_ends:
        message = f"{here.shown} where {wanted or 'more'} was expected"
        return Diagnostic("PLC0126", message, here.place, label="something is missing", help=write)
    return Diagnostic(
        "PLC0101",
        f"{here.shown} is not expected here",
        here.place,
        label=f"expected {wanted}" if wanted else "cannot stand here",
        help=f"did you mean `{meant}`?" if meant else write,
        fix=(Edit(here.place, meant),) if meant else (),
    )


_CHECKS: tuple[Callable[[Situation], Diagnostic | None], ...] = (
    unclosed,
    open_text,
    stray_brace,
    missing_brace,
    known_mistake,
    unclosed_bracket,
    unknown_word,
    misspelt,
)
