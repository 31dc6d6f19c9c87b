"""Search for the origins of one value of a request, among all that came before it.

A short value such as `1` is bound only if the nouns match, as in `board_id` and `POST /boards`, or
if it is in the place of an id.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial

from planc.init.binding.nouns import ID, VERBS, field_noun, path_words
from planc.init.binding.offers import Anchor, Offer, Page
from planc.init.binding.steps import (
    Fixed,
    FormField,
    Given,
    JarCookie,
    JsonField,
    Slot,
    Step,
    TextPart,
    Unique,
    slots_of,
)

_LOOKBACK = 200
"""The number of earlier responses in which a value is sought."""
_MAX_ORIGINS, _MAX_ANCHORS = 3, 20
_WORDS = re.compile(r"[A-Za-z]+([ ._-][A-Za-z]+)*|[\d.:TZ+ -]+")
"""A name or a date, which may be the same in two places by accident."""


@dataclass(frozen=True)
class Use:
    """A value, and what the request uses it for."""

    value: str
    name: str
    noun: str = ""
    """What the value would be the id of."""
    is_id: bool = False
    """Whether its place in the request is that of an id."""
    names_record: bool = False
    """Whether the path of the request has an id."""
    is_secret: bool = False
    lead: str = ""
    """What precedes it in a path, such as `/edit/`."""

    @property
    def is_distinctive(self) -> bool:
        is_name = _WORDS.fullmatch(self.value) and not re.search("[a-z][A-Z]", self.value)
        return self.is_secret or (len(self.value) >= 8 and not is_name)


class EarlierSteps:
    def __init__(self) -> None:
        self._steps: list[tuple[Step, Page]] = []
        self._shown: dict[Step, list[Anchor]] = {}
        """The typed texts that each response may show."""
        self._found: dict[Step, dict[Use, list[Offer]]] = {}
        self._anchors: list[Anchor] = []
        self._typed: dict[str, list[tuple[Step, Slot]]] = {}

    def add(self, step: Step, *, is_account: bool) -> None:
        noun, words = step.noun, path_words(step.path)
        is_update = "update" in map(VERBS.get, words[-1:]) or step.method == "PATCH"
        is_update |= isinstance(step.path[-1], Slot) and _is_bound(step.path[-1])
        self._steps.append((step, Page(step.answer, noun)))
        for slot in step.slots:
            is_text = isinstance(slot.recorded, str)
            if isinstance(slot.options[0], Unique) and (is_text or slot.name == "id"):
                self._typed.setdefault(str(slot.recorded), []).append((step, slot))
                # A page is decoded, so it has other characters for the bytes of a Latin-1 form.
                text = max(re.split("[\udc80-\udcff]", str(slot.recorded)), key=len)
                if is_text and not is_account and len(text) > 2:
                    self._anchors.append(Anchor(step.index, text, noun, is_update))
        self._shown[step], self._found[step] = self._anchors[-_MAX_ANCHORS:], {}
        if len(self._steps) > _LOOKBACK:
            del self._found[self._steps.pop(0)[0]]

    def typed(self, use: Use) -> tuple[Step, Slot] | None:
        """Return where the same text was typed last, if possible for the same kind of record."""
        found = self._typed.get(use.value, [])
        return max(reversed(found), key=lambda e: e[0].noun == use.noun, default=None)

    def has_written(self, noun: str) -> bool:
        return any(step.noun == noun and not step.is_read for step, _ in self._steps)

    def was_shown(self, use: Use) -> bool:
        """Return whether a page offered the value as a choice."""
        choice = re.compile(rf"""value=["']{re.escape(use.value)}["']""")
        return any(choice.search(page.text) and page.json is None for _, page in self._steps[-5:])

    def given(self, use: Use, sign_ups: set[int]) -> list[Given]:
        """Return the responses that the value may come from, with the likeliest first."""
        for step, page in self._steps:
            if use not in self._found[step]:
                self._found[step][use] = list(self._offers(step, page, use))
        rank = partial(_rank, use=use, is_echo=use.value in self._typed and not use.is_id)
        ranked = [
            (rank(step, offer, is_sign_up=step.index in sign_ups), step, offer)
            for step, found in self._found.items()
            for offer in found[use]
        ]
        ranked.sort(key=lambda each: each[0])
        found = (
            Given(step.index, offer.source, offer.is_text, _is_guess(offer, use))
            for _, step, offer in ranked
        )
        return list(dict.fromkeys(found))[:_MAX_ORIGINS] or self._unseen(use)

    def _unseen(self, use: Use) -> list[Given]:
        """Return the usual places for the id of a record whose creation has no recorded body."""
        if use.is_id:
            for step, _ in reversed(self._steps):
                is_creation = step.has_number and step.noun == use.noun
                if is_creation and step.answer.text is None and not isinstance(step.path[-1], Slot):
                    places = [("id",), ("data", "id"), (use.noun, "id")]
                    return [Given(step.index, JsonField(each), is_text=False) for each in places]
        return []

    def _offers(self, step: Step, page: Page, use: Use) -> Iterator[Offer]:
        anchors = self._shown[step]
        if not (offers := list(page.offers(use.value, use.name, use.lead, anchors))):
            return
        # A response that repeats an id of its own request does not supply it.
        sent = [e for e in step.slots if str(e.recorded) == use.value and _is_bound(e)]
        if use.is_id and field_noun(use.name) and any(each.name == use.name for each in sent):
            return
        nouns = {field_noun(each.name) or step.noun for each in sent}
        is_word = bool(_WORDS.fullmatch(use.value)) and not use.value[0].isdigit()
        # A word in a path belongs to the route, unless it was made from a text or is random.
        is_key = use.is_distinctive or bool(is_word and use.lead and _is_slug(use.value, anchors))
        for offer in offers:
            is_field = isinstance(offer.source, FormField) and offer.name == use.name
            if is_field and (not use.is_id or (is_word and _is_slug(use.value, anchors))):
                yield offer
            elif is_key:
                yield from [offer] if not sent or isinstance(offer.source, JarCookie) else ()
            elif is_word and (sent or not isinstance(offer.source, JsonField)):
                continue
            elif (
                isinstance(offer.source, JsonField)
                and not (use.is_id or ID.fullmatch(offer.name))
                and offer.name != use.name
            ):
                continue  # Neither side calls the number an id.
            elif offer.is_certain:
                yield from [offer] if step.is_read or not sent else ()
            elif (left := offer.nouns - nouns) and (use.noun in left or use.is_id):
                if use.noun in left or not (step.is_read and isinstance(offer.source, JsonField)):
                    yield replace(offer, nouns=left)
            elif is_field or (
                offer.name == use.name and use.names_record and _is_version(step, use)
            ):
                yield offer


def _is_slug(word: str, anchors: Sequence[Anchor]) -> bool:
    texts = (re.sub("[^a-z]", "", each.text.lower()) for each in anchors)
    return re.sub("[^a-z]", "", word.lower()) in texts or bool(re.search("[a-z][A-Z].*[A-Z]", word))


def _is_bound(slot: Slot) -> bool:
    return not isinstance(slot.options[0], Fixed | Unique)


def _is_version(step: Step, use: Use) -> bool:
    """Return whether a change may repeat a number from its record, such as a revision."""
    is_about_one = not step.is_read or any(slots_of(step.path))
    return is_about_one and use.value[:1].isdigit() and not ID.fullmatch(use.name)


def _is_of_other_record(offer: Offer, use: Use) -> bool:
    return not (use.is_distinctive or offer.is_certain or use.noun in offer.nouns)


def _is_guess(offer: Offer, use: Use) -> bool:
    is_own_field = isinstance(offer.source, FormField) and offer.name == use.name
    return (
        use.is_id and use.value.isdigit() and _is_of_other_record(offer, use) and not is_own_field
    )


def _rank(
    step: Step, offer: Offer, use: Use, *, is_sign_up: bool, is_echo: bool
) -> tuple[object, ...]:
    """A token comes from the latest page, and an id from the write that has made it.

    A text that a request has sent comes from its first echo, which needs the fewest other writes.
    """
    if isinstance(offer.source, FormField) and not use.is_id:
        return 1, offer.name != use.name, -step.index
    if isinstance(offer.source, JarCookie):
        return 2, False, -step.index
    # On the page of one record, an input beside its text is a field of its form, and no row's box.
    is_input = isinstance(offer.source, TextPart) and use.name in offer.source.pattern
    is_default = is_input and not use.is_id and any(slots_of(step.path))
    if offer.is_certain and not use.lead and use.value.isdigit() and not is_default:
        return 0, offer.depth > 9, -step.index
    is_other = _is_of_other_record(offer, use)
    is_far = offer.depth > 7, offer.depth > 9, step.is_read, offer.depth > 3
    anchor = offer.source.anchor if isinstance(offer.source, TextPart) else None
    age = (step.index if is_echo else -step.index, 0) if anchor is None else (-anchor, step.index)
    # The page of one record needs no text to tell its token from those of others.
    is_roundabout = (
        use.is_secret and anchor is not None and any(_is_bound(e) for _, e in step.query)
    )
    detour = is_roundabout + (_foreignness(step, offer, use) if is_other else 0)
    # `baserevid` is more like `newrevid` than like `pageid`.
    likeness = is_other * sum(offer.name.endswith(use.name[at:]) for at in range(len(use.name)))
    return 3 + is_other, is_sign_up, detour, *is_far, *age, offer.depth, -likeness


def _foreignness(step: Step, offer: Offer, use: Use) -> int:
    """A field such as `user_id` is not of the written record, least of all in a change."""
    is_own = step.noun in {*offer.nouns, use.noun}
    if step.is_read or is_own or not field_noun(offer.name):
        return 0
    return 1 + any(str(each.recorded) == use.value and _is_bound(each) for each in step.slots)
