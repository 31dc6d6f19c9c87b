"""The way of a declared run that has gone ahead, from its own process to that of its scenario."""

import pickle
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from planc_host.held_stops import allowing_stops, hold_interrupt, is_stop_held
from planc_runtime.engine.run_ahead import RunAhead
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.work_folder import WorkFolder
from planc_runtime.errors import CannotRun
from planc_runtime.results.summary import ScenarioSummary


class EarlyResult(NamedTuple):
    run: FinishedRun
    whole_lists: dict[str, str]
    """See `CutLists`. They are masked, because only that run's process knows its secrets."""


def hand_over(ahead: RunAhead, run: FinishedRun, whole_lists: dict[str, str]) -> None:
    ahead.result.write_bytes(pickle.dumps(EarlyResult(run, whole_lists)))


def adopt(ahead: RunAhead, output: Path) -> EarlyResult:
    """Wait for the run, and move its files to the scenario's folder.

    Raises what a run in this process would: an interrupt, or an error that is no verdict.
    """
    source = ahead.output(output.name)
    files, has_changed = WorkFolder(source, source / "data", output), False
    try:
        with allowing_stops():
            ahead.await_end()
    except KeyboardInterrupt:
        hold_interrupt()
    finally:
        # An interrupt ends that run too, and its files show how far it came.
        error, printed = ahead.await_end()
        if source.exists():
            has_changed = files.rewrite_paths()
            has_changed |= bool(files.publish())
    print(printed, end="")
    if is_stop_held() and not ahead.result.exists():
        raise KeyboardInterrupt
    if error or not ahead.result.exists():
        raise CannotRun(error or "the declared run was interrupted")
    result: EarlyResult = pickle.loads(ahead.result.read_bytes())
    if has_changed:
        return result._replace(run=replace(result.run, summary=ScenarioSummary.read(output)))
    return result
