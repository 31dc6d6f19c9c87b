"""Semantic analysis of `job`, `restart` and `depends on`."""

from planc import model as m
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n


def job(body: SettingsBlock, scope: Scope) -> m.Job | None:
    line = body.only(n.Job)
    if line is None:
        return None
    for ready in body.every(n.Ready)[:1]:
        body.problems.report(
            "conflicting-lifecycle",
            ready.span,
            "a job has no readiness probe, because it is ready when it has exited with 0",
            help="remove `ready`, and set the deadline with `job within 60s`",
        )
    if line.within is None:
        return m.Job(span=line.span)
    what = "the deadline of a job"
    within = body.resolver.seconds(line.within, scope, what)
    return m.Job(span=line.span, within=within)


def restart_policy(body: SettingsBlock, scope: Scope) -> m.RestartPolicy | None:
    line = body.only(n.RestartPolicy, "restart")
    if line is None:
        return None
    when, limit = line.when.id, None
    if line.limit is not None:
        what = "the number of restarts"
        limit = body.resolver.number(line.limit, scope, "number", what, positive=True)
        if limit is not None and limit != int(limit):
            body.problems.report("not-whole", line.limit.span, f"{what} must be a whole number")
        if when != "on-failure":
            body.problems.report(
                "conflicting-lifecycle",
                line.limit.span,
                f"`restart {when}` takes no limit",
                help="write `restart on-failure at most N times`",
            )
    return m.RestartPolicy(span=line.span, when=when, limit=None if limit is None else int(limit))


def dependencies(body: SettingsBlock, name: str, scope: Scope) -> tuple[m.Dependency, ...]:
    """Resolve the `depends on` lines of the cluster `name`."""
    lines = [*line.dependencies for line in body.every(n.Depends)]
    body.unique(
        [line.cluster for line in lines if isinstance(line.cluster, n.Name)],
        f"{body.what} depends on",
    )
    return tuple(found for line in lines if (found := _dependency(body, name, line, scope)))


def _dependency(
    body: SettingsBlock, name: str, line: n.Dependency, scope: Scope
) -> m.Dependency | None:
    names = body.resolver.names
    symbol = names.symbol(line.cluster, scope, "cluster")
    if symbol is None:
        return None
    if symbol.kind == "mock":
        help = f"remove it; a mock starts before the nodes that are given `{symbol.name}.url`"
        message = f"`{symbol.name}` is a mock, not a cluster"
        body.problems.report("wrong-kind", line.cluster.span, message, help=help)
        return None
    if symbol.busy and symbol.kind == "cluster":
        body.problems.report(
            "dependency-cycle",
            line.span,
            f"`{name}` depends on itself"
            if symbol.name == name
            else f"`{name}` depends on `{symbol.name}`, which waits for `{name}`",
            help="remove one dependency; a program can retry until the other one is up",
        )
        return None
    cluster = names.declared(line.cluster, scope, "cluster")
    if cluster is None:
        return None
    condition = line.condition.id if line.condition else "ready"
    servers = [service.name for service in names.services(cluster) if service.job is None]
    if condition == "completed" and servers:
        body.problems.report(
            "conflicting-lifecycle",
            line.span,
            f"`{cluster.name}` never completes, because the service `{servers[0]}` is not a job",
            help=f"add `job` to the service, or write `depends on {cluster.name} ready`",
        )
    condition = "ready" if condition == "healthy" else condition
    return m.Dependency(span=line.span, cluster=cluster, condition=condition)
