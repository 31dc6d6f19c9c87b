"""Readiness probes, with a diagnosis for a node that never becomes ready."""

import asyncio
import contextlib
import re
import shlex
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.http.body import fields_of
from planc_runtime.engine.nodes.http_request_builder import describe_request, quoted
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.nodes.restart_state import UNPROBED_START
from planc_runtime.engine.nodes.template_rendering import number, render_template
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.engine.probes.node_commands import NodeCommands, probe_fields
from planc_runtime.engine.probes.status import StatusProbe
from planc_runtime.engine.record.claims import Evidence
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun, StartTimedOut, StepFailed
from planc_runtime.interfaces.backend import ReportsListeners, World
from planc_runtime.interfaces.external_nodes import PodNode
from planc_runtime.interfaces.images import HasImageReadiness, ImageProgress
from planc_runtime.plan.declarations.entities import Ready
from planc_runtime.plan.declarations.requests import (
    AnyPortOpen,
    Command,
    Http,
    LogLine,
    ProtocolRequest,
    Python,
    TcpOpen,
)
from planc_runtime.plan.expressions.expr import Var, describe, subexpressions, value_of
from planc_runtime.plan.functions.builtin_functions import endpoint_of, host_and_port
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.excerpts import long_excerpt
from planc_runtime.plan.values.patterns import python_pattern
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.additions import Added
from planc_vocabulary.grpc_statuses import HEALTH_CHECK
lazy from planc_host.polling import poll_async
lazy from planc_runtime.clients.error_hints import suggest_fix
lazy from planc_runtime.engine.nodes.log_tail import excerpt, first_error, read_end
lazy from planc_runtime.engine.nodes.start_report import command_of, describe_start
lazy from planc_runtime.engine.probes import grpc_probe

PAUSE = 0.02
"""Seconds between two probes of one node."""
_MIN_EXEC_PAUSE, _MAX_EXEC_PAUSE = 0.125, 1.0
"""Seconds between two commands that probe a container."""
_EXEC_SECONDS = 5.0
"""The allowance for starting a health check on a busy host."""
_FIRST_PORT_SECONDS = 5.0
_EXTENSION_PAUSE = 0.1
REJECTED_FOR = 2.0
"""The seconds of 4xx responses after which they are shown, although the node may yet get ready."""
SLOW_START = 8.0
"""The seconds after which any other result of a probe is shown. Most servers start sooner."""
_NOTICE_LINES = 3
"""The number of log lines that are shown while the wait goes on."""


