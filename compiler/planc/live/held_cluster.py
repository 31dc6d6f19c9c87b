"""The handle of a held cluster, with its addresses and the execution of statements."""

import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from queue import Empty
from typing import Any

from planc.errors import UsageError, suggestion
from planc.live.channel import Channel
from planc.live.loopback_port import LOOPBACK
from planc.live.statement_compiler import CompileError, StatementCompiler
from planc_host.atomic_files import write_atomically
from planc_host.written_files.listing import announce
from planc_runtime.remote.protocol import Message
from planc_runtime.remote.tunnel import Contact, HeldNode
from planc_vocabulary.port_selection import port_number

POLL = 0.05
_AUTHORITY = "ca.pem"
SILENCE = 120.0
"""Seconds without any message, after which a request is given up. A heartbeat comes each second."""


class Released(Exception):
    """The cluster is no longer held, because of an interrupt or the end of its session."""


class Unresponsive(UsageError):
    """The process that holds the cluster hangs, so no further request can succeed."""


class HeldCluster:
    compiler: StatementCompiler

    def __init__(self, channel: Channel, reports: Path, *, is_remote: bool) -> None:
        self._channel, self._reports, self._is_remote = channel, reports, is_remote
        self.scenario: dict[str, str] = {}
        """The fields of the message `held`, once it has arrived."""
        self.nodes: list[HeldNode] = []
        self.logs: list[tuple[str, str]] = []
        """Hosts with pieces of their logs. The user removes what it has handled."""
        self.exits: list[tuple[str, str]] = []
        """The same for exits, each with the part of the plan that allows it, if any."""
        self.warnings: list[str] = []
        """The same for doubts about a pass."""
        self.hints: list[str] = []
        """The same for what may explain a failure."""
        self._has_invariant = False
        self._last_heard = 0.0
        self.on_news: Callable[[], None] = lambda: None
        self.is_interrupted = False
        """A signal handler or another thread may set this."""
        self.has_ended = False

    def execute(self, number: int, text: str, *, is_block: bool = False) -> list[str]:
        """Run statements under a new number, and return their problems.

        The faults of a block must last until `leave`.
        """
        text = text.replace("\r\n", "\n").strip()
        try:
            compiled = self.compiler.compile(text, is_block=is_block)
        except CompileError as error:
            return [str(error)]
        request = partial(
            self._request, number=number, code=compiled.code, clusters=compiled.clusters
        )
        if compiled.checks_first:
            self.report(Contact.CERTAIN)
        if is_block:
            problems = request("enter", text=text, is_restart=compiled.is_restart)
        else:
            problems = request("execute")
            if compiled.checks:
                self.report(Contact.CERTAIN)
        self._has_invariant |= compiled.has_invariant
        if not problems:
            self.compiler.earlier[text] = None
        return problems

    def leave(self, number: int, *, is_judged: bool) -> list[str]:
        """Heal the faults of a block. If it is judged, the test must have met them."""
        if self._has_invariant:
            self.report(Contact.POSSIBLE)
        return self._request("leave", number=number, is_judged=is_judged)

    def report(self, contact: Contact) -> None:
        """Credit the open blocks with a use of the cluster that no connection shows."""
        self._channel.send("contact", contact=contact)

    def flush(self) -> list[str]:
        """Wait for all earlier output."""
        return self._request("flush")

    def check(self, numbers: Iterable[int]) -> list[str]:
        """Undo some statements, conclude `always` and `never`, and forget all variables."""
        self.compiler.earlier.clear()
        self._has_invariant = False
        return self._request("check", numbers=list(numbers))

    def revive(self) -> None:
        """Start the nodes that have exited by themselves."""
        self._request("check", numbers=[])

    def label(self, node: HeldNode) -> str:
        """Return the name by which a statement refers to a node."""
        is_unique = sum(each["name"] == node["name"] for each in self.nodes) == 1
        return node["name"] if is_unique else f"{node['cluster']}.{node['name']}"

    def on_host(self, host: str) -> HeldNode:
        return next(each for each in self.nodes if each["host"] == host)

    def find(self, name: str) -> HeldNode:
        """Return a node, or the only node of a cluster. Raises UsageError."""
        found = [e for e in self.nodes if name in (e["name"], f"{e['cluster']}.{e['name']}")]
        found = found or [each for each in self.nodes if each["cluster"] == name]
        if len(found) == 1:
            return found[0]
        labels = [self.label(each) for each in found or self.nodes]
        choice = f"write one of {', '.join(labels)}"
        if found:
            raise UsageError(f"`{name}` names {len(found)} nodes", choice)
        known = [*labels, *(each["cluster"] for each in self.nodes)]
        raise UsageError(f"there is no node `{name}`", suggestion(name, known, choice))

    def url(self, node: HeldNode, port: str | None) -> str:
        """Return the URL of a port, by default the first. Raises UsageError."""
        number = port_number(node["ports"], port)
        if number is None or not 0 < number < 2**16:
            raise UsageError(
                f"{self.label(node)} has no port" + (f" `{port}`" if port else ""),
                f"it has {', '.join(node['ports'])}" if node["ports"] else "give the port's number",
            )
        scheme = "https" if number in node["tls"] else "http"
        return f"{scheme}://{LOOPBACK}:{self.forward(node, number)}"

    def forward(self, node: HeldNode, port: int) -> int:
        """Return the port on loopback that leads to a port of a node."""
        return self._channel.forward(node["host"], port)

    def log_of(self, node: HeldNode) -> Path:
        """Return the file in which a log grows while the cluster is up."""
        return self._reports / node["log"] if self._is_remote else Path(node["private_log"])

    def write_authority(self) -> Path | None:
        """Store the certificate that verifies the `https` URLs, which may be on another host."""
        if not (certificate := self.scenario.get("authority")):
            return None
        write_atomically(path := self._reports / _AUTHORITY, certificate)
        return path

    def poll(self, timeout: float = 0.0) -> Message | None:
        """Handle the messages that have arrived, up to a reply. Raises Released."""
        with suppress(Empty):
            for _ in range(max(1, self._channel.inbox.qsize())):
                if self.is_interrupted or self.has_ended:
                    raise Released
                if (message := self._channel.inbox.get(timeout=timeout)).kind == "reply":
                    return message
                self._apply(message.kind, message.fields)
                self.on_news()
        return None

    def release(self) -> None:
        self._channel.release()

    def ask(self, kind: str, **fields: object) -> Any:
        """Return the result of a request about the tables. Raises UsageError."""
        reply = self._reply_to(kind, **fields)
        if reply.get("result") is None:
            raise UsageError("\n".join(reply["problems"]), "check that the database stays up")
        return reply["result"]

    def _request(self, kind: str, **fields: object) -> list[str]:
        return list(self._reply_to(kind, **fields)["problems"])

    def _reply_to(self, kind: str, **fields: object) -> dict[str, Any]:
        self._channel.send(kind, **fields)
        self._last_heard = time.monotonic()
        while (reply := self.poll(POLL)) is None:
            if time.monotonic() - self._last_heard > SILENCE:
                raise Unresponsive(
                    f"the process that holds the cluster has not responded for {SILENCE:g} s",
                    "check that the host is not out of memory or CPU, and run it again",
                )
        return reply.fields

    def _apply(self, kind: str, fields: dict[str, Any]) -> None:
        self._last_heard = time.monotonic()
        match kind:
            case "held":
                self.scenario = fields
            case "nodes":
                self.nodes = fields["nodes"]
                if self._is_remote:
                    for node in self.nodes:
                        self._copy_log(node, "")  # A silent node has a log too.
            case "log":
                self.logs.append((fields["host"], fields["text"]))
                if self._is_remote:
                    self._copy_log(self.on_host(fields["host"]), fields["text"])
            case "exited":
                self.exits.append((fields["text"], fields["cause"]))
            case "warning":
                self.warnings.append(fields["text"])
            case "hint":
                self.hints.append(fields["text"])
            case "released":
                self.has_ended = True

    def _copy_log(self, node: HeldNode, text: str) -> None:
        """A runner sends its files only at the end. It runs the plan's code, and is not trusted."""
        if (path := self.log_of(node).resolve()).is_relative_to(self._reports.resolve()):
            with suppress(OSError):
                path.parent.mkdir(parents=True, exist_ok=True)
                if not path.exists():
                    announce(path)
                with path.open("a", encoding="utf-8", newline="") as file:
                    file.write(text)
