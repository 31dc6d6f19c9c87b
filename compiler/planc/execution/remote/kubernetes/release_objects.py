"""The objects of a cluster's release, rendered on this host before the runner pod exists."""

import shutil
from functools import partial

from planc import model as m
from planc.execution.remote.kubernetes.static_values import NotStatic, static_value
from planc_runtime.backends.kubernetes.manifests import render
from planc_runtime.interfaces.targets import Release
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import Object


class NoHelm(NotStatic):
    """Only the runner image has Helm."""


async def release_objects(
    client: Client, root: str, plan: m.Plan, cluster: m.Cluster
) -> list[Object]:
    """Return what a cluster deploys, without planted bugs. Raises CannotRun or NotStatic."""
    if (declared := cluster.release) is None:
        return []
    if declared.chart and shutil.which("helm") is None:
        raise NoHelm
    value = partial(static_value, plan=plan, cluster=cluster)
    default_name = cluster.name.lower().replace("_", "-").strip("-")
    release = Release(
        chart=f"{root}/{declared.chart.path}" if declared.chart else None,
        name=str(value(declared.name)) if declared.name else default_name,
        manifests=tuple(f"{root}/{each.path}" for each in declared.manifests),
        values_files=tuple(f"{root}/{each.path}" for each in declared.values_files),
        values={name: value(each) for name, each in declared.values},
    )
    return await render(release, client)
