"""A watch of the idle system serves other stacks and runs, unless they have seen something else."""

import asyncio

import pytest
from tests.support.virtual_service import SOLD, Service, count, insert, sent_by

from planc_runtime.races.judge.case import LONGEST_PERIOD
from planc_runtime.races.record.changes import parts_of
from planc_runtime.races.study.kept_watch import KeptWatch, Watched

HEARTBEAT, LOG = count("scheduler", "runs"), insert("events", token="s3cret")
JOB = count("totals", "sold")


@pytest.fixture
def kept(tmp_path):
    return KeptWatch(tmp_path / "watches/block")


@pytest.fixture
def run(kept, monkeypatch):
    def run_with(*timers, period=2):
        service = Service()
        monkeypatch.setattr(asyncio, "sleep", service.sleep)
        for timer in timers:
            service.every(period, timer)
        service.job_finder.earlier_watch = kept.idle_watch
        write = asyncio.run(service.with_job_found(JOB))
        kept.write(Watched(needs_closer_look=True, idle=service.job_finder.idle_watch))
        assert parts_of(write.late.places) == {SOLD}
        return service

    return run_with


@pytest.mark.parametrize("timers", [[], [HEARTBEAT], [HEARTBEAT, LOG]])
def test_the_second_run_learns_the_same_without_a_watch(run, kept, timers):
    first, second = run(*timers), run(*timers)

    assert second.observer.relevance.timed == first.observer.relevance.timed
    assert second.time < LONGEST_PERIOD < first.time
    assert "s3cret" not in kept.file.read_text()


def test_a_new_timer_needs_a_new_watch(run):
    run(HEARTBEAT)

    assert {each.table for each in run(HEARTBEAT, LOG).observer.relevance.timed} == {
        "scheduler",
        "events",
    }


def test_a_timer_in_the_table_of_a_write_is_watched_on_each_stack(run):
    timer = sent_by("web", insert("orders", item="air"))
    run(timer)

    assert run(timer).observer.relevance.timer_rows["orders"].values["item"] == {"air"}


def test_the_quiet_end_of_a_window_counts_as_a_watch(run):
    assert run().time == pytest.approx(1 + LONGEST_PERIOD + 2, abs=0.5)  # The job takes 1 s.


@pytest.mark.parametrize("period", [6, 8, 10])
def test_that_hides_no_slow_timer(run, period):
    assert run(HEARTBEAT, period=period).job_finder.periodic_writes.places


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"needs_closer_look": 1, "idle": {"a": 1}}'])
def test_a_damaged_file_is_ignored(kept, text):
    kept.file.parent.mkdir()
    kept.file.write_text(text)

    assert kept.read() is None


def test_a_further_stack_ends_its_watch_with_that_of_the_first(service, kept):
    kept.write(Watched(needs_closer_look=True))
    service.job_finder.is_brief, service.job_finder.is_vouched_for = True, kept.has_no_slow_work

    asyncio.run(service.with_job_found(None))

    assert service.time < 1.5


def test_a_run_that_is_too_short_for_a_timer_still_learns_of_it(run, kept, monkeypatch):
    timed, service = run(HEARTBEAT).observer.relevance.timed, Service()
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    service.job_finder.earlier_watch = kept.idle_watch

    asyncio.run(service.with_job_found(None))

    assert service.observer.relevance.timed == timed
