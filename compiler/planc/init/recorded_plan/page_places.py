"""The places of values in HTML and JSON, which replace the patterns that spell out markup.

A pattern such as `<td>\\n  (\\d+)` breaks with any change of the template. The selector
`td.number` names the same place.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import islice, pairwise

from planc.init.binding.offers import Page
from planc.init.binding.steps import (
    Fixed,
    FormField,
    Given,
    JsonValue,
    MadeUp,
    PageValue,
    Slot,
    TextPart,
)
from planc.init.recorded_plan.replayed_recording import ReplayedRecording, words_of
from planc.init.recorded_plan.value_places import patterns_for
from planc.init.recording.exchanges import Answer
from planc.init.recording.survey.request_templates import leaves
from planc_runtime.plan.html.elements import Document, Element

_MARK = "9081726354"
"""It replaces a short value, such as the id 1, at the one place at which its pattern found it."""
_ROUTE_PATTERN = re.compile(r"""[^<>"'\s]*""")
_STABLE_NAME = re.compile(r"[A-Za-z_-]+")
"""A name with a digit may belong to one record, or to one build of the style sheets."""
_MAX_HOLDERS, _MAX_ANCESTORS, _MAX_PATTERNS = 3, 4, 3


def find_places(replayed: ReplayedRecording) -> bool:
    """Give the values that come from markup a place, if they have one. Return whether any has."""
    made_up = (
        slot.origin.value for slot in replayed.bound.slots if isinstance(slot.origin, MadeUp)
    )
    typed = replayed.private_words.union(*map(words_of, made_up))
    places: dict[Given, Given | None] = {}
    for slot in (slot for request in replayed.requests for slot in request.step.slots):
        if not (isinstance(given := slot.origin, Given) and _needs_place(given)):
            continue
        if given not in places:
            places[given] = _place_of(replayed, slot, given, typed)
        if place := places[given]:
            slot.options = [place]
    return any(places.values())


def _needs_place(given: Given) -> bool:
    """A pattern such as `/notes/(\\d+)` is the route of a link, which is a place already."""
    source = given.source
    if isinstance(source, TextPart):
        return bool(source.label) or not _ROUTE_PATTERN.fullmatch(source.pattern)
    return isinstance(source, FormField) and bool(source.form)


def _place_of(
    replayed: ReplayedRecording, slot: Slot, given: Given, typed: set[str]
) -> Given | None:
    """Return the first place that has the value in the last replay, and also in the recording."""
    page, source = replayed.request_at(given.step).page, given.source
    if page is None or not (value := page.read(source, {})):
        return None
    is_last = isinstance(source, TextPart) and source.is_last
    marked, mark = _marked(page, given, value)
    recorded = Page(replayed.bound.steps[given.step].answer)
    # The text of a record still finds it among other records, so its position comes last.
    for label in dict.fromkeys([_label_of(replayed, given), ""]):
        search = _Search(page, marked, value, mark, label, is_last, typed)
        for place in search.in_html() if page.json is None else search.in_json():
            # The recording has another label.
            if label or not recorded.text or str(recorded.read(place, {})) == str(slot.recorded):
                return replace(given, source=place, is_text=isinstance(page.read(place, {}), str))
    return None


@dataclass(frozen=True)
class _Search:
    page: Page
    marked: Page
    """The page with `mark` in the place of `value`."""
    value: str
    mark: str
    label: str
    is_last: bool
    typed: set[str]
    """The words that a place must not have, because a user has typed them."""

    def in_html(self) -> list[PageValue]:
        document = self.marked.document.as_written(with_inert=True)
        places = [
            PageValue(selector, pattern, is_last)
            for selector, text in _selections(document, self.mark, self.label, self.typed)
            for pattern in self._patterns(text)
            for is_last in dict.fromkeys([self.is_last, False])
        ]
        places = list(filter(self._finds, places))
        # A place that only this value has survives the addition of other records.
        single = [each for each in places if set(self.page.values_at(each)) == {self.value}]
        return [*single, *places]

    def in_json(self) -> Iterator[JsonValue]:
        for place, found in leaves(self.marked.json):
            keys = [key for key in place if isinstance(key, str)]
            if self.mark not in str(found) or not self.typed.isdisjoint(words_of(keys)):
                continue
            for pattern in self._patterns(str(found)):
                in_rows = (
                    JsonValue(place[at + 1 :], pattern, place[:at], self.label, self.is_last)
                    for at in reversed(range(len(place)))
                    if isinstance(place[at], int)
                )
                candidates = in_rows if self.label else [JsonValue(place, pattern)]
                yield from filter(self._finds, candidates)

    def _patterns(self, text: str) -> list[str]:
        if text == self.mark:
            return [""]
        return list(islice(patterns_for(self.value, text, self.mark, self.typed), _MAX_PATTERNS))

    def _finds(self, place: PageValue | JsonValue) -> bool:
        found = self.marked.read(place, {}), self.page.read(place, {})
        return tuple(map(str, found)) == (self.mark, self.value)


