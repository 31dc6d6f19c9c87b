"""The `python` step that finds the ports of a service, and the request that shows it ready.

It ignores debuggers' ports, and random ports beside a fixed one. Of the usual health paths and `/`,
it keeps the first with a 2xx status, unless a path that cannot exist gets the same response.
Otherwise any status below 500 shows the service ready, and for a port without HTTP, an accepted
connection does.
"""

import pickle
import time
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from planc.init.guessing.path_search import PathProbe
from planc.init.guessing.visitor import Visitor
from planc.init.recording.exchanges import EntryPoint, SentRequest
from planc.init.recording.plan_client import ask
from planc.init.recording.survey.responding_ports import STARTING
from planc_host.node_networks import NodeNetworks, running_nodes
from planc_runtime.clients.errors import NoResponse, NotSent

OPENS_WITHIN = 120
"""The seconds in which a command must open a port, and later become ready."""
FIRST_RANDOM_PORT = 32768
_SETTLES_WITHIN = 5.0
"""The seconds for which a port that gives no success may be followed by a better one."""
_DAEMON_OPENS_WITHIN = 2.0
_IDLE_WITHIN, _IDLE_CPU = 10.0, 0.2
"""A command is idle if the first number of seconds costs it less CPU time than the second."""
_STARTED_AFTER, _STARTING_CPU = 1.0, 0.05
"""The same for a further command, whose start has then ended."""
_DEBUGGER_PORTS = (5005, 5678, 9229)
_POLL_SECONDS = 0.25
_MAX_PORTS = 3
_UNKNOWN_PATH = "/planc-no-such-path"
_HEALTH_PATHS = (
    *("/ready", "/readyz", "/health", "/healthz", "/healthcheck", "/actuator/health", "/up"),
    *("/api/health", "/api/v1/health", "/ping", "/status"),
)


@dataclass(frozen=True)
class OpenPort:
    number: int
    path: str = ""
    """The request that shows it ready. It is empty if the port does not speak HTTP/1."""
    status: int = 0

    @property
    def is_success(self) -> bool:
        return 200 <= self.status < 300


class PortSearch(NamedTuple):
    """The arguments of `observe`, which runs in another process."""

    services: Sequence[str]
    is_last_attempt: bool


class _Activity:
    """A build tool listens on a random port of localhost too, but it is busy."""

    def __init__(self, networks: NodeNetworks) -> None:
        self._networks = networks
        self._since, self._cpu = time.monotonic(), 0.0

    def only_listens(self) -> bool:
        cpu = sum(self._networks.cpu_seconds().values())
        if abs(cpu - self._cpu) > _IDLE_CPU or not self._networks.has_listener():
            self._since, self._cpu = time.monotonic(), cpu
        return time.monotonic() > self._since + _IDLE_WITHIN


class _Starts:
    """A further command without a port is a worker only once it has stopped loading its code."""

    def __init__(self, networks: NodeNetworks, services: Sequence[str]) -> None:
        self._networks = networks
        self._busy = dict.fromkeys(services, (time.monotonic(), 0.0))
        """When each was last seen to work, with its CPU time then."""

    def may_open_port(self) -> bool:
        now, used = time.monotonic(), self._networks.cpu_seconds()
        for name, (_, cpu) in self._busy.items():
            if abs(used.get(name, cpu) - cpu) > _STARTING_CPU:
                self._busy[name] = now, used[name]
        portless = (name for name in self._busy if not self._networks.ports(name))
        return any(now < self._busy[name][0] + _STARTED_AFTER for name in portless)


