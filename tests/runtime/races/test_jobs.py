"""The waits for workers and their jobs, and the holds of jobs."""

import asyncio
from collections import Counter
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
from tests.support.virtual_service import (
    EVENTS,
    MAIL,
    SERVER,
    SOLD,
    VISIBILITIES,
    count,
    insert,
    post,
    statement,
    update,
)

from planc_runtime.races.record.calls import Write
from planc_runtime.races.record.changes import Change
from planc_runtime.races.record.jobs import Effect, ExpectedCommits
from planc_runtime.races.record.trials import Round
from planc_runtime.races.search.holds import Distance
from planc_runtime.races.search.pairs import Pair
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.study.expected_commits import missing_changes
from planc_runtime.races.study.serial_runs import Runner
from planc_runtime.races.study.worker_start import WorkerStart


def runner_of(service):
    return Runner(Mock(ledger=service.ledger), None, service.observer, None)


def pair_of(write, workers=()):
    runner = Mock(session=Mock(reads=()), observer=Mock(journal=Journal()))
    context = SearchContext(runner, Mock(services=Mock(workers=workers)))
    return Pair(context, [(write, write, None)], Distance.SAME_ROWS, 1, is_variation=False)


def reply(status):
    return Mock(succeeded=status == 200, last_step=None, fields={"status": status})


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("delay", [0, 0.8])
@pytest.mark.parametrize(
    "job", [count("totals", "sold"), update("orders", 0, item="packed"), post(MAIL)]
)
def test_a_run_ends_when_the_expected_commits_have_come(service, job, delay, visibility):
    service.visibility = visibility
    entry = asyncio.run(service.with_job_found(job, delay=0.02))
    stage = asyncio.run(service.order(job, delay))
    began, service.reads = service.time, 0

    run = asyncio.run(runner_of(service).conclude(stage, [Write(entry)], [reply(200)]))

    assert (run.change.facts, run.sent) == (entry.change.facts, entry.sent)
    assert service.time - began < delay + 0.2
    assert service.reads == 1 or visibility != SERVER


@pytest.mark.parametrize("is_batch", [True, False])
def test_one_statement_may_do_the_jobs_of_two_writes(service, is_batch):
    def first_job(_):
        service.tables["events"] += [{"id": 1, "item": "tea"}] * is_batch
        job(service)

    job = insert("events", item="tea")
    write = Write(asyncio.run(service.with_job_found(job, delay=0.02)))
    stage, began = asyncio.run(service.order(first_job, 0.1)), service.time
    service.take_order(None if is_batch else job, 1.0)

    run = asyncio.run(runner_of(service).conclude(stage, [write] * 2, [reply(200)] * 2))

    assert len(run.change.added["events"]) == 2
    assert (service.time - began < 0.5) == is_batch


@pytest.mark.parametrize("visibility", VISIBILITIES)
def test_a_poll_is_not_taken_for_the_job_that_has_its_sql(service, visibility):
    def poll(_):
        for row in service.tables["orders"] if service.time >= due else ():
            row["item"] = "packed"
        service.log("UPDATE orders set item = ? where due")

    due, service.visibility = 0, visibility
    service.every(0.1, poll)
    entry = asyncio.run(service.with_job_found(None))
    due, stage = service.time + 1, asyncio.run(service.order(None, 0))

    run = asyncio.run(runner_of(service).conclude(stage, [Write(entry)], [reply(200)]))

    assert run.change.added["orders"][0]["item"] == "packed"


def test_the_holds_of_a_request_do_not_displace_that_of_its_job():
    texts = ["SELECT sold from totals", "UPDATE totals set sold = ?"] * 5
    trace = list(map(statement, texts))
    for time, each in enumerate(trace):
        each.configure_mock(sender="web" if time < 8 else "worker", time=time, is_embedded=False)
    write = Write(Mock(trace=trace, change=Change(), places=[SOLD]))

    pair = pair_of(write)

    sure = [each for each in pair.pending if each.rank.round is not Round.FURTHER]
    assert [each.point.statement.sender for each in sure] == ["web"] * 3 + ["worker"]


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize(
    "job", [count("totals", "sold"), insert("events", kind="sale"), post(MAIL)]
)
@pytest.mark.parametrize(
    ("status", "is_held", "jobs"),
    [(200, False, 2), (200, True, 2), (500, False, 2), (409, False, 1)],
)
def test_the_job_of_each_call_that_is_not_refused_is_awaited(
    service, job, status, is_held, jobs, visibility
):
    service.visibility = visibility
    write = Write(asyncio.run(service.with_job_found(job, delay=0.3)))
    stage = asyncio.run(service.order(job, 0.3))
    service.take_order(job, 5 if is_held else 1.2)
    replies = [reply(200), reply(status)]

    run = asyncio.run(
        runner_of(service).conclude(stage, [write] * 2, replies, has_held_worker=is_held)
    )

    facts = {place.part: fact for place, fact in run.change.facts.items() if place.row}
    assert facts.get(SOLD, 0) + len(run.change.added.get("events", ())) + run.sent.total() == jobs


def start_of_worker(
    service, delay, *, sends_sql=False, ready=None, ports=(), dependencies=(), awaited=("worker",)
):
    def connect(_):
        if sends_sql:
            service.statements.append(statement("SELECT 2", sender="worker"))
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
    trace.insert(0, statement("COMMIT", sender="web", time=0))
    write = Write(
        Mock(
            trace=trace,
            change=Change(),
            places=[SOLD, EVENTS],
            call=Mock(machines=[called]),
        )
    )
    pair = pair_of(write, portless)
    pair._serial = [Mock(answered=0)]

    sure = [each for each in pair._plan([trace]) if each.rank.round is not Round.FURTHER]

    assert read in [each.point.statement.sql for each in sure]


@pytest.mark.parametrize("jobs", [1, 2])
def test_the_debit_and_the_credit_of_a_job_do_not_cancel(jobs):
    def transfer(amount):
        return Change({SOLD._replace(row="id = 1"): -amount, SOLD._replace(row="id = 2"): amount})

    expected = ExpectedCommits(frozenset([SOLD]), whole=Effect(transfer(30), Counter()))

    missing = missing_changes([expected] * 2, [SOLD], Effect(transfer(30 * jobs), Counter()))

    assert bool(missing) == (jobs == 1)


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


@pytest.mark.parametrize(("has_stored", "least", "most"), [(False, 0, 0.5), (True, 3, 4)])
def test_a_failed_write_has_a_job_only_if_it_has_stored_something(service, has_stored, least, most):
    job = count("totals", "sold")
    entry = asyncio.run(service.with_job_found(job, delay=2.0))
    entry.at_response = entry.change
    stage = asyncio.run(service.order(job, 3) if has_stored else service.restore())
    began = service.time

    asyncio.run(runner_of(service).conclude(stage, [Write(entry)], [reply(500)]))

    assert least <= service.time - began < most  # The clock is virtual.
