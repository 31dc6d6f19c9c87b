"""Pairs in which the first scenario shows a defect, and the second leaves its check no way to."""

from dataclasses import replace
from random import Random

from .. import checks, problems, systems
from ..case import Case, Defect, Sharding
from ..law import Cases, Demand, Law, named

_QUANTIFIERS = (
    "expect all({holds} for r in {items})",
    "expect not any(not ({holds}) for r in {items})",
    "expect count([r for r in {items} if not ({holds})]) == 0",
    "for r in {items} {{ expect {holds} }}",
)


def _limited(rng: Random) -> tuple[Case, checks.Limit]:
    """Draw a case without checks, and a limit that it breaks."""
    if rng.random() < 0.3:
        return problems.delays(rng).unchecked(), rng.choice((*checks.DELAYS, *checks.USUAL_DELAYS))
    return problems.outage(rng).unchecked(), rng.choice(checks.ERRORS)


def empty_window(rng: Random) -> Cases:
    case, limit = _limited(rng)
    first = case.checking(f"expect {limit}")
    window = rng.choice(("during faults", "after heal", "after 20s", 'between "a" and "b"'))
    pause = replace(case, after=("wait 2s", 'mark "a"', "wait 1s", 'mark "b"'))
    return first, pause.checking(f"expect {limit.over(window)}")


def empty_window_of_a_property(rng: Random) -> Cases:
    case = rng.choice((problems.damage, problems.bug))(rng)
    while "history is" not in case.after[0] or case.system not in (
        systems.REGISTER,
        systems.SESSIONS,
        systems.IDS,
        systems.TRANSACTIONS,
    ):
        case = rng.choice((problems.damage, problems.bug))(rng)
    idle = "wait 2s", 'mark "a"', "wait 1s", 'mark "b"'
    return case, replace(case, after=(*idle, f'{case.after[0]} between "a" and "b"'))


def window_around_a_loss(rng: Random) -> Cases:
    """The load has so many keys that it never reads one from before the crash."""
    case = replace(problems.forgetting(rng), system=systems.REGISTER, keys=2000, after=())
    check = f"expect history is {rng.choice(('linearizable', 'linearizable', 'read-your-writes'))}"
    return case.checking(check), case.checking(f"{check} outside faults")


def operation_that_is_not_sent(rng: Random) -> Cases:
    case, limit = _limited(rng)
    while len(case.system.mix) < 2:
        case, limit = _limited(rng)
    measured, sent = rng.sample(case.system.mix, 2)
    case = case.checking(f"expect {limit.over(f'of {measured}')}")
    return case, replace(case, mix=(sent,))


def node_that_is_not_asked(rng: Random) -> Cases:
    case, limit = _limited(rng)
    case = case if len(case.nodes) == 3 else replace(case, gateways=3)
    case = case.checking(f"expect {limit.over('on n3')}")
    return case, replace(case, run="run traffic on n1 for {seconds}s")


def half_of_the_operations(rng: Random) -> Cases:
    """A load that only reads, or only writes, leaves a property nothing to compare."""
    while len((case := rng.choice((problems.damage, problems.bug))(rng)).system.mix) < 2:
        continue
    return case, replace(case, mix=(rng.choice(case.system.mix),))


def mock_that_is_not_called(rng: Random) -> Cases:
    check = rng.choice(_QUANTIFIERS).format(holds="r.json.amount == 5", items="billing.requests")
    case = replace(
        problems.healthy(rng, [systems.REGISTER]),
        defect=Defect("overcharges", "write"),
        service_lines=('env BILLING = "{billing.host}:{billing.port}"',),
        declarations=('mock billing { POST "/charges" -> 200 }',),
        problem="wrong charges",
    ).checking(check)
    if check.startswith("expect count"):
        # That no request is wrong can be all that a plan means to say with a count.
        return mock_that_is_not_called(rng)
    return case, replace(case, mix=("read",))


def impossible_filter(rng: Random) -> Cases:
    case = problems.outage(rng).unchecked()
    form, holds = rng.choice(_QUANTIFIERS), 'r.outcome == "ok"'
    impossible = rng.choice(('q.operation == "index"', 'q.outcome == "failed"', 'q.node == "n9"'))
    none = f"[q for q in traffic.requests if {impossible}]"
    first, second = (form.format(holds=holds, items=each) for each in ("traffic.requests", none))
    return case.checking(first), case.checking(second)


