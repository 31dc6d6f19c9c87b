"""Comparison of two versions of a plan declaration, such as a cluster, workload, service or
client.
"""

from collections.abc import Callable, Iterable
from itertools import zip_longest
from math import inf
from typing import Any

from planc import model as m
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.declarations import client_comparison, workload_comparison
from planc.tools.diff.declarations.compose_comparison import compare_compose_services
from planc.tools.diff.declarations.mock_comparison import compare_mock_routes
from planc.tools.diff.declarations.state_machine_comparison import compare_transitions
from planc.tools.diff.declarations.status_comparison import compare_statuses
from planc.tools.diff.normalization.canonical_form import Canonicalizer
from planc.tools.diff.normalization.spelled_defaults import without_defaults
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.block_comparison import compare_blocks
from planc_vocabulary.scenario_runs import default_clients

EMPTY_SCOPE = Scope()
CLIENT_TIMEOUT = 5.0
"""The default timeout of a client, in seconds."""


def compare(
    differ: Differ, old: m.AnyDeclaration, new: m.AnyDeclaration, scope: Scope = EMPTY_SCOPE
) -> None:
    """Compare two declarations of one kind. A `let` is compared where it is used instead.

    For a cluster that is declared in a scenario, `scope` holds that scenario's names.
    """
    old, new = without_defaults(old, new, differ.new), without_defaults(new, old, differ.old)
    if type(old) is not type(new):
        differ.add(DIFFERENT, new.kind, f"the {new.kind} `{new.name}`", old, new)
    elif not isinstance(new, m.Let) and not differ.same(old, new, scope):
        before = len(differ.found)
        kind, subject = _KIND.get(type(new), "step"), f"the {new.kind} `{new.name}`"
        with differ.completed(kind, subject, old, new, scope):
            if isinstance(old, m.Cluster) and isinstance(new, m.Cluster):
                compare_clusters(differ, old, new, scope)
            elif type(new) in _COMPARATORS:
                _COMPARATORS[type(new)](differ, old, new)
            if len(differ.found) == before:
                differ.add(DIFFERENT, kind, subject, old, new)


# --- clusters -----------------------------------------------------------------------------------


def compare_clusters(differ: Differ, old: m.Cluster, new: m.Cluster, scope: Scope) -> None:
    numbers = (len(old.node_names), len(new.node_names))
    services = [[side.identity(each.service.key) for each in part.members]
                for side, part in ((differ.old, old), (differ.new, new))]  # fmt: skip
    name = f"`{new.name}`"
    if old.counted and new.counted and numbers[0] != numbers[1]:
        texts = (f"{numbers[0]} nodes", f"{numbers[1]} nodes")
        verdict = by_size(*numbers, STRONGER)
        differ.add(
            verdict,
            "nodes",
            f"the size of {name}",
            old,
            new,
            texts=texts,
            caveat=stricter_edit_caveats.more_nodes,
        )
    elif not differ.same(old.members, new.members, scope):
        counts = [differ.forms(a.count, b.count, scope)
                  for a, b in zip(old.members, new.members, strict=False)]  # fmt: skip
        verdicts = [
            item_verdict
            for pair in counts
            if (item_verdict := strictness.compare_amounts(*pair, STRONGER))
        ]
        is_comparable = (
            len(old.members) == len(new.members) and services[0] == services[1] and verdicts
        )
        verdict = combine_verdicts(verdicts) if is_comparable else DIFFERENT
        differ.add(
            verdict,
            "nodes",
            f"the nodes of {name}",
            old.members,
            new.members,
            caveat=stricter_edit_caveats.more_nodes,
        )
    if set(services[0]) != set(services[1]):
        differ.add(DIFFERENT, "cluster", f"the services of {name}", old.members, new.members)
    compare_mapping(differ, "cluster", f"the settings of {name}", old, new, "settings")
    if not differ.same(old.depends, new.depends, scope):
        waits = (_listed(f"{e.cluster.name} {e.condition}" for e in c.depends) for c in (old, new))
        _add_if_different(differ, f"`depends on` of {name}", old, new, *waits)
    aliases = (
        _listed([*each.aliases, *(f"{e.name} to {e.to}" for e in each.node_aliases)])
        for each in (old, new)
    )
    _add_if_different(differ, f"`alias` of {name}", old, new, *aliases)
    for attribute in ("pods", "release", "addresses"):
        if not differ.same(getattr(old, attribute), getattr(new, attribute), scope):
            _compare_targets(differ, attribute, old, new)
    compare_links(differ, old, new)
    if not differ.same(old.after_ready, new.after_ready, scope):
        compare_attribute(differ, "cluster", f"`after ready` of {name}", old, new, "after_ready")
    if not differ.same(old.retransmit, new.retransmit, scope):
        _, texts = _compare_times(differ, old.retransmit or 0, new.retransmit or 0)
        texts = (
            texts[0] if old.retransmit else "not set",
            texts[1] if new.retransmit else "not set",
        )
        differ.add(DIFFERENT, "cluster", f"`retransmit` of {name}", old, new, texts=texts)


