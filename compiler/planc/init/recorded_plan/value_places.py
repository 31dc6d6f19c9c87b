"""The places of a value in earlier responses, which are found without regard to any name."""

import re
from collections.abc import Iterator, Mapping

from planc.init.binding.offers import Page, loose_pattern
from planc.init.binding.shapes import is_trivial
from planc.init.binding.steps import Given, HeaderPart, JsonField, Step, TextPart
from planc.init.recorded_plan.replayed_recording import words_of
from planc.init.recording.survey.request_templates import leaves

_CONTEXT = 80
"""The most characters before a value by which it is found in a response."""


def found_in_json(value: str, pages: Mapping[Step, Page]) -> Iterator[Given]:
    """Yield the fields with a value, with the outer ones of each response first."""
    for step, page in pages.items():
        for place, found in sorted(leaves(page.json), key=lambda leaf: len(leaf[0])):
            if type(found) in (int, str) and str(found) == value:
                yield Given(step.index, JsonField(place), isinstance(found, str))


def found_by_context(value: str, pages: Mapping[Step, Page]) -> Iterator[Given]:
    """Yield the responses with a value, each with the shortest text before it that finds it."""
    group = _group(value)
    slots = (slot for step in pages for slot in step.body_slots if not slot.is_choice)
    typed = {word for slot in slots for word in words_of(slot.recorded) if not is_trivial(word)}
    for step, page in pages.items():
        sources: list[HeaderPart | TextPart] = [
            *(HeaderPart("location", e + group) for e in _contexts(value, page.location, typed)),
            *(TextPart(each + group) for each in _contexts(value, page.text, typed)),
        ]
        if source := next((each for each in sources if page.read(each, {}) == value), None):
            yield Given(step.index, source)


def patterns_for(value: str, text: str, mark: str, typed: set[str]) -> Iterator[str]:
    """Yield longer and longer patterns for a value, which a text has in the place of `mark`."""
    contexts = list(_contexts(mark, text, typed))
    return (each + _group(value) for each in contexts or ["^"])


def _group(value: str) -> str:
    signs = re.escape("".join(sorted(set(re.findall(r"[^\w-]", value)))))
    return r"(\d+)" if value.isdigit() else rf"([\w{signs}-]+)"


def _contexts(value: str, text: str, typed: set[str]) -> Iterator[str]:
    """Yield longer and longer patterns for what precedes a value."""
    if (at := text.find(value)) < 0:
        return
    window = text[max(0, at - _CONTEXT) : at]
    for start in reversed(list(re.finditer(r"(?<![\w-])\w|^\W", window))):
        context = window[start.start() :]
        # With a digit, a typed word becomes a wildcard like any id.
        yield loose_pattern(
            re.sub(r"[^\W_]+", lambda word: "0" if word[0].lower() in typed else word[0], context)
        )
