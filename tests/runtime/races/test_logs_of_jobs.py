"""The rows that a worker adds to a log are compared, unless its job is known to do more."""

from collections import Counter
from unittest.mock import Mock

import pytest

from planc_runtime.races.changes import Aspect, Place
from planc_runtime.races.expected_commits import ExpectedCommits
from planc_runtime.races.incident_trials import IncidentTrials
from planc_runtime.races.ledger import Kind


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
    trials = object.__new__(IncidentTrials)
    trials._entry = Mock(late=job, places=[Place(Aspect.ADDED, "orders")])
    trials._services, trials._runner = Mock(workers=["worker"], cluster_of=str), Mock()
    trials._runner.observer.relevance.bookkeeping.logs = {"shipments"}

    assert trials._logs_of_job == compared
