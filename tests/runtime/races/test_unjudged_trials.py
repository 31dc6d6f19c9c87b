"""A trial that has missed its aim reports its harm, and is never listed as "no difference"."""

import asyncio
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest

from planc_runtime.races import trial_list
from planc_runtime.races.search import Search
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Excuse,
    Method,
    Needless,
    Rank,
    Round,
    Trial,
    Void,
    unless_missed,
)
from planc_vocabulary.overlaps import Harm

TRIAL = Trial(Method.LOST_ANSWER, Rank(Round.SECOND))
PAY = Mock(**{"call.name": "shop.pay"})
TWICE, REMAINDER, EXCUSED = (
    Alarm(kind, PAY, TRIAL, Mock(writes=[Mock(entry=PAY)]), (), {})
    for kind in (Harm.DOUBLE_WRITE, Advisory.REMAINDER, Excuse.BOOKKEEPING)
)


def test_a_harm_counts_although_its_fault_was_needless():
    assert unless_missed([REMAINDER, TWICE], Needless()) == [TWICE]
    with pytest.raises(Needless):
        unless_missed([REMAINDER], Needless())


@pytest.mark.parametrize(
    ("attempts", "meets_timer", "result"),
    [
        ([[]], False, trial_list.NO_DIFFERENCE),
        ([[EXCUSED]], False, trial_list.EXCUSED),
        ([[TWICE], [TWICE]], False, "double-write"),
        ([[TWICE], Void, Void, Void], False, trial_list.UNCONFIRMED),
        ([[TWICE]], True, trial_list.REPEATED),
        ([Needless], False, trial_list.NOT_NEEDED),
    ],
)
def test_the_list_says_how_each_trial_has_ended(attempts, meets_timer, result, monkeypatch):
    monkeypatch.setattr(Search, "_repeats_for_timer", AsyncMock(return_value=meets_timer))
    search = Search(MagicMock(**{"observer.now": float}), Mock(), (), Mock(rules=()), Mock())
    subject = AsyncMock(entries=[PAY], pending=[TRIAL], **{"attempt.side_effect": attempts})

    asyncio.run(search.try_rounds([subject], [Round.SECOND]))

    assert [each.result for each in search.tally.listed] == [result]
