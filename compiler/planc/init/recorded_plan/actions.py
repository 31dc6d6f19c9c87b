"""The grouping of a recording's requests into the users' actions, each one line of the plan.

The submission of a form includes the page with that form. A page that a redirect led to is no
action. A further replay shows whether the application accepts the requests that remain.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from itertools import pairwise, takewhile
from urllib.parse import unquote, urljoin, urlsplit

from planc.init.binding.offers import Page
from planc.init.binding.steps import Given, Slot, Step
from planc.init.recorded_plan.page_places import find_places
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.replayed_recording import Purpose, ReplayedRecording, ReplayedRequest
from planc.init.recorded_plan.running_stack import RunningStack, Touch
from planc.init.recorded_plan.submitted_forms import SubmittedForm, submitted_form
from planc.init.recording.exchanges import REDIRECTS

_NUMBERED_NAME = re.compile(r"[A-Za-z_.\[\]-]+(\d{1,2}[A-Za-z_.\[\]-]+)+")
"""The name of a field in a numbered row of a form, such as `form-0-quantity`."""


def in_actions(
    replayed: ReplayedRecording,
    stack: RunningStack,
    start: Moment | None,
    on_request: Callable[[ReplayedRequest], None],
) -> ReplayedRecording | None:
    """Return a copy of a recording, or None if it has only actions already. Raises NotRestored."""
    if start is not None:
        folding = _Folding(replayed, is_replayed=True)
        if not folding.has_changes:
            return None
        if folding.replay(Player(folding.replayed, stack), start, on_request):
            return folding.replayed
    folding = _Folding(replayed, is_replayed=False)
    return folding.replayed if folding.has_changes else None


class _Folding:
    """Without a replay, the requests keep their order and their fields."""

    def __init__(self, replayed: ReplayedRecording, *, is_replayed: bool) -> None:
        self.replayed, self._is_replayed = deepcopy(replayed), is_replayed
        requests = self.replayed.requests
        self._landings = {later for one, later in self._turns() if _leads_to(one.step, later.step)}
        for step in (each.step for each in requests if isinstance(each.step.body, dict)):
            step.body = {self._spelled_out(name): value for name, value in step.body.items()}
        forms = {each: submitted_form(self.replayed, each) for each in self.replayed.writes}
        for write, form in forms.items():
            if form is not None:
                self._take_form(write, form)
        has_places = find_places(self.replayed)
        self._unlist_pages()
        self.has_changes = has_places or any(e.is_form or not e.is_listed for e in requests)

    def _turns(self) -> Iterator[tuple[ReplayedRequest, ReplayedRequest]]:
        """Yield each request with the next one of its user."""
        for user in dict.fromkeys(each.user for each in self.replayed.requests):
            yield from pairwise(each for each in self.replayed.requests if each.user == user)

    def _spelled_out(self, name: str | Slot) -> str | Slot:
        """The digit in the name of a field has made it look like an id."""
        if not (isinstance(name, Slot) and isinstance(given := name.origin, Given)):
            return name
        page = self.replayed.request_at(given.step).page
        is_same = page is not None and page.read(given.source, {}) == name.recorded
        return name.recorded if is_same and _NUMBERED_NAME.fullmatch(name.recorded) else name

    def _take_form(self, write: ReplayedRequest, form: SubmittedForm) -> None:
        requests, page = self.replayed.requests, form.page
        before = requests[: requests.index(write)]
        if not self._is_replayed and before[-1] is not page:
            return
        write.is_form, write.button = True, form.button
        pages = {*write.own_pages, page.step.index}
        if self._is_replayed:
            pages.update(each.step.index for each in self._way_to(page, write))
        write.own_pages = sorted(pages)
        if form.hidden and self._is_replayed:
            write.step.hidden = Slot("form_fields", "", [Given(page.step.index, form.hidden)])
            write.step.hidden_slots = form.slots

    def _way_to(self, page: ReplayedRequest, write: ReplayedRequest) -> Iterator[ReplayedRequest]:
        """Yield the redirects that led to a form's page, or that have prepared its session."""
        requests = self.replayed.requests
        own = [each for each in requests[: requests.index(write)] if each.user == write.user]
        reads = [*takewhile(lambda each: each.purpose is Purpose.READ, reversed(own))]
        way = {each for each in reads if each.step.recorded_path == page.step.recorded_path}
        for later, earlier in pairwise(reads):
            if later in way and _leads_to(earlier.step, later.step):
                way.add(earlier)
                yield earlier
            elif earlier in self._landings and _is_step(earlier):
                yield from () if self._lasting_effect(earlier) else [earlier]

    def _unlist_pages(self) -> None:
        requests = self.replayed.requests
        in_forms = {*each.own_pages for each in requests if each.is_form}
        givers = {*_givers_with_line(each) for each in requests}
        known: set[Touch] = set()
        for read in (each for each in requests if each.purpose is Purpose.READ):
            index, effect = read.step.index, self._lasting_effect(read)
            # A run must see once what a page does by itself, such as counting its views.
            is_needed = index in givers or read.refusal or not effect <= known
            if not is_needed and (index in in_forms or self._is_idle_landing(read)):
                read.is_listed = False
            else:
                known |= effect
        self._list_witnesses()

    def _list_witnesses(self) -> None:
        """List once the page after a write that adds rows to one of several tables.

        A run takes such rows for a log, and does not compare them, unless some read queries them.
        """
        listed = {each.step.label for each in self.replayed.requests if each.is_listed}
        for write, page in self._turns():
            effect = self._lasting_effect(write)
            tables = {touch.table for touch in effect}
            may_add_log = len(tables) > 1 and any(touch.adds_rows for touch in effect)
            is_page = page in self._landings and page.step.answer.status not in REDIRECTS
            is_new = is_page and page.step.label not in listed
            if write.purpose is Purpose.WRITE and may_add_log and is_new:
                page.is_listed = True
                listed.add(page.step.label)

    def _lasting_effect(self, request: ReplayedRequest) -> set[Touch]:
        sessions = self.replayed.stores.session_tables
        return {touch for touch in request.effect if touch.table not in sessions}

    def _is_idle_landing(self, read: ReplayedRequest) -> bool:
        """A run compares what a response in JSON shows, so such a read stays."""
        if read not in self._landings or read.page is None or not _is_for_browser(read.page):
            return False
        if _is_step(read):
            return False
        is_harmless = self.replayed.stores.has_tables and not (read.effect or read.page.cookies)
        return self._is_replayed or is_harmless

    def replay(
        self, player: Player, start: Moment, on_request: Callable[[ReplayedRequest], None]
    ) -> bool:
        """Return whether each action does what its requests did."""
        player.return_to(start)
        for request in self.replayed.requests:
            if request.refusal or not request.is_listed:
                continue
            on_request(request)
            before, pages = player.now(), [*map(self.replayed.request_at, request.own_pages)]
            works = self._send(player, request, pages)
            if request.step.hidden and not (works and self._has_same_fields(player, request)):
                request.step.hidden = None
                find_places(self.replayed)
                player.return_to(before)
                works = self._send(player, request, pages)
            if not works:
                return False
        return self._has_all_values()

    def _send(
        self, player: Player, request: ReplayedRequest, pages: Sequence[ReplayedRequest]
    ) -> bool:
        return not (player.send_all(pages) or player.send_as_before(request, player.now()))

    def _has_same_fields(self, player: Player, write: ReplayedRequest) -> bool:
        """Return whether a form still has its constants after it was submitted.

        A hidden field may say what the next click does, as `state=off` in a switch. Two users
        who take it from one page would leave other data than in series, which is no bug.
        """
        step = write.step
        given = step.hidden and step.hidden.origin
        assert isinstance(given, Given)
        constants = [e.name for e in step.hidden_slots if not isinstance(e.origin, Given)]
        if not constants or write.purpose is not Purpose.WRITE:
            return True
        sent, after = player.value_of(given), player.now()
        player.send(self.replayed.request_at(given.step))
        now = player.value_of(given)
        player.return_to(after)
        if not (isinstance(sent, dict) and isinstance(now, dict)):
            return True
        return all(now.get(name) == sent.get(name) for name in constants)

    def _has_all_values(self) -> bool:
        """A form that sends its fields one by one may need a page that is no longer listed."""
        givers = (index for each in self.replayed.requests for index in _givers_with_line(each))
        return all(self.replayed.request_at(index).is_listed for index in givers)


def _is_step(read: ReplayedRequest) -> bool:
    """Return whether a redirect changes something, as the return from a payment does."""
    has_effect = bool(read.effect or (read.page and read.page.cookies))
    return read.step.answer.status in REDIRECTS and has_effect


def _givers_with_line(request: ReplayedRequest) -> Iterator[int]:
    """Yield the steps whose values a request takes from a line, and not from its own form."""
    own = request.own_pages if request.is_form else ()
    return (given.step for given in request.step.givens if given.step not in own)


def _is_for_browser(page: Page) -> bool:
    return page.status in REDIRECTS or (page.json is None and bool(page.text))


def _leads_to(redirect: Step, step: Step) -> bool:
    """Return whether a request follows a recorded redirect."""
    if redirect.answer.status not in REDIRECTS or step.method != "GET":
        return False
    try:
        target = urlsplit(urljoin(redirect.recorded_path, Page(redirect.answer).location))
    except ValueError:
        return False
    return unquote(target.path) == unquote(step.recorded_path)
