"""Text of `planc explain` for a word, a page or a question, taken from the manual."""

import re
from collections.abc import Iterable, Iterator, Sequence

from planc.manual.definitions import sections_about, sections_named, sections_with_row
from planc.manual.pages import Section, all_pages, section_at, with_subsections
from planc.manual.plain_text import render, sections_linked_in, without_markup
from planc.tools.keyword_docs import entries_of
from planc.tools.show.checklist_terms import excuse_terms, explain_term, name_in
from planc.vocabulary import FUNCTIONS, HISTORY_PROPERTIES, MEASURES
from planc_grammar.keywords import load_keywords
from planc_grammar.reference import MARK, read_pages
from planc_grammar.reference import render as render_entry
lazy from planc.advice.forms import thesaurus
lazy from planc.manual.search import search

TOPICS = """\
planc explain WORD prints the part of the manual that defines a word, such as `partition`.
Any other text searches the manual, as in: planc explain send a login token

  tutorial       from zero to a found bug
  language       the language on one page
  recipes        plans for failover, retries, rate limits and more
  meaning        the five rules, names, order, time and truth
  passes         when a scenario passes, fails or is inconclusive
  services       how to start a node
  clusters       several nodes, dependencies and mocks
  clients        requests and loads
  faults         how to break nodes, links, disks and clocks
  expectations   the forms of `expect`
  functions      each function, with an example
  libraries      ready-made servers, such as planc/postgres
  backends       where nodes run
  planc.yaml     settings, profiles and gates
  coverage       which lines of your services ran
  use-in-ci      CI and reviews
  index          all pages
  codes          all diagnostics and lint rules

planc explain PLAN describes a plan in prose, and planc VERB --help lists the options of a verb.
"""
_MAX_PRINTED = 3
"""A word such as `timeout` has many meanings. The further ones are only listed."""
_MAX_HITS = 8
_STRING = re.compile(r'"[^"{]*"')
_PERCENTILE = re.compile(r"p\d+(?:\.\d+)?")


def known_words() -> list[str]:
    keywords = (word for role in load_keywords().values() for word in role)
    return [*keywords, *FUNCTIONS, *MEASURES, *HISTORY_PROPERTIES]


def explain_word(query: str) -> str:
    """Return Markdown for a word, a page or a line of `planc show`, or "" if it is unknown."""
    name = name_in(query)
    term = explain_term(name)
    sections, further = _defining(name if term else query)
    parts = [f"# {name}\n\n{term}"] if term else []
    if sections:
        parts.append(_text_of(sections, further))
    if section_at("excuses") in sections:
        parts.append("## All excuses\n")
        parts += (f"**{each.name}.** {each.text}\n" for each in excuse_terms())
    return "\n".join(parts)


def search_manual(query: str) -> str:
    """Return the section that matches a text best and a list of the next, or "" for no match."""
    hits = search(query, _MAX_HITS)
    if not hits:
        return ""
    best, *others = hits
    lines = [f"- `planc explain {each.section.address}`: {each.excerpt}" for each in others]
    further = "\n".join(["", "Further matches:", "", *lines, ""]) if lines else ""
    return (
        f"Best match: `planc explain {best.section.address}`\n\n{render(best.section)}\n{further}"
    )


def foreign_meanings(word: str) -> list[str]:
    """Return the words of the language for which another tool uses this one."""
    words = word.split()
    found = (thesaurus(checks=each).longest(words) for each in (False, True))
    of_whole = (meanings for indexes, meanings in found if indexes[-1] == len(words) - 1)
    return sorted({*meanings for meanings in of_whole} & set(known_words()))


def _defining(name: str) -> tuple[list[Section], list[Section]]:
    """Return the sections to print for a word, and the further ones that also define it."""
    word = "latency" if _PERCENTILE.fullmatch(name) else name.lower()
    named = sections_named(word) or sections_named(f"planc {word}")
    with_row = list(sections_with_row(word))
    page = section_at(name)
    own = [page] if page else named[:_MAX_PRINTED]
    printed = [*with_subsections(each) for each in own]
    if not page:
        # A setting or a fault is a row in the section of a rule. Other rows may be mere mentions.
        of_rules = list(filter(_is_from_grammar, with_row))
        printed += (of_rules if printed else of_rules or with_row)[: _MAX_PRINTED - len(own)]
    further = [*named, *with_row, *sections_about(word)[:_MAX_HITS]]
    return list(dict.fromkeys([*printed, *_section_of_rule(word)])), further


def _section_of_rule(word: str) -> list[Section]:
    """Return the section of the grammar's rule whose example has a keyword, such as `within`.

    It can also be a phrase that begins with one, such as `wait until`.
    """
    # The steps of a flow reuse the keywords of statements, and come first in the grammar.
    own = sorted(entries_of(word.partition(" ")[0]), key=lambda entry: entry.place != "statement")
    if not own:
        return []
    is_used = re.compile(rf"(?<![\w.-]){re.escape(word)}(?![\w-])").search
    others = (entry for page in read_pages() for entry in page.entries)
    for entry in (*own, *others):
        if any(is_used(_STRING.sub("", line)) for line in entry.example):
            in_manual = (each for each in sections_named(entry.title) if _is_from_grammar(each))
            return [next(in_manual, Section("reference/", 2, entry.title, render_entry(entry)))]
    return []


def _is_from_grammar(section: Section) -> bool:
    introduction = all_pages()[section.page][0]
    return section is not introduction and MARK in introduction.body


def _text_of(sections: Sequence[Section], also: Sequence[Section]) -> str:
    details = {entry.title: entry.details for page in read_pages() for entry in page.entries}
    parts, further = [], list(also)
    for section in sections:
        parts.append(render(section))
        parts += map(without_markup, details.get(section.heading.lower(), ()))
        further += sections_linked_in(section.body, section.page)
    parts += _pointers(each for each in further if each not in sections)
    return "\n\n".join(parts) + "\n"


def _pointers(sections: Iterable[Section]) -> Iterator[str]:
    if addresses := dict.fromkeys(f"`{each.address}`" for each in sections):
        yield f"See also `planc explain` with {', '.join(addresses)}."
