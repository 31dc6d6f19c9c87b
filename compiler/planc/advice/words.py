"""The table of synonyms, which maps the phrases of a line to words of the language."""

import re
import tomllib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import Any

_SUFFIX = re.compile(r"(?<=\w{3})(?:ing|ed|ly|(?<!s)s)$")
_DOUBLED = re.compile(r"(?<=\w\w)([gmnpt])\1$")


@cache
def table() -> dict[str, Any]:
    return tomllib.loads(Path(__file__).with_name("synonyms.toml").read_text("utf-8"))


def stem(word: str) -> str:
    """Return what the inflections of a word share: `pauses`, `paused` and `pause` give `paus`."""
    root = _SUFFIX.sub("", word.lower().replace("ies", "y")).removesuffix("e")
    return _DOUBLED.sub(r"\1", root)


@cache
def _fillers() -> frozenset[str]:
    return frozenset(map(stem, table()["fillers"].split()))


def is_filler(word: str) -> bool:
    return stem(word) in _fillers()


def stems(phrase: str) -> tuple[str, ...]:
    return tuple(map(stem, re.findall(r"[a-zA-Z0-9]+", phrase)))


class Thesaurus:
    """The meanings of phrases, for either actions or checks. Each word also stands for itself."""

    def __init__(self, section: str, words: Iterable[str]) -> None:
        self._meanings: dict[tuple[str, ...], set[str]] = defaultdict(set)
        entries: dict[str, list[str]] = table()[section]
        for word in {*words, *(word for key in entries for word in key.split("+"))}:
            self._meanings[stems(word)].add(word)
        for key, phrases in entries.items():
            for phrase in phrases:
                self._meanings[stems(phrase)].update(key.split("+"))

    def meanings(self, words: Sequence[str]) -> Iterator[frozenset[str]]:
        """Yield the meanings of each known phrase among some words."""
        while words:
            indexes, found = self.longest(words)
            if found:
                yield found
            words = words[indexes[-1] + 1 :]

    def longest(self, words: Sequence[str]) -> tuple[list[int], frozenset[str]]:
        """Return the indexes and the meanings of the longest phrase that starts with `words[0]`.

        Fillers may come between the words of a phrase.
        """
        roots = list(map(stem, words))
        best: tuple[list[int], frozenset[str]] = ([0], frozenset())
        for phrase, meanings in self._meanings.items():
            if phrase[0] != roots[0] or (best[1] and len(phrase) <= len(best[0])):
                continue
            found: list[int] = []
            for index, root in enumerate(roots):
                if root == phrase[len(found)]:
                    found.append(index)
                elif root not in _fillers():
                    break
                if len(found) == len(phrase):
                    best = (found, frozenset(meanings))
                    break
        return best
