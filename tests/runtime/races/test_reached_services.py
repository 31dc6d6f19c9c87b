"""A write keeps the incidents of each service that it uses, or that planc cannot tell about."""

import asyncio
from collections import Counter
from unittest.mock import AsyncMock, Mock

import pytest
from tests.support.virtual_service import statement

from planc_runtime.interfaces.client_hosts import Packet
from planc_runtime.races.record.jobs import Kind
from planc_runtime.races.record.trials import Method, Rank, Round, Trial
from planc_runtime.races.search import reached_services

NAMES = ("web", "db", "cache", "worker")


def node(name, address=None):
    return Mock(cluster=name, machine=name, placement=Mock(address=address or name, address6=None))


def used(links, poll=None, job_of=(), nodes=None):
    nodes = {name: node(name) for name in NAMES} | (nodes or {})
    packets = {each: [] for each in nodes.values()}
    for one, other in [["web", "db"], *map(str.split, links)]:
        for sender, peer in ((one, other), (other, one)):
            packets[nodes[sender]].append(Packet(0, True, peer, (1, 2), False, False, False, b"."))
    statements = [statement("UPDATE prices set cents = 1", sender="web")]
    statements += [statement(poll, sender="worker")] if poll else []
    write = Mock(**{"call.clusters": ["web"]})
    write.late.commits = Counter(Kind(each, "") for each in job_of)
    run = Mock(writes=[Mock(entry=write)], statements=statements, change=Mock(tables={"prices"}))
    return reached_services.clusters_used_in(run, packets, ["db"]) - {"web", "db"}


def test_a_worker_that_polls_other_tables_is_not_used():
    assert used(["worker db", "worker cache"], poll="SELECT * from outbox") == set()


@pytest.mark.parametrize(
    "how",
    [
        pytest.param({"links": ["web cache", "worker cache"]}, id="through a broker"),
        pytest.param({"links": ["worker db", "worker cache"]}, id="through a notification"),
        pytest.param({"links": ["worker cache"], "poll": "SELECT * from prices"}, id="by a poll"),
        pytest.param({"links": ["worker cache"], "job_of": ["worker"]}, id="by its job"),
        pytest.param(
            {"links": ["web cache"], "nodes": {"worker": node("worker", "web")}}, id="on localhost"
        ),
    ],
)
def test_the_services_of_a_worker_are_used_if_the_write_gets_there(how):
    assert used(**how) == {"worker", "cache"}


@pytest.mark.parametrize(
    ("first", "second", "needless"),
    [
        pytest.param({"db", "cache"}, {"db"}, [[], ["cache"]], id="one write uses it"),
        pytest.param({"db"}, {"db"}, [[], []], id="no write is seen to use it"),
        pytest.param({"db", "cache"}, None, [[], []], id="packets were lost"),
    ],
)
def test_only_an_observation_makes_an_incident_needless(first, second, needless, monkeypatch):
    monkeypatch.setattr(reached_services, "_used_by", AsyncMock(side_effect=[first, second]))
    trials = [
        Trial(Method.INCIDENT, Rank(each), incident=name)
        for each in (Round.INCIDENTS, Round.RESTARTS)
        for name in ("db", "cache")
    ]
    write = Mock(**{"call.clusters": ["web"], "late.commits": ()})
    subjects = [Mock(entries=[write], pending=trials) for _ in range(2)]
    incidents = Mock(nodes_of=lambda name: [node(name)], **{"services.sql_servers": ["db"]})

    found = asyncio.run(reached_services.needless_incidents(Mock(), incidents, subjects))

    assert [[trial.incident for trial in found.get(each, ())] for each in subjects] == needless
