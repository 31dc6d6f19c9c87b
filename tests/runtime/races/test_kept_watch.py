"""A watch of the idle system serves other stacks and runs, unless they have seen something else."""

import asyncio
from unittest.mock import Mock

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


def test_a_further_stack_does_not_follow_a_call_that_had_no_job_on_the_first(service, kept):
    kept.write(Watched(needs_closer_look=True, prompt_calls=["shop.order"]))
    service.job_finder.prompt_on_first_stack = kept.prompt_calls

    asyncio.run(service.with_job_found(None))

    assert service.time < 1.5


def watched(monkeypatch, delay, timer_period=None, *, is_brief):
    """Return a service after its watch, its outline, and whether it has shown slow work."""
    service, on_slow_work = Service(), Mock()
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    if timer_period:
        service.every(timer_period, HEARTBEAT)
    service.job_finder.may_watch_briefly = lambda: is_brief
    service.job_finder.on_slow_work = on_slow_work
    write = asyncio.run(service.with_job_found(JOB, delay))
    return service, service.job_finder.outline([write]), on_slow_work.called


def test_a_brief_watch_is_as_good_as_a_whole_one_if_the_job_is_prompt(monkeypatch):
    first, whole, is_slow = watched(monkeypatch, 0.3, is_brief=False)
    further, brief, _ = watched(monkeypatch, 0.3, is_brief=True)

    assert (brief, is_slow) == (whole, False)
    assert further.time < first.time / 3


@pytest.mark.parametrize(("delay", "timer_period"), [(3.0, None), (0.3, 4.0), (0.3, 9.0)])
def test_the_whole_watch_shows_what_a_brief_one_has_missed(monkeypatch, delay, timer_period):
    _, whole, is_slow = watched(monkeypatch, delay, timer_period, is_brief=False)
    _, brief, _ = watched(monkeypatch, delay, timer_period, is_brief=True)

    assert is_slow
    assert brief != whole


def test_a_run_that_is_too_short_for_a_timer_still_learns_of_it(run, kept, monkeypatch):
    timed, service = run(HEARTBEAT).observer.relevance.timed, Service()
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    service.job_finder.earlier_watch = kept.idle_watch

    asyncio.run(service.with_job_found(None))

    assert service.observer.relevance.timed == timed
