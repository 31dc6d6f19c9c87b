"""Table of the checks that planc makes although no line of a scenario asks for them.

A row applies if a scenario has all that it `needs`. The runtime asks with what it has observed, and
`planc show` with what the plan says. Each kind of result that no line causes belongs to a row.
"""

from dataclasses import dataclass
from enum import Flag, auto

from planc_vocabulary.result_kinds import ResultKind as Kind

OF_LOCKS = frozenset({"mutually-exclusive", "linearizable", "sequential"})
"""The properties of histories that depend on how long a lock lasts."""


class Has(Flag):
    """What a scenario can have."""

    NOTHING = 0
    NODES = auto()
    LOAD = auto()
    FLOW = auto()
    COMMAND = auto()
    FAULT = auto()
    RESTART = auto()
    """A fault or an upgrade after which a node starts again."""
    ABSENCE = auto()
    """A node that is away when the last load ends."""
    STRESS = auto()
    ERROR_LIMIT = auto()
    CHECK_OF_DATA = auto()
    RESTART_POLICY = auto()
    RELEASE = auto()

    def given(self, condition: object) -> Has:
        return self if condition else Has.NOTHING


@dataclass(frozen=True, slots=True)
class ImpliedCheck:
    name: str
    """The text of its results, if they have their own. Saved findings are recognized by it."""
    rule: str
    needs: Has
    kinds: tuple[Kind, ...]
    page: str
    can_fail: bool = True
    """False if it can only make a scenario inconclusive."""

    def applies(self, has: Has) -> bool:
        return self.needs in has


