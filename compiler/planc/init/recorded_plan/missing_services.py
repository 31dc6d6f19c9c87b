"""The services that a recording has called in vain, and the mocks that can take their place.

A recorded payment that has failed gives a plan which tests only failed payments. A mock that nobody
has filled in would fail in yet another way, so it does not start until its user connects it.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from urllib.parse import unquote

from planc.init.binding.made_up_values import MADE_UP_HOST
from planc.init.binding.steps import MadeUp
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recorded_plan.running_stack import Refused
from planc.init.recording.exchanges import Recording
from planc.init.starting.stack_names import StackNames
from planc.syntax.printer import comment
from planc_formats.compose.stack import plan_name
from planc_runtime.interfaces.failed_connections import LOCALHOST
from planc_vocabulary.products import PRODUCTS

_MAX_SERVICES, _MAX_ROUTES = 10, 5
_HOST = re.compile(r"[\w-]+(?:\.[\w-]+)*")
_UNWATCHED = "on this host, planc cannot see whether the service has called anything in vain"


@dataclass
class FailedCalls:
    """What the stack has tried in vain during a recording and its replays."""

    is_watched: bool = True
    refused: dict[Refused, None] = field(default_factory=dict)
    missing_routes: dict[str, list[str]] = field(default_factory=dict)

    def add(
        self,
        while_recording: Sequence[Refused],
        in_the_end: Sequence[Refused],
        missing_routes: Mapping[str, list[str]],
    ) -> None:
        late = (e._replace(was_late=True) for e in while_recording if e not in in_the_end)
        self.refused |= dict.fromkeys([*in_the_end, *late])
        self.missing_routes |= missing_routes


@dataclass(frozen=True)
class _MissingService:
    host: str
    port: int
    attempts: Sequence[Refused]
    mock: str
    is_shared: bool
    """Whether it is at a localhost that a mock can share."""

    @property
    def address(self) -> str:
        return f"{self.host}:{self.port}" if self.port else self.host

    @property
    def callers(self) -> list[str]:
        return list(dict.fromkeys(each.service for each in self.attempts))

    @property
    def problem(self) -> str:
        callers = " and ".join(self.callers)
        if self.port:
            return f"{callers} could not connect to {self.address}"
        return f"{callers} looked up {self.host}, which is outside the test network"

    def lines(self, names: StackNames) -> Iterator[str]:
        yield comment(f"In the recording, {self.problem}.")
        yield comment("To replace that service, give this mock its routes and their responses.")
        yield f"mock {self.mock} {{"
        yield from [f"port {self.port}"] * self.is_shared
        yield from ('POST "/example" -> 200 json { ok: true }', "}", "")
        yield comment(f"Then remove the `#` before `extend`, which starts the mock{self._advice}.")
        for caller in self.callers:
            variable = f"{self.mock.upper()}_URL"
            yield comment(f"extend {names.group(caller)} {{ env {variable} = {self.mock}.url }}")
        yield ""

    @property
    def _advice(self) -> str:
        if self.is_shared:
            return f" at {self.address}"
        known = dict.fromkeys(name for each in self.attempts for name in each.variables)
        return f", and rename the variable to {' or '.join(known) or 'the one with that address'}"


class MissingServices:
    """`ignored` are the services that have no part in the recorded writes."""

    def __init__(
        self,
        calls: FailedCalls,
        recording: Recording,
        replayed: ReplayedRecording,
        names: StackNames,
        ignored: Collection[str],
        *,
        has_containers: bool,
    ) -> None:
        self._calls, self._names = calls, names
        self.notes = [] if calls.is_watched else [_UNWATCHED]
        refused = [each for each in calls.refused if each.service not in ignored]
        outside = {each.host for each in refused} - {LOCALHOST}
        recorded = outside & _hosts_in_requests(recording) if outside else set()
        if recorded and not recording.is_guessed:
            self.notes.append(
                f"the requests name {', '.join(sorted(recorded))}, which the service cannot reach "
                "from the test network, so the plan tests only how it copes with that"
            )
        # Such a host is a user's data: a plan must not have it, and no mock can replace it.
        of_requests = recorded | (outside & _made_up_hosts(replayed))
        attempts = defaultdict(list)
        for each in refused:
            if each.host not in of_requests:
                attempts[each.host, each.port, each.was_late].append(each)
        self._late, self._absent = list[_MissingService](), list[_MissingService]()
        for (host, port, was_late), some in list(attempts.items())[:_MAX_SERVICES]:
            mock = names.unique(plan_name(f"mock_{host}_{port}".removesuffix("_0")))
            is_shared = host == LOCALHOST and not has_containers
            missing = _MissingService(host, port, some, mock, is_shared)
            (self._late if was_late else self._absent).append(missing)

    def mock_lines(self, existing: str) -> list[str]:
        """Return the declarations of the mocks that the text of a library lacks."""
        new = (each for each in self._absent if not self._is_in(each, existing))
        return [line for e in new if not self._bundled(e) for line in e.lines(self._names)]

    def warnings(self, texts: Mapping[str, str]) -> Iterator[str]:
        """Say what is missing, and what to do. `texts` are the saved files by their paths."""
        for each in self._late:
            yield (
                f"during the recording, {each.problem}, which accepted connections only later; "
                "give its service a port and a check of its readiness, and record again"
            )
        for each in self._absent:
            fix = "fill in its mock"
            if name := self._bundled(each):
                fix = f"if it needs {name} there, add --with {name}"
            elif path := next((e for e, text in texts.items() if self._is_in(each, text)), ""):
                fix = f"fill in `mock {each.mock}` in {path}"
            yield f"{each.problem}, so the plan tests only what happens without it; {fix}"
        for mock, requests in self._calls.missing_routes.items():
            listed = ", ".join(requests[:_MAX_ROUTES])
            yield f"the mock {mock} has no route for {listed}; add that, and record again"

    def _bundled(self, missing: _MissingService) -> str:
        """Return the server that usually has its port. A mock speaks only HTTP."""
        servers = (each.name for each in PRODUCTS if each.port == missing.port)
        return next(servers, "") if missing.is_shared else ""

    @staticmethod
    def _is_in(missing: _MissingService, text: str) -> bool:
        return bool(re.search(rf"^mock\s+{missing.mock}\b", text, re.MULTILINE))


def _hosts_in_requests(recording: Recording) -> set[str]:
    """Return all words of the requests that could be a host, as in the URL of a bookmark."""
    requests = (each.request for each in recording.exchanges)
    texts = (f"{each.target} {each.body.decode(errors='replace')}" for each in requests)
    return {*_HOST.findall(unquote(text).lower()) for text in texts}


def _made_up_hosts(replayed: ReplayedRecording) -> set[str]:
    origins = (slot.origin for slot in replayed.bound.slots)
    texts = (str(each.value).lower() for each in origins if isinstance(each, MadeUp))
    return {MADE_UP_HOST}.union(*map(_HOST.findall, texts))
