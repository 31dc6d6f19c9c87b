"""Search for examples in the language reference that resemble an invalid line."""

import re
from functools import cache

from planc_grammar.reference import read_pages
from planc_vocabulary.common_prefix import common_prefix_length

_WORD = re.compile(r"\w+|[^\w\s]")
_TIMELINE_PREFIX = re.compile(r"\b(?:at (?!least|most)\S+|weight \d+) +(?=[a-z])")
_MAX_EXAMPLES = 2
_SUBJECT = re.compile(r"\b(?!(?:expect|most|least|than|with|within|every|each|during)\b)[a-z]{4,}")


def examples(line: str) -> list[str]:
    """Return examples that start with the same keyword as `line`, most similar first."""
    words = _WORD.findall(_TIMELINE_PREFIX.sub("", line))
    candidates = _by_first_word().get(words[0], ()) if words else ()
    if words[:1] == ["expect"] and (subjects := set(_SUBJECT.findall(line))):
        # Expectations have nothing in common but this keyword.
        candidates = [each for each in candidates if subjects.intersection(_WORD.findall(each))]

    def similarity(example: str) -> tuple[int, int, int]:
        others = _WORD.findall(example)
        return -common_prefix_length(words, others), -len({*words} & {*others}), len(example)

    return sorted(candidates, key=similarity)[:_MAX_EXAMPLES]


@cache
def _by_first_word() -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for page in read_pages():
        for entry in page.entries:
            if entry.place != "expression":
                for line in entry.example:
                    example = re.sub(r"\s+", " ", _TIMELINE_PREFIX.sub("", line.strip()))
                    if words := _WORD.match(example):
                        found.setdefault(words[0], []).append(example)
    return {word: sorted(set(lines)) for word, lines in found.items()}
