"""Recordings of a person's or a command's requests to a stack in a test network."""

import http.client
import re
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

from planc.errors import UsageError
from planc.init.recording.command_sandbox import command_sandbox
from planc.init.recording.entry_points import ServicePort, service_ports
from planc.init.recording.exchanges import EntryPoint, Recording
from planc.init.recording.proxy_ports import ProxyPort, reserve, reserve_for_sandbox
from planc.init.recording.recorded_command import USE_THE_URL, RecordedCommand
from planc.init.recording.recording_proxy import Forwarding, RecordingProxy
from planc.init.recording.survey.responding_ports import STARTING
from planc.init.recording.traffic_filter import (
    Captured,
    LeftOut,
    Origin,
    TrafficFilter,
    exchange_of,
)
from planc.init.starting.held_stack import first_node, service_of
from planc.init.starting.stack_session import (
    NotObserved,
)
from planc.live.held_cluster import POLL, HeldCluster, Released
from planc.live.input_lines import await_enter
from planc.live.loopback_port import LOOPBACK
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.backend_support.sandbox_request import Gaps, find_gaps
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
    root: Path,
    cluster: HeldCluster,
    stack: Stack,
    upstreams: dict[ServicePort, int],
    command: str | None,
    show: Callable[[str], None],
    keep: Callable[[Recording], None],
) -> Recording:
    """Record the requests to a stack. `keep` gets them even if a person presses Ctrl-C.

    Raises UsageError and Released.
    """
    with ExitStack() as closer:
        source = None if command is None else RecordedCommand(root, command)
        gaps = Gaps() if source is None else find_gaps(root)
        if warning := gaps.warning("the command of `--record`"):
            show(f"warning: {warning}")
        is_sandboxed = source is not None and not gaps.sandbox
        listen = reserve_for_sandbox if is_sandboxed else reserve
        ports = [listen(service_port, closer) for service_port in upstreams]
        recorder = _Recorder(stack, ports, source, show, is_sandboxed=is_sandboxed)
        for warning in recorder.warnings:
            show(f"warning: {warning}")
        try:
            recorder.record(cluster, upstreams)
        except Released:
            if source is None:
                keep(recorder.recording())
            raise
    keep(recording := recorder.recording())
    return recording


def await_answers(cluster: HeldCluster, stack: Stack) -> dict[ServicePort, int]:
    """Return the ports that lead to a stack, first those that answer. Raises NotObserved."""
    upstreams = {
        service_port: cluster.forward(node, service_port.port)
        for service_port in service_ports(stack)
        if (node := first_node(cluster, service_port.service))
    }

    def is_up(service_port: ServicePort) -> bool:
        node = first_node(cluster, service_port.service)
        return node is not None and node["is_up"]

    silent, deadline = list(upstreams), time.monotonic() + _FIRST_ANSWER
    while time.monotonic() < deadline:
        # A gateway is ready long before the application behind it.
        silent = [
            service_port
            for service_port in silent
            if not _answers(service_port, upstreams[service_port])
        ]
        if len(silent) < len(upstreams):
            deadline = min(deadline, time.monotonic() + _OTHER_ANSWERS)
        if not any(map(is_up, silent)):
            break
        pause = time.monotonic() + 5 * POLL
        while time.monotonic() < pause:
            cluster.poll(POLL)
    if not any(map(is_up, upstreams)):
        exits = (text for text, _ in cluster.exits)
        raise NotObserved("; ".join(["no service with an HTTP port is running", *exits]))
    return dict(sorted(upstreams.items(), key=lambda pair: pair[0] in silent))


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
        self._filter, self._status = TrafficFilter(), 0
        self._kept: dict[int, tuple[ServicePort, Captured]] = {}

    def recording(self) -> Recording:
        """Raises UsageError if a command sent nothing."""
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
        entry_points: dict[ServicePort, EntryPoint] = {}
        for service_port, seen in kept:
            entry_points.setdefault(service_port, service_port.entry_point(seen.origin.host))
        hosts = {seen.origin: entry_points[service_port].host for service_port, seen in kept}
        exchanges = [
            exchange_of(seen, entry_points[service_port], hosts) for service_port, seen in kept
        ]
        return Recording(exchanges, notes, failure=f"{name} {ending}" if self._status else "")

    def record(self, cluster: HeldCluster, upstreams: dict[ServicePort, int]) -> None:
        forwardings = [
            Forwarding(
                each.sockets,
                upstreams[each.service_port],
                partial(self._report, each.service_port),
                each.service_port.routed_host,
            )
            for each in self._ports
        ]
        with closing(RecordingProxy(forwardings, _moved(self._ports))):
            for each in self._ports:
                service, port = each.service_port.service, each.service_port.port
                self._show(f"recording at {each.url} (port {port} of {service})")
            if self._command is None:
                prompt = (
                    "use the application there, then press Enter; without a request, planc guesses"
                )
                await_enter(cluster, partial(self._show, prompt))
            else:
                self._status = self._run(self._command, cluster)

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
            service = service_of(node)
            own = [each for each in self._ports if plan_name(each.service_port.service) == service]
            # At its first start, a service has not declared the ports that were then found.
            declared = node["ports"] or self._stack.port_names.get(service, {})
            names = {number: name for name, number in declared.items()}
            ports = {
                names.get(e.service_port.port, f"p{e.service_port.port}"): e.number for e in own
            }
            for name, number in node["ports"].items():
                if name not in ports:
                    ports[name] = cluster.forward(node, number)
            tls = [names[each] for each in node["tls"]]
            host = "localhost" if own else LOOPBACK
            rank = self._ports.index(own[0]) if own else len(self._ports)
            found.append((rank, NodeAddress(node["cluster"], node["name"], host, ports, tls)))
        return [address for _, address in sorted(found, key=lambda each: each[0])]

    def _report(self, service_port: ServicePort, number: int, seen: Captured | None) -> None:
        if seen is None:
            self._filter.left_out[LeftOut.NOT_HTTP1] += 1
        elif self._filter.keeps(seen):
            self._kept[number] = service_port, seen
            if seen.is_write and self._command is None:
                self._show(f"  recorded {_described(seen)}")


def _described(seen: Captured) -> str:
    path = _TOKEN.sub("...", seen.request.target.partition("?")[0])
    return f"{seen.request.method} {path} ({seen.answer.status or 'no response'})"


def _answers(service_port: ServicePort, upstream: int) -> bool:
    try:
        with closing(http.client.HTTPConnection(LOOPBACK, upstream, timeout=2)) as connection:
            connection.request("GET", "/", headers={"Host": service_port.entry_point().host})
            return connection.getresponse().status not in STARTING
    except OSError, ValueError, http.client.HTTPException:
        return False


def _moved(ports: Sequence[ProxyPort]) -> dict[Origin, str]:
    """Return the proxy's URL for each origin that the application may take for its own."""
    moved: dict[Origin, str] = {}
    for each in reversed(ports):
        if each.service_port.routed_host:
            moved |= {Origin(each.service_port.routed_host, port): each.url for port in (80, 443)}
        for number in set(each.service_port.published) - set(each.numbers):
            moved |= {Origin(name, number): each.url for name in ("localhost", LOOPBACK)}
    return moved
