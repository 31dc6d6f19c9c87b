"""The waits for workers and their jobs, and the holds of jobs."""

import asyncio
from collections import Counter
from copy import deepcopy
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
from tests.support.virtual_service import (
    EVENTS,
    FIRST_TABLES,
    MAIL,
    SOLD,
    count,
    insert,
    post,
    statement,
    update,
)

from planc_runtime.optional.overlaps.changes import Change
from planc_runtime.optional.overlaps.job_progress import JobProgress
from planc_runtime.optional.overlaps.observer import LateWork
from planc_runtime.optional.overlaps.pair_trials import Pair
from planc_runtime.optional.overlaps.points import Distance
from planc_runtime.optional.overlaps.runs import Runner
from planc_runtime.optional.overlaps.stages import Stage, Write
from planc_runtime.optional.overlaps.trials import Round
from planc_runtime.optional.overlaps.worker_start import WorkerStart


@pytest.mark.parametrize("delay", [0, 0.8])
@pytest.mark.parametrize(
    "job", [count("totals", "sold"), update("orders", 0, item="packed"), post(MAIL)]
)
def test_a_job_that_was_quick_at_first_is_awaited_until_it_is_done(service, job, delay):
    entry = asyncio.run(service.study(job, delay=0.02))
    service.tables, service.due = deepcopy(FIRST_TABLES), []
    stage = Stage(None, asyncio.run(service.read()), {}, service.sent.copy())
    insert("orders", item="tea")(service)
    service.after(delay, job)
    runner, began = Runner(Mock(), None, service.observer, None), service.time

    run = asyncio.run(runner.conclude(stage, [Write(entry)], [Mock(succeeded=True)]))

    assert (run.change.facts, run.sent) == (entry.change.facts, entry.sent)
    assert service.time - began < delay + 0.3


def test_the_holds_of_a_request_do_not_displace_that_of_its_job():
    texts = ["SELECT sold from totals", "UPDATE totals set sold = ?"] * 5
    trace = list(map(statement, texts))
    for time, each in enumerate(trace):
        each.configure_mock(sender="web" if time < 8 else "worker", time=time, is_embedded=False)
    write = Write(Mock(trace=trace, places=[SOLD]))

    pair = Pair(Mock(), None, None, [(write, write, None)], Distance.SAME_ROWS, 1)

    sure = [each for each in pair.pending if each.rank.round is not Round.FURTHER]
    assert [each.point.statement.sender for each in sure] == ["web"] * 3 + ["worker"]


@pytest.mark.parametrize("first_delay", [0.02, 0.5])
@pytest.mark.parametrize(
    "job", [count("totals", "sold"), insert("events", kind="sale"), post(MAIL)]
)
@pytest.mark.parametrize(
    ("is_served", "is_held", "jobs"), [(True, False, 2), (True, True, 2), (False, False, 1)]
)
def test_the_job_of_each_served_call_is_awaited(
    service, job, first_delay, is_served, is_held, jobs
):
    service.slow_work.quiet = 1.2
    write = Write(asyncio.run(service.study(job, delay=first_delay)))
    service.tables, service.due = deepcopy(FIRST_TABLES), []
    stage = Stage(None, asyncio.run(service.read()), {}, service.sent.copy())
    service.after(first_delay, job)
    service.after(5 if is_held else 1.2, job)
    replies = [Mock(succeeded=True), Mock(succeeded=is_served)]

    run = asyncio.run(
        Runner(Mock(), None, service.observer, None).conclude(
            stage, [write] * 2, replies, has_held_worker=is_held
        )
    )

    facts = {place.part: fact for place, fact in run.change.facts.items() if place.row}
    assert facts.get(SOLD, 0) + len(run.change.added.get("events", ())) + run.sent.total() == jobs


def start_of_worker(
    service, delay, *, sends_sql=False, ready=None, ports=(), dependencies=(), awaited=("worker",)
):
    def connect(_):
        if sends_sql:
            service.statements.append(Mock(sender="worker"))
        else:
            world.count_connections.return_value = 1
        service.after(0.5, insert("events", kind="registration"))

    world = SimpleNamespace(count_connections=AsyncMock(return_value=0), listeners=lambda _: ports)
    node = Mock(cluster="worker", starts=1, service=Mock(ready=ready))
    topology = Mock(world=world, node_on=lambda _: node, dependencies=dependencies)
    service.after(delay, connect)
    start = WorkerStart(topology, service.observer)
    asyncio.run(start.wait(awaited, 1.2))
    return start


