"""Clusters, and what a hunt may do to them: a find must be a bug, and no impossible demand."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc import model as m
from planc.errors import UsageError, suggestion
from planc.hunt.invariants import clusters_of

RELATED = (
    ("crash", "restart", "stop"),
    ("lose_unsynced",),
    ("skew", "jump", "drift"),
    ("duplicate", "reorder"),
)
"""Who must bear one fault of a row must bear the others."""
DELAYS = frozenset(
    {
        "pause",
        "partition",
        "partition_one_way",
        "isolate",
        "bridge",
        "slow",
        "drop",
        "cut",
        "slow_disk",
    }
)
"""What any network, disk and scheduler does. It takes nothing from a node: all must bear it."""
DRAWN = DELAYS | {"crash", "restart", "lose_unsynced", "skew", "duplicate", "reorder"}
ALL = "all"
"""Stands behind the name of a fault that strikes all nodes at the same time."""
DOWN = ("crash", "restart", "lose_unsynced", "stop")
"""Faults that take from a node what it has in memory."""
_BRIEFEST, _LONGEST = 0.1, 10.0
"""Seconds between which a time of the plan may be one that a fault has to outlast."""


@dataclass(frozen=True)
class Arena:
    """A cluster, and what may happen to it."""

    name: str
    nodes: tuple[str, ...]
    roles: tuple[str, ...]
    """That its nodes can be in."""
    kinds: frozenset[str]
    """Faults that its services must bear; behind some stands ALL."""
    most: int | None = None
    """Nodes that may be down at the same time, where the project says it."""
    neighbours: tuple[str, ...] = ()
    """The nodes of the scenario's other clusters."""
    times: tuple[int, ...] = (1000,)
    """Milliseconds that matter to it: of a failover, a lease, a time-out."""
    steps: tuple[str, ...] = ()
    """Fields of the status that change when another node leads."""
    params: frozenset[str] = frozenset()

    @property
    def has_leader(self) -> bool:
        return "leader" in self.roles

    @property
    def drawn(self) -> frozenset[str]:
        """Return the faults that a schedule can have here."""
        alone = len(self.nodes) + len(self.neighbours) < 2
        lacking = {"partition", "partition_one_way"} if alone else set()
        return DRAWN & (self.kinds - lacking - ({"bridge"} if len(self.nodes) < 3 else set()))

    @property
    def bearable(self) -> int:
        """How many nodes may be down at the same time.

        A minority, and of one or two nodes one; all where plans strike all at once. Only what lies
        in memory alone is lost with a node: those that are cut off or asleep do not count.
        """
        if self.most is not None:
            return self.most
        if any(each + ALL in self.kinds for each in DOWN):
            return len(self.nodes)
        return max(1, (len(self.nodes) - 1) // 2)


def arenas_of(
    plan: m.Plan, scenario: m.Scenario, seen: Mapping[str, set[str]], limits: Mapping[str, Any]
) -> Iterator[Arena]:
    """Yield the clusters of a scenario; `seen` is what `endured` says, `limits` planc.yaml."""
    clusters = clusters_of(plan, scenario)
    every = [node for each in clusters for node in each.node_names]
    names = {each.name: tuple(f"{each.name}.{node}" if every.count(node) > 1 else node
                              for node in each.node_names) for each in clusters}  # fmt: skip
    times = _times(plan, scenario, clusters)
    for cluster in clusters:
        services = list(services_of(plan, [cluster]))
        kinds = frozenset.intersection(*(bearable(seen.get(each.key, ())) for each in services))
        kinds = allowed(kinds, limits.get("faults", ()), limits.get("without", ()))
        yield Arena(
            name=cluster.name,
            nodes=names[cluster.name],
            roles=tuple(dict.fromkeys(role for each in services for role in each.role_names())),
            kinds=kinds if cluster.counted else frozenset(),
            most=limits.get("down"),
            neighbours=tuple(node for name, nodes in names.items() if name != cluster.name
                             for node in nodes),
            times=times,
            params=frozenset(name for each in services for name, _ in each.params),
        )  # fmt: skip


def services_of(plan: m.Plan, clusters: Iterable[m.Cluster]) -> Iterator[m.Service]:
    for key in dict.fromkeys(each.service.key for cluster in clusters for each in cluster.members):
        if isinstance(service := plan.declaration(key), m.Service):
            yield service


def _times(plan: m.Plan, scenario: m.Scenario, clusters: Sequence[m.Cluster]) -> tuple[int, ...]:
    """Return the times that a plan sets for its services, and that its own faults last."""
    settings = dict(each for service in services_of(plan, clusters) for each in service.params)
    settings |= dict(each for cluster in clusters for each in cluster.settings)
    lasts = [
        each.duration
        for each in m.walk_scenario(plan, scenario)
        if isinstance(each, m.FaultInjection)
    ]
    seconds = {each.value for each in (*settings.values(), *lasts)
               if isinstance(each, m.Constant) and each.type == "duration"
               and isinstance(each.value, int | float)}  # fmt: skip
    told = (int(each * 1000) for each in seconds if _BRIEFEST <= each <= _LONGEST)
    return tuple(sorted({300, 1000, *told}))


def endured(plans: Iterable[m.Plan]) -> dict[str, set[str]]:
    """Return, for each service, the faults through which plans expect something of it."""
    found: dict[str, set[str]] = defaultdict(set)
    for plan in plans:
        for scenario in plan.scenarios:
            if not _promises(scenario):
                continue
            kinds = {kind for each in m.walk_scenario(plan, scenario) if isinstance(each, m.FaultInjection)
                     for kind in _kinds(each)}  # fmt: skip
            for cluster in clusters_of(plan, scenario):
                for service in cluster.node_services:
                    found[service] |= kinds
    return found


def _kinds(trouble: m.FaultInjection) -> set[str]:
    """Return what a fault is called, and what it is called where it strikes all at once."""
    every = any(
        isinstance(each, m.Apply)
        and each.function == "all_of"
        and isinstance(each.arguments[0], m.Reference)
        for each in trouble.targets
    )
    return {trouble.name, *([trouble.name + ALL] if every else [])}


def _promises(scenario: m.Scenario) -> bool:
    """Say whether a scenario holds its services to something, and shows no known weakness."""
    parts = list(m.walk(scenario))
    if any(isinstance(each, m.Always | m.Never) for each in parts):
        return True
    if told := [each.negated for each in parts if isinstance(each, m.ExpectHistory)]:
        return not all(told)
    checks = any(isinstance(each, m.Eventually | m.ExpectPython) for each in parts)
    return checks and any(isinstance(each, m.Run) for each in parts)


def bearable(seen: Collection[str]) -> frozenset[str]:
    """Return the faults that follow from those that plans put a service through.

    One of which no plan says anything must bear a crash, and so must one that bears a power cut.
    """
    wanted = {*seen, "crash"} if not seen or "lose_unsynced" in seen else set(seen)
    alone = {kind for row in RELATED if wanted.intersection(row) for kind in row}
    return DELAYS | alone | {each for each in seen if each.endswith(ALL)}


def allowed(
    kinds: frozenset[str], only: Collection[str], without: Collection[str]
) -> frozenset[str]:
    """Return the faults that a project lets hunts use; raises UsageError for a name of none."""
    known = {kind.replace("_", " "): kind for kind in DRAWN}
    for name in (*only, *without):
        if name not in known:
            raise UsageError(
                f"planc.yaml: `hunt`: no hunt uses the fault `{name}`",
                suggestion(name, known, f"there are {', '.join(sorted(known))}"),
            )
    given = {known[each] for each in only}
    refused = {known[each] for each in without}
    if given:
        kinds = frozenset(given | {each for each in kinds if each.removesuffix(ALL) in given})
    return frozenset(each for each in kinds if each.removesuffix(ALL) not in refused)
