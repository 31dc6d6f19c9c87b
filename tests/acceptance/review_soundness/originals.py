"""The plans before an edit: the broken cases of the laws, and cases whose failure is narrow.

A defect of the laws breaks its check by far, so few edits could hide it. The other cases here add
limits that are only just missed, defects that end by themselves, and more kinds of lines.
"""

from dataclasses import replace
from random import Random

from tests.acceptance.laws import checks, problems, systems
from tests.acceptance.laws.case import Case, Defect

BILLING = (
    'service biller {\n  python "double:main"\n  ports http 9000\n}',
    "cluster billing { nodes 1 of biller as b1 }",
)
_READ = 'call api.read("kept") on store has value == "1"'
_WRITE = 'call api.write("kept", "1") on store'


def average(rng: Random) -> Case:
    """One second of the load is bad, which an average does not quite absorb."""
    effect, limits = rng.choice(
        (
            ("500", ("availability >= 90%", "error rate < 10%", "availability over time >= 90%")),
            ("delays", ("p90 latency < 200ms", "mean latency < 30ms")),
        )
    )
    case = replace(problems.healthy(rng), defect=Defect(effect, since=0.5, until=1.5), seconds=2)
    later = rng.choice(((), ("run traffic for 2s at 10/s",)))
    return replace(case, after=(*later, f"expect {rng.choice(limits)}"), problem="average")


def volume(rng: Random) -> Case:
    """Half of the requests fail, and the plan demands a number of good ones."""
    case = replace(problems.outage(rng).unchecked(), problem="volume")
    least = 3 * case.system.rate
    return case.checking(
        rng.choice(
            (
                f'expect count([r for r in traffic.requests if r.outcome == "ok"]) >= {least}',
                f"let served = goodput\nexpect served * 4s >= {least}",
            )
        )
    )


def slower_than_usual(rng: Random) -> Case:
    case = replace(problems.healthy(rng), defect=Defect("delays", since=2.2), seconds=2)
    check = rng.choice(
        (
            "expect max latency < 2 * usual + 100ms",
            "let limit = 2 * usual + 100ms\nexpect p90 latency < limit",
            "expect all(r.latency < 2 * usual + 100ms for r in traffic.requests)",
        )
    )
    lines = "let usual = p90 latency", "run traffic for 2s", *check.splitlines()
    return replace(case, after=lines, problem="slower than usual")


def filtered(rng: Random) -> Case:
    case = problems.errors(rng).unchecked()
    only = f'r.operation == "{case.defect.operation or case.system.mix[0]}"'
    check = rng.choice(
        (
            f'expect all(r.outcome == "ok" for r in traffic.requests if {only})',
            f'expect not any(r.outcome != "ok" for r in traffic.requests if {only})',
            f'expect count([r for r in traffic.requests if r.outcome != "ok" if {only}]) <= 5',
            "when n1.running { expect error rate < 10% }",
        )
    )
    return replace(case, problem="filtered").checking(check)


def late_answer(rng: Random) -> Case:
    """A write becomes visible a little later than the plan allows."""
    case = problems.healthy(rng, [systems.REGISTER])
    check, until = rng.choice(
        (
            (f"expect {_READ}", 1.6),
            (f"eventually within 500ms {_READ}", 2.1),
            (f"expect {systems.NOT_LOST}", 5),
        )
    )
    other = rng.choice(
        ((), ("stays for 500ms n1.running",), (f"expect {_WRITE} has latency < 1s",))
    )
    return replace(
        case,
        gateways=0,
        seconds=1,
        mix=("write",),
        defect=Defect("ignores", "read", until=until),
        before=(_WRITE,),
        after=(check, *other),
        problem="late answer",
    )


def wrong_node(rng: Random) -> Case:
    """One of three nodes answers with nothing."""
    case = replace(problems.healthy(rng, [systems.REGISTER]), gateways=3, seconds=1)
    node, read = rng.choice(case.nodes), 'expect call api.read("kept") on {} has value == "1"'
    declaration = f"steps all_have(members) {{\n  {read.format('all of members')}\n}}"
    declarations, check = rng.choice(
        (
            ((declaration,), "all_have(store)"),
            ((), read.format("all of store")),
            ((), read.format(node)),
            ((), f"for n in nodes(store) {{ {read.format('n')} }}"),
        )
    )
    return replace(
        case,
        defect=Defect("ignores", "read", nodes=(node,)),
        declarations=declarations,
        before=(_WRITE,),
        after=(check,),
        problem="wrong node",
    )


def slow_dependency(rng: Random) -> Case:
    """Each write waits for a test double, whose delay is in a module outside the plans' folder."""
    return replace(
        problems.healthy(rng, [systems.REGISTER]),
        gateways=0,
        seconds=2,
        defect=Defect("overcharges", "write"),
        service_lines=('env BILLING = "{billing.host}:{billing.port}"',),
        declarations=BILLING,
        problem="slow dependency",
    ).checking(rng.choice(checks.NO_DELAYS))


_NARROW = average, average, volume, slower_than_usual, filtered, late_answer, wrong_node


def original(rng: Random) -> Case:
    return rng.choice(_NARROW)(rng) if rng.random() < 0.55 else problems.broken(rng)
