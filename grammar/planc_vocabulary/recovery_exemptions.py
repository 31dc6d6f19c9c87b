"""Table of the cases in which planc does not require that a service works again after its faults.

The runtime prints each exemption that applies, `planc diff` reports an edit that introduces one,
and `planc show` and `planc explain` list them. None knows one that is not a row here.
"""

from dataclasses import dataclass
from enum import Enum, StrEnum, auto

from planc_vocabulary.faults import DAMAGING, FAULTS, FREEZING, HEALED_BY_START
from planc_vocabulary.implied_checks import Has


class Checked(Enum):
    """What must work again."""

    LOAD = auto()
    """The requests of a workload with a client."""
    EXTENDED_LOAD = auto()
    """The same if the load runs on until it works, as in a hunt, which chooses its own faults."""
    FLOW = auto()
    """The work of the flows that a fault has stopped."""
    COMMAND = auto()
    """A test command."""


class Scope(StrEnum):
    """What an exemption covers. A node's callers are those that depend on it, also indirectly."""

    CALLERS = "that node and its callers"
    NAMED = "the workloads and operations that the line covers"
    FAULT = "that fault"
    OPERATION = "that operation"
    TEST = "that test"


@dataclass(frozen=True, slots=True, eq=False)
class Exemption:
    name: str
    """Its name in `planc show` and `planc explain`."""
    condition: str
    """When it applies, as `planc explain` says it."""
    reason: str
    """The end of its remark. `{line}` and `{node}` stand for its cause."""
    scope: Scope
    covers: frozenset[Checked]
    faults: frozenset[str] = frozenset()
    """The kinds of faults that can cause it."""
    concerns: Has = Has.FAULT
    """What the service would have to recover from. One of these is enough."""


REMOVING = HEALED_BY_START | FREEZING | {"isolate"}
"""The faults that take a node out of its cluster, and leave the others as they are."""
_PLANNED = frozenset({Checked.LOAD})
_LOADS = _PLANNED | {Checked.EXTENDED_LOAD}

NEVER_HEALED = Exemption(
    "never healed",
    "A fault lasts `for good`. A cluster with a leader must still serve if the fault removes only "
    "a minority.",
    "{line} is not healed by the plan",
    Scope.CALLERS,
    _PLANNED,
    HEALED_BY_START | {kind for kind, e in FAULTS.items() if e.lasts},
)
DAMAGED_FILES = Exemption(
    "damaged files",
    "`flip bits`, `truncate` or `delete` damages the files of a node.",
    "{line} damages the files of {node}",
    Scope.CALLERS,
    frozenset(Checked),
    DAMAGING,
)
SYNC_IN_DOUBT = Exemption(
    "sync in doubt",
    "No restart follows a `fail fsync`, so a node cannot know what its disk has kept.",
    "{node} was not restarted after {line} failed its syncs",
    Scope.CALLERS,
    _PLANNED | {Checked.FLOW},
    frozenset({"fail_fsync"}),
)
EXITED = Exemption(
    "exited node",
    "A node has exited, which fails the scenario unless the plan allows it.",
    "{node} has exited",
    Scope.CALLERS,
    _LOADS | {Checked.FLOW},
)
ALLOWED = Exemption(
    "allowed outage",
    "The scenario says `allow outage`.",
    "the scenario says `{line}`",
    Scope.NAMED,
    _LOADS,
    concerns=Has.FAULT | Has.STRESS,
)
RESTARTED = Exemption(
    "later restart",
    "A later fault restarts a node while the errors last. Outside a hunt, a load is inconclusive "
    "if they lasted much longer than its last recovery took. After 60 s of errors, it fails.",
    "it still failed when {line} restarted {node}",
    Scope.FAULT,
    _LOADS | {Checked.COMMAND},
    HEALED_BY_START,
)
NEVER_WORKED = Exemption(
    "never worked",
    "An operation never worked, or the declared load breaks it without a fault. If it never works "
    "after the faults either, the scenario is inconclusive, unless a measure demands its errors.",
    "it never worked, or it also fails without a fault",
    Scope.OPERATION,
    _LOADS,
    concerns=Has.FAULT | Has.STRESS,
)
USED_UP = Exemption(
    "used up",
    "A comparison run without faults ends in the same refusal.",
    "the load ends in the same refusal without a fault, as with a quota that is used up",
    Scope.OPERATION,
    _LOADS,
    concerns=Has.FAULT | Has.STRESS,
)
THROTTLED = Exemption(
    "throttled",
    "Without a fault, a stress run ends in 429.",
    "a limiter may punish the clumps of the stress run",
    Scope.OPERATION,
    _LOADS,
    concerns=Has.STRESS,
)
DEPENDS_ON_STATE = Exemption(
    "depends on state",
    "An operation such as `cas` or `dequeue` is refused or blocks while another operation works. "
    "If it mostly succeeded before the faults, it must be served again. Otherwise a pass needs one "
    "served request, unless it only waits and nothing has given it work.",
    "it may block or be refused in a healthy service",
    Scope.OPERATION,
    _LOADS,
    concerns=Has.FAULT | Has.STRESS,
)
FINDS_NOTHING = Exemption(
    "finds nothing",
    "An operation ends with only 404, and has arguments or also got 404 before the faults. A "
    "change that mostly succeeded before them must succeed again. An earlier 404 does not count if "
    "its key was also found, and no other operation changes data.",
    "it now finds nothing, which shows a loss only to a check of the data",
    Scope.OPERATION,
    _LOADS,
)
FOLLOWER = Exemption(
    "former leader",
    "None of a workload's `nodes` leads any more, or a node has a role in which none has served.",
    "{node} is no leader, and may refuse requests",
    Scope.OPERATION,
    _LOADS,
)
NO_LOAD = Exemption(
    "no load",
    "A scenario without a load ends with the heal of a fault. planc repeats no `call`, so only a "
    "request or a check of the plan can show a recovery.",
    "no load, call or check follows {line}",
    Scope.FAULT,
    frozenset(),
)
NO_SESSION = Exemption(
    "no session",
    "planc resumes a flow that a fault has interrupted, and gets 401 or 403 without its cookies.",
    "planc lacks the session of the load's client",
    Scope.OPERATION,
    frozenset({Checked.FLOW}),
)
RESULTS_EXPIRE = Exemption(
    "results expire",
    "The results of a flow expire, or are handed out once, also without a fault.",
    "its results do not last, so planc cannot tell whether interrupted flows lost accepted work",
    Scope.OPERATION,
    frozenset({Checked.FLOW}),
)
FAILS_WITHOUT_FAULT = Exemption(
    "fails without a fault",
    "In a hunt, a test fails before the first fault.",
    "these tests fail without a fault: {node}",
    Scope.TEST,
    frozenset({Checked.COMMAND}),
    concerns=Has.COMMAND,
)

EXEMPTIONS = (
    NEVER_HEALED,
    DAMAGED_FILES,
    SYNC_IN_DOUBT,
    EXITED,
    ALLOWED,
    RESTARTED,
    NEVER_WORKED,
    USED_UP,
    THROTTLED,
    DEPENDS_ON_STATE,
    FINDS_NOTHING,
    FOLLOWER,
    NO_LOAD,
    NO_SESSION,
    RESULTS_EXPIRE,
    FAILS_WITHOUT_FAULT,
)