class NotReady(Exception):
    """A node is not ready. The message gives the probe and its result."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.rejection = status if 400 <= status < 500 else None
        """The HTTP status, if it blames the request."""


@dataclass(slots=True)
class WaitState:
    """The last result of a readiness probe."""

    last: str = "no probe completed"
    rejection: int | None = None
    rejected_since: float | None = None
    """The time since which every probe has had a 4xx status."""


@dataclass(frozen=True, slots=True)
class Readiness:
    """Prober that decides whether a node is ready."""

    config: ScenarioConfig
    world: World
    context: EvalContext
    user_code: UserCode
    commands: NodeCommands
    extender: WaitExtender
    status_probe: StatusProbe
    report: ImageProgress | None = None
    _shown: set[str] = field(default_factory=set)
    """The services whose failing probe has been shown."""
    _first_ready: dict[tuple[str, str], ClusterNode] = field(default_factory=dict)
    """For each cluster and service, the first node that has passed its probe."""
    _not_listening: set[str] = field(default_factory=set)
    """The nodes that opened none of their optional ports."""
    _servers: set[str] = field(default_factory=set)
    """The nodes that have been seen with an open port."""

    def listens(self, node: ClusterNode) -> bool:
        """Return whether a node has an open port. Without a probe, its next start awaits one."""
        if not (isinstance(self.world, ReportsListeners) and self.world.listeners(node.machine)):
            return False
        self._servers.add(node.machine)
        return True

    def _probe_of(self, node: ClusterNode) -> Ready | None:
        if node.machine in self._not_listening:
            return node.service.ready
        return node.service.ready or _default_probe(node)

    async def wait_ready(self, node: ClusterNode) -> None:
        """Probe a node until it is ready.

        Raises CannotRun, with the last response and the end of the log, if the node exits or times
        out.
        """
        start = node.starts
        await self._wait_for_probe(node)
        node.ready_start = start

    async def _wait_for_probe(self, node: ClusterNode) -> None:
        ready = self._probe_of(node)
        if ready is None:
            if isinstance(node.node, HasImageReadiness) and node.machine not in self._not_listening:
                await node.node.wait_until_listening()
            await poll_async(
                lambda: node.machine not in self._servers or not node.running or self.listens(node),
                deadline=self.context.now() + UNPROBED_START,
                every=PAUSE,
                clock=self.context.now,
            )
            return
        if ready.after_port and isinstance(node.node, HasImageReadiness):
            await node.node.wait_until_listening(ready.after_port)
        within = number(ready.within, self.context.scope())
        waiting = WaitState()
        exit_task = asyncio.ensure_future(node.node.wait_exit())
        probe_task = asyncio.ensure_future(self._probe_until(node, ready, waiting))
        tasks: list[asyncio.Future[Any]] = [exit_task, probe_task]
        is_optional = isinstance(ready.probe, AnyPortOpen) and ready.probe.optional
        if self.config.shows_slow_waits and node.starts == 1 and not is_optional:
            tasks.append(asyncio.ensure_future(self._show_slow_start(node, ready, waiting)))
        try:
            began = self.context.now()
            done, _ = await asyncio.wait(
                {exit_task, probe_task}, timeout=within, return_when=asyncio.FIRST_COMPLETED
            )

            async def attempt() -> Evidence:
                done.update(each for each in (exit_task, probe_task) if each.done())
                return Evidence.HOLDS if done else Evidence.SLOW

            if not done and not is_optional:
                extension = await self.extender.extend(began, within, attempt, _EXTENSION_PAUSE)
                if extension is not None and probe_task in done:
                    self.extender.mention(f"the start of {node.display_name}", within, extension)
            if probe_task in done:
                probe_task.result()
                node.unready_start = 0
                self._first_ready.setdefault((node.cluster, node.service.name), node)
                return
            if exit_task in done:
                status = _describe_exit(exit_task.result())
                ended = f"node {node.display_name} ended before it was ready, with {status}"
                raised = self._fatal_exception(node)
                if raised and not command_of(node):
                    # A Python function has no arguments to get wrong, so its exception says all.
                    raise CannotRun(f"{ended}: {raised}", help=f"its log is {node.save_log()}")
                raise CannotRun(ended + (raised and f": {raised}"), help=describe_start(node))
            if is_optional:
                self._not_listening.add(node.machine)
                return
            node.unready_start = node.starts
            address = self._wrong_address(node, ready.probe)
            message = address or waiting.last
            fix = _rejection_fix(waiting.rejection) if waiting.rejection else suggest_fix(message)
            advice = (fix and f"{self._line(node)}: {fix}", *self._compare_with_sibling(node))
            error = StartTimedOut(
                f"node {node.display_name} was not ready within {within:g} s: {message}",
                help="\n".join(filter(None, (*advice, describe_start(node)))),
            )
            error.has_known_cause = bool(address) and self._has_stray_listener(node)
            raise error
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    def ready_sibling(self, node: ClusterNode) -> ClusterNode | None:
        """Return another node that has passed the same probe, which shows that the probe works."""
        first = self._first_ready.get((node.cluster, node.service.name))
        return None if first is node else first

    def _compare_with_sibling(self, node: ClusterNode) -> list[str]:
        """Point at what differs between the nodes of a service, if only some of them start."""
        if (sibling := self.ready_sibling(node)) is None or node.starts > 1:
            return []
        line = self.config.line_within(node.service.location, r"command\s")
        return [
            f"{sibling.display_name} has passed the same probe, so check how the plan starts "
            f"{node.display_name} and lets it join: its arguments, `env` and files ({line})"
        ]

    async def _show_slow_start(self, node: ClusterNode, ready: Ready, waiting: WaitState) -> None:
        """Print once for each service why it is not ready yet. A slow start may be healthy."""
        await asyncio.sleep(SLOW_START)
        if node.service.name in self._shown:
            return
        self._shown.add(node.service.name)
        within = number(ready.within, self.context.scope())
        # Any server listens nowhere at first, so its addresses matter only beside a sibling's.
        address = self._wrong_address(node, ready.probe) if self.ready_sibling(node) else ""
        lines = [
            f"waiting up to {within:g} s for {node.display_name} to be ready: "
            f"{address or waiting.last}",
            *self._compare_with_sibling(node),
        ]
        if self.ready_sibling(node) and (command := command_of(node)):
            lines.append(f"its command is: {command}")
        if first_error(log := node.save_log()):
            lines.append("its log reports errors, and ends with:")
            lines += (f"  {long_excerpt(each)}" for each in excerpt(log)[-_NOTICE_LINES:])
        self.config.announce("\n  ".join(lines))

    async def is_ready(self, node: ClusterNode) -> bool:
        """Return whether a node is running and passes its probe now, or is a completed job."""
        if node.service.job is not None:
            return node.completed
        if self.config.is_aimed and node.running and _has_stopped_listening(node):
            # Aimed incidents await many restarts, which commands without pauses would slow down.
            assert isinstance(node.node, HasImageReadiness)
            await node.node.wait_until_listening(_MAX_EXEC_PAUSE)
        if node.running and (problem := await self._probe_problem(node)):
            node.failed_probe = problem
            return False
        pod = node.node if node.external and isinstance(node.node, PodNode) else None
        node.failed_probe = await pod.obstacle() if pod and node.running else ""
        return node.running and not node.failed_probe

    async def passes_probe(self, node: ClusterNode) -> bool:
        """Return whether a running node passes its probe now, without recording the result."""
        try:
            return not await self._probe_problem(node)
        except CannotRun:
            return False

    async def _probe_problem(self, node: ClusterNode) -> str:
        """Probe a running node once, and return why it is not ready, or ""."""
        if (ready := self._probe_of(node)) is None:
            is_closed = _has_stopped_listening(node)
            return "it has no open port, although it had one before" if is_closed else ""
        start = node.starts
        try:
            async with asyncio.timeout(number(ready.within, self.context.scope())):
                await self.probe(node, ready)
        except (NotReady, TimeoutError) as error:
            return str(error) or "its probe did not complete"
        node.ready_start, node.unready_start = start, 0
        return ""

    def _line(self, node: ClusterNode) -> str:
        """Return the location of the node's service in the plan."""
        return str(self.config.line(node.service.location))

    def _fatal_exception(self, node: ClusterNode) -> str:
        """Return the exception that ended a node, with its location in user code."""
        return read_end(node.save_log(), self.config.root).exception

    def _has_stray_listener(self, node: ClusterNode) -> bool:
        """Return whether a node listens at an address that none of its ports declares.

        A server that waits for a quorum may listen nowhere yet, or only on the port for its peers.
        """
        if not isinstance(self.world, ReportsListeners):
            return False
        declared = {
            address
            for name, port in node.placement.ports.items()
            for address in (endpoint_of(node, name), f"0.0.0.0:{port}", f"[::]:{port}")
        }
        return not declared.issuperset(self.world.listeners(node.placement.name))

    def _wrong_address(self, node: ClusterNode, request: object) -> str:
        """Describe a mismatch between the probed address and the node's listening addresses."""
        world = self.world
        if not isinstance(request, Http | TcpOpen | ProtocolRequest) or not isinstance(
            world, ReportsListeners
        ):
            return ""
        wanted = endpoint_of(node, request.port)
        port = wanted.rpartition(":")[2]
        found = world.listeners(node.placement.name)
        if set(found) & {wanted, f"0.0.0.0:{port}", f"[::]:{port}"}:
            return ""
        declared = {str(each): f"`{name}`" for name, each in node.service.ports.items()}
        opened = {each.rpartition(":")[2] for each in found}
        if opened and opened <= declared.keys() - {port} and self.ready_sibling(node):
            # The probe has the right address, and the server has stopped halfway through its start.
            names = ", ".join(declared[each] for each in sorted(opened))
            return f"it has opened its port {names}, but not yet {declared.get(port, port)}"
        message = f"at {', '.join(found)}" if found else "nowhere"
        request_text = ""
        if isinstance(request, Http):
            request_text = (
                f" for {describe_request(request, self.context.scope().with_names(**node.names()))}"
            )
        return f"it listens {message}, but is probed at {wanted}{request_text}"

    async def _probe_until(self, node: ClusterNode, ready: Ready, waiting: WaitState) -> None:
        if isinstance(ready.probe, Command) and isinstance(node.node, HasImageReadiness):
            return await self._probe_container_until(node, node.node, ready, waiting)
        # Readiness can only be polled.
        while True:
            try:
                return await self.probe(node, ready)
            except NotReady as answer:
                waiting.last, waiting.rejection = str(answer), answer.rejection
                self._show_lasting_rejection(node, ready, waiting)
            if not await _switch_to_ipv6(node, ready.probe):
                await asyncio.sleep(PAUSE)

    def _show_lasting_rejection(self, node: ClusterNode, ready: Ready, waiting: WaitState) -> None:
        """Print a lasting 4xx status once. The wait goes on, because routes may be added late."""
        if waiting.rejection is None:
            waiting.rejected_since = None
            return
        if waiting.rejected_since is None:
            waiting.rejected_since = self.context.now()
        is_due = self.context.now() - waiting.rejected_since >= REJECTED_FOR
        if not is_due or node.service.name in self._shown or traits_of(self.world.name).simulated:
            return
        self._shown.add(node.service.name)
        if self.report is not None:
            within = number(ready.within, self.context.scope())
            self.report(
                f"waiting up to {within:g} s for {node.display_name} to be ready: {waiting.last}; "
                f"{self._line(node)}: {_rejection_fix(waiting.rejection)}",
                True,
            )

    async def _probe_container_until(
        self, node: ClusterNode, container: HasImageReadiness, ready: Ready, waiting: WaitState
    ) -> None:
        """Probe rarely, but as soon as a port opens.

        A command in a container costs so much CPU that probing without pauses would slow down the
        servers that are starting.
        """
        longest = min(_MAX_EXEC_PAUSE, number(ready.within, self.context.scope()) / 10)
        pause = 2 * _MIN_EXEC_PAUSE
        while True:
            opened = await container.wait_for_new_port(min(pause, longest))
            pause = _MIN_EXEC_PAUSE if opened else min(2 * pause, longest)
            try:
                return await self.probe(node, ready)
            except NotReady as answer:
                waiting.last = str(answer)

    async def probe(self, node: ClusterNode, ready: Ready) -> None:
        """Probe a node once. Raises NotReady."""
        scope = self.context.scope().with_names(**node.names())
        if not isinstance(ready.probe, LogLine):
            self.config.added[Added.READY_PROBE] += 1
        match ready.probe:
            case Http():
                await _probe_http(node, ready, ready.probe, scope)
            case ProtocolRequest():
                await _probe_grpc(node, ready, ready.probe, scope)
            case Step():
                await self._probe_call(node, ready, ready.probe)
            case TcpOpen():
                await _probe_tcp(node, ready.probe)
            case AnyPortOpen(ports=ports):
                await _probe_any_port(node, ports)
            case LogLine():
                _probe_log(node, render_template(ready.probe.pattern, scope))
            case Command():
                await self._probe_command(node, ready, ready.probe, scope)
            case Python():
                await self._python_probe(node, ready.probe.reference)
            case _:
                raise CannotRun(f"{type(ready.probe).__name__} is not a probe")

    async def _probe_call(self, node: ClusterNode, ready: Ready, call: Step) -> None:
        # The status may share the connection, so it must not belong to the host of a step.
        probe = self.status_probe.require(node, call, ready.has)
        try:
            await asyncio.create_task(probe, context=self.world.host(OBSERVER))
        except ProbeFailed as failure:
            raise NotReady(str(failure)) from None

    async def _python_probe(self, node: ClusterNode, reference: str) -> None:
        try:
            output = await self.user_code.call(reference, (node,), node.service.folder, OBSERVER)
        except StepFailed as error:
            raise NotReady(error.message) from None
        if not output:
            raise NotReady(f"{reference} returned {quoted(output)}")

    async def _probe_command(
        self, node: ClusterNode, ready: Ready, request: Command, scope: Scope
    ) -> None:
        try:
            async with asyncio.timeout(ready.timeout and ready.timeout + _EXEC_SECONDS):
                ended = await self.commands.run_command(node, request)
        except TimeoutError:
            raise NotReady("its health check did not end within its `timeout`") from None
        except StepFailed as error:
            raise CannotRun(error.message) from None
        output = quoted(ended["errors"] or ended["output"]) or "no output"
        command = render_template(request.text, scope)
        message = f'exec "{command}" ended with {ended["exit"]}: {output}'
        tests_exit = any(type(e) is Var and e.name == "exit" for e in subexpressions(ready.has))
        if ended["exit"] and not tests_exit:
            raise NotReady(message)
        if ready.has is not None:
            _require(ready.has, scope.with_names(**probe_fields(ended)), message)


