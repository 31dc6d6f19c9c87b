"""The I/O steps of nodes, and the capability of a world to trace them and to stop a node at one.

A step is a call by which a node changes something outside its memory: a write to a TCP connection,
or a change to a file in its data directory. A receipt is no step, because the peer's send names it.

A world injects no fault at a step. It only holds the node there, so that the engine can apply any
ordinary fault and then release the node:

    armed = await world.arm(Trigger(Moment.BEFORE, step.pattern, step.ordinal))
    try:
        await armed.reached()
        await node.kill()
    finally:
        await armed.release()

Nodes must be instrumented before they start, so `Settings.faults` has to contain `AT_STEP`.
"""

import json
import re
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from typing import Protocol, runtime_checkable

from planc_vocabulary.io_steps import Moment, Verb

UNKNOWN_DATA = "data"
"""The label of a message in a protocol that planc does not know."""
TLS_DATA = "TLS"
"""The label of an encrypted message."""


@dataclass(frozen=True, slots=True)
class StepPattern:
    """A description of similar steps of one node: `api sends "XADD" to redis`."""

    node: str
    verb: Verb
    label: str
    """A request (`POST /orders/*`, `XADD`, `INSERT orders`), or a path in the data directory.

    `*` stands for any text without a slash, and on its own for any label. A request also matches by
    its first word, and a file by its base name.
    """
    peers: frozenset[str] = frozenset()
    """The hosts of which one must be at the other end of a message. Empty means any host."""

    def matches(self, node: str, verb: Verb, texts: Sequence[str], peer: str) -> bool:
        if node != self.node or verb is not self.verb or (self.peers and peer not in self.peers):
            return False
        expression = _expression(self.label, verb.is_message)
        return any(expression.fullmatch(text) for text in texts)

    def __str__(self) -> str:
        to = f" to {', '.join(sorted(self.peers))}" if self.peers else ""
        return f"{self.node} {self.verb} {json.dumps(self.label, ensure_ascii=False)}{to}"


@lru_cache(maxsize=1024)
def _expression(label: str, is_message: bool) -> re.Pattern[str]:
    if label == "*":
        return re.compile(".*", re.DOTALL)
    # An atomic group for each wildcard but the last keeps the matching time linear.
    first, *rest = map(re.escape, label.split("*"))
    body = first + "".join(f"(?>[^/]*?{part})" for part in rest[:-1])
    body += f"[^/]*{rest[-1]}" if rest else ""
    if is_message:
        return re.compile(f"{body}(?: .*)?", re.IGNORECASE | re.DOTALL)
    return re.compile(body if "/" in label else f"(?:.*/)?{body}", re.DOTALL)


@dataclass(frozen=True, slots=True)
class IoStep:
    """One step that a node has made, or is about to make."""

    node: str
    verb: Verb
    label: str
    """A name that is the same in every operation, because numbers and ids are replaced by `*`.

    An answer has the label of its request, and a rename that of its source. The commands of one
    write are joined: `MULTI+XADD+EXEC`. See also `UNKNOWN_DATA` and `TLS_DATA`.
    """
    peer: str
    """The host at the other end of a message: a node, or `mock-NAME` for a mock.

    It is empty for files and for clients. Answers to planc's own probes are no steps.
    """
    texts: tuple[str, ...]
    """The exact names by which a pattern can match: each command, or both paths of a rename."""
    time: float
    """The time on the world's clock."""
    marked: bool = False
    """True if the step carries the marker of its trace.

    An answer inherits the mark of its request, the end of a transaction that of its statements, and
    a sync or a rename that of the last write to the file.
    """
    ordinal: int = 1
    """Its position among the steps of its trace that match `pattern`, from 1.

    It is the `occurrence` of a trigger that is armed in place of the trace and selects this step.
    """
    marked_ordinal: int = 0
    """The same position among the marked steps, for a trigger with a marker. 0 if not marked."""

    @property
    def pattern(self) -> StepPattern:
        peers = frozenset({self.peer} if self.peer else ())
        return StepPattern(self.node, self.verb, self.label, peers)


@dataclass(frozen=True, slots=True)
class Trigger:
    """The place at which a node is to be held."""

    moment: Moment
    pattern: StepPattern
    occurrence: int = 1
    """The matching steps are counted from the arming, across restarts of the node."""
    marker: str = ""
    """If it is set, only steps that carry this text count. A plan cannot express this."""


class Unseen(StrEnum):
    """The kinds of activity whose steps are missing from a trace, or have no labels."""

    TLS = "TLS"
    """The messages of a link are steps, but without labels and marks."""
    MAPPED_FILE = "mapped file"
    """Stores to the file are invisible. Only `msync` is a step."""
    DATAGRAMS = "UDP"
    NATIVE_IO = "native I/O"
    """Calls that escape interception: `io_submit`, or on `sim` the files that C code opens."""
    PROCESS = "process"
    """A process or a whole node that planc cannot inspect."""


@dataclass(frozen=True, slots=True)
class BlindSpot:
    node: str
    kind: Unseen
    subject: str = ""
    """The peer, the file or the program, if it is known."""

    def __str__(self) -> str:
        if self.kind in (Unseen.TLS, Unseen.DATAGRAMS):
            return f"{self.kind} from {self.node} to {self.subject or 'clients'}"
        return " ".join(filter(None, (self.kind, self.subject, "of", self.node)))


@dataclass(frozen=True, slots=True)
class TracedSteps:
    steps: tuple[IoStep, ...]
    """The steps of all nodes in the order of their time."""
    blind_spots: tuple[BlindSpot, ...]
    """What could not be seen during the trace, including files that were mapped before it."""
    truncated: bool = False
    """True if there were more steps than a trace keeps."""


class StepTrace(Protocol):
    """A recording of steps. It continues across crashes, starts and restarts of nodes."""

    async def read(self) -> TracedSteps:
        """Return everything since the trace began, up to the moment of this call."""

    async def close(self) -> None:
        """Stop recording. `read` still works. A second call does nothing."""


class ArmedTrigger(Protocol):
    """A trigger that fires at most once. It must be released, whether or not it has fired."""

    async def reached(self) -> IoStep:
        """Wait, without a time limit, until the node is held at the step. It can be cancelled.

        Before a step, the call has not executed and its thread waits. The node's other threads have
        had time to finish what they were doing. After a step, the call has executed, and no later
        step of the node executes.
        """

    @property
    def seen(self) -> Mapping[StepPattern, int]:
        """The steps of the node while the trigger was armed, with their numbers. They explain a
        trigger that never fired.
        """

    @property
    def copies(self) -> Set[str]:
        """The labels of the files that the node has meanwhile renamed to the trigger's file."""

    async def release(self, *, refuse: bool = False) -> None:
        """Disarm the trigger, and let a node that is held and still alive continue.

        A held call meets the faults that are active by then, such as a reset connection or a
        failing fsync. With `refuse`, a held file call fails with ENOSPC even if it needs no space,
        and counts as an effect of the full disk. A second call does nothing.
        """


@runtime_checkable
class WatchesSteps(Protocol):
    """The capability `at_step`. Any number of traces and triggers can be active at once.

    Both methods also apply to nodes that are down or have never started, from their first
    instruction. When they return, no later step is missed.
    """

    async def trace_steps(self, marker: str = "") -> StepTrace:
        """Begin to record the steps of all nodes, and mark those that carry the text `marker`."""

    async def arm(self, trigger: Trigger) -> ArmedTrigger: ...
