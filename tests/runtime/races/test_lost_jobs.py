"""A job that leaves its row as the request has stored it is a lost update."""

from collections import Counter
from unittest.mock import Mock

import pytest

from planc_runtime.races.changes import Aspect, Change, Place, facts_of_new_rows
from planc_runtime.races.expected_commits import ExpectedCommits
from planc_runtime.races.oracle import RunOutcome
from planc_runtime.races.pair_judgement import PairJudge
from planc_runtime.races.stages import StudiedCall, Write
from planc_vocabulary.overlaps import Harm


def run_with(states, acknowledged=(True, True)):
    rows = [{"state": state} for state in states.split()]
    change = Change(dict(facts_of_new_rows("tasks", rows)), added={"tasks": rows})
    outcome = RunOutcome(change.facts, acknowledged, change, change.facts, Counter())
    return Mock(change=change, outcome=outcome, writes=(), replies=())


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
    write = Write(
        StudiedCall(0, None, Mock(), None, 0, 0, at_response=run_with("new").change, late=late)
    )
    runner = Mock(outcome=lambda run: run.outcome)
    runner.observer.relevance.bookkeeping.notes_in.return_value = ()
    runner.observer.relevance.bookkeeping.histories = ()
    runner.observer.relevance.renewals.return_value = frozenset()
    serial = [run_with(states) for states in (alone, alone, in_series, in_series)]
    trial.writes = (write, write)

    difference = PairJudge(runner, None, None, [serial], None)._difference(trial)

    assert (difference.harm is Harm.LOST_UPDATE) == (harm is Harm.LOST_UPDATE)
