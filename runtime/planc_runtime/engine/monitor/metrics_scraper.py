"""Scraper for the nodes' Prometheus metrics.

Pages are stored compressed and parsed only when an expectation needs a metric, because parsing
whole pages would cost more than the load. All pages of a node are saved as `metrics/<node>.txt.gz`
in the scenario's folder.
"""

import asyncio
import contextlib
import zlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from itertools import takewhile

from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.http.body import fields_of
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeClient, ProbeFailed
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.engine.probes.node_commands import NodeCommands
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.notifier import Notifier
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import StepFailed
from planc_runtime.history.scraped_metric import ScrapedMetric
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.declarations.requests import Command, Http, Python
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.additions import Added
from planc_vocabulary.faults import CRASHES, FREEZING, HEALED_BY_START, VERSION_CHANGES
lazy from planc_runtime.engine.monitor.prometheus_parser import (
    InvalidMetrics,
    Labels,
    LabelValues,
    has_metric,
    is_between,
    label_names,
    series,
)

REQUIRED_BY = "of_metric"
DEFAULT_INTERVAL = 1.0
"""The default number of seconds between two scrapes."""
SCRAPE_TIMEOUT = 2.0
"""The timeout of a scrape in seconds. A slower scrape is a gap in the series."""
_EDGE_TIMEOUT = 0.25
_WHILE_STOPPING = 0.04
"""Seconds between the scrapes of a process that shuts down, and may count until its end."""
_GZIP = 31
"""The value of zlib's `wbits` for the gzip format, whose members can be concatenated."""
_MAX_BYTES = 32 * 1024 * 1024
"""The maximum size of a node's compressed pages, after which scraping stops."""


@dataclass(slots=True)
class Reading:
    moment: float
    page: bytes | None
    """The compressed page, or None if the scrape failed."""
    reason: str = ""
    incarnation: int = 0
    """The number of times that the node had been started."""
    is_down: bool = False
    precedes_halt: bool = False
    """Whether a crash or a pause waited for it, so that a halted process has counted no more."""

    @property
    def text(self) -> str:
        return zlib.decompress(self.page, _GZIP).decode("utf-8", "replace") if self.page else ""


@dataclass(slots=True)
class Readings:
    """The successful and failed scrapes of one node."""

    all: list[Reading] = field(default_factory=list)
    size: int = 0

    def add(self, reading: Reading) -> None:
        self.all.append(reading)
        self.size += len(reading.page or b"")

    def answered(self) -> list[Reading]:
        return [reading for reading in self.all if reading.page is not None]