NO_EXIT = ImpliedCheck(
    "no node ends by itself",
    "each exit needs a cause in the plan",
    Has.NODES,
    (Kind.UNEXPECTED_EXIT,),
    "services.md",
)
NO_CRASH_LOOP = ImpliedCheck(
    "no node is in a crash loop",
    "a node with a restart policy keeps exiting only at its start and around faults",
    Has.RESTART_POLICY,
    (Kind.CRASH_LOOP,),
    "services.md",
)
WORKS_AGAIN = ImpliedCheck(
    "every request works again",
    "after the last fault, each operation of a load works as well as before",
    Has.LOAD | Has.FAULT,
    (Kind.NOT_SERVING,),
    "recovery.md#lasting-errors",
)
REST_SERVES = ImpliedCheck(
    "the other nodes serve",
    "a cluster with a leader serves without a minority, and any other once that is back",
    Has.LOAD | Has.ABSENCE,
    (Kind.NOT_SERVING,),
    "recovery.md#a-minority-that-stays-down",
)
NOT_STUCK = ImpliedCheck(
    "no request stays stuck",
    "errors and silence do not outlast the stress run",
    Has.STRESS,
    (Kind.NOT_SERVING,),
    "passes.md#the-stress-run",
)
NO_RACE_ERRORS = ImpliedCheck(
    "overlaps cause no errors",
    "server errors from two overlapping requests count against the limit on errors",
    Has.STRESS | Has.ERROR_LIMIT,
    (Kind.RACE_ERRORS,),
    "passes.md#the-stress-run",
)
FLOWS_FINISH = ImpliedCheck(
    "stopped flows lose nothing",
    "only a fault may stop a flow, whose remaining reads and checks then run at the end",
    Has.FLOW,
    (Kind.FLOWS_STOPPED,),
    "http.md#flows-that-stop-early",
)
COMMAND_PASSES = ImpliedCheck(
    "the test command passes",
    "it passes after the faults, and fails if planc tries it against a broken stub",
    Has.COMMAND,
    (Kind.SUITE_FAILED, Kind.SUITE_UNDECIDED, Kind.SUITE_UNUSABLE),
    "clients.md#workload",
)
WITHIN_BUDGET = ImpliedCheck(
    "no node runs away",
    "on `sim`, the nodes keep to the `budget` of planc.yaml",
    Has.NODES,
    (Kind.RUNAWAY,),
    "backends.md",
)
HEALTHY_AFTERWARDS = ImpliedCheck(
    "the release is healthy afterwards",
    "on `kubernetes`, every pod of an adopted release is ready again",
    Has.RELEASE,
    (Kind.HAND_BACK,),
    "kubernetes.md",
)
NO_SIDECAR_LOOP = ImpliedCheck(
    "no sidecar keeps exiting",
    "on `kubernetes`, a sidecar stays up outside of faults, unless the scenario is `mortal`",
    Has.RELEASE,
    (Kind.CRASH_LOOP,),
    "kubernetes.md",
)
UNDISTURBED = ImpliedCheck(
    "only the scenario changes the release",
    "on `kubernetes`, no one else replaces a pod",
    Has.RELEASE,
    (Kind.HAND_BACK,),
    "kubernetes.md",
    can_fail=False,
)
ALL_RUNS = ImpliedCheck(
    "every statement runs",
    "no block ends before its statements, and the branches do not skip all expectations",
    Has.NOTHING,
    (Kind.NOT_EXECUTED, Kind.NOTHING_EVALUATED),
    "statements.md",
    can_fail=False,
)
FAULTS_WORK = ImpliedCheck(
    "each fault has an effect",
    "it is applied, affects something, and meets a request if it comes during a load",
    Has.FAULT,
    (Kind.FAULT_NOT_APPLIED, Kind.FAULT_WITHOUT_EFFECT, Kind.FAULT_WITHOUT_LOAD),
    "faults.md",
    can_fail=False,
)
LOAD_IS_SERVED = ImpliedCheck(
    "the load is served",
    "each operation works before the first fault, and planc can read its responses",
    Has.LOAD,
    (
        *(Kind.WORKLOAD_IDLE, Kind.WORKLOAD_UNANSWERED, Kind.WORKLOAD_REJECTED),
        *(Kind.MISSING_COLUMN, Kind.KEY_NEVER_FOUND, Kind.SESSION_LOST, Kind.UNDECODABLE),
    ),
    "passes.md#each-operation-works-before-the-first-fault",
    can_fail=False,
)
LOAD_IS_ON_TIME = ImpliedCheck(
    "the load is on time",
    "planc itself keeps up with the rate",
    Has.LOAD,
    (Kind.OVERLOAD,),
    "passes.md#when-planc-was-too-slow",
    can_fail=False,
)
RESTARTED_ANSWER = ImpliedCheck(
    "restarted nodes answer",
    "each restarted or upgraded node in the path of a load answers afterwards",
    Has.LOAD | Has.RESTART,
    (Kind.NODE_NOT_ASKED,),
    "passes.md#returning-to-a-node",
    can_fail=False,
)
HAS_EVIDENCE = ImpliedCheck(
    "the checks have evidence",
    "the history has what they need, such as overlaps and data from before each fault",
    Has.CHECK_OF_DATA,
    (Kind.VACUOUS, Kind.NO_REPEAT),
    "passes.md#what-makes-a-scenario-inconclusive",
    can_fail=False,
)

IMPLIED_CHECKS = (
    NO_EXIT,
    NO_CRASH_LOOP,
    WORKS_AGAIN,
    REST_SERVES,
    NOT_STUCK,
    NO_RACE_ERRORS,
    FLOWS_FINISH,
    COMMAND_PASSES,
    WITHIN_BUDGET,
    HEALTHY_AFTERWARDS,
    NO_SIDECAR_LOOP,
    UNDISTURBED,
    ALL_RUNS,
    FAULTS_WORK,
    LOAD_IS_SERVED,
    LOAD_IS_ON_TIME,
    RESTARTED_ANSWER,
    HAS_EVIDENCE,
)


def exit_permission(service: str, *, restart: str, is_mortal: bool, in_mortal: bool) -> str:
    """Return the setting that lets the nodes of a service exit, or "" if there is none.

    `restart` is the policy that would restart the node. `in_mortal` concerns the scenario.
    """
    if restart != "no":
        return f"the service {service} says `restart {restart}`"
    if is_mortal:
        return f"the service {service} is `mortal`"
    return "the scenario says `mortal`" if in_mortal else ""
