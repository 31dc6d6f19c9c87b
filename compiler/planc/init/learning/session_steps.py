"""The `python` steps of the scenario in which `planc init` learns, inside the test network.

Between them the scenario pauses the workers, so that what a job does can be separated from what
its request does.
"""

import pickle
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc.init.binding.binder import label_of
from planc.init.binding.steps import BoundRequests
from planc.init.learning.learner import Learner
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.recording.exchanges import GRPC, Answer, EntryPoint, SentRequest
from planc.init.recording.plan_client import send_to
from planc.init.recording.survey.entries import SurveyedPort
from planc.init.recording.survey.responding_ports import STARTS_WITHIN, responding
from planc.init.starting.stack_facts import has_containers
from planc.init.starting.survey_exchange import dumps, progress_file
from planc_formats.compose.stack import Stack
from planc_host.node_networks import NodeNetworks, running_nodes
lazy from planc.init.guessing.grpc_methods import GrpcSender

_QUIET_SECONDS = 1.0
"""Seconds without requests, after which only lasting connections are still open."""
_MAX_SECONDS = 900.0


@dataclass(frozen=True)
class LearningOrder:
    stack: Stack
    services: list[str]
    """The long-running services, with the owners of networks first."""
    published: set[str]
    bound: BoundRequests


class _Learning:
    def __init__(self, order: LearningOrder, groups: Sequence[Any], progress: Path) -> None:
        self._progress = progress
        self._order, self._closing = order, ExitStack()
        nodes = running_nodes(order.services, groups)
        self._networks = networks = self._closing.enter_context(closing(NodeNetworks(nodes)))
        self._grpc: dict[EntryPoint, Callable[[SentRequest], Answer]] = {}
        self.facts = facts = StackFacts(is_observed=True, published=order.published)
        entry_points = dict.fromkeys(step.entry_point for step in order.bound.steps)
        entries = [SurveyedPort(each.service, each.port, each.host) for each in entry_points]
        responding(entries, networks, STARTS_WITHIN)
        facts.start_seconds, facts.start_work = networks.ages(), networks.cpu_seconds()
        by_service = dict(zip(order.services, groups, strict=True))
        self._stores = self._closing.enter_context(closing(SystemStores(by_service)))
        self.learner = Learner(order.bound, self._send, self._reach)
        networks.sample()
        facts.links = sorted(networks.links)
        self.workers = [
            each for each in facts.workers if each not in {e.service for e in entry_points}
        ]
        self.learner.prepare(self._stores, has_worker=bool(self.workers))

    def _send(self, entry_point: EntryPoint, request: SentRequest) -> Answer:
        self._progress.write_text(label_of(request), "utf-8")
        if (address := self._networks.addresses.get(entry_point.service)) is None:
            return Answer(0)
        if request.method == GRPC:
            if entry_point not in self._grpc:
                sender = GrpcSender(address, entry_point, time.monotonic() + _MAX_SECONDS)
                self._grpc[entry_point] = self._closing.enter_context(closing(sender)).exchange
            return self._grpc[entry_point](request)
        return send_to(address, entry_point, request)

    def _reach(self) -> Callable[[], frozenset[str]]:
        before = self._networks.received()

        def reached() -> frozenset[str]:
            self._networks.sample()
            found = frozenset(e for e, n in self._networks.received().items() if n > before[e])
            if has_containers(self._order.stack):
                return found
            # planc polls the status of a bundled database, even if the service never connects.
            linked = {*link for link in self._networks.links}
            return found & (linked | self._order.published)

        return reached

    def conclude(self, groups: Sequence[Any]) -> StackFacts:
        facts, order, networks = self.facts, self._order, self._networks
        with self._closing:
            self.learner.send(is_held=False)
            self.learner.conclude()
            facts.learned_load = self.learner.learned_load
            facts.notes += self._stores.notes
            earlier = networks.sample()
            for _ in range(5):
                time.sleep(_QUIET_SECONDS / 5)
                earlier &= networks.sample()
        facts.lasting = {server for _, _, server in earlier}
        for name, group in zip(order.services, groups, strict=True):
            facts.unsteady += [name] if any(each.restarts for each in group) else []
            facts.jobs += [] if any(each.pid or each.restarts for each in group) else [name]
        facts.links = sorted(link for link in networks.links if set(link).isdisjoint(facts.jobs))
        return facts


_RUNNING: dict[str, _Learning] = {}


def begin(order_file: str, *groups: Any) -> list[str]:
    """Fit the recording and prepare its writes. Return the workers."""
    order = pickle.loads(Path(order_file).read_bytes())
    _RUNNING[order_file] = learning = _Learning(order, groups, progress_file(order_file))
    return learning.workers


def write(order_file: str, *_: Any) -> bool:
    learning = _RUNNING[order_file]
    if learning.workers:
        learning.learner.send(is_held=True)
    return True


def conclude(order_file: str, *groups: Any) -> bool:
    """Replace the pickled order with the pickled `StackFacts`."""
    Path(order_file).write_bytes(dumps(_RUNNING.pop(order_file).conclude(groups)))
    return True
