"""The remark that names the declared clusters which a scenario has not started."""

from collections.abc import Collection, Mapping
from typing import Any

from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.modules.library_loader import declared


def describe_idle_clusters(
    names: Mapping[str, Any], started: Collection[str], *, has_passed: bool
) -> list[str]:
    """Return the remark, if there is one. `names` are those of the scenario's module.

    A missing cluster may explain a failure. A pass names only the workers of what has started.
    """
    own = [each for each in names.values() if isinstance(each, Cluster)]
    idle = [
        each.name
        for each in declared(names, Cluster)
        if each.name not in started
        if _is_suspect(each, started, is_own=any(each is e for e in own), has_passed=has_passed)
    ]
    if not (idle and started):
        return []
    listed = ", ".join(f"`{name}`" for name in dict.fromkeys(idle))
    return [f"declared, but not started, because no line of the scenario names it: {listed}"]


def _is_suspect(
    cluster: Cluster, started: Collection[str], *, is_own: bool, has_passed: bool
) -> bool:
    """A library may declare many clusters that have nothing to do with a plan."""
    depends = any(each.cluster in started for each in cluster.depends)
    if has_passed:
        return depends and not any(each.service.ports for each in cluster.members)
    return depends or is_own
