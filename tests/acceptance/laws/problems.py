"""The generator of cases. Each problem draws a system, a defect, and a check that it breaks."""

from collections.abc import Sequence
from dataclasses import replace
from random import Random

from . import checks, systems
from .case import Case, Defect, Sharding
from .systems import System

PROTOCOLS = ("http", "grpc", "redis", "tcp", "websocket", "sse", "python", "flow")
"""The protocols that `sim` can run. `flow` wraps each operation over HTTP in a flow."""
STATUSES = ("500", "503", "429", "403", "400")
FAILURES = (*STATUSES, "resets", "hangs")
"""The effects after which no user would say that a request was served."""
RESTARTS = ("crash {} for 500ms", "stop {} for 500ms", "restart {}")


def healthy(rng: Random, among: Sequence[System] = systems.FAULTLESS) -> Case:
    """Draw a system and a load, without faults and checks."""
    system = rng.choice(among)
    # Replicas are a cluster already, and the resources are those of the node that is asked.
    direct = system in (systems.REPLICAS, systems.RESOURCES)
    return Case(
        system,
        protocol=rng.choice(("http", rng.choice(PROTOCOLS))),
        gateways=0 if direct else rng.choice((0, 0, 3)),
        clients=rng.choice((6, 12)),
        paced=rng.random() < 0.8,
        seed=rng.randrange(1000),
    )


def restartable(case: Case) -> Case:
    """Return a case in which a restart of the loaded nodes loses no data."""
    return case if case.system.durable or case.gateways else replace(case, gateways=1)


def promise(rng: Random, case: Case) -> str:
    return f"expect {rng.choice(case.system.promises)}"


def no_problem(rng: Random) -> Case:
    case = restartable(healthy(rng, systems.ALL))
    fault = rng.choice((*RESTARTS, "pause {} for 500ms")).format(rng.choice(case.nodes))
    case = replace(case, faults=rng.choice(((), (f"at 1s {fault}",))))
    return case.checking(promise(rng, case))


def errors(rng: Random) -> Case:
    """Some requests fail for two seconds of the load."""
    case = healthy(rng)
    defect = Defect(rng.choice(FAILURES), rng.choice((None, *case.system.mix)), since=1, until=3)
    return replace(case, defect=defect, problem="errors").checking(rng.choice(checks.NO_ERRORS))


def outage(rng: Random) -> Case:
    """Every request fails for half of the load."""
    case = replace(healthy(rng), paced=True, problem="outage")
    limit = rng.choice((*checks.OUTAGES, *checks.volume(case.system.rate)))
    defect = Defect(rng.choice(FAILURES), since=1, until=3)
    return replace(case, defect=defect).checking(f"expect {limit}")


def delays(rng: Random) -> Case:
    case = replace(healthy(rng), defect=Defect("delays", since=1), problem="delays")
    return case.checking(rng.choice(checks.NO_DELAYS))


def lasting_errors(rng: Random) -> Case:
    """An operation fails for good at a node that was restarted."""
    case = restartable(healthy(rng))
    node = rng.choice(case.nodes)
    defect = Defect(rng.choice(FAILURES), rng.choice(case.system.mix), since="restart")
    fault = f"at 2s {rng.choice(RESTARTS).format(node)}"
    case = replace(case, defect=defect, faults=(fault,), problem="lasting errors")
    return case.checking(promise(rng, case)) if rng.random() < 0.5 else case


def dead_nodes(rng: Random) -> Case:
    """Every node is down for less than the client's timeout, or for longer."""
    case = replace(restartable(healthy(rng)), paced=True, problem="dead nodes")
    fault = f"at 1s {rng.choice(('crash', 'stop'))} store for {rng.choice(('700ms', '2s'))}"
    limit = rng.choice((*checks.ERRORS, *checks.OUTAGES, replace(checks.RECOVERY, bound="300ms")))
    return replace(case, faults=(fault,)).checking(f"expect {limit}")


def damage(rng: Random) -> Case:
    """An operation has the wrong effect on the data, from some time on."""
    case = healthy(rng, [system for system in systems.ALL if system.damage])
    (effect, operation), broken = rng.choice(list(case.system.damage.items()))
    case = replace(case, defect=Defect(effect, operation, since=1), problem="damage")
    return case.checking(f"expect {rng.choice(broken)}")


