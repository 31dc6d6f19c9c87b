"""A job that leaves its row as the request has stored it is a lost update."""

from dataclasses import replace

import pytest

from planc_runtime.races.judge.serial_comparison import SerialComparison
from planc_runtime.races.record.calls import Write
from planc_runtime.races.record.changes import Aspect, Change, Place, facts_of_new_rows
from planc_runtime.races.record.jobs import ExpectedCommits
from planc_vocabulary.overlaps import Harm
from support.scripted_trials import case_with, json_reply, run_of, studied


def run_with(states, acknowledged=(True, True)):
    rows = [{"state": state} for state in states.split()]
    change = Change(dict(facts_of_new_rows("tasks", rows)), added={"tasks": rows})
    replies = [json_reply(status=200 if each else 409) for each in acknowledged]
    return run_of(change=change, replies=replies)


@pytest.mark.parametrize(
    ("alone", "in_series", "trial", "harm"),
    [
        ("done", "done done", run_with("new done"), Harm.LOST_UPDATE),
        pytest.param("done", "done done", run_with("merged done"), None, id="another result"),
        pytest.param("done", "done done", run_with("new done", (False, True)), None, id="refused"),
        pytest.param("done", "done new", run_with("new new"), None, id="also in series"),
        pytest.param("done", "done done", run_with("new done done"), None, id="of a timer"),
        pytest.param("", "", run_with("new"), None, id="the row of a queue"),
    ],
)
def test_only_an_acknowledged_row_that_no_job_has_touched_is_lost(alone, in_series, trial, harm):
    late = ExpectedCommits(frozenset([Place(Aspect.CELL, "tasks", "id = 1", "state")]))
    write = Write(studied("api.add", at_response=run_with("new").change, late=late))
    runs = (trial, *map(run_with, (alone, alone, in_series, in_series)))
    trial, *serial = (replace(each, writes=(write, write)) for each in runs)

    difference = SerialComparison(case_with(*serial))._difference(trial)

    assert (difference.harm is Harm.LOST_UPDATE) == (harm is Harm.LOST_UPDATE)
