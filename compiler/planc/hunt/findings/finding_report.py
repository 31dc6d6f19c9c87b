"""The HTML report of a failed run."""

import shutil
from collections.abc import Mapping
from pathlib import Path

from planc_host.written_files.changes import copy_listed, discard_listed
from planc_runtime.errors import PlancError
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import FINDING_ID
lazy from planc_runtime.report import analyze, read_run, render

_NODE_DATA = "data"


def render_report(
    run: Path | None, reports: Path, title: str, replay: str, ids: Mapping[str, str]
) -> Path | None:
    """Replace a report directory by that of one run, and return its page if that is possible.

    `run` may be the directory's own `stored_run`. `ids` has the hunt's id for the text of a check.
    """
    if run is None or (summary := ScenarioSummary.find(run)) is None:
        return None
    for result in summary.expectations:
        if result.result == "failed" and result.text in ids:
            result.data[FINDING_ID] = ids[result.text]
    # The run may have been moved, so its own path need not have the layout of a report.
    folder = reports / summary.plan / "scenarios" / run.name
    try:
        if run.resolve() != folder.resolve():
            discard_listed(reports)
            # The data of the nodes can be large, and no report shows it.
            copy_listed(run, folder, shutil.ignore_patterns(_NODE_DATA))
        names = {"title": title, "plan_title": title, "replay": replay}
        summary.model_copy(update=names).write(folder)
        return render(analyze(reports)).index
    except OSError, PlancError:
        # The finding is saved already, and a full disk must not keep it from being printed.
        discard_listed(reports)
        return None


def stored_run(reports: Path) -> Path | None:
    """Return the folder of the run from which `render_report` has made a report directory."""
    return next((each.folder for each in read_run(reports).scenarios), None)
