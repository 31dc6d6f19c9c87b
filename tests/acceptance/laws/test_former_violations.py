"""One small pair for each kind of violation that planc once had."""

from dataclasses import replace

import pytest

from support import launch

from . import systems
from .case import Case, Defect
from .law import Pair
from .runner import Runner
from .variations import LAWS

pytestmark = pytest.mark.process

_CRASH_N1 = ("at 2s crash n1 for 500ms",)
_ONE_KEY = Defect("500", "read", key=0, since="restart")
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
)


def test_the_former_violations_obey_their_laws() -> None:
    outcomes = Runner(launch.module).outcomes(FORMER)

    assert [str(each) for each in outcomes if each.is_violation or not each.is_decisive] == []