def _compare_targets(differ: Differ, attribute: str, old: m.Cluster, new: m.Cluster) -> None:
    before = len(differ.found)
    if attribute == "release" and old.release and new.release:
        subject = f"the chart values of `{new.name}`"
        compare_mapping(differ, "cluster", subject, old.release, new.release, "values")
        files = (_listed(e.path for e in r.values_files) for r in (old.release, new.release))
        _add_if_different(differ, f"the values files of `{new.name}`", old, new, *files)
    if len(differ.found) == before:
        compare_attribute(
            differ, "cluster", f"the {attribute} of `{new.name}`", old, new, attribute
        )


def _listed(texts: Iterable[str]) -> str:
    return ", ".join(sorted(texts)) or "not set"


def _add_if_different(
    differ: Differ, subject: str, old: m.Cluster, new: m.Cluster, before: str, after: str
) -> None:
    if before != after:
        differ.add(DIFFERENT, "cluster", subject, old, new, texts=(before, after))


def compare_links(differ: Differ, old: m.Cluster, new: m.Cluster) -> None:
    """Compare the baseline networks. A worse network is stronger."""
    subject = f"the baseline network of `{new.name}`"
    caveat = stricter_edit_caveats.harsher_conditions
    if old.links is None or new.links is None:
        if old.links or new.links:
            verdict = STRONGER if new.links else WEAKER
            differ.add(verdict, "cluster", subject, old.links, new.links, caveat=caveat)
        return
    a, b = old.links, new.links
    rates = [each.rate if each.rate is not None else float("inf") for each in (a, b)]
    verdicts = (
        by_size(a.delay, b.delay, STRONGER),
        by_size(a.jitter, b.jitter, STRONGER),
        by_size(a.loss or 0.0, b.loss or 0.0, STRONGER),
        by_size(rates[0], rates[1], WEAKER),
    )
    found = [each for each in verdicts if each]
    differ.add(combine_verdicts(found) if found else None, "cluster", subject, a, b, caveat=caveat)


# --- workloads ---


def _default_clients(differ: Differ, old: m.Workload, new: m.Workload) -> int:
    """Return the clients of the side without a `clients` line, so that no weakening is missed."""
    side, load = (differ.old, old) if old.clients is None else (differ.new, new)
    cluster = side.declarations.get(load.cluster.key)
    if load is new and isinstance(cluster, m.Cluster) and cluster.may_be_running:
        return 1
    if load.nodes is None:
        return load.default_clients(cluster)
    nodes = strictness.number_of_nodes(Canonicalizer(side).of(load.nodes, {}), side.sizes)
    if nodes is None and load is old:
        return load.default_clients(cluster)
    return default_clients(nodes or 1, is_counted=load.operations is not None)


