"""Text of `planc explain WORD`: what a word of the language means, and lines that use it.

Keywords are explained from the grammar's comments and the tables, which also generate the
reference. A few terms of planc's output have their own text.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from importlib import resources

from planc.tools.keyword_docs import (
    describe_fault,
    describe_function,
    describe_measure,
    describe_property,
    fenced,
)
from planc.tools.show.checklist_terms import explain_term, name_in
from planc.vocabulary import FAULTS, FUNCTIONS, HISTORY_PROPERTIES, MEASURES
from planc_grammar.core import extension_of
from planc_grammar.keywords import load_keywords
from planc_grammar.reference import DETAIL, Entry, read_pages
from planc_vocabulary.verdict_tags import VERDICT_TAGS, verdict_tags_among

PAGE = "language"
_MAX_ENTRIES = 3
_MAX_LINES = 4
_LINK = re.compile(r"\[([^\]]+)\]\([^)]*\)")
_PERCENTILE = re.compile(r"p\d+(?:\.\d+)?")
_STRING = re.compile(r'"[^"{]*"')
_TAGS = VERDICT_TAGS | verdict_tags_among(["failed-3-of-10"])
"""The tags of failure rates have no fixed name, so one example represents them."""

_REACH = """\
The line `reached:` after a pass counts the conditions that the run produced, such as operations
that overlapped on one key or were in flight at a fault. A zero means that the pass says nothing
about bugs that need that condition. See docs/reference/passes.md#reach.

For the statement `expect reached`, run `planc explain reached`.
"""
_STRESS_RUN = """\
The stress run changes the timing, the order and the keys of a workload to provoke races. It sends
some requests together, as a clump or burst, and times others so that a fault interrupts them.
The declared run sends the load as written, and provides the measures. With `stress off`, a scenario
gets only the declared run. See docs/reference/clients.md#workload.
"""
_TOPICS = {
    "reach": _REACH,
    **dict.fromkeys(("burst", "clump", "stress run", "declared run"), _STRESS_RUN),
}


def known_words() -> list[str]:
    keywords = (word for role in load_keywords().values() for word in role)
    return [PAGE, *keywords, *FUNCTIONS, *MEASURES, *HISTORY_PROPERTIES]


def explain_word(query: str) -> str:
    """Return Markdown for a word or a line of `planc show`, or "" if it is unknown."""
    name = name_in(query)
    keyword, term = _explain_keyword(name), explain_term(name)
    heading = keyword or f"# {name}\n"
    return f"{heading}\n{term}" if term else keyword


def _explain_keyword(word: str) -> str:
    """Return Markdown for a keyword or a phrase such as `wait until`, or "" if it is unknown."""
    if word == PAGE:
        return resources.files("planc_grammar").joinpath("language.md").read_text("utf-8")
    if word in _TOPICS:
        return f"# {word}\n\n{_TOPICS[word]}"
    if _PERCENTILE.fullmatch(word):
        word = "latency"
    if not set(word.split()) <= set(known_words()):
        return ""
    uses = re.compile(rf"(?<![\w.-]){re.escape(word)}(?![\w-])")
    entries = [entry for page in read_pages() for entry in page.entries]
    scores = {index: _relevance(entry, word, uses) for index, entry in enumerate(entries)}
    best = sorted((index for index in scores if scores[index]), key=lambda index: -scores[index])
    # A word that a section is about needs none of the sections that only use it.
    close = [index for index in best[:_MAX_ENTRIES] if 2 * scores[index] > scores[best[0]]]
    parts = [*_definitions(word), *(_section(entries[index], word, uses) for index in close)]
    text = "\n\n".join([f"# {word}", *_extension_note(word), *parts])
    return _LINK.sub(r"\1", text) + "\n" if parts else ""


def foreign_meanings(word: str) -> list[str]:
    """Return the words of the language for which another tool uses this one."""
    from planc.advice.forms import thesaurus

    found = (thesaurus(checks=each).longest(word.split())[1] for each in (False, True))
    return sorted({each for meanings in found for each in meanings} & set(known_words()))


def _extension_note(phrase: str) -> Iterator[str]:
    """Yield the topic of the first keyword that is outside the core, if there is one."""
    for word in phrase.split():
        if found := extension_of(word):
            yield f"`{word}` belongs to the extension for {found.topic}. See docs/{found.page}."
            return


def _definitions(word: str) -> Iterator[str]:
    if word == "tags":
        rows = (f"- `{name}`: {tag.effect}." for name, tag in _TAGS.items())
        yield "\n".join(["These tags change a verdict:", "", *rows])
    if word in HISTORY_PROPERTIES:
        yield f"{describe_property(word)}\n\n{fenced(f'expect history is {word}')}"
    if word in FUNCTIONS:
        yield f"A function:\n\n{describe_function(word)}"
    yield from (describe_measure(name) for name in MEASURES if f" {word} " in f" {name} ")
    for kind, fault in FAULTS.items():
        if f"{fault.form} ".replace("LINKS", "links").startswith(f"{word} "):
            yield describe_fault(kind)


def _examples(entry: Entry, uses: re.Pattern[str]) -> list[str]:
    return [line for line in entry.example if uses.search(_STRING.sub("", line))]


def _relevance(entry: Entry, word: str, uses: re.Pattern[str]) -> int:
    examples = _examples(entry, uses)
    in_title = word in entry.title.split(", ")
    starts_line = any(line.strip().startswith(word) for line in examples)
    in_rule = any(f'"{word.split()[0]}"' in rule for rule in entry.rules)
    is_defined = any(uses.search(row.split(" | ")[0]) for row in entry.settings[2:])
    is_described = _mentions(" ".join(entry.prose), uses)
    score = 1 + 2 * in_rule + starts_line + 2 * is_defined + 2 * is_described + 8 * in_title
    return bool(examples) * (score + (entry.place == "statement"))


def _section(entry: Entry, word: str, uses: re.Pattern[str]) -> str:
    paragraphs = [" ".join(each.split()) for each in "\n".join(entry.prose).strip().split("\n\n")]
    if word == entry.title:
        table = "\n".join(entry.settings)
        parts = [*paragraphs, table, fenced("\n".join(entry.example))]
    else:
        rows = [row for row in entry.settings[2:] if _mentions(row.split(" | ")[0], uses)]
        rows = rows or [row for row in entry.settings[2:] if _mentions(row, uses)]
        prose = [each for each in paragraphs if _mentions(each, uses)]
        prose[2:] = [each for each in prose[2:] if each.startswith(DETAIL)]
        table = "\n".join([*entry.settings[:2], *rows]) if rows else ""
        lines = [_balanced(line.strip()) for line in _examples(entry, uses)[:_MAX_LINES]]
        parts = [*(prose or ([] if rows else paragraphs[:1])), table, fenced("\n".join(lines))]
    return "\n\n".join([f"## {entry.title}", *filter(None, parts)])


def _mentions(text: str, uses: re.Pattern[str]) -> bool:
    return any(uses.search(code) for code in re.findall(r"`([^`]+)`", text))


def _balanced(line: str) -> str:
    """Show the first line of a block as a whole statement."""
    return f"{'{ ... ' * line.startswith('}')}{line}{' ... }' * line.endswith('{')}"
