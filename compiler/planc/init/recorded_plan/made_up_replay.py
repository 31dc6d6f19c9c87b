"""The replay that replaces the typed values, and keeps only those without which a request fails.

A request is first sent with everything made up. If it is refused, it gets more and more of its
recorded values. If it is refused with all of them, the cause is a value of an earlier request.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial

from planc.init.binding.replay import Refusal
from planc.init.binding.shapes import is_plain
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.private_values import PrivateValues, Values, is_free_text
from planc.init.recorded_plan.reference_replay import missing_giver
from planc.init.recorded_plan.repairs import repair
from planc.init.recorded_plan.replayed_recording import ReplayedRecording, ReplayedRequest

_MAX_SINGLES = 8
_Attempt = Callable[[Collection[str]], Refusal | None]
"""Replays with some values as they were recorded."""


class MadeUpReplay:
    """Without `start`, nothing is restored, so the first success of each request is final."""

    def __init__(
        self,
        replayed: ReplayedRecording,
        player: Player,
        values: PrivateValues,
        start: Moment | None,
    ) -> None:
        self._replayed, self._player, self._values, self._start = replayed, player, values, start
        self._done: list[ReplayedRequest] = []
        self._before = player.now()
        self._is_repetition = False
        self.ends: dict[ReplayedRequest, Moment] = {}
        """The moment after each write that has worked."""

    def run(self, on_request: Callable[[ReplayedRequest], None]) -> None:
        """Raises NotRestored."""
        for request in self._replayed.requests:
            on_request(request)
            values = self._values.to_try(request, self._done)
            made_up = self._values.made_up_in(self._done)
            new = [value for value in values if value not in made_up]
            request.refusal = request.refusal or missing_giver(self._replayed, request)
            if not request.refusal and (refusal := self._replay(request, values, new)):
                request.refusal = str(refusal)
            if request.refusal:
                # Once the user has corrected the request, it needs its codes and its choices.
                request.page = None
                self._values.choose(values, [value for value in new if not is_free_text(value)])
            else:
                request.page = self._player.page_of(request)
                # Only the reference distinguishes the effect of a read from that of a job.
                if not (request.effect or (request.step.is_read and self._start)):
                    request.effect = self._player.effect_since(self._before)
                if not request.step.is_read:
                    self.ends[request] = self._player.now()
            self._done.append(request)

    def _replay(
        self, request: ReplayedRequest, values: Values, new: Sequence[str]
    ) -> Refusal | None:
        self._before, self._is_repetition = self._player.now(), False
        attempt = partial(self._attempt, request, values)
        if (refusal := attempt(())) is None:
            return None
        if self._drop_foreign_effects(request, values, refusal) and attempt(()) is None:
            return None
        for kept in dict.fromkeys(filter(None, self._more_and_more(values, new, refusal))):
            if (latest := attempt(kept)) is None:
                return self._keep_fewest(values, kept, attempt, refusal)
            refusal = latest if len(kept) == len(new) else refusal
        if self._start is None:
            for kept in dict.fromkeys([(), tuple(new)]):
                if repair(self._replayed, self._player, request, partial(attempt, kept)):
                    return None
            return refusal
        if self._keep_earlier_values(request, values, refusal):
            return None
        if request.page is None:
            return refusal
        # Not even the recorded values repeat the reference, in which a job may have taken part.
        request.page, request.effect = None, frozenset()
        return self._replay(request, values, new)

    def _drop_foreign_effects(
        self, request: ReplayedRequest, values: Values, refusal: Refusal
    ) -> bool:
        """Return whether the job of an earlier write has run during the reference of this one.

        No value can repeat that effect, so the search would keep some at random, as secrets.
        """
        player, now, earlier = self._player, refusal.page, request.page
        is_answered = now and earlier and now.status == earlier.status
        has_several = len({touch.table for touch in request.effect}) > 1
        if not (self._start and is_answered and has_several and player.has_workers()):
            return False
        player.return_to(self._before)
        player.await_late_work()
        player.send_all(player.token_pages(request))
        idle = player.now()
        self._values.choose(values, values.keys() - self._values.made_up_in(self._done).keys())
        if player.send(request) is not None:
            return False
        reference = request.effect
        request.effect = reference & player.effect_since(idle) or reference
        return request.effect != reference

    def _more_and_more(
        self, values: Values, new: Sequence[str], refusal: Refusal
    ) -> Iterator[tuple[str, ...]]:
        codes = [value for value in new if not is_free_text(value)]
        complaint = refusal.page.text if refusal.page and refusal.page.json else ""
        yield tuple(value for value in new if values[value][0].name in complaint)
        if self._start is None:
            keys_first = sorted(codes, key=is_plain)
            yield from (
                (value,) for value in keys_first[: 1 if refusal.is_denial else _MAX_SINGLES]
            )
        yield from (tuple(codes), tuple(new))
        # A word of a route may happen to be part of a typed text.
        words = (
            value for value, slots in values.items() if slots[0].is_choice or slots[0].spelling
        )
        yield tuple(dict.fromkeys([*new, *filter(is_plain, words)]))
        yield tuple(values)

    def _attempt(
        self, request: ReplayedRequest, values: Values, kept: Collection[str]
    ) -> Refusal | None:
        player = self._player
        if self._is_repetition:
            if self._start is not None:
                player.return_to(self._before)
            player.send_all(player.token_pages(request))
        self._is_repetition = True
        self._values.choose(values, kept)
        return self._player.send_as_before(request, self._before)

    def _keep_earlier_values(self, request: ReplayedRequest, own: Values, refusal: Refusal) -> bool:
        """Search with replays from the start. If that fails, stop just before the request."""
        self._values.choose(own, ())
        values = self._values.made_up_in([*self._done, request])

        def attempt(kept: Collection[str]) -> Refusal | None:
            self._values.choose(values, kept)
            return self._replay_from_start() or self._player.send_as_before(request, self._before)

        if attempt(values) is None:
            return self._keep_fewest(values, list(values), attempt, refusal) is None
        self._values.choose(values, ())
        self._replay_from_start()
        return False

    def _replay_from_start(self) -> Refusal | None:
        assert self._start is not None
        self._player.return_to(self._start)
        refusal = self._player.send_all([each for each in self._done if not each.refusal])
        self._before = self._player.now()
        return refusal

    def _keep_fewest(
        self, values: Values, kept: Sequence[str], attempt: _Attempt, refusal: Refusal
    ) -> Refusal | None:
        """The last attempt has succeeded with `kept`. Make up as many of those as possible."""
        needed: dict[str, Refusal | None] = dict.fromkeys(kept, None if kept[1:] else refusal)
        groups = _halves(kept) if self._start is not None else []
        failures = 0
        while groups:
            group = groups.pop()
            if failure := attempt(needed.keys() - group):
                needed |= dict.fromkeys(group, failure)
                groups += _halves(group)
                failures += 1
            else:
                needed = {value: needed[value] for value in needed if value not in group}
                failures = 0
            # Many applications lock an account after three failures in a row.
            if failures == 2 or (failures and not groups):
                if failure := attempt(needed):
                    return failure
                failures = 0
        for value, response in needed.items():
            self._values.keep(values[value], response)
        return None


def _halves(values: Sequence[str]) -> list[Sequence[str]]:
    middle = len(values) // 2
    return [values[:middle], values[middle:]] if middle else []
