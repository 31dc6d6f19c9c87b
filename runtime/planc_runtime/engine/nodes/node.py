"""The engine's object for one cluster node, which starts and stops it and holds its last status."""

import asyncio
import contextlib
import math
from collections.abc import Awaitable, Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple, cast

from planc_runtime.clients.http.parser import HttpResponse as HttpResponse
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.engine.nodes.node_version import NodeVersion, version_name
from planc_runtime.engine.nodes.probe_client import ProbeClient, ProbeFailed
from planc_runtime.engine.nodes.restart_state import Restarts
from planc_runtime.errors import CannotRun
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.external_nodes import ExternalNode, PodNode
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    InjectionStatus,
    indeterminate,
    installed,
    skipped,
)
from planc_runtime.interfaces.node import (
    HasPid,
    Launch,
    Node,
    NodeFiles,
    NodeLog,
    NodeState,
    Placement,
)
from planc_runtime.plan.declarations.entities import Cluster, Service
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.functions.builtin_functions import (
    endpoint_of,
    host_and_port,
    url_of,
    uses_tls,
)
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, StatusUnavailable
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.port_selection import port_number, url_scheme
lazy from planc_runtime.engine.nodes.picklable_snapshots import (
    NodeSnapshot,
    ServiceSnapshot,
    field_of_node,
)
lazy from planc_runtime.interfaces.setups import Reuse
lazy from planc_runtime.plan.values.log_text import LogText

_KILLED = -9
"""The exit status after SIGKILL."""
UNKNOWN: Any = sentinel("UNKNOWN")
"""The status of a node that has not responded since its last start."""
_RUNNING = NodeState.RUNNING
"""Polls and conditions compare with this constantly, and looking up a member of an enum is slow."""


@dataclass(frozen=True, slots=True)
class NodeListener:
    """The functions through which a node reports to the rest of the engine."""

    emit: Callable[..., None]
    before_start: Callable[[ClusterNode], None]
    """Called before each start, while the exit of the previous incarnation is still visible."""
    after_start: Callable[[ClusterNode], None]
    """Called after each start, so that spare nodes are observed from their first one."""
    unknown_reason: Callable[[ClusterNode], str | None]
    """Returns why the node's state is unknown although it should be known."""
    probe_tls: Callable[[], TlsConfig | None]
    """Returns the settings for probes of its TLS ports."""
    set_listed: Callable[[ClusterNode, bool], None]
    """Adds the node to the DNS answers for its groups, or removes it."""
    run_hook: Callable[[ClusterNode, str, bool, bool], Awaitable[Evidence]] | None = None
    """See `HookRunner.run`."""
    changed: Callable[[], None] = lambda: None
    """See `Observations.changed`."""
    reports_role: Callable[[ClusterNode, str | None], None] = lambda node, role: None
    """See `GroupNames.follow_role`."""
    restores_files: bool = False
    """See `Strategy.restores_files`."""


class NodeMoment(NamedTuple):
    """What a condition can read of a node without a request, at one time."""

    process: Node
    status: Any
    role: str | None


class _FrozenProcess:
    def __init__(self, process: Node) -> None:
        self._process, self.state, self.exit_status = process, process.state, process.exit_status

    def __getattr__(self, name: str) -> Any:
        return getattr(self._process, name)


