"""The survey's requests to one entry point, with the status that each operation got."""

import time
from collections.abc import Iterator, Sequence

from planc.init.guessing.path_search import NO_ROUTE, Candidate
from planc.init.guessing.record_references import owners, within
from planc.init.guessing.visitor import Response, Sender
from planc.init.recording.exchanges import Answer
from planc.init.recording.survey.entries import SurveyedPort
from planc.init.recording.survey.request_templates import KEY, NUMBERS, ExampleRequest, numbered

VISIBLE_WITHIN = 3.0
"""Seconds in which a write that goes through a queue must become readable."""
_BUDGET_SECONDS = 90.0
"""The time after which no further operation is tried."""
_RESTART_SECONDS = 15.0


class OperationTrials:
    def __init__(
        self, entry: SurveyedPort, sender: Sender, candidates: Sequence[Candidate]
    ) -> None:
        self.entry, self._sender = entry, sender
        self._deadline = time.monotonic() + _BUDGET_SECONDS
        self.keyed = [candidate for candidate in candidates if owners(candidate.request)]
        self.reads: list[tuple[ExampleRequest, Response]] = []
        """Those that work without a record, each with its response before the first write."""
        self.scope: dict[str, object] = {}
        """The id of the first record of each kind, by its noun."""
        self.statuses: dict[str, tuple[ExampleRequest, int]] = {}
        """The latest status of each operation, by its label."""

    def has_time(self) -> bool:
        return time.monotonic() < self._deadline

    def send(self, request: ExampleRequest, candidate: Candidate | None = None) -> Response:
        """Send a request without marks, and note the status if it is that of a candidate."""
        if request.has(KEY):
            return Response(Answer(404))
        response = self._sender.send(request)
        if candidate and (candidate.is_documented or response.status not in (0, *NO_ROUTE)):
            self.statuses[candidate.request.label] = candidate.request, response.status
        if response.status in (0, 502, 503) and not request.is_read and self.reads:
            # A body that the service does not expect may have crashed it.
            probes = (self.send(self.reads[0][0]) for _ in polls(_RESTART_SECONDS))
            if self.has_time() and not any(probe.is_ok for probe in probes):
                self._deadline = 0.0
        return response

    def send_for(
        self, key: object, form: ExampleRequest, candidate: Candidate | None = None
    ) -> Response:
        """Send a request for a record, as `GET /notes/7` for the key 7."""
        return self.send(numbered(within(self.scope, form, key), next(NUMBERS)), candidate)

    def keep(self, label: str, response: Response) -> None:
        """Add a response and its request to the recorded session."""
        self.entry.exchanges += response.exchanges
        self.entry.exercised.add(label)


def polls(seconds: float | None = None) -> Iterator[None]:
    """Yield at once, and then after each pause. By default, wait as long as a write may take."""
    deadline = time.monotonic() + (seconds or VISIBLE_WITHIN)
    yield
    while time.monotonic() < deadline:
        time.sleep(0.25)
        yield
