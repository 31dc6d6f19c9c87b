"""The excuses of `explore together` come from the judge, in a live run and from a stored record."""

from pathlib import Path
from unittest.mock import Mock

from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import Stated
from planc_runtime.engine.record.stored_record import read_entries, write_record
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.races.conclusion import TEXT, _explored
from planc_runtime.races.trials import Excuse, ExcusedTrial, Tally


def test_the_judge_excuses_the_differences_of_trials(tmp_path: Path) -> None:
    export = Mock()
    export.call.name = "export"
    excused = [
        ExcusedTrial(Excuse.BOOKKEEPING, "pay", ["sessions"]),
        ExcusedTrial(Excuse.OTHER_REQUESTS, "edit", ["pages"]),
        ExcusedTrial(Excuse.BOOKKEEPING, "order", ["logs", "sessions"]),
    ]
    tally = Tally(excused=excused, one_job_at_a_time=[export, export])
    live, again = RunResults(), RunResults()
    claim = _explored(Verdict(Result.PASSED, "9 trials"), tally)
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
