"""Table of the requests that planc sends besides the loads and steps of a scenario.

`planc show` lists the rows that apply, and the runtime counts each request under its kind.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from enum import StrEnum

from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.final_read_properties import (
    NEED_DRAIN,
    NEED_FINAL_READS,
    NEED_FINAL_READS_OF_EACH_NODE,
    OF_REAL_TIME,
)
from planc_vocabulary.operation_verbs import OWNERS
from planc_vocabulary.phrases import plural
from planc_vocabulary.scenario_facts import Facts, Feature
from planc_vocabulary.scenario_runs import Run, has_sides, runs_for
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES


class Added(StrEnum):
    """A kind of added request. Its value is a key in `summary.json`, and a noun in reports."""

    FINAL_READ = "final read"
    PROBE_WRITE = "probe write"
    PROBE_READ = "probe read"
    DEQUEUE = "final dequeue"
    POLL = "poll"
    OWNER_LOOKUP = "owner lookup"
    DUPLICATE = "duplicate"
    RESTART_PROBE = "restart probe"
    RECOVERY_PROBE = "recovery probe"
    SIDE_PROBE = "side probe"
    BACKLOG_PROBE = "backlog probe"
    INITIAL_READ = "initial read"
    LOGIN = "login"
    RESENT = "resent request"
    DISCARDED = "discarded operation"
    READY_PROBE = "ready probe"
    STATUS_PROBE = "status probe"
    SCRAPE = "metrics scrape"


@dataclass(frozen=True, slots=True)
class Setup:
    """What the additions depend on besides the facts of a scenario."""

    verbs: frozenset[str]
    """The verbs of the operations of the plan's clients."""
    has_login: bool
    has_status: bool
    has_metrics: bool
    may_be_shared: bool
    """Whether it can run on a system that holds the data of earlier runs."""
    may_duplicate: bool
    """Whether an `appears ... per` forbids a second effect of a repeated request."""
    may_stress: bool = True


@dataclass(frozen=True, slots=True)
class Addition:
    kind: Added
    description: str
    is_possible: Callable[[Facts, Setup], bool]
    is_routine: bool = False
    """True if it only observes a node, at a rate that does not depend on the load."""


def _reads_survivors(facts: Facts) -> bool:
    return bool(facts.faults and facts.properties & (OF_REAL_TIME | SESSION_PROPERTIES))


def _reads_back(facts: Facts, setup: Setup) -> bool:
    needed = bool(facts.properties & (NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE))
    needed |= bool(facts.properties & SESSION_PROPERTIES and facts.faults & HEALED_BY_START)
    is_wanted = needed or Feature.DURABILITY in facts.features or _reads_survivors(facts)
    return is_wanted and not {"read", "txn"}.isdisjoint(setup.verbs)


def _probes(facts: Facts, setup: Setup) -> bool:
    return _reads_back(facts, setup) and {"read", "write"} <= set(setup.verbs)


ADDITIONS = (
    Addition(
        Added.FINAL_READ,
        "a read of each written key, repeated until it is answered and replicas have converged",
        _reads_back,
    ),
    Addition(
        Added.PROBE_WRITE,
        "a write of the key `planc-probe`, repeated until the cluster serves it",
        _probes,
    ),
    Addition(Added.PROBE_READ, "a read of that key after each acknowledged write", _probes),
    Addition(
        Added.DEQUEUE,
        "dequeues after the load, until each queue is empty",
        lambda f, s: (
            "dequeue" in s.verbs and bool(f.properties & NEED_DRAIN or _reads_survivors(f))
        ),
    ),
    Addition(
        Added.POLL,
        "the calls of `appears` and `agrees with`, repeated up to their deadline",
        lambda f, _: bool(f.features & {Feature.APPEARS, Feature.AGREES}),
    ),
    Addition(
        Added.DUPLICATE,
        "with `appears ... per`, some requests from before a restart are sent again",
        lambda f, s: s.may_duplicate and bool(f.faults),
    ),
    Addition(
        Added.RESTART_PROBE,
        "a few operations, reads if possible, on a restarted node that the load has not reached",
        lambda f, _: bool(f.workloads and f.faults & HEALED_BY_START),
    ),
    Addition(
        Added.RECOVERY_PROBE,
        "repeats of the operations that a fault or a stress run has left failing, and the "
        "remaining reads of the flows that a fault has stopped",
        lambda f, _: bool(f.workloads),
    ),
    Addition(
        Added.SIDE_PROBE,
        "with stress, operations on each side of a partition, and on a node that returns from one "
        "or from a pause",
        lambda f, s: s.may_stress and has_sides(f),
    ),
    Addition(
        Added.BACKLOG_PROBE,
        "a few operations after an overloaded trial of `find largest`, until they are served",
        lambda f, _: Feature.FIND_LARGEST in f.features,
    ),
    Addition(
        Added.INITIAL_READ,
        "on a running system, a read of data without a key, and dequeues of earlier runs' messages",
        lambda f, s: s.may_be_shared and bool(f.workloads),
    ),
    Addition(
        Added.LOGIN,
        "the `auth call` of each connection or of all, and another when its session is rejected",
        lambda _, s: s.has_login,
    ),
    Addition(
        Added.RESENT,
        "a request is sent again if a node redirects it or rejects its session",
        lambda _, s: bool(s.verbs),
    ),
    Addition(
        Added.DISCARDED,
        "the load of a run that is repeated, because the service kept refusing it, turned its "
        "clumps away or had kept the data of the stress run",
        lambda f, s: (
            bool(f.workloads and f.faults) or Run.STRESS in runs_for(f, stress=s.may_stress)
        ),
    ),
    Addition(
        Added.OWNER_LOOKUP,
        "if a cluster may be sharded, the requests that show which nodes own a key",
        lambda _, s: not {"read", OWNERS}.isdisjoint(s.verbs),
        is_routine=True,
    ),
    Addition(
        Added.READY_PROBE,
        "the `ready` probe of a node, while it starts or recovers",
        lambda _, s: True,
        is_routine=True,
    ),
    Addition(
        Added.STATUS_PROBE,
        "the `status` request of each node, throughout the scenario",
        lambda _, s: s.has_status,
        is_routine=True,
    ),
    Addition(
        Added.SCRAPE,
        "requests for the metrics page of each node",
        lambda _, s: s.has_metrics,
        is_routine=True,
    ),
)


def additions_for(facts: Facts, setup: Setup) -> tuple[Addition, ...]:
    """Return what planc may add to a scenario. A run sends only what its checks need."""
    return tuple(each for each in ADDITIONS if each.is_possible(facts, setup))


def describe_added(counts: Mapping[Added, int], *, routine: bool) -> str:
    """Return a line such as "12 final reads, 1 probe write"."""
    kinds = (each.kind for each in ADDITIONS if routine or not each.is_routine)
    return ", ".join(plural(n, kind) for kind in kinds if (n := counts.get(kind)))