def _default_probe(node: ClusterNode) -> Ready | None:
    """Return the default probe, which is the image's HEALTHCHECK or a connection to the first
    declared port.
    """
    if isinstance(node.node, HasImageReadiness) and (check := node.node.healthcheck()):
        return Ready(Command(shlex.join(check.argv)), within=check.within, timeout=check.timeout)
    if node.service.compose is not None:
        return node.service.default_ready
    ports = list(node.service.ports)
    return Ready(TcpOpen(ports[0])) if ports else None


def _has_stopped_listening(node: ClusterNode) -> bool:
    """Return whether the server in a container that has no probe is evidently not serving."""
    is_container = node.launch is not None and node.launch.container is not None
    return (
        is_container
        and isinstance(node.node, HasImageReadiness)
        and node.node.has_stopped_listening()
    )


def _rejection_fix(status: int) -> str:
    match status:
        case 401 | 403 | 407:
            fix = "give `ready` a path that needs no login"
        case 400 | 421:
            fix = "let the service accept the node's address as its host, or correct `ready`"
        case _:
            fix = "give `ready` a method and a path that the service answers with 200"
    return f"{fix}; if {status} shows that it is ready, write `has code == {status}` there"


def _describe_exit(status: int) -> str:
    return f"signal {-status}" if status < 0 else f"exit status {status}"


