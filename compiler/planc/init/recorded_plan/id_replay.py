"""The replay that shows where each small id comes from.

In a fresh database, the first user, the first order and a seeded product all have the id 1. Here
each table has ids of its own, so a request works only if its ids have the right origins. Every
origin that is tried has the same value in the ordinary replay, so no choice can break that.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from itertools import combinations, islice, product

from planc.init.binding.offers import Page
from planc.init.binding.steps import (
    Credential,
    Fixed,
    Given,
    JsonField,
    Origin,
    Slot,
    Step,
)
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.replayed_recording import (
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recorded_plan.value_places import found_by_context, found_in_json

_SMALL_ID = re.compile(r"[1-9]\d{0,5}")
_SPREAD_ID = re.compile(r"(?<![\w.])\d{4,6}(?!\w)")
_MAX_ATTEMPTS, _MAX_NUMBERS = 24, 20

_Choice = Mapping[Slot, Origin]


class IdReplay:
    def __init__(self, replayed: ReplayedRecording, player: Player) -> None:
        self._replayed, self._player = replayed, player
        self._private_words = replayed.private_words
        self._pages: dict[Step, Page] = {}
        self.requests = [request for request in replayed.requests if not request.refusal]
        while self.requests and not self._small_ids(self.requests[-1]):
            self.requests.pop()

    def run(self, on_request: Callable[[ReplayedRequest], None]) -> None:
        """Stop at a write with an id that no response has. Raises NotRestored."""
        for request in self.requests:
            on_request(request)
            if self._replay(request):
                self._pages[request.step] = self._player.page_of(request)
            elif not request.step.is_read:
                return

    def _replay(self, request: ReplayedRequest) -> bool:
        player = self._player
        before = player.now()
        if player.send_as_before(request, before) is None:
            self._prove_guesses(request, before)
            return True
        for choice in islice(self._choices(request), _MAX_ATTEMPTS):
            if self._works_with(choice, request, before):
                for slot, origin in choice.items():
                    slot.choose(origin)
                    slot.is_choice = isinstance(origin, Fixed)
                request.proven_ids.update(choice)
                self._prove_guesses(request, before)
                return True
        return False

    def _works_with(self, choice: _Choice, request: ReplayedRequest, before: Moment) -> bool:
        with ExitStack() as undo:
            for slot, origin in choice.items():
                slot.try_out(origin, undo)
            self._player.return_to(before)
            self._player.send_all([*map(self._replayed.request_at, request.own_pages)])
            return self._player.send_as_before(request, before) is None

    def _prove_guesses(self, request: ReplayedRequest, before: Moment) -> None:
        """An accepted id is still a guess if the application accepts the recorded number too."""
        if request.step.is_read or not request.guessed_ids:
            return
        after = self._player.now()
        for slot in request.guessed_ids:
            if not self._works_with({slot: Fixed(slot.recorded)}, request, before):
                request.proven_ids.add(slot)
        self._player.return_to(after)

    def _choices(self, request: ReplayedRequest) -> Iterator[_Choice]:
        """Yield other origins for one id, then for two, and so on."""
        others = {slot: self._other_origins(slot) for slot in self._small_ids(request)}
        slots = [slot for slot in others if others[slot]]
        for size in range(1, len(slots) + 1):
            for some in combinations(slots, size):
                for origins in product(*(others[slot] for slot in some)):
                    yield dict(zip(some, origins, strict=True))

    def _small_ids(self, request: ReplayedRequest) -> list[Slot]:
        slots = request.step.slots
        return [slot for slot in slots if _SMALL_ID.fullmatch(self._ordinary_value(slot.origin))]

    def _other_origins(self, slot: Slot) -> list[Origin]:
        """Return one origin for each other id that the slot's value has turned into."""
        value = self._ordinary_value(slot.origin)
        # A response that already gives another request its id keeps the plan short.
        options = *slot.options, *(each.origin for each in self._replayed.bound.slots)
        known = [option for option in options if isinstance(option, Given)]
        by_id: dict[str, Origin] = {}
        if value == str(slot.recorded):
            by_id[value] = Fixed(slot.recorded)
        for given in (*known, *self._places_of(value)):
            present = self._player.value_of(given)
            if present is not None and self._ordinary_value(given) == value:
                by_id.setdefault(str(present), given)
        origin = slot.origin
        by_id.pop(str(self._player.value_of(origin)) if isinstance(origin, Given) else value, None)
        return list(by_id.values())

    def _places_of(self, value: str) -> Iterator[Given]:
        """Yield the places of the numbers that the responses have only in this replay."""
        seen: set[str] = set()
        for step, page in self._pages.items():
            ordinary = self._replayed.request_at(step.index).page
            if ordinary is None or value not in ordinary.location + ordinary.text:
                continue
            seen.update(_numbers_in(ordinary))
            for number in [each for each in _numbers_in(page) if each not in seen][:_MAX_NUMBERS]:
                seen.add(number)
                places = *found_in_json(number, self._pages), *found_by_context(number, self._pages)
                yield from filter(self._is_public, places)

    def _is_public(self, given: Given) -> bool:
        """A key of a document may be the name of a user."""
        keys = given.source.place if isinstance(given.source, JsonField) else ()
        return self._private_words.isdisjoint(words_of(keys))

    def _ordinary_value(self, origin: Origin) -> str:
        if isinstance(origin, Given) and (page := self._replayed.request_at(origin.step).page):
            return str(page.read(origin.source, {}))
        if isinstance(origin, Credential):
            return origin.recorded
        return str(origin.value) if type(origin) is Fixed else ""


def _numbers_in(page: Page) -> list[str]:
    return list(dict.fromkeys(_SPREAD_ID.findall(f"{page.location} {page.text}")))