class ClusterNode:
    """A node of a cluster. It implements `NodeView` for expressions and `FaultTarget` for
    faults.
    """

    def __init__(
        self,
        name: str,
        cluster: str,
        index: int,
        service: Service,
        node: Node,
        listener: NodeListener,
        log_path: Path,
        *,
        zone: str | None = None,
        spare: bool = False,
        label: str | None = None,
        displays_cluster: bool = False,
    ) -> None:
        self.name = name
        """It is unique only within its cluster."""
        self.cluster = cluster
        self.cluster_tag = ClusterTag(cluster, displays_cluster)
        self.display_name = self.cluster_tag.display_name(name)
        """Its name in messages and results, which is unique in the scenario."""
        self.index = index
        self.zone = zone
        self.spare = spare
        self.label = label
        """The name after `as`, which its replicas share."""
        self.service = service
        self.node = node
        self.external = isinstance(node, ExternalNode)
        """True if something other than planc starts and restarts its program."""
        self.declaration: Cluster | None = None
        self.launch: Launch | None = None
        self.last_launch: Launch | None = None
        """What its last start has run. A first start can have other arguments."""
        self._listener = listener
        self.log_path = log_path
        """The path of its log in the scenario's folder. See `save_log`."""
        self.tls_files: Any = None
        """The value of `tls` in the templates of its service."""
        self.ip6: Any = None
        """Its IPv6 address, or the reason why it has none."""
        self.host = node.placement.address
        """The address that planc connects to."""
        self.launched = asyncio.Event()
        """Set when it has been started for the first time."""
        self.usable = asyncio.Event()
        """Set when it is ready for the first time. A job is ready when it has completed."""
        self.ready_start = 0
        """The number of the latest start that planc has seen ready."""
        self.unready_start = 0
        """The number of the start that has missed its deadline, until a probe passes."""
        self.failed_probe = ""
        """The reason why it failed the probe of the latest `ready(...)`, if it did."""
        self.late_setup: Callable[[], Awaitable[None]] | None = None
        """Runs the `setup` commands of a spare node, before its first start."""
        self.copied_setups: list[Reuse] = []
        """The word of each `setup` that a copy has replaced."""
        self.setup_remarks: list[str] = []
        self.starts = 0
        self.restarts = Restarts()
        self.version = version_name(service)
        self.settings: Mapping[str, Any] = {}
        """The parameters that its cluster and its upgrades have set."""
        self.earlier_versions: list[NodeVersion] = []
        self._new_files: dict[str, str] = {}
        """The files that an upgrade has changed and the next start must write."""
        self.logged_before = 0
        """The size of its log when the current incarnation started."""
        self.killed = False
        """True if planc has stopped or killed it."""
        self.forced_stop = ""
        """What happened at its last stop, if that needed SIGKILL."""
        self.had_forced_stop = False
        self.was_flushed = False
        """True once the plan has synced its disk, and with it the files of its first start."""
        self._earlier_exit: int | None = None
        self._ends = 0
        self.held_down = False
        """True if a control prevents it from restarting."""
        self._status: Any = UNKNOWN
        self._role: str | None = None
        self.last_role: str | None = None
        """The role in its last status, which is kept while the node is down or silent."""
        self.probe_error = ""
        """The reason why the last status probe failed."""
        self.has_reported = False
        """True if it has ever reported a status."""
        self.is_status_read = False
        """True if something has read its status since the latest poll began."""
        self.store_status: Callable[[], None] | None = None
        """Writes its status to the event log, if that does not have it yet."""
        self.changes: dict[str, float] = {}
        """See `NodeView`."""
        self._reported: dict[str, Any] = {}
        self._probe_clients: dict[int, ProbeClient] = {}

    def __repr__(self) -> str:
        return self.name

    def received(self, operation: Operation) -> bool:
        """Return whether an operation was sent to this node."""
        return operation.node == self.name and operation.cluster == self.cluster

    # --- fields for expressions

    @property
    def placement(self) -> Placement:
        return self.node.placement

    @property
    def log(self) -> NodeLog:
        return self.node.log

    @cached_property
    def log_text(self) -> LogText:
        return LogText()

    @property
    def files(self) -> NodeFiles:
        return self.node.files

    def save_log(self) -> Path:
        """Bring the local copy of the log up to date if possible, and return its path."""
        with contextlib.suppress(OSError):
            self.log.save(self.log_path)
        return self.log_path

    @property
    def state(self) -> NodeState:
        return NodeState.STOPPED if self.completed else self.node.state

    @property
    def exit(self) -> int | None:
        """The status of its last exit, even if it runs again."""
        status = self.node.exit_status
        return self._earlier_exit if status is None else status

    @property
    def completed(self) -> bool:
        """True for a job that has exited with 0 by itself."""
        return self.service.job is not None and not self.killed and self.node.exit_status == 0

    @property
    def restarting(self) -> bool:
        """True if it has exited by itself, and its restart policy will start it again."""
        return not self.killed and self._has_exit_to_restart()

    def _has_exit_to_restart(self) -> bool:
        if self.state is not NodeState.CRASHED or self.held_down or self.external:
            return False
        return self.restarts.applies(self.service.restart, self.node.exit_status)

    @property
    def is_mock(self) -> bool:
        return False

    @property
    def prefers_first_port(self) -> bool:
        return self.service.compose is not None or self.service.container is not None

    @property
    def tls(self) -> tuple[str, ...]:
        return self.service.tls

    def scheme(self, port: str | None) -> str:
        # A backend may have given the port another number than the declared one.
        declared = self.service.ports
        number = port_number(declared, port) or 0
        name = next((name for name in declared if declared[name] == number), "")
        return url_scheme(name, number, uses_tls=uses_tls(self, port))

    @property
    def running(self) -> bool:
        return self.node.state is _RUNNING

    @property
    def known(self) -> bool:
        """True if it is running and has responded since it was last started or resumed."""
        return self._status is not UNKNOWN and self.node.state is _RUNNING

    @property
    def role(self) -> str | None:
        return self._role if self._role is None or self.node.state is _RUNNING else None

    @property
    def status(self) -> Any:
        if not self.known:
            self._raise_if_unresponsive("status")
            message = f"the status of {self.display_name} is not known: it is {self.state.value}"
            if not self.starts or self.completed or self.service.status is None:
                raise Missing(message)
            raise NodeDown(message, nodes=(self.display_name,))
        self.is_status_read = True
        if self.store_status is not None:
            self.store_status()
        return self._status

    def read_role(self) -> str | None:
        """Return the role for a caller that may ask again, and then needs a recent one."""
        self.is_status_read = True
        return self.role

    def field(self, name: str) -> Any:
        match name:
            case "role" if self.read_role() is None:
                self._raise_if_unresponsive("role")
            case "restarts":
                pod = self.node if self.external and isinstance(self.node, PodNode) else None
                return self.restarts.total + (pod.sidecar_restarts if pod else 0)
            case "port":
                return host_and_port(self, None)[1]
            case "endpoint":
                return endpoint_of(self, None)
            case "url":
                return url_of(self, None)
        return field_of_node(self, name)

    def _raise_if_unresponsive(self, field_name: str) -> None:
        """Raise StatusUnavailable if the node should have reported this field and did not."""
        if why := self._listener.unknown_reason(self):
            raise StatusUnavailable(
                f"the {field_name} of {self.display_name} is not known: {why}",
                responded_before=self.has_reported and not self.known,
            )

    @property
    def ip(self) -> str:
        return self.placement.address

    def address6(self) -> Any:
        return value_of(self.ip6, Scope())

    def seen(self) -> NodeSnapshot:
        """Return a snapshot for user code in a Python process."""
        return NodeSnapshot(
            self.name,
            self.cluster,
            self.index,
            self.zone,
            self.spare,
            self.placement,
            self.state,
            self.role,
            self.host,
            self.starts,
            ServiceSnapshot(self.service.name, self.service.folder),
            self.launch,
            self.known,
            self.status if self.known else None,
            self.version,
            self.restarts.total,
            self.external,
            self.node.pid if isinstance(self.node, HasPid) else None,
            exit=self.exit,
            forced_stop=self.forced_stop,
            display_name=self.display_name,
        )

    def names(self) -> dict[str, Any]:
        """Return the variables that the templates and expressions of its service can use."""
        params = self.launch.info.params if self.launch else {}
        ports = dict(self.placement.ports)
        return {"node": self, "port": ports, "param": dict(params), "tls": self.tls_files}

    # --- observation

    def learn(self, status: Any, role: str | None) -> bool:
        """Store a new status, and return whether it differs from the previous one."""
        self.probe_error, self.has_reported = "", True
        changed = self._status is UNKNOWN or status != self._status or role != self._role
        self._listener.reports_role(self, role)
        self._status, self._role, self.last_role = status, role, role
        return changed

    def moment(self) -> NodeMoment:
        return NodeMoment(cast(Node, _FrozenProcess(self.node)), self._status, self._role)

    @contextlib.contextmanager
    def as_of(self, moment: NodeMoment) -> Iterator[None]:
        """Show an earlier state, also through a `let` that holds this node. Never await inside."""
        present = NodeMoment(self.node, self._status, self._role)
        self.node, self._status, self._role = moment
        try:
            yield
        finally:
            self.node, self._status, self._role = present

    def record_changes(self, now: float) -> None:
        """Record which fields differ from the last reported status, also across restarts."""
        shown = dict(self._status) if isinstance(self._status, dict) else {}
        if self.service.roles:
            shown["role"] = self._role
        for name, value in shown.items():
            if name not in self._reported or self._reported[name] != value:
                self.changes[name] = now if self._reported else -math.inf
        self._reported |= shown

    @property
    def is_starting(self) -> bool:
        """True if it is on its way up, and no probe has shown it to be ready."""
        is_unproven = self.running and self.ready_start != self.starts
        return self.service.job is None and (is_unproven or self.restarting)

    @property
    def is_stuck_in_restart(self) -> bool:
        is_unready = self.unready_start == self.starts or bool(self.failed_probe)
        return self.running and self.starts > 1 and is_unready

    def forget(self, why: str = "") -> None:
        """Discard the observed status. `why` is the error of the last probe."""
        self._status, self._role, self.probe_error = UNKNOWN, None, why
        for probe_client in self._probe_clients.values():
            probe_client.drop()
        self._listener.changed()

    def switch_address(self, host: str) -> None:
        """Connect to another of its addresses from now on."""
        for probe_client in self._probe_clients.values():
            probe_client.drop()
        self._probe_clients.clear()
        self.host = host

    async def ask(
        self,
        request: Http,
        scope: Scope,
        timeout: float,  # noqa: ASYNC109
        *,
        repeatable: bool = True,
    ) -> HttpResponse:
        """Send an HTTP request of the plan to this node. Raises ProbeFailed or Missing."""
        client = self.shared_probe_client(request.port)
        return await client.ask(build_request(request, scope), timeout, repeatable=repeatable)

    def shared_probe_client(self, port: str | None) -> ProbeClient:
        """Return the client that all probes of a port share. Raises Missing."""
        number = self.node.placement.ports.get(port) if port else None
        if number is None:
            _, number = host_and_port(self, port)
        if number not in self._probe_clients:
            self._probe_clients[number] = self.probe_client(port)
        return self._probe_clients[number]

    def probe_client(self, port: str | None) -> ProbeClient:
        """Return a new probe client for one of its ports. Raises Missing."""
        return ProbeClient(*host_and_port(self, port), self.probe_tls(port))

    def probe_tls(self, port: str | None) -> TlsConfig | None:
        """Return the TLS settings of probes for one of its ports, if that port uses TLS."""
        return self._listener.probe_tls() if uses_tls(self, port) else None

    # --- faults

    @property
    def machine(self) -> str:
        return self.placement.name

    @property
    def hooks(self) -> Mapping[str, Any]:
        return {name.replace("-", "_"): hook for name, hook in self.service.hooks.items()}

    async def start(self) -> Evidence:
        """Start a new incarnation, whose status is unknown until it responds."""
        if (set_up := self.late_setup) is not None:
            self.late_setup = None
            await set_up()
        await self.restarts.interrupt()
        return await self.begin_incarnation()

    async def begin_incarnation(self, reason: str = "") -> Evidence:
        """Launch the program. `reason` explains an automatic restart."""
        if self.launch is None:
            raise CannotRun(f"node {self.display_name} was never prepared")
        if self.held_down:
            return skipped(f"the control no-recovery keeps {self.display_name} down")
        self._listener.before_start(self)
        self._listener.set_listed(self, True)
        self.forget()
        launch = self.launch
        # A node that exits during start-up has yet to bootstrap or join.
        if not self.starts or not (self.spare or self.usable.is_set()):
            launch = launch.first_start or launch
        # Files are written only at the first start, because the plan may have changed them since.
        if self.starts and not self._listener.restores_files:
            launch = replace(launch, files=self._new_files)
        self._new_files = {}
        if self.starts and self.state not in (NodeState.RUNNING, NodeState.PAUSED):
            with contextlib.suppress(OSError):
                self.logged_before = self.log.size()
        if self.external and self.starts and self.state not in (_RUNNING, NodeState.PAUSED):
            # Its orchestrator reports a start seconds after the program may have begun to serve.
            self._listener.emit("restarting", node=self.display_name)
        ends, self._earlier_exit = self._ends, self.exit
        self.last_launch = launch
        evidence = await self.node.start(launch)
        if self.external and self.host != self.placement.address:
            self.switch_address(self.placement.address)
        # Until now, an observer must see the previous incarnation as killed rather than crashed.
        # A triggered fault can also have killed the new one by now.
        self.killed = self._ends != ends
        if evidence.hold is not InjectionStatus.SKIPPED:
            self.starts += 1
            self.restarts.record_start(automatic=bool(reason))
            self.launched.set()
            self._listener.after_start(self)
        if reason:
            self.emit_state(f"{reason}; {evidence.proof}", automatic=True)
        else:
            self.emit_state(evidence.proof)
        return evidence

    def current_version(self) -> NodeVersion:
        assert self.launch is not None
        return NodeVersion(self.version, self.service, self.settings, self.launch)

    def switch_version(self, new: NodeVersion) -> None:
        """Make the next incarnation run another version. The node must be down."""
        old = self.current_version()
        files = new.launch.files.items()
        self._new_files |= {
            path: text for path, text in files if old.launch.files.get(path) != text
        }
        self.version, self.service = new.name, new.service
        self.settings, self.launch = new.settings, new.launch
        self.emit_version()

    def emit_version(self) -> None:
        """Report the current version. The first such event gives the version from the start."""
        self._listener.emit("version", node=self.display_name, name=self.version)

    async def stop(self) -> Evidence:
        self.forced_stop = ""
        return await self._end(self._stop_program)

    async def _stop_program(self) -> Evidence:
        evidence = await self.node.stop()
        # The status suffices for a backend on which no process can outlive the main one.
        is_graceful = self.launch is not None and self.launch.stop.signal != "SIGKILL"
        is_forced = evidence.data.get("forced", is_graceful and self.node.exit_status == _KILLED)
        if is_forced and evidence.hold is not InjectionStatus.SKIPPED:
            self.had_forced_stop = True
            self.forced_stop = (
                f"{self.display_name} did not exit in time after its stop signal, "
                f"so planc killed it ({evidence.proof})"
            )
        return evidence

    async def kill(self) -> Evidence:
        return await self._end(self.node.kill)

    async def _end(self, end: Callable[[], Awaitable[Evidence]]) -> Evidence:
        """End the incarnation. The restart policy does not undo this."""
        await self.restarts.interrupt()
        if not self.restarting:
            was_killed, self.killed = self.killed, True
            self._ends += 1
            evidence = await end()
            if evidence.hold is InjectionStatus.SKIPPED and not was_killed:
                # It may have exited by itself while the signal was on its way.
                self.killed = not self._has_exit_to_restart()
        if self.restarting:
            self._listener.before_start(self)
            self.killed = True
            evidence = installed(
                f"{self.display_name} had exited, and its automatic restart is cancelled"
            )
        self.emit_state(evidence.proof)
        return evidence

    async def call_hook(self, name: str, on: bool) -> Evidence:
        """Call a Byzantine hook of the service. The same request with DELETE switches it off."""
        hook = self.hooks[name]
        if not isinstance(hook, Http):
            raise CannotRun(f"the hook {name!r} of {self.service.name} is not an HTTP request")
        request = hook if on else Http("DELETE", hook.path, hook.port, hook.headers)
        try:
            answer = await self.ask(request, Scope(self.names()), 2.0, repeatable=False)
        except ProbeFailed as failure:
            return indeterminate(f"{self.display_name} did not answer its hook {name!r}: {failure}")
        behaviour = "misbehaves" if on else "is honest again"
        proof = f"{self.display_name} answered {answer.status} to its hook {name!r} and {behaviour}"
        return installed(proof) if answer.status < 300 else indeterminate(proof)

    async def run_hook(
        self, name: str, *, undo: bool = False, expect_outage: bool = False
    ) -> Evidence:
        assert self._listener.run_hook is not None
        return await self._listener.run_hook(self, name, undo, expect_outage)

    def emit_state(self, proof: str, **fields: Any) -> None:
        """Report that the node has started or gone down."""
        self._listener.set_listed(self, self.state in (NodeState.RUNNING, NodeState.PAUSED))
        self._listener.emit(
            "node", node=self.display_name, state=self.state.value, proof=proof, **fields
        )
        self._listener.changed()
