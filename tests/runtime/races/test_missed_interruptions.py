"""A trial that never got to its statement leaves a write untested, unless a timer sent that."""

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.judge.interruptions import InterruptedWrite
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.facts import SessionState
from planc_runtime.races.record.jobs import Kind
from planc_runtime.races.record.points import points_of
from planc_runtime.races.record.trials import Method, Rank, Round, Trial, Void
from support.scripted_trials import case_with, judged, run_of, studied

TIMER = "update inbox set ticks = ticks + ?"


@pytest.mark.parametrize(("sql", "is_missed"), [(TIMER, False), ("insert into orders", True)])
def test_only_a_statement_of_the_write_can_be_missed(sql, is_missed):
    case = case_with(whole := run_of(studied("shop.pay")))
    case.known.add(SessionState(clusters={"web": "web"}, idle=frozenset([Kind("web", TIMER)])))
    [point] = points_of([SqlStatement("web", "1", "UPDATE inbox", sql, 0.0, changes=True)])
    trial = Trial(Method.LOST_ANSWER, Rank(Round.SECOND), point)

    with pytest.raises(Void):
        judged(InterruptedWrite(case).judge(trial), lambda _: Attempt(whole, Miss.VOID))

    assert bool(case.results.tally.missed_interruptions) is is_missed
