"""The replay with the recorded values. It shows what each request must do with made-up ones."""

from collections.abc import Callable

from planc.init.binding.credentials import LONG
from planc.init.binding.replay import Refusal
from planc.init.binding.steps import Given, Source, slots_of
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.read_effects import observe_bookkeeping
from planc.init.recorded_plan.repairs import repair
from planc.init.recorded_plan.replayed_recording import ReplayedRecording, ReplayedRequest


def missing_giver(replayed: ReplayedRecording, request: ReplayedRequest) -> str:
    """Return the reason why a request cannot be sent, or an empty string."""
    givers = (replayed.request_at(given.step) for given in request.step.givens)
    refused = next((giver for giver in givers if giver.refusal), None)
    return f"it needs the response to {refused.step.label}" if refused else ""


class ReferenceReplay:
    def __init__(self, replayed: ReplayedRecording, player: Player) -> None:
        self._replayed, self._player = replayed, player
        self._works_once: dict[Source, bool] = {}

    def run(self, on_request: Callable[[ReplayedRequest], None]) -> None:
        """Raises NotRestored."""
        for request in self._replayed.requests:
            on_request(request)
            request.refusal = missing_giver(self._replayed, request) or self._replay(request)
        for request in self._replayed.writes:
            if any(map(self._works_once.get, self._tokens(request))):
                request.own_pages = [page.step.index for page in self._player.token_pages(request)]

    def _replay(self, request: ReplayedRequest) -> str:
        player = self._player
        before = player.now()

        def again() -> Refusal | None:
            player.return_to(before)
            return player.send_all([*player.token_pages(request), request])

        if (refusal := player.send(request)) and not repair(self._replayed, player, request, again):
            player.return_to(before)
            return str(refusal)
        request.page, request.effect = player.page_of(request), player.effect_since(before)
        if request.effect and not request.step.is_read:
            self._try_tokens(request)
        elif request.effect:
            self._drop_foreign_effects(request, before)
        return ""

    def _drop_foreign_effects(self, read: ReplayedRequest, before: Moment) -> None:
        """The job of an earlier write may have run during a read, which then does not repeat it."""
        player = self._player
        after = player.now()
        read.bookkeeping = observe_bookkeeping(player, read, before)
        player.return_to(before)
        if player.send(read) is None:
            own = read.effect & player.effect_since(before)
            if own == read.effect:
                return  # The second response may have replaced a token in the service's memory.
            read.effect = own
        player.return_to(after)

    def _tokens(self, request: ReplayedRequest) -> list[Source]:
        if request.step.index in self._replayed.bound.account:
            return []  # A login replaces the tokens of its session.
        pages = {page.step.index for page in self._player.token_pages(request)}
        return [
            slot.origin.source
            for slot in request.step.slots
            if isinstance(slot.origin, Given) and slot.origin.step in pages
            if len(str(slot.recorded)) >= 2 * LONG and slot not in slots_of(request.step.path)
        ]

    def _try_tokens(self, request: ReplayedRequest) -> None:
        """A token that works once would make the second call of each trial fail."""
        player = self._player
        if not (tokens := [each for each in self._tokens(request) if each not in self._works_once]):
            return
        after = player.now()
        if player.send(request) is None:
            self._works_once |= dict.fromkeys(tokens, False)
        elif player.send_all([*player.token_pages(request), request]) is None:
            self._works_once |= dict.fromkeys(tokens, True)
        player.return_to(after)
