"""A trial that has missed its aim reports its harm, and is never listed as "no difference"."""

from unittest.mock import Mock

import pytest

from planc_runtime.races.explain.trial_list import row_of
from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse, unless_missed
from planc_runtime.races.judge.rulings import _JUDGES, rule_on
from planc_runtime.races.record.attempts import Miss
from planc_runtime.races.record.needs import Confirm, FurtherTimers
from planc_runtime.races.record.trials import Needless, SubjectKind, Void
from planc_vocabulary.overlaps import Harm
from support.scripted_trials import TRIAL, case_with, judged, run_of, studied

PAY = studied("shop.pay")
TWICE, REMAINDER, EXCUSED = (
    Alarm(kind, PAY, TRIAL, run_of(PAY), (), {})
    for kind in (Harm.DOUBLE_WRITE, Advisory.REMAINDER, Excuse.BOOKKEEPING)
)


def test_a_harm_counts_although_its_fault_was_needless():
    assert unless_missed([REMAINDER, TWICE], Miss.NEEDLESS) == [TWICE]
    with pytest.raises(Needless):
        unless_missed([REMAINDER], Miss.NEEDLESS)


@pytest.mark.parametrize(
    ("attempts", "meets_timer", "result"),
    [
        ([[]], False, "no difference"),
        ([[EXCUSED]], False, "excused"),
        ([[TWICE], [TWICE]], False, "double-write"),
        ([[TWICE], [], [], []], False, "advisory"),
        ([[TWICE], Void, Void, Void], False, "went wrong, and could not be repeated"),
        ([[TWICE]], True, "repeated"),
        ([Needless], False, "not needed"),
        ([Void], False, "tested nothing"),
    ],
)
def test_the_list_says_how_each_trial_has_ended(attempts, meets_timer, result, monkeypatch):
    case, outcomes = case_with(run_of(PAY)), Mock(side_effect=attempts)

    def attempt(*_):
        yield from ()
        return outcomes()

    def meet(need):
        return meets_timer if isinstance(need, FurtherTimers) else isinstance(need, Confirm)

    monkeypatch.setitem(_JUDGES, SubjectKind.PAIR, attempt)

    judged(rule_on(case, TRIAL), meet)

    assert [row_of(each)["result"] for each in case.results.tally.listed] == [result]
