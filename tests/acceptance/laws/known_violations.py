"""One small pair for each kind of violation that planc still has. Delete a pair with its cause."""

from dataclasses import replace

from .case import Case, Defect
from .law import Pair
from .variations import LAWS

_ERRORS = Case(defect=Defect("500", since=1, until=3))
_TWO_LOADS = replace(_ERRORS, after=("run traffic for 2s", "expect error rate < 1%"))


def _pair(law: str, kind: str, first: Case, **changes: object) -> Pair:
    return Pair(LAWS[law], f"{law}/{kind}", first, replace(first, **changes))


KNOWN = (
    _pair(
        "further-check",
        "a-measure-hides-the-load-before-it",
        _TWO_LOADS,
        after=("expect p50 latency < 1h", *_TWO_LOADS.after),
    ),
)