def _marked(page: Page, given: Given, value: str) -> tuple[Page, str]:
    """Return a page in which a text occurs only where the pattern finds it, and that text."""
    source = given.source
    if len(value) >= len(_MARK) or not isinstance(source, TextPart) or source.is_escaped:
        return page, value
    start, end = [*re.finditer(source.pattern, page.text)][-source.is_last].span(1)
    return Page(Answer(page.status, (), page.text[:start] + _MARK + page.text[end:])), _MARK


def _label_of(replayed: ReplayedRecording, given: Given) -> str:
    """Return the text that was typed for the record which a value belongs to, unless secret."""
    source = given.source
    if not (isinstance(source, TextPart) and source.label):
        return ""
    origins = (slot.origin for slot in replayed.bound.slots if slot.recorded == source.label)
    return next((" ".join(str(e.value).split()) for e in origins if isinstance(e, Fixed)), "")


def _selections(
    page: Document, mark: str, label: str, typed: set[str]
) -> Iterator[tuple[str, str]]:
    """Yield selectors for the elements with a value, each with the text that it selects."""
    for element, end, text in islice(_holders(page, mark), _MAX_HOLDERS):
        selectors = _in_row(element, label, typed) if label else _anywhere(element, typed)
        yield from ((selector + end, text) for selector in selectors)


def _holders(page: Document, mark: str) -> Iterator[tuple[Element, str, str]]:
    for element in page.find("*"):
        for name, text in element.attributes.items():
            if mark in text and _STABLE_NAME.fullmatch(name):
                yield element, f"::attr({name})", text
        if mark in element.node.text(deep=False):
            yield element, "", element.text


def _anywhere(element: Element, typed: set[str]) -> Iterator[str]:
    own = names_of(element, typed)
    yield from own
    outer = list(islice(element.ancestors(), _MAX_ANCESTORS))
    around = [*names_of(each, typed) for each in outer]
    yield from (f"{name} {inner}" for name in around for inner in (*own[:1], element.tag))
    yield element.tag
    numbered = f"{element.tag}:nth-of-type({element.position})"
    yield from (f"{name} {numbered}" for name in around)
    for each in outer[:2]:
        yield f"{each.tag}:nth-of-type({each.position}) {numbered}"
    inner = next(iter(own), element.tag)
    for row, parent in pairwise(element.ancestors()):
        for name in (*names_of(parent, typed)[:1], parent.tag):
            yield f"{name} > {row.tag}:nth-of-type({row.position}) {inner}"


def _in_row(element: Element, label: str, typed: set[str]) -> Iterator[str]:
    """The row of a record is the smallest element that has both its text and its value."""
    inner = (element.tag, *names_of(element, typed))
    for part in (element, *element.ancestors()):
        if rows := list(_with_label(part, label, typed)):
            yield from rows if part is element else (f"{e} {each}" for e in rows for each in inner)
            return
        # A list of definitions has no rows. The text is in the element before the value.
        if (before := _previous(part)) and before.tag != part.tag:
            for start in _with_label(before, label, typed):
                ends = [""] if part is element else [f" {each}" for each in inner]
                yield from (f"{start} + {part.tag}{end}" for end in ends)


def _with_label(element: Element, label: str, typed: set[str]) -> Iterator[str]:
    """Yield selectors for an element that shows a text, or has it in a field or an attribute."""
    if "'" in label and '"' in label:
        return
    text = f'"{label}"' if "'" in label else f"'{label}'"
    if label in element.text:
        conditions = [f":contains({text})"]
    else:
        conditions = [
            f"[{name}*={text}]" if each == element else f":has([{name}*={text}])"
            for each in (element, *element.descendants())
            for name, value in each.attributes.items()
            if label in value and _STABLE_NAME.fullmatch(name)
        ]
    for name in (element.tag, *names_of(element, typed)):
        yield from (name + condition for condition in conditions[:1])


def _previous(element: Element) -> Element | None:
    parent = next(element.ancestors(), None)
    siblings = pairwise(parent.children if parent else ())
    return next((before for before, each in siblings if each == element), None)


def names_of(element: Element, typed: set[str]) -> list[str]:
    """Return the selectors that name an element by its own attributes, the most specific first."""
    tag, attributes = element.tag, element.attributes
    names = [
        ("{}#{}", attributes.get("id", "")),
        ("{}[name='{}']", attributes.get("name", "")),
        *(("{}.{}", each) for each in attributes.get("class", "").split()[:3]),
    ]
    return [
        template.format(tag, name)
        for template, name in names
        if _STABLE_NAME.fullmatch(name) and typed.isdisjoint(words_of(name))
    ]
