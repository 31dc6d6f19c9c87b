"""The record of a time in which faults divided the nodes of a load, as a partition does."""

from dataclasses import dataclass
from math import inf

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.plan.declarations.entities import Workload


@dataclass(slots=True)
class Side:
    nodes: tuple[ClusterNode, ...]
    is_silent: bool
    """True if the clients cannot reach it either."""
    leaders: tuple[ClusterNode, ...]
    """Those that led when the division began."""
    open_seconds: float = 0.0
    """The time in which the workload's route allowed one of its nodes."""


@dataclass(slots=True)
class Division:
    workload: Workload
    sides: list[Side]
    start: float
    end: float = inf
    has_new_leader: bool = False