def compare_workloads(differ: Differ, old: m.Workload, new: m.Workload) -> None:
    name = f"`{new.name}`"
    zero_duration, unlimited = ("=", "duration", 0), ("=", "number", inf)
    clients = ("=", "number", _default_clients(differ, old, new))
    for field, more, default, caveat in (
        ("clients", STRONGER, clients, stricter_edit_caveats.heavier_load),
        ("think", WEAKER, zero_duration, stricter_edit_caveats.heavier_load),
        ("operations", STRONGER, unlimited, stricter_edit_caveats.longer_load),
    ):
        a, b = getattr(old, field), getattr(new, field)
        before, after = differ.forms(a, b, EMPTY_SCOPE)
        if before != after:
            verdict = (
                strictness.compare_amounts(before or default, after or default, more) or NEUTRAL
            )
            differ.add(verdict, "load", f"`{field}` of {name}", a, b,
                       lines=(line(a, old), line(b, new)), caveat=caveat)  # fmt: skip
    compare_timeouts(differ, old, new)
    compare_workload_rates(differ, old, new)
    compare_client_ramps(differ, old, new)
    if dict(old.mix) != dict(new.mix):
        sent = shares(differ.old, old), shares(differ.new, new)
        verdict = NEUTRAL if sent[0] == sent[1] else workload_comparison.compare_mixes(*sent)
        differ.add(verdict, "workload", f"the mix of {name}", old, new,
                   texts=(mix_text(old), mix_text(new)),
                   caveat=stricter_edit_caveats.always(
                       "the other operations become rarer"))  # fmt: skip
    for field, (order, caveat) in workload_comparison.ORDERS.items():
        item_verdict = order(differ, getattr(old, field), getattr(new, field))
        compare_attribute(
            differ, "workload", f"`{field}` of {name}", old, new, field, item_verdict, caveat
        )
    streams = workload_comparison.compare_subscribers(differ, old.subscribers, new.subscribers)
    texts = [
        "; ".join(side.text(each.span) for each in part.subscribers) or "none"
        for side, part in ((differ.old, old), (differ.new, new))
    ]
    differ.add(
        streams,
        "workload",
        f"the subscribers of {name}",
        old,
        new,
        texts=(texts[0], texts[1]),
        caveat=stricter_edit_caveats.heavier_load,
    )
    for field in ("cluster", "client", "processes"):
        compare_attribute(differ, "workload", f"`{field}` of {name}", old, new, field)


def compare_suites(differ: Differ, old: m.Suite, new: m.Suite) -> None:
    for field in ("cluster", "command", "timeout"):
        compare_attribute(differ, "workload", f"`{field}` of `{new.name}`", old, new, field)
    compare_mapping(differ, "workload", f"`env` of `{new.name}`", old, new, "env")


def compare_timeouts(differ: Differ, old: m.Workload, new: m.Workload) -> None:
    """Compare the timeouts of two workloads, which default to those of their clients."""
    if differ.same(old.timeout, new.timeout, EMPTY_SCOPE):
        return
    sides = ((differ.old, old), (differ.new, new))
    effective_timeouts = [part.timeout or timeout_of(side.declarations.get(part.client.key), part)
             for side, part in sides]  # fmt: skip
    verdict = strictness.compare_amounts(
        *differ.forms(effective_timeouts[0], effective_timeouts[1], EMPTY_SCOPE), WEAKER
    )
    texts = [f"{each.value:g}s" if isinstance(each, m.Constant) else side.text(each.span)
             for each, (side, _) in zip(effective_timeouts, sides, strict=True)]  # fmt: skip
    differ.add(verdict or NEUTRAL, "timeout", f"the timeout of `{new.name}`",
               old.timeout, new.timeout, texts=(texts[0], texts[1]),
               lines=(line(old.timeout, old), line(new.timeout, new)),
               caveat=stricter_edit_caveats.shorter_timeout())  # fmt: skip


def timeout_of(client: m.AnyDeclaration | None, around: m.Item) -> m.Expression:
    declared = client.timeout if isinstance(client, m.Client) else None
    if isinstance(declared, m.Item):
        return declared
    value = CLIENT_TIMEOUT if declared is None else declared
    return m.Constant(span=around.span, type="duration", value=value)


def shares(side: Revision, load: m.Workload) -> dict[str, float]:
    """Return the share of each operation. Without a mix, all operations of the client are equally
    likely.
    """
    client = side.declarations.get(load.client.key)
    operations = client.operations if isinstance(client, m.Client) else ()
    return dict(load.mix) or {each.name: 1 / len(operations) for each in operations}


def compare_workload_rates(differ: Differ, old: m.Workload, new: m.Workload) -> None:
    subject = f"the rate of `{new.name}`"
    a, b = old.rate, new.rate
    if differ.same(a, b, EMPTY_SCOPE):
        return
    verdict = compare_rates(differ, a, b, EMPTY_SCOPE) or DIFFERENT
    texts = tuple(
        side.text(each.span) if each else "closed loop"
        for side, each in ((differ.old, a), (differ.new, b))
    )
    differ.add(verdict, "load", subject, a, b, texts=(texts[0], texts[1]),
               lines=(line(a, old), line(b, new)),
               caveat=stricter_edit_caveats.heavier_load)  # fmt: skip


