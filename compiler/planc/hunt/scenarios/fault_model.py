"""Inference of the faults that each cluster must tolerate, which are those that `planc hunt` may
inject.

A finding should be a bug, so a hunt starts with the faults that the services are meant to tolerate.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.errors import UsageError, suggestion
from planc.model.blocks import inlined
from planc.model.scenario_facts import suites_of
from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.faults import (
    BETWEEN_SIDES,
    CRASHES,
    DAMAGING,
    DOWN_KINDS,
    POWER_CUTS,
    kinds_of,
)
from planc_vocabulary.hunt_faults import (
    DELAY_KINDS,
    DELAYS,
    DISK_ERRORS,
    GENERATED_KINDS,
    INCIDENT_KINDS,
)
from planc_vocabulary.products import PRODUCTS
from planc_vocabulary.spellings import KINDS_BY_NAME, kind_named

RELATED_KINDS = (DOWN_KINDS - POWER_CUTS, POWER_CUTS, kinds_of("clock"), {"duplicate", "reorder"})
"""A service that must tolerate one fault of a group must tolerate the others."""
_KINDS_OF_CUT = frozenset({"cut_mid_reply", "hang_up"})
"""A cut at the right moment does the same. A silent cut is not among them even if it ends, because
a peer that only listens never learns of it."""
_IMPLIED_KINDS = _KINDS_OF_CUT | {"refuse_requests"}
"""Any server, or a proxy in front of it, may answer with an error."""
MIN_RECOVERY_SECONDS = 30.0
"""The minimum time for nodes to agree again. A plan's own bound only suits its own faults."""
_USUAL_GRACE = 10.0
_MIN_TIME_SCALE, _MAX_TIME_SCALE = 0.1, 10.0
"""The range in seconds in which a plan's duration may be a timeout that faults must exceed."""


@dataclass(frozen=True)
class FaultKinds:
    """A set of fault kinds, and the subset that may hit all nodes of a cluster at once."""

    kinds: frozenset[str] = frozenset()
    cluster_wide: frozenset[str] = frozenset()

    def __or__(self, other: FaultKinds) -> FaultKinds:
        return FaultKinds(self.kinds | other.kinds, self.cluster_wide | other.cluster_wide)

    def __and__(self, other: FaultKinds) -> FaultKinds:
        return FaultKinds(self.kinds & other.kinds, self.cluster_wide & other.cluster_wide)


