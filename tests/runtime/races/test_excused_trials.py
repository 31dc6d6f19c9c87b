"""The excuses of `explore together` come from the judge, in a live run and from a stored record."""

from pathlib import Path
from unittest.mock import Mock

from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import Stated
from planc_runtime.engine.record.stored_record import read_entries, write_record
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.races.explain.results import TEXT, _with_excuses
from planc_runtime.races.judge.alarms import Alarm, Excuse
from planc_runtime.races.judge.stack_results import Tally
from planc_runtime.races.record.changes import Aspect, Place
from support.scripted_trials import TRIAL, run_of, studied


def test_the_judge_excuses_the_differences_of_trials(tmp_path: Path) -> None:
    export = studied("export")

    def excused(excuse, call, tables):
        places = [Place(Aspect.ADDED, each) for each in tables]
        return Alarm(excuse, export, TRIAL, run_of(studied(call)), places, {})

    tally = Tally(one_job_at_a_time=[export, export])
    tally.excused = [
        excused(Excuse.BOOKKEEPING, "pay", ["sessions"]),
        excused(Excuse.OTHER_REQUESTS, "edit", ["pages"]),
        excused(Excuse.BOOKKEEPING, "order", ["logs", "sessions"]),
    ]
    live, again = RunResults(), RunResults()
    claim = _with_excuses(
        Verdict(Result.PASSED, "9 trials"), Mock(tally=tally, broken_in_series=())
    )
    live.append(Stated(0, Heading("shop.plan:3", TEXT), claim, 1.0))
    write_record(live.record, tmp_path)
    for entry in read_entries(tmp_path):
        again.append(entry)

    excuses = live.findings[0].verdict.excuses
    counts = [(each.name, each.count) for each in excuses]
    assert counts == [("other requests", 1), ("bookkeeping", 2), ("pending job", 1)]
    assert excuses[0].text.endswith("in 1 trial of edit")
    assert "logs" in excuses[1].text.partition(": ")[2]
    assert excuses[2].text.endswith("for 1 call: export")
    assert again.findings[0].verdict.excuses == excuses