def compare_client_ramps(differ: Differ, old: m.Workload, new: m.Workload) -> None:
    if differ.same(old.client_ramp, new.client_ramp, EMPTY_SCOPE):
        return
    a, b = (
        e.client_ramp or (m.Rate(span=e.clients.span, start=e.clients) if e.clients else None)
        for e in (old, new)
    )
    differ.add(compare_rates(differ, a, b, EMPTY_SCOPE) or DIFFERENT, "load",
               f"the ramp of the clients of `{new.name}`", a, b,
               lines=(line(a, old), line(b, new)),
               caveat=stricter_edit_caveats.heavier_load)  # fmt: skip


def compare_rates(
    differ: Differ, old: m.Rate | None, new: m.Rate | None, scope: Scope
) -> Verdict | None:
    """Compare two rates. A rate without an `end` stays at its `start`."""
    if old is None or new is None:
        return DIFFERENT if old is not new else None
    pairs = ((old.start, new.start), (old.end or old.start, new.end or new.start))
    verdicts = [strictness.compare_amounts(*differ.forms(*pair, scope), STRONGER) for pair in pairs]
    if old.over is not None and new.over is not None:
        # A longer ramp stays longer near its start.
        start, end = differ.new_canon.of((new.start, new.end), scope.new)
        rising = strictness.compare_amounts(start, end, WEAKER)
        verdicts.append(
            strictness.compare_amounts(
                *differ.forms(old.over, new.over, scope), rising or DIFFERENT
            )
        )
    found = [each for each in verdicts if each]
    return combine_verdicts(found) if found else None


def mix_text(part: m.Workload) -> str:
    return ", ".join(f"{name} {share:.6g}" for name, share in sorted(part.mix)) or "equal shares"


# --- services, clients --------------------------------------------------------------------------


def _compare_commands(differ: Differ, old: m.Service, new: m.Service, field: str) -> None:
    """Compare the lines of a setting that can be repeated, by their position."""
    settings = (getattr(each, field) for each in (old, new))
    lines = (each.items if isinstance(each, m.ListOf) else (each,) for each in settings)
    subject = f"`{field.replace('_', ' ')}` of `{new.name}`"
    for before, after in zip_longest(*lines):
        sides = old.changed(**{field: before}), new.changed(**{field: after})
        compare_attribute(differ, "service", subject, *sides, field)


def compare_services(differ: Differ, old: m.Service, new: m.Service) -> None:
    name = f"`{new.name}`"
    for field in ("command", "args", "python", "cwd", "user", "metrics", "stop"):
        compare_attribute(differ, "service", f"`{field}` of {name}", old, new, field)
    fields = compare_statuses(differ, old.status, new.status)
    compare_attribute(differ, "service", f"`status` of {name}", old, new, "status", fields)
    compare_attribute(differ, "service", f"`entrypoint` of {name}", old, new, "entrypoint")
    for field in ("setup", "build_command"):
        _compare_commands(differ, old, new, field)
    for words in zip(old.setup_reuse, new.setup_reuse, strict=False):
        if words[0] != words[1]:
            was, now = (f"setup {word}".strip() for word in words)
            differ.add(DIFFERENT, "service", f"`setup` of {name}", old, new, texts=(was, now))
    before, after = old.image, new.image
    if before and after and before.context is not None and before.context == after.context:
        for field in ("dockerfile", "target"):
            compare_attribute(differ, "service", f"`{field}` of {name}", before, after, field)
        compare_mapping(differ, "service", f"`arg` of {name}", before, after, "args")
    else:
        compare_attribute(differ, "service", f"`image` of {name}", old, new, "image")
    for field in ("env", "files", "copies", "modes", "ports", "params"):
        compare_mapping(
            differ, "service", f"`{field.removesuffix('s')}` of {name}", old, new, field
        )
    for what, earlier, later in (
        ("the TLS ports", old.tls, new.tls),
        ("`env from`", old.env_files, new.env_files),
    ):
        if earlier != later:
            shown = (", ".join(earlier) or "none", ", ".join(later) or "none")
            differ.add(DIFFERENT, "service", f"{what} of {name}", old, new, texts=shown)
    for field, setting in (("sandbox", "sandbox"), ("one_by_one", "start one by one")):
        was, now = ("on" if getattr(each, field) else "off" for each in (old, new))
        if was != now:
            differ.add(DIFFERENT, "service", f"`{setting}` of {name}", old, new, texts=(was, now))
    compare_compose_services(differ, old, new)
    compare_readiness(differ, old, new)
    compare_attribute(differ, "service", f"`after ready` of {name}", old, new, "after_ready")
    for field in ("needs", "roles", "hooks"):
        compare_named_items(
            differ, "service", f"`{field.removesuffix('s')}` of {name}", old, new, field
        )
    compare_lifecycles(differ, old, new)
    tolerated = _compare_tolerances(differ, old.tolerates, new.tolerates)
    compare_attribute(differ, "service", f"`tolerates` of {name}", old, new, "tolerates", tolerated)
    compare_planted_bugs(differ, old, new)
    verdict = by_size(old.mortal, new.mortal, WEAKER)
    texts = tuple("allowed" if each.mortal else "not allowed" for each in (old, new))
    subject = f"unexpected exits of the nodes of {name}"
    differ.add(verdict, "mortal", subject, old, new, texts=(texts[0], texts[1]))