@dataclass(eq=False, repr=False)
class MetricsScraper:
    """Scraper of all nodes if the scenario uses a metric, or else of services that declare
    `metrics`.
    """

    config: ScenarioConfig
    context: EvalContext
    user_code: UserCode
    commands: NodeCommands
    window_boundary: Notifier

    def __post_init__(self) -> None:
        self._tasks: dict[ClusterNode, asyncio.Task[None]] = {}
        self._probe_clients: dict[ClusterNode, ProbeClient] = {}
        self._readings: dict[ClusterNode, Readings] = {}
        self._shutdown_due = 0.0
        """The time until which some node may begin to shut down."""

    @cached_property
    def _is_required(self) -> bool:
        is_used = REQUIRED_BY in self.config.declaration.requirements.words
        return is_used and not self.config.omits_measures

    def watch(self, nodes: Iterable[ClusterNode]) -> None:
        """Start scraping the nodes that are not being scraped yet."""
        options, required = self.config.options, self._is_required
        # Nobody reads the pages of such a run. On `sim`, the requests are part of a seed's run.
        if options.verdict_only and not traits_of(options.backend).simulated and not required:
            return
        for node in nodes:
            if node not in self._tasks and (required or node.service.metrics is not None):
                self._readings[node] = Readings()
                name = f"metrics of {node.display_name}"
                self._tasks[node] = asyncio.create_task(self._watch(node), name=name)

    async def scrape(self, nodes: Iterable[ClusterNode]) -> None:
        """Scrape some nodes now, so that an expectation sees current values."""
        await asyncio.gather(*(self._scrape(node) for node in nodes if node in self._readings))

    async def before_fault(self, fault: Fault) -> None:
        """Read the counters that a fault is about to reset or to hide."""
        if not self._is_required or fault.kind not in HEALED_BY_START | VERSION_CHANGES | FREEZING:
            return
        began = self.context.now()
        await self.catch_up()
        if fault.kind in CRASHES | FREEZING:
            for readings in self._readings.values():
                for each in takewhile(lambda e: e.moment >= began, reversed(readings.all)):
                    each.precedes_halt = True
        else:
            self._shutdown_due = self.context.now() + _EDGE_TIMEOUT
            self.window_boundary.notify_all()

    async def catch_up(self) -> None:
        """Read what the nodes have counted so far, if a measure will need it."""
        if self._is_required:
            # A node that is paused or cut off must not hold up the plan.
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_EDGE_TIMEOUT):
                    await self.scrape([node for node in self._readings if node.running])

    async def close(self) -> None:
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)
        for probe_client in self._probe_clients.values():
            probe_client.drop()

    def store(self) -> None:
        """Write all pages, each preceded by a comment with the time of its scrape."""
        folder = self.config.folder / "metrics"
        for node, readings in self._readings.items():
            with writing(folder):
                folder.mkdir(exist_ok=True)
                path = folder / f"{node.machine}.txt.gz"
                with path.open("wb") as file:
                    for reading in readings.all:
                        note = f" no answer: {reading.reason}" if reading.page is None else ""
                        comment = f"# read at {reading.moment:.6f} s{note}\n"
                        file.write(zlib.compress(comment.encode(), 1, _GZIP))
                        file.write(reading.page or b"")

    def scraped(
        self, nodes: Iterable[ClusterNode], name: str, labels: Mapping[str, LabelValues]
    ) -> dict[str, ScrapedMetric]:
        """Return the series of a metric for each node. Raises Missing if no node exposed it.

        A metric that has a label with other values only has counted nothing for this value yet.
        A label that no series has at all is probably misspelt, so that raises Missing as well.
        """
        found: dict[str, ScrapedMetric] = {}
        reasons: list[str] = []
        shown = False
        texts: list[str] = []
        for node in nodes:
            readings = self._readings.get(node, Readings())
            answered = readings.answered()
            if not answered:
                last = readings.all[-1].reason if readings.all else "it was never read"
                reasons.append(f"{node.display_name} did not show its metrics: {last}")
                continue
            try:
                pages = [(reading, reading.text) for reading in answered]
                values = [series(text, name, labels) for _, text in pages]
            except InvalidMetrics as error:
                raise Missing(f"{node.display_name}: {error}") from None
            texts += (text for _, text in pages)
            shown = shown or any(values) or any(has_metric(text, name) for _, text in pages)
            found[node.display_name] = _scraped(readings.all, values)
        if reasons:
            raise Missing("; ".join(reasons))
        if not shown:
            raise Missing(f"none of {', '.join(found)} ever showed a metric {name}")
        if not any(each.series for each in found.values()):
            _check_labels(texts, name, labels)
        return found

    def last_failures(self, node: ClusterNode) -> list[Reading]:
        """Return the failed scrapes of a node since its last successful one."""
        readings = reversed(self._readings.get(node, Readings()).all)
        return list(takewhile(lambda reading: reading.page is None, readings))[::-1]

    # --- scraping

    async def _watch(self, node: ClusterNode) -> None:
        declared = node.service.metrics
        every = number(declared.every, self.context.scope()) if declared else DEFAULT_INTERVAL
        due = self.context.now()
        while self._readings[node].size < _MAX_BYTES:
            await self._scrape(node)
            now = self.context.now()
            if now >= due:
                due = max(due + every, now)
            is_ending = now < self._shutdown_due or (self._is_required and node.killed)
            pause = _WHILE_STOPPING if is_ending and node.running else max(due - now, 0.001)
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(pause):
                    await self.window_boundary.wait()

    async def _scrape(self, node: ClusterNode) -> None:
        moment = self.context.now()
        readings = self._readings[node]
        try:
            if not node.running:
                raise ProbeFailed(f"it is {node.state.value}")
            page = zlib.compress((await self.page(node)).encode(), 1, _GZIP)
        except (ProbeFailed, Missing, OSError) as failure:
            is_down = node.state not in (NodeState.RUNNING, NodeState.PAUSED)
            readings.add(Reading(moment, None, str(failure), node.starts, is_down))
            return
        # An extra scrape may have overtaken a scheduled one.
        if not readings.all or readings.all[-1].moment < moment:
            readings.add(Reading(moment, page, incarnation=node.starts))

    async def page(self, node: ClusterNode) -> str:
        """Fetch a node's metrics page. Raises ProbeFailed, Missing or OSError."""
        scope = self.context.scope().with_names(**node.names())
        self.config.added[Added.SCRAPE] += 1
        request = node.service.metrics.request if node.service.metrics else default_request(node)
        match request:
            case Http():
                return await self._over_http(node, request, scope)
            case Command():
                try:
                    return str((await self.commands.run_command(node, request))["output"])
                except StepFailed as failure:
                    raise ProbeFailed(failure.message) from failure
            case Python(reference=reference):
                try:
                    return str(
                        await self.user_code.call(reference, (node,), node.service.folder, OBSERVER)
                    )
                except StepFailed as failure:
                    raise ProbeFailed(failure.message) from failure
        raise ProbeFailed(f"{type(request).__name__} cannot read metrics")

    async def _over_http(self, node: ClusterNode, request: Http, scope: Scope) -> str:
        # A separate connection keeps a slow page from delaying the status probes.
        if node not in self._probe_clients:
            self._probe_clients[node] = node.probe_client(request.port)
        answer = await self._probe_clients[node].ask(build_request(request, scope), SCRAPE_TIMEOUT)
        if answer.status != 200:
            raise ProbeFailed(f"status {answer.status}")
        text = fields_of(answer, frozenset({"text"}))["text"]
        if isinstance(text, Undecodable):
            raise ProbeFailed(text.describe())
        return str(text).removeprefix("\ufeff")


