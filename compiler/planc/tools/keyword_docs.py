"""Hover and completion documentation for keywords, faults, functions and measures.

Keyword text comes from the grammar comments that also generate the language reference.
"""

import re
from functools import cache

from planc.vocabulary import (
    BACKENDS,
    FAULTS,
    FUNCTIONS,
    HISTORY_PROPERTIES,
    MEASURES,
    UNITS,
)
from planc_grammar.reference import ReferenceEntry, read_pages

_LEADING_KEYWORD = re.compile(r'(?:^|\||:)\s*"(\w+)"')
_LINK = re.compile(r"\[([^\]]+)\]\([^)]*\)")
_ANY_KEYWORD = re.compile(r'"([a-z]\w*)"')


@cache
def _entries() -> dict[str, list[ReferenceEntry]]:
    """Index the reference entries by keyword, preferring entries whose rule starts with it."""
    leading: dict[str, list[ReferenceEntry]] = {}
    others: dict[str, list[ReferenceEntry]] = {}
    for page in read_pages():
        for entry in page.entries:
            for rule in entry.rules:
                for word in _LEADING_KEYWORD.findall(rule):
                    leading.setdefault(word, []).append(entry)
                for word in _ANY_KEYWORD.findall(rule):
                    others.setdefault(word, []).append(entry)
    return {word: leading.get(word) or others[word] for word in {**others, **leading}}


def entries_of(keyword: str) -> list[ReferenceEntry]:
    """Return the entries whose rules begin with a keyword, or else those that contain it."""
    return _entries().get(keyword, [])


def describe_keyword(word: str, statement: str = "", block: str = "") -> str:
    """Return the reference text for a keyword as Markdown, or "" if there is none.

    `statement` and `block` are the keywords of the enclosing statement and block. They distinguish,
    for example, a client's `timeout` from a scenario's.
    """
    found = entries_of(word)
    if not found and statement:
        found = entries_of(statement)
    if not found:
        return ""
    # The steps of a flow reuse the keywords of statements, and come first in the grammar.
    places = (block, "statement") if block in ("scenario", "faultdeclaration") else (block,)
    fitting = [each for place in places for each in found if each.place == place]
    return _format_entry((fitting or found)[0])


def describe_entry(title: str) -> str:
    """Return the reference text that has a title."""
    entries = (entry for page in read_pages() for entry in page.entries)
    return next(_format_entry(entry) for entry in entries if entry.title == title)


def _format_entry(entry: ReferenceEntry) -> str:
    prose = " ".join(entry.prose)
    return f"**{entry.title}**\n\n{prose}\n\n{fenced(chr(10).join(entry.example))}"


def describe_fault(kind: str) -> str:
    fault = FAULTS[kind]
    backends = [
        name for name, backend in BACKENDS.items() if fault.capability in backend.capabilities
    ]
    support = (
        "it needs a hook in the service" if fault.capability == "hooks" else
        f"supported on {', '.join(backends)}" if backends else "no built-in backend supports it"
    )  # fmt: skip
    suffix = "" if fault.lasts else "; it is instantaneous and needs no healing"
    return f"{fenced(fault.form)}\n\nFault ({fault.category}): {support}{suffix}."


def describe_function(name: str) -> str:
    function = FUNCTIONS.get(name)
    if function is None:
        return ""
    meaning = _LINK.sub(r"\1", function.meaning)
    return f"`{function.usage}`: {meaning}\n\n{fenced(function.example)}"


def describe_property(name: str) -> str:
    found = HISTORY_PROPERTIES.get(name)
    return f"**history is {name}**: {found.meaning}." if found else ""


def describe_measure(name: str) -> str:
    found = MEASURES.get(name)
    if found is None:
        return ""
    unit = f", a {found.type}" if found.type != "any" else ""
    return f"{fenced(found.form)}\n\nA measure of the run{unit}: {found.meaning}."


def describe_unit(unit: str) -> str:
    found = UNITS.get(unit)
    return f"a {found.type}" if found else ""


def fenced(text: str) -> str:
    return f"```plan\n{text}\n```"