def _compare_tolerances(
    differ: Differ, old: m.Tolerance | None, new: m.Tolerance | None
) -> Verdict:
    """Compare the faults that a hunt may inject. Without a declaration, the hunt guesses them."""
    if old is None or new is None:
        return DIFFERENT
    largest = max((size for sizes in differ.sizes for size in sizes.values()), default=1)
    minority = max(1, (largest - 1) // 2)
    before, after = (minority if each.down is None else each.down for each in (old, new))
    verdicts = (by_set(old.kinds, new.kinds, STRONGER), by_size(before, after, STRONGER))
    verdict = combine_verdicts(filter(None, verdicts))
    return DIFFERENT if verdict is NEUTRAL else verdict


def compare_lifecycles(differ: Differ, old: m.Service, new: m.Service) -> None:
    """Compare `job` and `restart`. A policy that restarts more often tolerates more exits."""
    compare_attribute(differ, "service", f"`job` of `{new.name}`", old, new, "job")
    (before, old_text), (after, new_text) = _tolerated_exits(old), _tolerated_exits(new)
    subject = f"`restart` of `{new.name}`"
    verdict = by_size(before, after, WEAKER)
    differ.add(verdict, "mortal", subject, old, new, texts=(old_text, new_text))


def _tolerated_exits(service: m.Service) -> tuple[float, str]:
    """Return a rank of the exits that a restart policy tolerates, and the policy's text."""
    policy = service.restart
    if policy is None or policy.when == "no":
        return 0, "no"
    if policy.limit is not None:
        return 1 - 1 / (policy.limit + 1), f"{policy.when} at most {policy.limit} times"
    return (1 if policy.when == "on-failure" else 2), policy.when


def _compare_times(
    differ: Differ, old: float | m.Expression, new: float | m.Expression
) -> tuple[Verdict | None, tuple[str, str]]:
    """Return the verdict and the texts for two timeouts. One that a run computes has no order."""
    before, after = (
        side.text(each.span) if isinstance(each, m.Item) else f"{each:g}s"
        for side, each in ((differ.old, old), (differ.new, new))
    )
    if isinstance(old, m.Item) or isinstance(new, m.Item):
        return None if differ.same(old, new, EMPTY_SCOPE) else DIFFERENT, (before, after)
    return by_size(old, new, WEAKER), (before, after)


def compare_readiness(differ: Differ, old: m.Service, new: m.Service) -> None:
    subject = f"`ready` of `{new.name}`"
    a, b = old.ready, new.ready
    if a is None or b is None:
        compare_attribute(differ, "service", subject, old, new, "ready")
        return
    verdict, texts = _compare_times(differ, a.within, b.within)
    differ.add(
        verdict, "timeout", subject, a, b, texts=(f"within {texts[0]}", f"within {texts[1]}")
    )
    if not differ.same((a.probe, a.has), (b.probe, b.has), EMPTY_SCOPE):
        differ.add(DIFFERENT, "service", subject, a, b)


def compare_planted_bugs(differ: Differ, old: m.Service, new: m.Service) -> None:
    before = {each.name: each for each in old.plants}
    after = {differ.new.plant(new.key, each.name): each for each in new.plants}
    for name in sorted({*before, *after}):
        a, b = before.get(name), after.get(name)
        if a is None or b is None:
            verdict = WEAKER if a else STRONGER
            differ.add(verdict, "catches", f"the planted bug `{name}`", a, b)
        elif not differ.same(a, b, EMPTY_SCOPE):
            plain = differ.same(a.changed(sentence=""), b.changed(sentence=""), EMPTY_SCOPE)
            verdict = NEUTRAL if plain else DIFFERENT
            differ.add(verdict, "service", f"the planted bug `{name}`", a, b)


def compare_clients(differ: Differ, old: m.Client, new: m.Client) -> None:
    name = f"`{new.name}`"
    timeouts = [CLIENT_TIMEOUT if each.timeout is None else each.timeout for each in (old, new)]
    verdict, texts = _compare_times(differ, *timeouts)
    differ.add(
        verdict,
        "timeout",
        f"the timeout of {name}",
        old,
        new,
        texts=texts,
        caveat=stricter_edit_caveats.shorter_timeout(),
    )
    # Mutual exclusion is required for the duration of the lease, or until the release without one.
    leases = [inf if each.lease is None else each.lease for each in (old, new)]
    texts = (_lease_text(old), _lease_text(new))
    verdict = by_size(leases[0], leases[1], STRONGER)
    # A session holds a lock for longer than a lease does without faults, and for less with them.
    if old.has_sessions != new.has_sessions and inf not in leases:
        verdict = DIFFERENT
    differ.add(verdict, "client", f"`lease` of {name}", old, new, texts=texts)
    # An operation with an unknown outcome may have taken effect, so it can never cause a failure.
    for field, verdict in (
        ("unknown_on", by_set(old.unknown_on, new.unknown_on, WEAKER)),
        ("fail_on", by_set(old.fail_on, new.fail_on, STRONGER)),
        ("ok_on", _compare_ok_statuses(old.ok_on, new.ok_on)),
        ("absent_on", by_set(old.absent_on, new.absent_on, WEAKER)),
    ):
        declared = [", ".join(map(str, getattr(each, field))) or "nothing" for each in (old, new)]
        setting = field.replace("_", " ")
        differ.add(
            verdict,
            "client",
            f"`{setting}` of {name}",
            old,
            new,
            texts=(declared[0], declared[1]),
            caveat=None if field == "unknown_on" else client_comparison.NOT_CHECKED,
        )
    for field in ("over", "port", "python", "program", "isolation", "token", "tls", "cookies"):
        compare_attribute(differ, "client", f"`{field}` of {name}", old, new, field)
    compare_attribute(differ, "client", f"`auth once` of {name}", old, new, "logs_in_once")
    absent = client_comparison.holds_more(differ, old.absent_when, new.absent_when, WEAKER)
    compare_attribute(differ, "client", f"`absent when` of {name}", old, new, "absent_when", absent,
              client_comparison.NOT_CHECKED)  # fmt: skip
    compare_mapping(differ, "client", f"the headers of {name}", old, new, "headers")
    compare_mapping(differ, "client", f"`connect` of {name}", old, new, "connect")
    compare_attribute(differ, "client", f"`route` of {name}", old, new, "route",
              client_comparison.compare_routes(old.route, new.route),
              client_comparison.OTHER_ROUTE)  # fmt: skip
    client_comparison.compare_operations(differ, old, new)


def _lease_text(client: m.Client) -> str:
    if client.lease is None:
        return "until released"
    return f"{client.lease:g}s{' per session' if client.has_sessions else ''}"


def _compare_ok_statuses(old: tuple[int, ...], new: tuple[int, ...]) -> Verdict | None:
    """Compare `ok on`. Fewer acknowledgements check less, and so do errors that count as
    successes.
    """
    if set(old) - set(new) or any(status >= 400 for status in set(new) - set(old)):
        return WEAKER
    return by_set(old, new, DIFFERENT)


# --- other declarations ---


def compare_fault_declarations(
    differ: Differ, old: m.FaultDeclaration, new: m.FaultDeclaration
) -> None:
    if len(old.parameters) != len(new.parameters):
        differ.add(DIFFERENT, "fault", f"the parameters of `{new.name}`", old, new)
        return
    names = [
        (differ.new_local(), *pair) for pair in zip(old.parameters, new.parameters, strict=True)
    ]
    scope = Scope({a: form for form, a, _ in names}, {b: form for form, _, b in names})
    compare_blocks(differ, old.body, new.body, scope)


def compare_mocks(differ: Differ, old: m.Mock, new: m.Mock) -> None:
    compare_attribute(differ, "mock", f"`port` of `{new.name}`", old, new, "port")
    compare_attribute(differ, "mock", f"`else to` of `{new.name}`", old, new, "fallback")
    compare_mock_routes(differ, old, new)


def compare_state_machines(differ: Differ, old: m.StateMachine, new: m.StateMachine) -> None:
    name = f"`{new.name}`"
    compare_transitions(differ, old, new)
    for field in ("initial", "state", "client", "service", "cluster"):
        compare_attribute(differ, "machine", f"`{field}` of {name}", old, new, field)


def compare_schedules(differ: Differ, old: m.Schedule, new: m.Schedule) -> None:
    before, after = ({each.title: each for each in part.interleavings} for part in (old, new))
    for title in sorted({*before, *after}):
        a, b = before.get(title), after.get(title)
        if not differ.same(a, b, EMPTY_SCOPE):
            verdict = DIFFERENT if a and b else STRONGER if b else WEAKER
            differ.add(verdict, "schedule", f'"{title}" of `{new.name}`', a, b)


# --- fields -------------------------------------------------------------------------------------


def line(part: Any, around: m.Item) -> Any:
    return part.span if isinstance(part, m.Item) else around.span


def compare_attribute(
    differ: Differ,
    kind: str,
    subject: str,
    old: m.Item,
    new: m.Item,
    field: str,
    verdict: Verdict | None = DIFFERENT,
    caveat: stricter_edit_caveats.Caveat | None = None,
) -> None:
    a, b = getattr(old, field), getattr(new, field)
    if not differ.same(a, b, EMPTY_SCOPE):
        texts = None
        if not isinstance(a, m.Item | None) or not isinstance(b, m.Item | None):
            texts = (str(a or "not set"), str(b or "not set"))
        lines = (line(a, old), line(b, new))
        differ.add(
            verdict or DIFFERENT, kind, subject, a, b, texts=texts, lines=lines, caveat=caveat
        )


def compare_mapping(
    differ: Differ, kind: str, subject: str, old: m.Item, new: m.Item, field: str
) -> None:
    """Compare a list of keys and values. A key is a name or a constant."""
    before, after = (
        {str(differ_key(name)): (name, value) for name, value in getattr(part, field)}
        for part in (old, new)
    )
    for name in sorted({*before, *after}):
        (_, a), (_, b) = before.get(name, (None, None)), after.get(name, (None, None))
        if not differ.same(a, b, EMPTY_SCOPE):
            texts = None
            if isinstance(a, int | str) or isinstance(b, int | str):
                texts = (str(a or "not set"), str(b or "not set"))
            lines = (line(a, old) if a else None, line(b, new) if b else None)
            shown = f"{subject} ({name})"
            differ.add(DIFFERENT, kind, shown, a, b, texts=texts, lines=lines)


def differ_key(name: object) -> object:
    return name.value if isinstance(name, m.Constant) else name


def compare_named_items(
    differ: Differ, kind: str, subject: str, old: m.Item, new: m.Item, field: str
) -> None:
    """Compare two lists of named items."""
    before, after = ({each.name: each for each in getattr(part, field)} for part in (old, new))
    for name in sorted({*before, *after}):
        a, b = before.get(name), after.get(name)
        if not differ.same(a, b, EMPTY_SCOPE):
            differ.add(DIFFERENT, kind, f"{subject} ({name})", a, b)


_COMPARATORS: dict[type[m.AnyDeclaration], Callable[[Differ, Any, Any], None]] = {
    m.Workload: compare_workloads,
    m.Suite: compare_suites,
    m.Service: compare_services,
    m.Client: compare_clients,
    m.FaultDeclaration: compare_fault_declarations,
    m.Mock: compare_mocks,
    m.StateMachine: compare_state_machines,
    m.Schedule: compare_schedules,
}
_KIND: dict[type[m.AnyDeclaration], str] = {
    m.Cluster: "cluster",
    m.Workload: "workload",
    m.Suite: "workload",
    m.Service: "service",
    m.Client: "client",
    m.FaultDeclaration: "fault",
    m.Mock: "mock",
    m.StateMachine: "machine",
    m.Schedule: "schedule",
}
