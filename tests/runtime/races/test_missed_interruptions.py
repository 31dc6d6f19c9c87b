"""A trial that never got to its statement leaves a write untested, unless a timer sent that."""

import asyncio
from collections import Counter
from types import SimpleNamespace as Stub

import pytest

from planc_runtime.races.interruption_trials import Interruptions
from planc_runtime.races.ledger import Kind
from planc_runtime.races.trials import Method, Rank, Round, Tally, Trial, Void

TIMER = "update inbox set ticks = ticks + ?"


class Unreached(Interruptions):
    def __init__(self) -> None:
        ledger = Stub(kinds_of=lambda statements: Counter(Kind("web", e.sql) for e in statements))
        finder = Stub(periodic_writes=Stub(idle={Kind("web", TIMER)}))
        self._runner = Stub(session=Stub(ledger=ledger, job_finder=finder))
        self._entry, self._tally = "pay", Tally()
        self._remainders = []

    async def _interrupt(self, trial: Trial):
        raise Void


@pytest.mark.parametrize(("sql", "is_missed"), [(TIMER, False), ("insert into orders", True)])
def test_only_a_statement_of_the_write_can_be_missed(sql: str, is_missed: bool) -> None:
    subject = Unreached()
    point = Stub(statement=Stub(sql=sql, changes=True))

    with pytest.raises(Void):
        asyncio.run(subject.attempt(Trial(Method.LOST_ANSWER, Rank(Round.SECOND), point)))

    assert bool(subject._tally.missed_interruptions) is is_missed