def default_request(node: ClusterNode) -> Http:
    """Return the default request for metrics: `GET /metrics` on the first port."""
    ports = list(node.placement.ports)
    return Http("GET", "/metrics", port=ports[0] if ports else None)


def _check_labels(pages: list[str], name: str, labels: Mapping[str, LabelValues]) -> None:
    """Raise Missing where a selector uses a label that no series of the metric ever had."""
    for label, values in labels.items():
        if not isinstance(values, str) and any(isinstance(each, tuple) for each in values):
            _check_numbers(pages, name, label)
    wanted = {label for label, value in labels.items() if value}
    known: set[str] = set()
    for page in reversed(pages):
        known |= label_names(page, name)
        if wanted <= known:
            return
    unknown = ", ".join(f"`{label}`" for label in sorted(wanted - known))
    fix = f"its labels are {', '.join(sorted(known))}" if known else "it has no labels"
    raise Missing(f"no series of {name} has a label {unknown}; {fix}")


def _check_numbers(pages: list[str], name: str, label: str) -> None:
    """Raise Missing if a label has values such as `5xx`, which no range can select."""
    values = {dict(key).get(label, "") for page in pages for key in series(page, name)} - {""}
    if values and not any(map(is_between, values)):
        listed = ", ".join(sorted(values))
        raise Missing(f"the label `{label}` of {name} is no number, but {listed}; write a list")


def _scraped(readings: list[Reading], values: list[dict[Labels, float]]) -> ScrapedMetric:
    """Align the samples of each label set with the times of the scrapes."""
    moments: list[float] = []
    after_gap: set[int] = set()
    gap = False
    for reading in readings:
        if reading.page is None:
            gap = True
            continue
        if gap and moments:
            after_gap.add(len(moments))
        gap = False
        moments.append(reading.moment)
    keys = list(dict.fromkeys(key for shown in values for key in shown))
    rows = [[shown.get(key) for shown in values] for key in keys]
    starts = [reading.incarnation for reading in readings if reading.page is not None]
    restarted = {at for at in range(1, len(starts)) if starts[at] != starts[at - 1]}
    return ScrapedMetric(
        moments, rows, frozenset(after_gap), frozenset(restarted), _endings(readings)
    )


def _endings(readings: list[Reading]) -> list[tuple[float, float]]:
    """See `ScrapedMetric.endings`."""
    endings, last = [], None
    for each in readings:
        if last is not None and (each.is_down or each.incarnation != last.incarnation):
            endings += [] if last.precedes_halt else [(last.moment, each.moment)]
            last = None
        if each.page is not None:
            last = each
    return endings
