"""Comparison of a suggestion with the line that it replaces."""

import re

from planc.advice.words import table
from planc.diagnostics.spelling import distance
from planc.syntax.lexer import LITERALS
from planc.vocabulary import HISTORY_PROPERTIES, UNITS

_EXACT_TOKEN = re.compile(
    r"""
    "(?:[^"\\]|\\.)*"
    | ['“]([^'"”\\{}]+)['”]  # Braces and backslashes mean something else in double quotes.
    | \d(?:[\d_.]*\d)? | \w+ | [<>=!]=+ | && | \|\| | [^ \t]
    """,
    re.VERBOSE,
)
_BARE_TITLE = re.compile(r'^[Ss]cenario: *([^"{}\\]+)$')
_IMPLIED = frozenset({"{", "}", "of", "is", "times", "call", "json"})
"""What a fix may add. Words such as `for` and `by` would decide what an amount means."""


def keeps_meaning(line: str, suggestion: str) -> bool:
    """Return whether a suggestion says word for word, and in order, what a line says.

    Only such a fix is applied without review, however it was found. Strings, names, amounts and
    operators must be unchanged, so a new rewrite rule or synonym is a mere suggestion by default.
    """
    new = _exact_words(suggestion)
    previous = ""
    for index, old in enumerate(_exact_words(line)):
        is_separator = old == ":" or (old == "=" and index == 1)
        while new and not _is_same(old, new[0], previous) and new[0] in _IMPLIED:
            new.pop(0)
        if new and _is_same(old, new[0], previous):
            previous = new.pop(0)
        elif not is_separator:
            return False
    return _IMPLIED.issuperset(new)


def _exact_words(line: str) -> list[str]:
    """Split a line into tokens, and give exact synonyms their spelling in the language."""
    line = re.sub(r"^//", "#", line.strip().rstrip(";."))
    line = _BARE_TITLE.sub(r'scenario "\1"', line)
    tokens = [f'"{each[1]}"' if each[1] else each[0] for each in _EXACT_TOKEN.finditer(line)]
    phrases = [(each.split(), word) for word, row in table()["exact"].items() for each in row]
    words = []
    while tokens:
        matching = (
            (len(phrase), word) for phrase, word in phrases if tokens[: len(phrase)] == phrase
        )
        length, word = max(matching, default=(1, tokens[0]))
        words.append(word)
        del tokens[:length]
    return words


def _is_same(old: str, new: str, previous: str) -> bool:
    """Return whether a word is unchanged, or a mistyped keyword. A similar name is a guess."""
    if old == new or (old in ("=", "is") and new == "=="):
        return True
    if previous == "." or new in UNITS or not (new in LITERALS or new in HISTORY_PROPERTIES):
        return False
    if (old := old.lower()) == new:
        return True
    # One replaced letter turns a short word into another word: `stats` and `stays`.
    is_other_word = old in LITERALS or (len(old) == len(new) < 8 and sorted(old) != sorted(new))
    return len(old) > 4 and old.isalpha() and not is_other_word and distance(old, new) == 1
