"""The files with the results of a run, as they are written into its private folder."""

from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.node_data import (
    DATA,
    crowds_out_results,
    left_out_remark,
    remove_deep_folders,
)
from planc_runtime.engine.options import Options
from planc_runtime.engine.record.stored_record import write_record
from planc_runtime.engine.scenario_folder import (
    remove_data,
    writing,
)
from planc_runtime.engine.secrets.masking import mask_run
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.storage_remarks import note_left_out
from planc_runtime.engine.work_folder import WorkFolder
from planc_runtime.results.redaction import TRIALS
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
lazy from planc_runtime.engine.coverage_measurement import CoverageMeasurement


def write_run(
    work: WorkFolder, options: Options, run: FinishedRun, coverage: CoverageMeasurement | None
) -> FinishedRun:
    """Leave the folder ready to be published, and return the run as it is stored there."""
    summary, notes, folder = run.summary, run.notes, work.path
    # Only the logs of a further stack are kept, so its data need not be searched for secrets.
    if summary.verdict is ScenarioVerdict.PASSED or options.stack > 1:
        remove_data(folder)
    with writing(folder):
        # What the nodes have left is no result, and must not keep one from being stored.
        if crowds_out_results(folder):
            remove_data(folder)
            note_left_out(summary, [left_out_remark(DATA)])
        note_left_out(summary, remove_deep_folders(folder))
        summary.write(folder)
        if not (options.verdict_only and summary.verdict is ScenarioVerdict.PASSED):
            write_record(notes.run_results.record, folder)
        else:
            (folder / TRIALS).unlink(missing_ok=True)
    # The notes outlive the run, and must not keep its history in memory.
    notes.run_results = RunResults()
    was_masked = mask_run(folder, notes)
    if coverage is not None:
        # The record has no secrets, and a redacted path would no longer name its file.
        with writing(folder):
            coverage.store()
    has_changed = work.rewrite_paths() or was_masked
    work.mark_ready()
    return FinishedRun(ScenarioSummary.read(folder), notes) if has_changed else run
