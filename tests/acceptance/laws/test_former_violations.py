"""One small pair for each kind of violation that planc once had."""

from dataclasses import replace

import pytest

from support import launch

from . import systems
from .case import Case, Defect
from .law import Pair, Verdict
from .runner import Runner
from .variations import LAWS

pytestmark = pytest.mark.process

_CRASH_N1, _CRASH_N3 = ("at 2s crash n1 for 500ms",), ("at 2s crash n3 for 500ms",)
_FOLLOWER = Case(gateways=3, defect=Defect("500", "write", nodes=("n3",), since="restart"))
_REFUSED_READS = Case(defect=Defect("403", "read", since="restart"), faults=_CRASH_N1)
_ABSENT = Case(defect=Defect("500", "read", since=1, until=3), after=("expect error rate < 1%",))
_PUBLISHING = Case(
    systems.STREAMS,
    "websocket",
    gateways=3,
    defect=Defect("503", "publish", since="restart"),
    faults=("at 1s crash n2 for 500ms",),
)
_FORGETS_KEYS = Case(behaviour="loses_data", clients=12, keys=2000, faults=_CRASH_N1, seed=660)
_ONE_COUNTER = Defect("resets", "increment", key=0, since="restart")
_ONE_KEY = Defect("500", "read", key=0, since="restart")
_HANGING_KEY = replace(_ONE_KEY, effect="hangs")
_HELD_KEY = Case(
    systems.REPLICAS,
    "flow",
    defect=Defect("503", "write", key=0, since="restart"),
    clients=12,
    seconds=8,
    faults=("at 2s crash n2 for 500ms",),
    after=("expect history is replicas-equal",),
    seed=992,
)
_QUEUE = Case(systems.QUEUE, defect=Defect("500", "enqueue", since="restart"), faults=_CRASH_N1)


def _pair(law: str, kind: str, first: Case, **changes: object) -> Pair:
    return Pair(LAWS[law], f"{law}/{kind}", first, replace(first, **changes))


FORMER = (
    _pair(
        "moved-defect",
        "dequeue-never-works-again",
        _QUEUE,
        defect=replace(_QUEUE.defect, operation="dequeue"),
    ),
    _pair(
        "moved-defect",
        "one-key-fails-at-one-of-three-nodes",
        Case(systems.SET, gateways=1, defect=_ONE_KEY, faults=_CRASH_N1),
        gateways=3,
    ),
    *(
        _pair(
            "worse-system",
            f"a-node-answers-{status}-from-the-start",
            replace(_FOLLOWER, faults=_CRASH_N3).with_defect(effect=status),
            defect=replace(_FOLLOWER.defect, effect=status, since=0),
        )
        for status in ("500", "503", "403")
    ),
    _pair(
        "worse-system",
        "a-refusal-begins-before-the-fault",
        _REFUSED_READS,
        defect=replace(_REFUSED_READS.defect, since=1),
    ),
    _pair(
        "worse-system",
        "a-change-that-depends-on-state-never-works",
        _QUEUE.with_defect(effect="403"),
        defect=replace(_QUEUE.defect, effect="403", since=0),
    ),
    _pair(
        "moved-defect",
        "one-key-takes-no-change",
        Case(systems.COUNTER, "flow", gateways=3, defect=_ONE_COUNTER, faults=_CRASH_N1, seed=801),
        gateways=1,
    ),
    _pair(
        "moved-defect",
        "the-reads-of-one-key-hang",
        Case(gateways=1, defect=_HANGING_KEY, seconds=8, faults=_CRASH_N1, seed=647),
        gateways=3,
    ),
    _pair(
        "moved-defect",
        "planc-holds-the-key-that-takes-no-change",
        _HELD_KEY,
        defect=replace(_HELD_KEY.defect, key=2),
    ),
    _pair(
        "moved-defect",
        "reads-end-in-conflicts",
        _REFUSED_READS,
        defect=replace(_REFUSED_READS.defect, effect="409"),
    ),
    _pair(
        "moved-defect",
        "a-stream-closes-at-once",
        _PUBLISHING,
        defect=replace(_PUBLISHING.defect, operation="feed"),
    ),
    _pair(
        "spelling",
        "absent-when-holds-for-any-error",
        _ABSENT,
        client_lines=("absent when code != 200",),
    ),
    _pair(
        "moved-defect",
        "the-default-client-asks-one-node",
        replace(_FOLLOWER, clients=None, faults=_CRASH_N1).with_defect(nodes=()),
        faults=_CRASH_N3,
    ),
    _pair(
        "blind-check",
        "a-crash-before-any-data",
        Case(behaviour="loses_data", faults=_CRASH_N1, after=("expect history is linearizable",)),
        faults=(),
        before=("crash n1 for 500ms",),
    ),
    _pair(
        "blind-check",
        "a-crash-before-any-id",
        Case(systems.IDS, behaviour="loses_data", faults=_CRASH_N1).checking(
            "expect history is unique-ids"
        ),
        faults=(),
        before=("crash n1 for 500ms",),
    ),
    _pair(
        "blind-check",
        "only-a-reader-spans-the-restart",
        _FORGETS_KEYS.checking("expect history is read-your-writes"),
        after=("expect history is read-your-writes outside faults",),
    ),
    _pair(
        "moved-defect",
        "the-only-client-asks-another-node",
        replace(_FOLLOWER, clients=1, faults=_CRASH_N1).with_defect(nodes=()),
        faults=_CRASH_N3,
    ),
)


def test_the_former_violations_obey_their_laws() -> None:
    outcomes = Runner(launch.module).outcomes(FORMER)

    assert [str(each) for each in outcomes if each.is_violation or not each.is_decisive] == []


def test_their_healthy_twins_pass() -> None:
    twins = {each.name: replace(each.first, defect=None, behaviour="healthy") for each in FORMER}

    verdicts = dict(zip(twins, Runner(launch.module).verdicts([*twins.values()]), strict=True))

    assert {name: each for name, each in verdicts.items() if each is not Verdict.PASSED} == {}


def test_no_check_accepts_what_has_never_worked() -> None:
    one_node = replace(_FOLLOWER, faults=_CRASH_N3).with_defect(since=0)
    all_nodes = one_node.with_defect(nodes=())
    checks = (
        "expect error rate of write > 0%",
        "expect error rate of write on n3 == 100%",
        'expect python "builtins:bool"(history)',
    )
    cases = [each.checking(e) for each in (one_node, all_nodes) for e in checks]
    meant_to_fail = all_nodes.checking("expect error rate of write == 100%")

    *verdicts, of_meant_to_fail = Runner(launch.module).verdicts([*cases, meant_to_fail])

    assert verdicts == [Verdict.INCONCLUSIVE] * len(cases)
    assert of_meant_to_fail is Verdict.PASSED