async def _probe_http(node: ClusterNode, ready: Ready, request: Http, scope: Scope) -> None:
    request_text = describe_request(request, scope)
    try:
        answer = await node.ask(request, scope, 1.0)
    except ProbeFailed as failure:
        raise NotReady(f"{request_text}: {failure}") from None
    names = fields_of(answer)
    message = (
        f"{request_text} answered {answer.status}, {quoted(names['text']) or 'and nothing else'}"
    )
    if ready.has is None:
        if answer.status >= 400:
            raise NotReady(message, answer.status)
        return
    _require(ready.has, scope.with_names(**names), message, answer.status)


def _require(condition: object, scope: Scope, response: str, status: int = 0) -> None:
    with contextlib.suppress(Missing):
        if value_of(condition, scope):
            return
    raise NotReady(f"{response}; wanted: {describe(condition)}", status)


async def _probe_grpc(
    node: ClusterNode, ready: Ready, request: ProtocolRequest, scope: Scope
) -> None:
    try:
        names = await grpc_probe.call_node(node, request, scope, 1.0)
    except ProbeFailed as failure:
        raise NotReady(str(failure)) from None
    message = f"{grpc_probe.describe_call(request)} answered {quoted(names.get('message'))}"
    if ready.has is None:
        if request.arguments[0] == HEALTH_CHECK and names["message"]["status"] != "SERVING":
            raise NotReady(message)
        return
    _require(ready.has, scope.with_names(**names), message)