def bug(rng: Random) -> Case:
    """The reference service has one of its own defects."""
    case = healthy(rng, [system for system in systems.ALL if system.bugs])
    behaviour, broken = rng.choice(list(case.system.bugs.items()))
    if behaviour == "loses_data":
        case = replace(case, gateways=0, faults=("at 2s crash n1 for 500ms",))
    case = replace(case, behaviour=behaviour, problem="bug")
    return case.checking(f"expect {rng.choice(broken)}")


def forgetting(rng: Random) -> Case:
    """The only node loses all its data when it restarts."""
    case = healthy(rng, [system for system in systems.ALL if "loses_data" in system.bugs])
    fault = "at 2s crash n1 for 500ms"
    case = replace(case, gateways=0, behaviour="loses_data", faults=(fault,), problem="forgetting")
    return case.checking(f"expect {rng.choice(case.system.bugs['loses_data'])}")


def stuck_flows(rng: Random) -> Case:
    """The jobs of one second are never done."""
    defect = Defect("202", "job", since=1, until=2.5)
    case = healthy(rng, [systems.JOBS])
    return replace(case, protocol="http", paced=True, defect=defect, problem="stuck flows")


def missing_key(rng: Random) -> Case:
    """An acknowledged key seems absent for 15 s, which begin during the load."""
    case = replace(healthy(rng, [systems.REGISTER]), gateways=0, paced=True, problem="missing key")
    case = replace(case, defect=Defect("ignores", "read", key=0, since=2, until=17))
    return case.checking(f"expect {systems.NOT_LOST}")


def wrong_answers(rng: Random) -> Case:
    """The store answers single calls with nothing, from the middle of the load on."""
    case = healthy(rng, [systems.REGISTER, systems.SESSIONS])
    read = 'call api.read("kept") on store has value == "1"'
    forms = f"expect {read}", f"eventually within 1s {read}", f"stays for 1s {read}"
    return replace(
        case,
        defect=Defect("ignores", "read", since=2),
        before=('call api.write("kept", "1") on store',),
        problem="wrong answers",
    ).checking(rng.choice((*forms, f"always {read}")))


def complaints(rng: Random) -> Case:
    """A node logs a line that the plan forbids."""
    case = replace(healthy(rng), defect=Defect("logs", since=2), problem="complaints")
    forms = 'expect no log line matches "the defect"', 'never log(n1) contains "the defect"'
    return case.checking(rng.choice(forms))


def sharded(rng: Random, among: Sequence[System] = systems.OF_SINGLE_KEYS) -> Case:
    """Draw a system whose three nodes divide the keys, without faults and checks."""
    return Case(
        rng.choice(among),
        sharding=rng.choice(list(Sharding)),
        keys=rng.choice((3, 12, 100)),
        clients=rng.choice((6, 12)),
        seed=rng.randrange(1000),
    )


def dead_shard(rng: Random) -> Case:
    """One node is away for much longer than the limit, and no other serves its keys."""
    case = replace(sharded(rng), seconds=8, problem="dead shard")
    fault = f"at 1s {rng.choice(('crash', 'stop', 'pause'))} n1 for 6s"
    limits = *checks.OUTAGES, checks.RECOVERY
    check = rng.choice((*(f"expect {e}" for e in limits), "always majority_serves(store, 2s)"))
    return replace(case, faults=(fault,)).checking(check)


def forgetting_shard(rng: Random) -> Case:
    """One node loses the data of its keys when it restarts."""
    fault = "at 2s crash n1 for 500ms"
    case = replace(sharded(rng), behaviour="loses_data", faults=(fault,), problem="forgetting")
    return case.checking(f"expect {rng.choice(case.system.bugs['loses_data'])}")


def broken_or_healthy_shards(rng: Random) -> Case:
    case = rng.choice((dead_shard, forgetting_shard))(rng)
    short = (case.faults[0].replace("6s", "100ms"),)
    return rng.choice((case, replace(case, behaviour="healthy", faults=short, problem="none")))


PROBLEMS = (
    *(errors, lasting_errors, damage, bug) * 2,
    outage,
    delays,
    dead_nodes,
    stuck_flows,
    wrong_answers,
    complaints,
)


def broken(rng: Random) -> Case:
    return rng.choice(PROBLEMS)(rng)


def broken_or_healthy(rng: Random) -> Case:
    """Draw a broken case, its twin without the defect, or a healthy system under a fault."""
    case = broken(rng)
    twin = replace(case, defect=None, behaviour="healthy", problem="none")
    return rng.choice((case, case, twin, no_problem(rng)))
