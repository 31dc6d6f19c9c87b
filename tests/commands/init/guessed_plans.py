"""The steps of `planc init` without a recording, for one server and without containers."""

from collections.abc import Callable, Mapping
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from planc.init.guessing.stack_survey import StackSurvey, SurveyOrder
from planc.init.learning.learner import Learner
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.load_requests import guessed_requests
from planc.init.printing.plan_summary import summary_lines
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.exchanges import Answer, EntryPoint, Recording, SentRequest
from planc.init.recording.plan_client import Send, send_to
from planc.init.recording.survey.entries import Guesses, SurveyedPort
from planc_formats.compose.loader import load_stack
from planc_host.node_networks import NodeNetworks, RunningNode

LOOPBACK = "127.0.0.1"


class Clock:
    """Stands for the module `time`, so that waiting takes none."""

    now = 0.0

    def monotonic(self) -> float:
        self.now += 0.001
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


def guessed(port: int, documents: Mapping[str, str] | None = None) -> Guesses:
    root = Path.cwd()
    entries = [SurveyedPort("api", port)]
    order = SurveyOrder(root, ["api"], entries, ["api"], [root], {}, dict(documents or {}), True)
    with closing(NodeNetworks([RunningNode("api", (LOOPBACK,), None)])) as networks:
        networks.ports = lambda service: [port]  # type: ignore[method-assign]
        return StackSurvey(order, networks).guesses()


def http_to(port: int) -> Send:
    def send(entry_point: EntryPoint, request: SentRequest) -> Answer:
        return send_to(LOOPBACK, replace(entry_point, port=port), request)

    return send


def learned(guesses: Guesses, send: Send, *, has_worker: bool = False) -> StackPlan:
    """`send` leads to a fresh instance of the server that was surveyed."""
    exchanges = [each for entry in guesses.entries for each in entry.exchanges]
    facts = StackFacts(is_observed=True, entries=guesses.entries, notes=guesses.notes)
    reached: Callable[[], frozenset[str]] = lambda: frozenset({"api"})  # noqa: E731
    if exchanges:
        learner = Learner(guessed_requests(Recording(exchanges)), send, lambda: reached)
        learner.prepare(SystemStores({}), has_worker=has_worker)
        learner.send(is_held=False)
        learner.conclude()
        facts.learned_load = learner.learned_load
    return StackPlan(load_stack(".", ["compose.yaml"]), facts)


def summary_of(plan: StackPlan) -> str:
    return "\n".join(summary_lines(plan))