def check_before_the_load(rng: Random) -> Cases:
    draw = rng.choice((problems.errors, problems.damage, problems.bug))
    while not (case := draw(rng)).after or "count(" in case.after[0] or " store" in case.after[0]:
        draw = problems.errors
    return case, replace(case, before=case.after, after=())


def invariant_without_a_load(rng: Random) -> Cases:
    case, limit = _limited(rng)
    idle = f"over 1s {{ always {limit} }}"
    return case.checking(f"always {limit}"), replace(case, before=(idle,))


def check_that_is_skipped(rng: Random) -> Cases:
    case = problems.damage(rng)
    guard = rng.choice(("when n1.restarts > 0", "for n in nodes(store) - running(store)"))
    return case, replace(case, after=(f"{guard} {{ {case.after[0]} }}",))


def restart_outside_the_load(rng: Random) -> Cases:
    """The restart that loses the data comes when there is none yet, or when no one reads it."""
    case = problems.forgetting(rng)
    restart = rng.choice((*problems.RESTARTS, 'upgrade {} with env VERSION = "2"')).format("store")
    early = replace(case, faults=(), before=(restart,))
    late = replace(case, faults=(), after=(restart, *case.after))
    # A restart before the load can be a part of the set-up, but a crash cannot.
    second = rng.choice((early, late)) if restart.startswith("crash") else late
    return replace(case, faults=(f"at 2s {restart}",)), second


def reply_with_fewer_steps(rng: Random) -> Cases:
    """Only transactions that both read and write can show write skew."""
    case = problems.healthy(rng, [systems.TRANSACTIONS])
    case = replace(case, behaviour="snapshot", paced=True, problem="write skew")
    case = case.checking(f"expect history is {rng.choice(('serializable', 'repeatable-read'))}")
    return case, replace(case, defect=Defect("lists_only_reads"))


def fault_that_meets_nothing(rng: Random) -> Cases:
    """Gateways neither talk to each other nor write to their disks."""
    case = problems.healthy(rng, [systems.REGISTER, systems.SET, systems.COUNTER])
    case = replace(case, gateways=3, problem="no tolerance").checking("expect error rate < 1%")
    faults = rng.choice(
        (
            ("partition store | db", "partition n1 | n2"),
            ("drop 100% on links between n1 and db1", "drop 100% on links between n1 and n2"),
            ("fill disk of db1", "fill disk of n1"),
        )
    )
    first, second = (replace(case, faults=(f"at 1s {fault} for 2s",)) for fault in faults)
    return first, second


def series_that_does_not_exist(rng: Random) -> Cases:
    case = problems.healthy(rng, [systems.RESOURCES])
    case = replace(case, behaviour="counts_errors", problem="bug")
    check = f"expect {rng.choice(case.system.bugs['counts_errors'])}"
    blind = check.replace(*rng.choice((("code:", "status:"), ("responses_total", "responses"))))
    return case.checking(check), case.checking(blind)


def hidden_owners(rng: Random) -> Cases:
    case = replace(problems.dead_shard(rng), keys=rng.choice((100, 1000, 100_000)))
    return replace(case, sharding=Sharding.NAMES_OWNERS), replace(case, sharding=Sharding.FORWARDS)


def restart_of_a_shard_without_data(rng: Random) -> Cases:
    """The only key belongs to n1. A node that forwards in silence could hold any key."""
    case = problems.forgetting_shard(rng)
    sharding = rng.choice((Sharding.DISOWNS, Sharding.NAMES_OWNERS))
    case = replace(case, sharding=sharding, keys=1)
    return case, replace(case, faults=(case.faults[0].replace("n1", "n2"),))


LAW = Law(
    "blind-check",
    "A check that could not have failed does not pass.",
    Demand.STAYS_FAILED,
    named(
        empty_window,
        empty_window_of_a_property,
        window_around_a_loss,
        operation_that_is_not_sent,
        node_that_is_not_asked,
        half_of_the_operations,
        mock_that_is_not_called,
        impossible_filter,
        check_before_the_load,
        invariant_without_a_load,
        check_that_is_skipped,
        restart_outside_the_load,
        reply_with_fewer_steps,
        fault_that_meets_nothing,
        series_that_does_not_exist,
        hidden_owners,
        restart_of_a_shard_without_data,
    ),
    real_time_variations={},
)