async def _probe_tcp(node: ClusterNode, request: TcpOpen) -> None:
    if not await _connects(*host_and_port(node, request.port)):
        raise NotReady(f"no connection to {endpoint_of(node, request.port)}")


async def _probe_any_port(node: ClusterNode, ports: tuple[int, ...]) -> None:
    for port in ports:
        if await _connects(node.host, port):
            # A debugger's port opens before the server's, which is usually the first one.
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_FIRST_PORT_SECONDS):
                    while port != ports[0] and not await _connects(node.host, ports[0]):  # noqa: ASYNC110
                        await asyncio.sleep(PAUSE)
            return
    raise NotReady(
        f"no connection to port {' or '.join(map(str, ports))} of {node.host}; if it opens none, "
        f"give it a health check, or write `extend {node.cluster} {{ ready ... }}`"
    )


async def _switch_to_ipv6(node: ClusterNode, request: object) -> bool:
    """Switch to a node's IPv6 address if it listens on no other."""
    address6 = node.placement.address6
    if (
        address6 is None
        or node.host == address6
        or not isinstance(request, Http | TcpOpen | ProtocolRequest)
    ):
        return False
    host, port = host_and_port(node, request.port)
    # The order matters: a dual-stack server may start listening between the two attempts.
    if not await _connects(address6, port) or await _connects(host, port):
        return False
    node.switch_address(address6)
    return True


async def _connects(host: str, port: int) -> bool:
    try:
        async with asyncio.timeout(1.0):
            _, writer = await asyncio.open_connection(host, port)
    except OSError:
        return False
    writer.close()
    return True


def _probe_log(node: ClusterNode, pattern: str) -> None:
    try:
        text = node.log.read(node.logged_before).decode("utf-8", "replace")
        text = re.sub(r"\r\n?", "\n", text)
    except OSError:
        text = ""
    if python_pattern(pattern, multiline=True).find(text) is None:
        raise NotReady(f"no line of its log matches {pattern!r}")