@pytest.mark.parametrize(
    ("dependencies", "is_worker"),
    [([], False), ([("worker", "db"), ("web", "worker")], False), ([("worker", "db")], True)],
)
def test_a_server_without_a_declared_port_is_not_awaited(service, dependencies, is_worker):
    start = start_of_worker(service, 30, ports=["0.0.0.0:9000"], dependencies=dependencies)

    assert bool(start.silent) == is_worker


@pytest.mark.parametrize("sends_sql", [True, False])
def test_a_worker_registers_before_the_first_call(service, sends_sql):
    start = start_of_worker(service, 12, sends_sql=sends_sql)

    assert len(service.tables["events"]) == 1
    assert not start.silent


@pytest.mark.parametrize(
    ("delay", "ready", "sender", "late", "silent"),
    [
        pytest.param(30, None, "web", {"worker"}, set(), id="late"),
        pytest.param(30, "a probe", "web", set(), set(), id="ready"),
        pytest.param(30, None, "worker", set(), set(), id="uses SQLite for a job"),
        pytest.param(900, None, "web", set(), {"worker"}, id="never"),
    ],
)
def test_a_worker_that_misses_the_first_call_is_named(service, delay, ready, sender, late, silent):
    start = start_of_worker(service, delay, ready=ready)
    asyncio.run(service.sleep(60))

    asyncio.run(start.review([Mock(statements=[Mock(sender=sender, is_embedded=True)])]))

    assert (start.late, start.silent) == (late, silent)


@pytest.mark.parametrize(("called", "portless"), [("proxy", {"worker"}), ("web", set())])
def test_the_holds_of_a_queue_do_not_displace_that_of_its_job(called, portless):
    read, queue = "SELECT sold from totals", ["UPDATE events set state = ?"] * 5
    trace = list(
        map(statement, ["SELECT * from events", *queue, read, "UPDATE totals set sold = ?"])
    )
    for time, each in enumerate(trace, start=1):
        each.configure_mock(sender="worker", time=time, is_embedded=False)
    trace.insert(0, Mock(sender="web", sql="COMMIT", time=0))
    write = Write(Mock(trace=trace, places=[SOLD, EVENTS], call=Mock(nodes=[Mock(machine=called)])))
    pair = Pair(Mock(), Mock(workers=portless), None, [(write, write, None)], Distance.SAME_ROWS, 1)
    pair._serial = [Mock(answered=0)]

    sure = [each for each in pair._plan([trace]) if each.rank.round is not Round.FURTHER]

    assert read in [each.point.statement.sql for each in sure]


@pytest.mark.parametrize("jobs", [1, 2])
def test_the_debit_and_the_credit_of_a_job_do_not_cancel(jobs):
    def transfer(amount):
        return Change({SOLD._replace(row="id = 1"): -amount, SOLD._replace(row="id = 2"): amount})

    write = Mock(change=transfer(30), sent=Counter(), late=LateWork(frozenset([SOLD])))

    assert JobProgress(transfer(30 * jobs), Counter()).may_lack_a_job([write] * 2) == (jobs == 1)


def test_the_first_statements_of_a_late_worker_do_not_excuse_it(service):
    start = start_of_worker(service, 30)
    asyncio.run(service.sleep(60))

    asyncio.run(start.review([Mock(statements=[Mock(sender="worker", is_embedded=False)])]))

    assert start.late == {"worker"}


@pytest.mark.parametrize(("delay", "silent"), [(10, set()), (900, {"worker"})])
def test_a_worker_with_a_port_is_awaited_after_the_trials(service, delay, silent):
    start = start_of_worker(service, delay, awaited=())

    asyncio.run(start.wait_again({"worker"}, []))

    assert (start.silent, bool(service.tables["events"])) == (silent, not silent)


@pytest.mark.parametrize("has_restarted", [True, False])
def test_a_worker_that_an_incident_has_ended_is_awaited_again(service, has_restarted):
    start = start_of_worker(service, 1, sends_sql=True)
    start.topology.node_on("worker").starts += has_restarted
    service.after(10, count("scheduler", "runs"))

    asyncio.run(start.wait_again({"worker"}, []))

    assert service.tables["scheduler"][0]["runs"] == has_restarted
