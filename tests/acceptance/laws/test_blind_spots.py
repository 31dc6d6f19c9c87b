"""Pairs whose second case once passed, because planc looked away from its defect."""

from dataclasses import replace

import pytest

from support import launch

from . import systems
from .case import Case, Defect
from .law import Pair, Verdict
from .runner import Runner
from .variations import LAWS

pytestmark = pytest.mark.process

_MISSING_KEY = Case(
    defect=Defect("ignores", "read", key=0, since=2, until=17),
    after=(f"expect {systems.NOT_LOST}",),
)
_STUCK_JOBS = Case(systems.JOBS, defect=Defect("202", "job", since=1, until=2.5))
_ERRORS = Case(defect=Defect("500", since=1, until=3))
_ALL_OK = 'expect all(r.outcome == "ok" for r in traffic.requests{})'

SECOND_VERDICTS = {
    "worse-system/all-keys-are-missing": (
        _MISSING_KEY,
        _MISSING_KEY.with_defect(key=None),
        Verdict.FAILED,
    ),
    "moved-defect/stuck-flows-share-a-key": (
        _STUCK_JOBS,
        replace(_STUCK_JOBS, keys=1),
        Verdict.INCONCLUSIVE,
    ),
    "blind-check/a-filter-names-no-node": (
        _ERRORS.checking(_ALL_OK.format("")),
        _ERRORS.checking(_ALL_OK.format(' if r.node == "n9"')),
        Verdict.REFUSED,
    ),
}


def test_the_first_case_fails_and_the_second_does_not_pass() -> None:
    pairs = [
        Pair(LAWS[name.partition("/")[0]], name, first, second)
        for name, (first, second, _) in SECOND_VERDICTS.items()
    ]

    found = {e.pair.name: (e.first, e.second) for e in Runner(launch.module).outcomes(pairs)}

    assert found == {name: (Verdict.FAILED, each[2]) for name, each in SECOND_VERDICTS.items()}