def observe(search_file: str, *groups: Any) -> bool:
    """Replace a pickled `PortSearch` with the ports of each service, the likeliest first.

    Return whether a port is usable. Only a scenario that fails summarizes the logged errors.
    """
    services, is_last_attempt = pickle.loads(Path(search_file).read_bytes())
    deadline = time.monotonic() + OPENS_WITHIN
    answers: dict[EntryPoint, OpenPort] = {}
    settled: set[EntryPoint] = set()
    with closing(NodeNetworks(running_nodes(services, groups))) as networks:
        addresses, activity = networks.addresses, _Activity(networks)
        others = _Starts(networks, services[1:])
        while time.monotonic() < deadline:
            networks.sample()
            entry_points = {
                EntryPoint(name, e) for name in addresses for e in _likely(networks.ports(name))
            }
            for entry_point in entry_points - settled:
                answer, is_final = probed(addresses[entry_point.service], entry_point)
                if answer:
                    answers[entry_point] = answer
                if is_final:
                    settled.add(entry_point)
            answers = {
                entry_point: each
                for entry_point, each in answers.items()
                if entry_point in entry_points
            }
            # The first command is the service. A worker may offer its metrics long before that.
            own = _ports_of(services[0], answers)
            is_settled = not others.may_open_port() and entry_points <= settled
            if is_settled and any(each.is_success for each in own):
                break
            if any(each.path or each.number < FIRST_RANDOM_PORT for each in own):
                seconds = _SETTLES_WITHIN * (1 if is_settled else 4)
                deadline = min(deadline, time.monotonic() + seconds)
            if not (entry_points or is_last_attempt) and activity.only_listens():
                break
            has_port = any(entry_point.service == services[0] for entry_point in entry_points)
            if not has_port and len(networks.ages()) < len(services):
                # The scenario reports the exit, unless the command has left a daemon behind.
                deadline = min(deadline, time.monotonic() + _DAEMON_OPENS_WITHIN)
            time.sleep(_POLL_SECONDS)
    ports = {name: _ranked(_ports_of(name, answers)) for name in services}
    Path(search_file).write_bytes(pickle.dumps(ports))
    return any(ports.values()) and main_port(ports).status < 500


def main_port(ports: Mapping[str, Sequence[OpenPort]]) -> OpenPort:
    return next(each for some in ports.values() for each in some)


def _ports_of(service: str, answers: Mapping[EntryPoint, OpenPort]) -> list[OpenPort]:
    return [each for entry_point, each in answers.items() if entry_point.service == service]


def _likely(ports: Sequence[int]) -> Sequence[int]:
    """A random port beside a fixed one belongs to a build tool."""
    ports = [each for each in ports if each not in _DEBUGGER_PORTS]
    return ([each for each in ports if each < FIRST_RANDOM_PORT] or ports)[: 2 * _MAX_PORTS]


def _ranked(ports: Sequence[OpenPort]) -> list[OpenPort]:
    return sorted(ports, key=lambda e: (not e.path, e.status >= 500, e.number))[:_MAX_PORTS]


def probed(address: str, entry_point: EntryPoint) -> tuple[OpenPort | None, bool]:
    """Return what a port answers, if it does, and whether that is unlikely to change."""

    def status(path: str) -> int:
        return ask(address, entry_point, SentRequest("GET", path)).status

    try:
        unknown = status(_UNKNOWN_PATH)
    except NotSent, TimeoutError:
        # A server may open its port long before its workers accept from it.
        return None, False
    except NoResponse:
        return OpenPort(entry_point.port), True
    answers = []
    # A service that answers every path has no health check to find.
    candidates = ("/",) if 200 <= unknown < 300 else (*_HEALTH_PATHS, "/")
    for path in candidates:
        try:
            answer = OpenPort(entry_point.port, path, status(path))
        except NotSent, NoResponse, TimeoutError:
            continue
        # A catch-all page may serve only some paths, such as those with two segments.
        paths = PathProbe(Visitor(address, entry_point))
        if answer.is_success and path != "/" and not paths.exists(path):
            continue
        answers.append(answer)
        if answer.is_success:
            break
    is_final = not any(each.status in STARTING for each in answers)
    answers.append(OpenPort(entry_point.port, _UNKNOWN_PATH, unknown))
    # A probe would follow a redirect, which may lead out of the test network.
    best = min(
        answers,
        key=lambda e: (e.status >= 500, e.status // 100 == 3, e.status // 100, e.path != "/"),
    )
    return best, is_final
