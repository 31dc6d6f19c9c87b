"""Recordings of a person's or a command's requests to a stack in a test network.

A recording holds passwords, so this module writes it to no file.
"""

from __future__ import annotations

import http.client
import re
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, nullcontext
from functools import partial
from pathlib import Path

from planc.commands.init.recording.command_sandbox import command_sandbox
from planc.commands.init.recording.entrances import Entrance, entrances
from planc.commands.init.recording.exchanges import Door, Recording
from planc.commands.init.recording.proxy_ports import ProxyPort, reserve, reserve_for_sandbox
from planc.commands.init.recording.recorded_command import USE_THE_URL, RecordedCommand
from planc.commands.init.recording.recording_proxy import Forwarding, RecordingProxy
from planc.commands.init.recording.survey.open_doors import STARTING
from planc.commands.init.recording.traffic_filter import (
    Captured,
    LeftOut,
    Origin,
    TrafficFilter,
    exchange_of,
)
from planc.commands.init.starting.stack_facts import has_containers
from planc.commands.init.starting.stack_session import (
    NotObserved,
    StackSessions,
    exits_of,
    exported,
)
from planc.errors import UsageError
from planc.execution.live.held_cluster import POLL, HeldCluster
from planc.execution.live.holder import Holder
from planc.execution.live.input_lines import await_enter
from planc.execution.live.loopback_port import LOOPBACK
from planc.execution.live.statement_compiler import CompileError, PlanSnapshot
from planc.execution.live.up_session import keep_up
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import HOLD
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunResult
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.remote.tunnel import HeldNode
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.sandbox_request import Gaps, find_gaps
from planc_vocabulary.address_variables import NodeAddress, address_variables

_FIRST_ANSWER, _OTHER_ANSWERS = 60.0, 5.0
"""Seconds to wait until one port answers, and then for the others, which may not speak HTTP."""
_TOKEN = re.compile(r"(?=[^/]*[0-9A-Z])[^/]{20,}")
_SOURCE = "the recording"
_SANDBOX_LIMITS = (
    "the command ran on a copy of your files, without your servers, the internet or a display; "
    "if it needs those, let it save a HAR file, and give that to --har"
)


def record(
    sessions: StackSessions,
    declarations: str,
    stack: Stack,
    command: str | None,
    show: Callable[[str], None] = partial(print, flush=True),  # noqa: B008
) -> Recording:
    """Start a stack, record the requests to it, and remove it.

    `declarations` is plan text with the `use` of the stack. The caller provides the context of
    `Place.sessions`. Raises UsageError, NotObserved and KeyboardInterrupt.
    """
    with ExitStack() as closer:
        source = None if command is None else RecordedCommand(sessions.root, command)
        gaps = Gaps() if source is None else find_gaps(sessions.root)
        if warning := gaps.warning("the command of `--record`"):
            show(f"warning: {warning}")
        is_sandboxed = source is not None and not gaps.sandbox
        listen = reserve_for_sandbox if is_sandboxed else reserve
        ports = [listen(each, closer) for each in entrances(stack)]
        recorder = _Recorder(stack, ports, source, show, is_sandboxed=is_sandboxed)
        for warning in recorder.warnings:
            show(f"warning: {warning}")
        _keep_up(sessions, declarations, stack, recorder)
    return recorder.recording()


def _keep_up(sessions: StackSessions, declarations: str, stack: Stack, recorder: _Recorder) -> None:
    root, config = sessions.root, sessions.config
    has_header = re.search(r"(?m)^plan\b", declarations)
    text = declarations if has_header else f'plan "Recording"\n{declarations}'
    try:
        path = f"{config.plans}/recording.plan"
        snapshot = PlanSnapshot(root, path, {**sessions.unsaved, path: f"{text}\n"})
        # The databases of a library come with clusters that the service does not use.
        clusters = [] if has_containers(stack) else list(stack.services)
        # A service that seeds the database exits, and need not be declared as a job.
        plan = snapshot.starting(clusters, settings="mortal\n").plan
    except CompileError as error:
        raise NotObserved(str(error)) from error
    # The message of a failure names logs, which must outlast this command.
    reports = root / ".planc" / "recording"
    shutil.rmtree(reports, ignore_errors=True)
    request = RunRequest(
        root=root, backend=sessions.backend, reports=reports, run_id=sessions.run_id
    )
    holder = Holder(Executor(HOLD, root), recorder.attend)
    try:
        with exported(sessions.variables):
            result = keep_up(
                plan, holder, request, config, lambda *_: nullcontext(), sessions.observer
            )
    finally:
        if recorder.has_begun:  # The application may have logged a password.
            shutil.rmtree(reports, ignore_errors=True)
    if result.interrupted or recorder.is_interrupted:
        raise KeyboardInterrupt
    if not recorder.has_ended:
        reasons = [recorder.failure, *(e.because for e in result.outcomes), result.progress.error]
        reason = next(filter(None, reasons), "the stack stopped before the recording ended")
        raise NotObserved(reason, dict(_exits(result, reports, stack)))


