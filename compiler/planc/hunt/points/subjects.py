"""The operations, loads and starts whose failure points a hunt explores."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from planc.hunt.incidents.opening import distinct_loads
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.sent_operations import SentOperation
from planc_runtime.results.failure_points import restart_kind
from planc_vocabulary.hunt_faults import POINT_KINDS
from planc_vocabulary.operation_verbs import READING_VERBS

_NEED_DATA = frozenset({"cas", "delete", "remove", "dequeue", "pop", "release", "renew"})


@dataclass(frozen=True)
class PointSubject:
    name: str
    base: BaseScenario
    operation: SentOperation
    warm_up: SentOperation
    """It is sent first. It opens connections and files, and leaves something to lose."""
    faults: tuple[tuple[str, tuple[str, ...]], ...]
    """The kinds of faults for each node."""
    recovering: str = ""
    """The node whose recovery after the operation is explored, instead of the operation."""
    is_first_start: bool = False
    """Whether the first start of all nodes is explored instead."""
    is_load: bool = False
    """Whether the plan's whole load, a stop and the start after it are explored instead."""

    def restart_of(self, node: str) -> str:
        """Return the kind of fault with which a node is restarted, or ""."""
        return restart_kind(dict(self.faults)[node])

    def unclaimed_at(self, node: str) -> list[str]:
        """Return the kinds of a node's faults that no plan claims to tolerate."""
        tolerated = self.model_of(node).tolerated.kinds
        return [each for each in dict(self.faults)[node] if each not in tolerated]

    @property
    def has_unclaimed_restart(self) -> bool:
        return any(self.restart_of(each) in self.unclaimed_at(each) for each in self.restarted)

    @property
    def stock(self) -> list[str]:
        """The nodes of stock servers. Without a service of the project, they are what it tests."""
        models = self.base.fault_models
        has_own = not all(each.is_stock for each in models)
        return [*each.nodes for each in models if each.is_stock and has_own]

    @property
    def restarted(self) -> list[str]:
        """The nodes that are restarted to make their data old."""
        if self.recovering:
            return [self.recovering]
        nodes = (each.nodes[0] for each in self.base.fault_models if each.nodes)
        return [each for each in nodes if self.restart_of(each) and each not in self.stock]

    @property
    def catching_up(self) -> list[str]:
        """Those of them that get their data from peers, which go on without them meanwhile."""
        is_only_cluster = len(self.base.fault_models) == 1
        models = ((each, self.model_of(each)) for each in self.restarted)
        return [
            node for node, e in models if len(e.nodes) > 2 and (e.has_leader or is_only_cluster)
        ]

    def model_of(self, node: str) -> FaultModel:
        return next(each for each in self.base.fault_models if node in each.nodes)

    @property
    def is_replicated(self) -> bool:
        return any(each.has_leader and len(each.nodes) > 1 for each in self.base.fault_models)


def subjects_of(bases: Sequence[BaseScenario], unsupported: Collection[str]) -> list[PointSubject]:
    """Return the operations and loads of all base scenarios, then recoveries and first starts.

    The first start of a replicated cluster leads instead. It creates most kinds of files, and takes
    the least time to trace. Its recoveries follow, because its operations are mostly messages
    between peers, which the incidents lose too.
    """
    loads = distinct_loads([each for each in bases if each.operations])
    subjects = [*_subjects(base, unsupported, named=len(loads) > 1) for base in loads]
    return sorted(subjects, key=_place)


def _place(subject: PointSubject) -> tuple[int, bool]:
    if subject.is_first_start:
        return -1 if subject.is_replicated else 1, False
    return 0, bool(subject.recovering) != subject.is_replicated


def _subjects(
    base: BaseScenario, unsupported: Collection[str], named: bool
) -> Iterator[PointSubject]:
    faults = tuple(
        (node, _kinds(model, unsupported)) for model in base.fault_models for node in model.nodes
    )
    place = f" ({base.location})" if named else ""
    writes = [each for each in base.operations if each.verb not in READING_VERBS]
    stores = [each for each in writes if each.verb not in _NEED_DATA]
    for each in writes:
        is_ambiguous = sum(other.name == each.name for other in writes) > 1
        name = f"{each.name} of {each.workload}" if is_ambiguous else each.name
        alike = [other for other in stores if other.workload == each.workload]
        warm_up = each if each in stores else [*alike, *stores, each][0]
        yield PointSubject(name + place, base, each, warm_up, faults)
    first = [*stores, *base.operations][0]
    yield PointSubject(f"whole load{place}", base, first, first, faults, is_load=True)
    # The nodes of a cluster start alike, and these trials are the slowest.
    nodes = [model.nodes[0] for model in base.fault_models if model.nodes]
    faults = tuple((node, kinds if node in nodes else ()) for node, kinds in faults)
    for node in nodes:
        if restart_kind(dict(faults)[node]):
            yield PointSubject(f"recovery of {node}{place}", base, first, first, faults, node)
    if any(restart_kind(kinds) for _, kinds in faults):
        yield PointSubject(f"start-up{place}", base, first, first, faults, is_first_start=True)


def _kinds(model: FaultModel, unsupported: Collection[str]) -> tuple[str, ...]:
    kinds = model.tolerated.kinds | model.unclaimed | model.unclaimed_at_points
    if not model.max_down or not restart_kind(kinds):
        # A trial with a disk error ends with a restart.
        kinds &= {"cut"}
    return tuple(sorted((kinds & POINT_KINDS).difference(unsupported)))
