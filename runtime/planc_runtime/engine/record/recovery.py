"""What the check of the recovery has seen: situations that may be exempt, and lasting outages.

Each line is a location in the plan, and each node a display name.
"""

from dataclasses import dataclass, field
from typing import Any, Literal

from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.recovery_exemptions import Checked

IS_REFUSAL = "is_refusal"
"""The entry of a verdict's data which says that a comparison run may explain its outage."""
SILENT_NODES = "silent_nodes"
"""The entry of a verdict's data with the display names of the nodes that gave no answer."""
UNRECOVERED = "unrecovered"
"""The entry of a verdict's data with the workload and the operation that do not work again."""


@dataclass(frozen=True, slots=True)
class UpstreamFault:
    kind: str
    line: str
    nodes: str
    is_unhealed: bool
    """True if the plan does not heal it, and the check does not rely on its nodes being away."""
    is_unsynced: bool
    """True if it has failed the syncs of a node that has not started since."""


@dataclass(frozen=True, slots=True)
class Upstream:
    """What has happened to some nodes, and to those that they use."""

    checked: Checked
    faults: tuple[UpstreamFault, ...]
    exited: tuple[str, ...]
    """The nodes that are down, and that no other has to replace."""


@dataclass(frozen=True, slots=True)
class AllowedOutage:
    """What the plan's `allow` lines say about some requests."""

    checked: Checked
    line: str = ""
    """The text of the `allow outage` that covers them. It is empty if there is none."""


@dataclass(frozen=True, slots=True)
class SuspectOperation:
    """An operation whose last requests do not show a recovery."""

    has_always_failed: bool
    finds_nothing: bool
    deposed: str
    """A node of its workload that has lost the lead, if none of them has it."""
    others_work: bool
    is_read_only: bool
    depends_on_state: bool
    may_block: bool
    """True if its last requests may only have waited, as for a message or a lock."""
    had_errors: bool
    """True if errors like its last ones were usual before the faults."""


@dataclass(frozen=True, slots=True)
class ProbeReply:
    """The last reply to the probes of an operation, which was no service."""

    reply_class: ReplyClass
    status: object
    is_refusal: bool
    is_throttled: bool
    may_lack_session: bool
    is_usual: bool
    """True if a comparison run has ended in the same refusal."""
    depends_on_state: bool
    upstream: Upstream | None
    """That of the workload's requests to the node. None if no fault has reached it."""
    is_untried: bool = False
    """True if the operation has never worked, and was first sent after a fault."""
    is_due_to_state: bool = False
    deposed: str = ""


@dataclass(frozen=True, slots=True)
class LaterRestart:
    """A fault that has restarted nodes while the errors of an earlier one went on."""

    restart: str
    """Its line."""
    nodes: str
    is_overdue: bool = False
    """True if the errors had outlasted the time for a recovery."""
    was_cure: bool = False
    """True if they had lasted much longer than the service needed after the restart."""


@dataclass(frozen=True, slots=True)
class Untestable:
    """A finding which by itself shows that a check could prove nothing."""

    finding: Literal[
        "fails without a fault",
        "lacks a session",
        "results expire",
        "tests fail",
        "avoided follower",
        "unasked node",
        "no load",
    ]
    names: str = ""
    line: str = ""


Situation = Upstream | AllowedOutage | SuspectOperation | ProbeReply | LaterRestart | Untestable


@dataclass(frozen=True, slots=True)
class Unchecked:
    """The recovery of something was not checked. Only an exemption lets that pass."""

    subject: str
    situation: Situation


@dataclass(frozen=True, slots=True)
class Unserved:
    """Requests that still got no service when the wait for them ended."""

    symptom: str
    """How they failed, and for how long."""
    advice: tuple[str, ...] = ()
    data: dict[str, Any] = field(default_factory=dict)
    """See `Verdict`."""
    is_after_fault: bool = True
    is_untried: bool = False
    is_unasked: bool = False
    """True if it is untried only on its node."""
    was_unreliable: bool = False
    """True if it did not work well enough before the first fault for that to be blamed."""
    may_be_declined: bool = False
    """True if it worked until the first fault, but a state or a role may explain its errors."""
    may_lack_session: bool = False
    """True if the load's clients got errors, and the probes could not log in to confirm them."""
    is_cut_short: bool = False
    """True if a restart has ended it before the time for a recovery was up."""
    is_unsent: bool = False
    """True if the last probe has not reached the service, and the load was not extended."""
    is_silent: bool = False
    host_delay: str = ""
    """How busy the host was during the wait."""
    bound: tuple[str, float] | None = None
    """The line and the seconds of a limit on `recovery` that has ended the wait."""
    is_stress_run: bool = False
    follows_stress_run: bool = False
    """True if there was no wait, because the stress run had the same outage."""


@dataclass(frozen=True, slots=True)
class Restarted:
    """The requests that a node has got after one restart, or while it ran one version."""

    node: str
    line: str
    is_new_version: bool
    is_bypassed: bool
    """True if no load can reach it, and only the other nodes of its cluster got calls."""
    has_answered: bool
    has_ended: bool
    """True if a later restart or change of version has followed."""
    served_before: bool
    problem: str
    """What went wrong when planc asked it at the end."""


def restart_event(is_new_version: bool) -> str:
    return "its change of version" if is_new_version else "its restart"