def _exits(result: RunResult, reports: Path, stack: Stack) -> Iterator[tuple[str, int | None]]:
    for outcome in result.outcomes:
        if (file := reports / outcome.folder / "summary.json").is_file():
            yield from exits_of(ScenarioSummary.model_validate_json(file.read_bytes()), stack)


class _Recorder:
    def __init__(
        self,
        stack: Stack,
        ports: list[ProxyPort],
        command: RecordedCommand | None,
        show: Callable[[str], None],
        *,
        is_sandboxed: bool,
    ) -> None:
        self._stack, self._is_sandboxed = stack, is_sandboxed
        self._ports, self._command, self._show = ports, command, show
        self.warnings = [each.warning for each in ports if each.warning]
        self.has_begun = self.has_ended = self.is_interrupted = False
        self.failure = ""
        self._error: UsageError | None = None
        self._filter, self._status = TrafficFilter(), 0
        self._kept: dict[int, tuple[Entrance, Captured]] = {}

    def attend(self, cluster: HeldCluster) -> None:
        cluster.on_news = cluster.logs.clear
        try:
            if upstreams := self._await_answers(cluster):
                self._record(cluster, upstreams)
        except UsageError as error:
            # The session must first remove the stack.
            self._error, self.has_ended = error, True
        finally:
            self.is_interrupted = cluster.is_interrupted

    def recording(self) -> Recording:
        """Raises UsageError if a command sent nothing."""
        if self._error is not None:
            raise self._error
        name = f"`{self._command.name}`" if self._command else ""
        ending = f"exited with status {self._status}" if self._status > 0 else "was killed"
        notes = [*self.warnings, *self._filter.notes(_SOURCE)]
        if not self._kept and name:
            problem = f"{name} {f'{ending}, and ' * bool(self._status)}sent no request to replay"
            raise UsageError("; ".join([problem, *notes]), USE_THE_URL)
        kept = [self._kept[number] for number in sorted(self._kept)]
        if self._status:
            notes.append(f"{name} {ending}, so {_SOURCE} may lack some of its requests")
            # Replaying takes a while, and may be pointless now.
            self._show(f"warning: {name} {ending} after {_described(kept[-1][1])}")
        doors: dict[Entrance, Door] = {}
        for entrance, seen in kept:
            doors.setdefault(entrance, entrance.door(seen.origin.host))
        hosts = {seen.origin: doors[entrance].host for entrance, seen in kept}
        exchanges = [exchange_of(seen, doors[entrance], hosts) for entrance, seen in kept]
        # The program alone may be only an interpreter.
        source = "the traffic of the `--record` command" if name else _SOURCE
        return Recording(source, exchanges, notes)

    def _await_answers(self, cluster: HeldCluster) -> dict[Entrance, int]:
        """Return the ports that lead to the stack. Those that answer become the first."""
        upstreams = {
            each.entrance: cluster.forward(node, each.entrance.port)
            for each in self._ports
            if (node := _first_node(cluster, each.entrance.service))
        }
        silent, deadline = list(upstreams), time.monotonic() + _FIRST_ANSWER
        while silent and time.monotonic() < deadline:
            # A gateway is ready long before the application behind it.
            silent = [each for each in silent if not _answers(each, upstreams[each])]
            if len(silent) < len(upstreams):
                deadline = min(deadline, time.monotonic() + _OTHER_ANSWERS)
            if not any((e := _first_node(cluster, s.service)) and e["is_up"] for s in silent):
                break
            pause = time.monotonic() + 5 * POLL
            while time.monotonic() < pause:
                cluster.poll(POLL)
        self._ports = [each for each in self._ports if each.entrance in upstreams]
        self._ports.sort(key=lambda each: each.entrance in silent)
        nodes = (_first_node(cluster, each.service) for each in upstreams)
        if not any(each and each["is_up"] for each in nodes):
            exits = (text for text, _ in cluster.exits)
            self.failure = "; ".join(["no service with an HTTP port is running", *exits])
            return {}
        return upstreams

    def _record(self, cluster: HeldCluster, upstreams: dict[Entrance, int]) -> None:
        forwardings = [
            Forwarding(
                each.sockets,
                upstreams[each.entrance],
                partial(self._report, each.entrance),
                each.entrance.routed_host,
            )
            for each in self._ports
        ]
        self.has_begun = True
        with closing(RecordingProxy(forwardings, _moved(self._ports))):
            for each in self._ports:
                service, port = each.entrance.service, each.entrance.port
                self._show(f"recording at {each.url} (port {port} of {service})")
            if self._command is None:
                prompt = (
                    "use the application there, then press Enter; without a request, planc guesses"
                )
                await_enter(cluster, partial(self._show, prompt))
            else:
                self._status = self._run(self._command, cluster)
        self.has_ended = True

    def _run(self, command: RecordedCommand, cluster: HeldCluster) -> int:
        addresses, pause = address_variables(self._addresses(cluster)), partial(cluster.poll, POLL)
        if not self._is_sandboxed:
            return command.run(addresses, pause)
        sandbox, variables = command_sandbox(cluster, self._stack, self._ports)
        if status := command.run({**variables, **addresses}, pause, sandbox):
            self._show(f"note: {_SANDBOX_LIMITS}")
        return status

    def _addresses(self, cluster: HeldCluster) -> list[NodeAddress]:
        """Return the nodes for a command's variables. The application's first port is first."""
        found: list[tuple[int, NodeAddress]] = []
        for node in cluster.nodes:
            service = node["cluster"].rpartition(".")[2]
            own = [each for each in self._ports if plan_name(each.entrance.service) == service]
            names = {number: name for name, number in node["ports"].items()}
            ports = {names.get(e.entrance.port, f"p{e.entrance.port}"): e.number for e in own}
            for name, number in node["ports"].items():
                if name not in ports:
                    ports[name] = cluster.forward(node, number)
            tls = [names[each] for each in node["tls"]]
            host = "localhost" if own else LOOPBACK
            rank = self._ports.index(own[0]) if own else len(self._ports)
            found.append((rank, NodeAddress(node["cluster"], node["name"], host, ports, tls)))
        return [address for _, address in sorted(found, key=lambda each: each[0])]

    def _report(self, entrance: Entrance, number: int, seen: Captured | None) -> None:
        if seen is None:
            self._filter.left_out[LeftOut.NOT_HTTP1] += 1
        elif self._filter.keeps(seen):
            self._kept[number] = entrance, seen
            if seen.is_write and self._command is None:
                self._show(f"  recorded {_described(seen)}")


