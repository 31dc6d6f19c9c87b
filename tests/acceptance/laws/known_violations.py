"""One small pair for each kind of violation that planc still has. Delete a pair with its cause."""

from dataclasses import replace

from .case import Case, Defect
from .law import Pair
from .variations import LAWS

_CRASH_N1, _CRASH_N3 = ("at 2s crash n1 for 500ms",), ("at 2s crash n3 for 500ms",)
_ERRORS = Case(defect=Defect("500", since=1, until=3))
_TWO_LOADS = replace(_ERRORS, after=("run traffic for 2s", "expect error rate < 1%"))
_FOLLOWER = Case(gateways=3, defect=Defect("500", "write", nodes=("n3",), since="restart"))


def _pair(law: str, kind: str, first: Case, **changes: object) -> Pair:
    return Pair(LAWS[law], f"{law}/{kind}", first, replace(first, **changes))


KNOWN = (
    _pair(
        "further-check",
        "a-measure-hides-the-load-before-it",
        _TWO_LOADS,
        after=("expect p50 latency < 1h", *_TWO_LOADS.after),
    ),
    _pair(
        "worse-system",
        "a-node-is-broken-from-the-start",
        replace(_FOLLOWER, faults=_CRASH_N3),
        defect=replace(_FOLLOWER.defect, since=0),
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
)
