"""The rows that a worker adds to a log are compared, unless its job is known to do more."""

from collections import Counter

import pytest

from planc_runtime.races.judge.incidents import WriteUnderIncident
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.facts import SessionState
from planc_runtime.races.record.jobs import ExpectedCommits, Kind
from support.scripted_trials import case_with, run_of, studied


@pytest.mark.parametrize(
    ("senders", "tables", "compared"),
    [
        (["worker"], ["shipments"], {"shipments"}),
        (["worker"], ["orders", "shipments"], set()),
        (["api", "worker"], ["orders", "shipments"], {"shipments"}),
    ],
)
def test_the_commit_of_a_request_does_not_hide_the_log_of_its_quick_job(senders, tables, compared):
    places = frozenset(Place(Aspect.ADDED, table) for table in tables)
    job = ExpectedCommits(places, commits=Counter(Kind(each, "") for each in senders))
    write = studied("shop.order", late=job, places=[Place(Aspect.ADDED, "orders")])
    case = case_with(run_of(write))
    case.known.add(SessionState(clusters={"worker": "worker"}, workers=frozenset(["worker"])))
    case.known.relevance.bookkeeping.logs = {"shipments"}

    assert WriteUnderIncident(case)._logs_of_job == compared