def _described(seen: Captured) -> str:
    path = _TOKEN.sub("...", seen.request.target.partition("?")[0])
    return f"{seen.request.method} {path} ({seen.answer.status or 'no response'})"


def _first_node(cluster: HeldCluster, service: str) -> HeldNode | None:
    own = (e for e in cluster.nodes if e["cluster"].rpartition(".")[2] == plan_name(service))
    return next(own, None)


def _answers(entrance: Entrance, upstream: int) -> bool:
    try:
        with closing(http.client.HTTPConnection(LOOPBACK, upstream, timeout=2)) as connection:
            connection.request("GET", "/", headers={"Host": entrance.door().host})
            return connection.getresponse().status not in STARTING
    except (OSError, ValueError, http.client.HTTPException):
        return False


def _moved(ports: Sequence[ProxyPort]) -> dict[Origin, str]:
    """Return the proxy's URL for each origin that the application may take for its own."""
    moved: dict[Origin, str] = {}
    for each in reversed(ports):
        if each.entrance.routed_host:
            moved |= {Origin(each.entrance.routed_host, port): each.url for port in (80, 443)}
        for number in set(each.entrance.published) - set(each.numbers):
            moved |= {Origin(name, number): each.url for name in ("localhost", LOOPBACK)}
    return moved