@dataclass(frozen=True)
class FaultModel:
    """A cluster and the faults that it must tolerate."""

    cluster: str
    nodes: tuple[str, ...]
    roles: tuple[str, ...]
    tolerated: FaultKinds
    configured_max_down: int | None = None
    """The value of `hunt.down` in planc.yaml, or else of `with N down`."""
    neighbours: tuple[str, ...] = ()
    """The nodes of the scenario's other clusters."""
    time_scales: tuple[int, ...] = (1000,)
    """Characteristic times in milliseconds, such as those of a failover, a lease or a timeout."""
    epoch_fields: tuple[str, ...] = ()
    """Status fields that change when another node becomes the leader."""
    params: frozenset[str] = frozenset()
    in_stack: bool = False
    """Whether the cluster is a service of a stack, which has its own kind of schedule."""
    dependencies: tuple[str, ...] = ()
    """The clusters of the stack that it connects to."""
    origin: str = "a guess from the plans; declare them with `tolerates`"
    unclaimed: frozenset[str] = frozenset()
    """The faults to try after the tolerated ones. There are none unless those are a guess."""
    unclaimed_at_points: frozenset[str] = frozenset()
    """The same for the faults that only the points stage injects."""
    unclaimed_in_incidents: frozenset[str] = frozenset()
    """The same for those that only the incidents of the opening have."""
    recovery_seconds: float = MIN_RECOVERY_SECONDS
    """The time in which a node must be ready again."""
    stop_seconds: float = _USUAL_GRACE
    """The time that a node may take to stop."""
    is_called: bool = False
    """Whether the scenario's workloads call it."""
    call_timeout: float = 0.0
    """The longest timeout in seconds that those workloads or their clients state."""
    may_listen: bool = True
    """False for a worker without ports, on which others depend only for the order of starts."""
    may_serve_http: bool = True
    """False for a database or a broker whose protocol planc knows."""
    movable_names: tuple[tuple[str, int], ...] = ()
    """The aliases that stay on a node, each with the index of that node."""
    is_stock: bool = False
    """Whether it is a third party's server, whose own bugs the project cannot fix."""
    display_names: tuple[str, ...] = ()
    """The names of `nodes` in the results of a scenario that has several clusters."""
    has_restart_policy: bool = False
    """Whether its nodes are started again when they exit."""
    declared_at: tuple[str, ...] = ()
    """The locations of its services, unless a bundled library or a Compose file declares them."""

    def tolerates_line(self, added: Collection[str], down: int = 0) -> str:
        """Return the `tolerates` that keeps this model, and adds faults and nodes that may be down.

        The line replaces what was inferred, so it must repeat all of that.
        """
        kinds = self.tolerated.kinds.union(added)
        if kinds & DISK_ERRORS and not kinds & POWER_CUTS:
            # A trial with a disk error ends with a crash.
            kinds |= {"crash"}
        has_delays = kinds >= DELAY_KINDS
        rest = kinds - DELAY_KINDS if has_delays else kinds
        names = [DELAYS] * has_delays + [e for e, kind in KINDS_BY_NAME.items() if kind in rest]
        down = max(down, self.max_down)
        limit = "" if down == self._minority else f" with {down} down"
        return f"tolerates {', '.join(names)}{limit}"

    def spelling_of(self, recorded: str) -> str | None:
        """Return the entry of `nodes` for a name in a run's results, if the node is one of them."""
        if recorded in self.nodes:
            return recorded
        # The lengths differ only in a variant of a scenario's only cluster.
        return dict(zip(self.display_names, self.nodes, strict=False)).get(recorded)

    def with_kind(self, kind: str, *, alone: bool = False) -> FaultModel:
        """Return the model for a trial with an unclaimed fault. A power cut may hit all nodes."""
        if kind not in self.unclaimed:
            return self
        added = FaultKinds(frozenset({kind}), frozenset({kind}) & POWER_CUTS)
        return replace(self, tolerated=added if alone else self.tolerated | added)

    def without_kinds(self, kinds: Collection[str]) -> FaultModel:
        remaining = self.tolerated.kinds.difference(kinds)
        return replace(self, tolerated=replace(self.tolerated, kinds=remaining))

    @property
    def has_leader(self) -> bool:
        return "leader" in self.roles

    @property
    def usable_kinds(self) -> frozenset[str]:
        """The faults that a generated schedule may contain."""
        kinds = GENERATED_KINDS & self.tolerated.kinds
        if len(self.nodes) + len(self.neighbours) < 2:
            kinds -= BETWEEN_SIDES
        return kinds - {"bridge"} if len(self.nodes) < 3 else kinds

    @property
    def max_down(self) -> int:
        """The number of nodes that may be down at the same time.

        The default is a minority, but at least one node. It is the whole cluster if a plan takes
        all nodes down at once. Partitioned and paused nodes keep their memory and do not count.
        """
        if self.configured_max_down is not None:
            return self.configured_max_down
        if self.tolerated.cluster_wide.intersection(DOWN_KINDS):
            return len(self.nodes)
        return self._minority

    @property
    def _minority(self) -> int:
        return max(1, (len(self.nodes) - 1) // 2)


def build_fault_models(
    plan: m.Plan,
    scenario: m.Scenario,
    tested: Mapping[str, FaultKinds],
    config: Mapping[str, Any],
    *,
    allows_crash: bool,
) -> Iterator[FaultModel]:
    """Yield a fault model for each cluster of a scenario.

    `tested` is the result of `collect_tested_faults`, and `config` is `hunt` of planc.yaml.
    """
    everything = clusters_of(plan, scenario)
    all_nodes = [*cluster.node_names for cluster in everything]
    clusters = [cluster for cluster in everything if not _is_job(plan, cluster)]
    in_stack = is_stack(everything)
    nodes = {
        cluster.name: tuple(
            f"{cluster.name}.{node}" if all_nodes.count(node) > 1 else node
            for node in cluster.node_names
        )
        for cluster in clusters
    }
    time_scales = _time_scales(plan, scenario, clusters)
    workloads = list(workloads_of(plan, scenario))
    for cluster in clusters:
        callers = [each for each in workloads if each.cluster.key == cluster.key]
        is_called = bool(callers) or any(
            e.cluster.name == cluster.name for e in suites_of(plan, scenario)
        )
        services = list(services_of(plan, [cluster]))
        tolerated, *others = (
            _tolerated_by(e, tested, cluster, in_stack, allows_crash) for e in services
        )
        for other in others:
            tolerated &= other
        tolerated = _apply_config(tolerated, _kinds(config, "faults"), _kinds(config, "without"))
        declared = [each.tolerates for each in services if each.tolerates]
        limits = [_with_spares(each.down, cluster) for each in declared if each.down is not None]
        down = config.get("down")
        tag = ClusterTag(cluster.name, is_displayed=True)
        model = FaultModel(
            cluster=cluster.name,
            nodes=nodes[cluster.name],
            display_names=tuple(map(tag.display_name, cluster.node_names)),
            roles=tuple(dict.fromkeys(role for each in services for role in each.role_names())),
            tolerated=tolerated if cluster.counted else FaultKinds(),
            configured_max_down=min(limits, default=None) if down is None else down,
            neighbours=tuple(
                node for name in nodes if name != cluster.name for node in nodes[name]
            ),
            time_scales=time_scales,
            params=frozenset(name for each in services for name, _ in each.params),
            in_stack=in_stack,
            dependencies=tuple(dict.fromkeys(_dependencies(plan, cluster))),
            recovery_seconds=max(
                [MIN_RECOVERY_SECONDS, *(_known(e.ready.within) for e in services if e.ready)]
            ),
            stop_seconds=max(
                _known(e.stop.kill_after if e.stop else None) or _USUAL_GRACE for e in services
            ),
            is_called=is_called,
            call_timeout=max((_timeout(plan, each) for each in callers), default=0.0),
            may_listen=any(e.ports or e.image or e.compose for e in services),
            may_serve_http=not all(map(_is_known_product, services)),
            movable_names=tuple(
                (each.name, cluster.node_names.index(each.to))
                for each in cluster.node_aliases
                if not each.is_role and each.to in cluster.node_names
            ),
            is_stock=not (is_called or cluster.depends) and all(map(_is_ready_made, services)),
            has_restart_policy=any(e.restart and e.restart.when != "no" for e in services),
            declared_at=tuple(
                f"{each.span.path}:{each.span.line}"
                for each in services
                if each.compose is None and each.folder != BUNDLED_FOLDER
            ),
        )
        if not cluster.counted:
            yield replace(model, origin="its size is not known at compile time")
        elif config.get("faults"):
            yield replace(model, origin="`hunt.faults` in planc.yaml")
        elif declared:
            yield replace(model, origin="declared")
        else:
            yield _with_inferred_faults(model, _kinds(config, "without"))


def _with_inferred_faults(model: FaultModel, without: Collection[str]) -> FaultModel:
    """Complete a model that nothing declares with its implied and its unclaimed faults."""
    excluded = set(without)
    if "crash" in excluded or not model.max_down:
        excluded.add("crash_child")
    if "cut" in excluded:
        excluded |= {"cut_silently", *_KINDS_OF_CUT}
    if len(model.nodes) < 3:
        excluded |= DAMAGING
    if not model.movable_names:
        excluded.add("move_name")
    tolerated = model.tolerated | FaultKinds(_IMPLIED_KINDS - excluded)
    return replace(
        model,
        tolerated=tolerated,
        unclaimed=_unclaimed(model, without),
        unclaimed_at_points=DISK_ERRORS - excluded,
        unclaimed_in_incidents=INCIDENT_KINDS - excluded - tolerated.kinds,
    )


def _timeout(plan: m.Plan, workload: m.Workload) -> float:
    match workload.timeout, plan.declaration(workload.client.key):
        case m.Constant(value=int() | float() as seconds), _:
            return seconds
        case _, m.Client(timeout=timeout):
            return _known(timeout)
    return 0.0


def _known(seconds: float | m.Expression | None) -> float:
    """Return 0 for a time that is not set, or that only a run can compute."""
    return seconds if isinstance(seconds, int | float) else 0.0


def _is_ready_made(service: m.Service) -> bool:
    """Return whether a service is a bundled one, or an image that the project does not build."""
    if service.image is not None:
        return service.image.context is None
    if service.compose is not None:
        return not any(each.key == "build" for each in service.compose.settings)
    return service.folder == BUNDLED_FOLDER


def _is_known_product(service: m.Service) -> bool:
    if service.image is None or not isinstance(service.image.name, m.Constant):
        return service.folder == BUNDLED_FOLDER
    image = str(service.image.name.value).rpartition("/")[2].partition(":")[0]
    return service.folder == BUNDLED_FOLDER or any(image in each.images for each in PRODUCTS)


def _tolerated_by(
    service: m.Service,
    tested: Mapping[str, FaultKinds],
    cluster: m.Cluster,
    in_stack: bool,
    allows_crash: bool,
) -> FaultKinds:
    if declared := service.tolerates:
        kinds = frozenset(declared.kinds)
        all_may_be_down = _with_spares(declared.down or 0, cluster) >= len(cluster.node_names)
        return FaultKinds(kinds, kinds.intersection(DOWN_KINDS if all_may_be_down else ()))
    inferred = infer_tolerated(tested.get(service.key, FaultKinds()), allows_crash=allows_crash)
    # Every deployment restarts a service.
    return inferred | FaultKinds(frozenset({"restart"})) if in_stack else inferred


def _with_spares(down: int, cluster: m.Cluster) -> int:
    """If all regular nodes may be down, so may the spare ones."""
    counts = (constant_folding.number_of(each.count) for each in cluster.members if each.spare)
    size = len(cluster.node_names)
    return max(down, size) if down and down >= size - sum(filter(None, counts)) else down


def _unclaimed(model: FaultModel, without: Collection[str]) -> frozenset[str]:
    kinds = {*CRASHES, "skew"} - model.tolerated.kinds
    if model.configured_max_down is None and model.max_down < len(model.nodes):
        kinds |= POWER_CUTS
    if "crash" in without or not model.max_down:
        kinds -= CRASHES
    return frozenset(kinds.difference(without))


def is_stack(clusters: Sequence[m.Cluster]) -> bool:
    """Return whether clusters are services that depend on each other."""
    return any(cluster.depends or cluster.stack for cluster in clusters)


def _is_job(plan: m.Plan, cluster: m.Cluster) -> bool:
    return all(service.job for service in services_of(plan, [cluster]))


def _dependencies(plan: m.Plan, cluster: m.Cluster) -> Iterator[str]:
    """Yield the clusters that one depends on. A job is replaced by its own dependencies."""
    for dependency in cluster.depends:
        if isinstance(other := plan.find(dependency.cluster.key), m.Cluster):
            yield from _dependencies(plan, other) if _is_job(plan, other) else (other.name,)


def clusters_of(plan: m.Plan, scenario: m.Scenario) -> list[m.Cluster]:
    shared = [plan.declaration(key) for key in scenario.clusters]
    return [*(each for each in shared if isinstance(each, m.Cluster)), *scenario.own_clusters]


def services_of(plan: m.Plan, clusters: Iterable[m.Cluster]) -> Iterator[m.Service]:
    for key in dict.fromkeys(each.service.key for cluster in clusters for each in cluster.members):
        if isinstance(service := plan.declaration(key), m.Service):
            yield service


def workloads_of(plan: m.Plan, scenario: m.Scenario) -> Iterator[m.Workload]:
    for run in m.walk_scenario(plan, scenario):
        if not isinstance(run, m.Run):
            continue
        for reference in run.workloads:
            if isinstance(workload := plan.declaration(reference.key), m.Workload):
                yield workload


def faults_of(plan: m.Plan, scenario: m.Scenario) -> list[m.FaultInjection]:
    """Return the faults of a scenario, including those in the fault declarations that it uses."""
    return [each for each in m.walk_scenario(plan, scenario) if isinstance(each, m.FaultInjection)]


def collect_tested_faults(plans: Iterable[m.Plan]) -> dict[str, FaultKinds]:
    """Return, by service key, the faults under which plans expect the service to be correct."""
    tested: dict[str, FaultKinds] = defaultdict(FaultKinds)
    for plan in plans:
        for scenario in (
            e for e in plan.scenarios if _expects_correctness(plan, e) or suites_of(plan, e)
        ):
            # To tolerate a fault on one port says nothing about the same fault on all ports.
            faults = [each for each in faults_of(plan, scenario) if each.port is None]
            kinds = FaultKinds(
                frozenset(fault.name for fault in faults),
                frozenset(fault.name for fault in faults if _is_cluster_wide(fault)),
            )
            for cluster in clusters_of(plan, scenario):
                for service in cluster.node_services:
                    tested[service] |= kinds
    return tested


def infer_tolerated(tested: FaultKinds, *, allows_crash: bool = False) -> FaultKinds:
    """Return the faults that a service must tolerate, given those that plans test it with.

    Any process can be killed, so it must also tolerate a crash, unless the plan has `allow crash`.
    A power cut includes a crash.
    """
    kinds = tested.kinds
    if not allows_crash or kinds & POWER_CUTS:
        kinds |= {"crash"}
    if "upgrade" in kinds:
        kinds |= {"restart"}
    related = {*group for group in RELATED_KINDS if kinds.intersection(group)}
    # To tolerate damage to one file says nothing about the others.
    incidents = (kinds & INCIDENT_KINDS) - DAMAGING
    return FaultKinds(DELAY_KINDS | related | incidents, tested.cluster_wide)


def _kinds(config: Mapping[str, Any], setting: str) -> frozenset[str]:
    """Return the kinds in `hunt.faults` or `hunt.without`. Raise UsageError for an unknown name."""
    found = set()
    for name in config.get(setting, ()):
        if (kind := kind_named(name)) is None:
            supported = f"the supported faults are {', '.join(sorted(KINDS_BY_NAME))}"
            raise UsageError(
                f"planc.yaml: `hunt`: a hunt cannot inject the fault `{name}`",
                suggestion(name, KINDS_BY_NAME, supported),
            )
        found.add(kind)
    return frozenset(found)


def _apply_config(
    tolerated: FaultKinds, only: frozenset[str], without: frozenset[str]
) -> FaultKinds:
    """Apply the kinds of `hunt.faults` and `hunt.without`."""
    if only:
        tolerated = FaultKinds(only, tolerated.cluster_wide & only)
    return FaultKinds(tolerated.kinds - without, tolerated.cluster_wide - without)


def _time_scales(
    plan: m.Plan, scenario: m.Scenario, clusters: Sequence[m.Cluster]
) -> tuple[int, ...]:
    """Return the durations among the service parameters and the scenario's own faults."""
    settings = dict(each for service in services_of(plan, clusters) for each in service.params)
    settings |= dict(each for cluster in clusters for each in cluster.settings)
    seconds = {
        each.value
        for each in (*settings.values(), *(fault.duration for fault in faults_of(plan, scenario)))
        if isinstance(each, m.Constant)
        and each.type == "duration"
        and isinstance(each.value, int | float)
    }
    scales = (int(each * 1000) for each in seconds if _MIN_TIME_SCALE <= each <= _MAX_TIME_SCALE)
    return tuple(sorted({300, 1000, *scales}))


def _is_cluster_wide(fault: m.FaultInjection) -> bool:
    return any(
        isinstance(target, m.Apply)
        and target.function == "all_of"
        and isinstance(target.arguments[0], m.Reference)
        for target in fault.targets
    )


def _expects_correctness(plan: m.Plan, scenario: m.Scenario) -> bool:
    """Return whether a scenario checks its services, instead of showing a known weakness."""
    parts = list(m.walk(tuple(inlined(scenario.body, plan.find))))
    if any(isinstance(each, m.Always | m.Never | m.CrossServiceCheck) for each in parts):
        return True
    if negated := [each.negated for each in parts if isinstance(each, m.ExpectHistory)]:
        return not all(negated)
    has_checks = any(isinstance(each, m.Eventually | m.ExpectPython) for each in parts)
    return has_checks and any(isinstance(each, m.Run) for each in parts)
