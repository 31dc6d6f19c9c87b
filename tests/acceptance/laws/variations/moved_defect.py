"""Pairs in which one defect is at two places, both of which the plan covers."""

from dataclasses import replace
from random import Random

from .. import checks, problems, systems
from ..case import Case, Defect, Way
from ..law import Cases, Demand, Law, named


def _during_the_load(rng: Random) -> Case:
    """Draw a defect that breaks its check at any place, because a few requests are enough."""
    return rng.choice((problems.errors, problems.delays, problems.damage))(rng)


def _of_three_nodes(case: Case) -> Case:
    return case if len(case.nodes) == 3 else replace(case, gateways=3)


def _until_each_key_is_asked(case: Case) -> Case:
    """The clients need time to return to a restarted node, and to ask it for each key."""
    return replace(case, seconds=8) if case.faults else case


def node(rng: Random) -> Cases:
    case = _of_three_nodes(_during_the_load(rng))
    if case.problem == "errors":
        case = case.with_defect(operation=None)
    return case.with_defect(nodes=("n1",)), case.with_defect(nodes=(rng.choice(("n2", "n3")),))


def restarted_node(rng: Random) -> Cases:
    case = _of_three_nodes(problems.lasting_errors(rng))
    first, second = (replace(case, faults=(f"at 2s crash {n} for 500ms",)) for n in ("n1", "n3"))
    return first, second


def node_without_a_number_of_clients(rng: Random) -> Cases:
    first, second = rng.choice((node, restarted_node))(rng)
    # A silent node loses its only client after one timeout, which a limit of 1% rightly allows.
    while first.problem == "errors" and first.defect.effect == "hangs":
        first, second = node(rng)
    return replace(first, clients=None), replace(second, clients=None)


def operation(rng: Random) -> Cases:
    draw = rng.choice((problems.errors, problems.delays, problems.lasting_errors))
    while len((case := draw(rng)).system.mix) < 2:
        continue
    first, second = rng.sample(case.system.mix, 2)
    return case.with_defect(operation=first), case.with_defect(operation=second)


def key(rng: Random) -> Cases:
    draw = rng.choice((_during_the_load, problems.lasting_errors))
    while not (case := draw(rng)).system.keyed:
        continue
    case = _until_each_key_is_asked(case)
    return case.with_defect(key=0), case.with_defect(key=case.system.keys - 1)


def key_at_one_node(rng: Random) -> Cases:
    """One key fails for good at a restarted node, which is alone or has two healthy peers."""
    while not (case := problems.lasting_errors(rng)).system.keyed or case.system.nodes > 1:
        continue
    case = replace(case, faults=("at 2s crash n1 for 500ms",)).with_defect(key=0)
    case = _until_each_key_is_asked(case)
    return replace(case, gateways=1), replace(case, gateways=3)


def key_of_stuck_flows(rng: Random) -> Cases:
    """The jobs that are never done have keys of their own, or share them with other jobs."""
    case = problems.stuck_flows(rng)
    return case, replace(case, keys=rng.choice((1, 2)))


def status(rng: Random) -> Cases:
    case = rng.choice((problems.errors, problems.outage))(rng)
    other = rng.choice(problems.FAILURES[1:])
    return case.with_defect(effect="500"), case.with_defect(effect=other)


def status_after_a_restart(rng: Random) -> Cases:
    case = problems.lasting_errors(rng)
    others = [*problems.FAILURES[1:], "409"]
    # The Python clients of this suite return None for it, so planc sees a success.
    is_hidden = case.protocol == "python" and case.defect.operation == "balances"
    if case.defect.operation not in ("read", "dequeue", "delete") and not is_hidden:
        # To the other operations, 404 is the ordinary answer if there is nothing.
        others.append("404")
    return case.with_defect(effect="500"), case.with_defect(effect=rng.choice(others))


def protocol(rng: Random) -> Cases:
    draw = rng.choice((_during_the_load, problems.lasting_errors, problems.outage))
    case = rng.choice((draw, problems.dead_nodes, problems.forgetting))(rng)
    other = rng.choice(problems.PROTOCOLS[1:])
    return replace(case, protocol="http"), replace(case, protocol=other)


def protocol_of_missing_keys(rng: Random) -> Cases:
    """The store says that it has no such key, in each protocol that has a status for that."""
    case = replace(problems.healthy(rng, [systems.REGISTER]), problem="missing keys")
    case = replace(case, gateways=0, seconds=6, defect=Defect("404", "read", since=1))
    case = case.checking(f"expect {rng.choice(checks.ERRORS)}")
    return replace(case, protocol="http"), replace(case, protocol="grpc")


def protocol_of_real_processes(rng: Random) -> Cases:
    case = problems.healthy(rng, [systems.REGISTER, systems.SET])
    case = replace(case, gateways=0, seconds=2, way=Way.LOCAL, problem="errors")
    case = replace(case, defect=Defect(rng.choice(problems.STATUSES), since=0.5, until=1.5))
    case = case.checking(rng.choice(checks.NO_ERRORS))
    return replace(case, protocol="http"), replace(case, protocol=rng.choice(("sql", "exec")))


def time(rng: Random) -> Cases:
    """The defect acts in the middle of the load, or at its very beginning or end."""
    case = replace(rng.choice((problems.errors, problems.delays))(rng), paced=True)
    since, until = rng.choice(((0, 0.7), (3.3, 4.2), (3.3, 4.2)))
    case = case.with_defect(operation=None)
    return case.with_defect(since=1.5, until=2.2), case.with_defect(since=since, until=until)


def time_of_damage(rng: Random) -> Cases:
    case = replace(problems.damage(rng), paced=True)
    return case.with_defect(since=0.5, until=2), case.with_defect(since=2.5, until=4)


def time_of_a_loss(rng: Random) -> Cases:
    """The load ends while a key is missing, or outlasts that."""
    case = replace(problems.missing_key(rng), protocol="http")
    return case, replace(case, seconds=19)


def subscribers(rng: Random) -> Cases:
    """A restarted node refuses the writers, or the subscribers."""
    case = replace(problems.healthy(rng, [systems.STREAMS]), problem="lasting errors")
    case = replace(case, faults=(f"at 1s crash {rng.choice(case.nodes)} for 500ms",))
    case = replace(case, defect=Defect(rng.choice(("500", "503")), "publish", since="restart"))
    if rng.random() < 0.5:
        case = case.checking(problems.promise(rng, case))
    return case, case.with_defect(operation="feed")


def shard(rng: Random) -> Cases:
    case = rng.choice((problems.dead_shard, problems.forgetting_shard))(rng)
    return case, replace(case, faults=(case.faults[0].replace("n1", rng.choice(("n2", "n3"))),))


def division_of_the_keys(rng: Random) -> Cases:
    """The node has all keys, or a third of them."""
    case = problems.forgetting_shard(rng)
    return replace(case, sharding=None), case


LAW = Law(
    "moved-defect",
    "A defect counts wherever it is: at any node, operation, key, status, protocol or time.",
    Demand.FAILS_ALIKE,
    named(
        node,
        restarted_node,
        node_without_a_number_of_clients,
        operation,
        key,
        key_at_one_node,
        key_of_stuck_flows,
        status,
        status_after_a_restart,
        protocol,
        protocol_of_missing_keys,
        time,
        time_of_damage,
        time_of_a_loss,
        subscribers,
        shard,
        division_of_the_keys,
    ),
    real_time_variations=named(protocol_of_real_processes),
)
