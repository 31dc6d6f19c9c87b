"""Removal of the settings that only spell out what the other revision leaves to a default."""

from math import isclose

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.port_selection import port_number


def without_defaults(
    declared: m.AnyDeclaration, other: m.AnyDeclaration, other_side: Revision
) -> m.AnyDeclaration:
    """Return a declaration with the defaults of `other`, where its own settings equal them."""
    if isinstance(declared, m.Workload) and isinstance(other, m.Workload) and other.is_implied:
        return _workload(declared, other, other_side)
    if isinstance(declared, m.Client) and isinstance(other, m.Client):
        is_short = declared.has_over and not other.has_over
        if is_short and _is_same_port(declared.port, other, other_side):
            return declared.changed(port=other.port)
    return declared


def _is_same_port(port: str | None, client: m.Client, side: Revision) -> bool:
    """Return whether a name, a number or the first port is a client's port on every service."""
    plans = (plan for plan in side.snapshot.plans.values() if plan.find(client.key))
    declared = (each for plan in plans for each in plan.declarations)
    return all(
        _number(each, port) == _number(each, client.port)
        for each in declared
        if isinstance(each, m.Service)
    )


def _number(service: m.Service, port: str | None) -> int | None:
    ports = dict(service.ports)
    number = port_number(ports, port)
    return number if number in ports.values() or not ports else None


def _workload(load: m.Workload, implied: m.Workload, side: Revision) -> m.Workload:
    keys = load.keys and (number_of(load.keys.count), load.keys.distribution, load.keys.name)
    is_default = {
        # Only a counted load has the same default on every backend.
        "clients": number_of(load.clients) == 1 and load.operations is not None,
        "keys": keys == (10, "uniform", None),
        "values": load.values is not None and load.values.form == "unique",
        "mix": _has_equal_shares(load, implied, side),
        # The comparison of each run then covers the rate.
        "rate": _has_rate_in_each_run(implied, side),
    }
    return load.changed(**{name: getattr(implied, name) for name in is_default if is_default[name]})


def _has_equal_shares(load: m.Workload, implied: m.Workload, side: Revision) -> bool:
    client = side.declarations[implied.client.key]
    assert isinstance(client, m.Client)
    names = {name for name, _ in implied.mix} or {each.name for each in client.operations}
    shares = dict(load.mix)
    return shares.keys() == names and all(isclose(e, 1 / len(names)) for e in shares.values())


def _has_rate_in_each_run(load: m.Workload, side: Revision) -> bool:
    plans = tuple(plan for plan in side.snapshot.plans.values() if plan.find(load.key))
    runs = (each for each in m.walk(plans) if isinstance(each, m.Run))
    return all(run.rate for run in runs if any(each.key == load.key for each in run.workloads))
