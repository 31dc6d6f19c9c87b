"""Executor that runs the generated test cases of `planc hunt` on the workers of a Dask cluster."""

import atexit
import threading
import time
from concurrent.futures import CancelledError
from contextlib import ExitStack
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.dask.dask_cluster import DaskCluster
from planc.execution.runner.run_watchdog import Cancel
from planc.hunt.trials.trial import PlanFile, Trial
from planc.hunt.trials.trial_executor import (
    LocalTrialExecutor,
    TrialExecutor,
    local_executor,
)
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult
from planc.project.project import Project

_POLL_INTERVAL = 0.02


class DaskTrialExecutor(DaskCluster, TrialExecutor):
    """The `TrialExecutor` for a Dask cluster."""

    def __init__(self, project: Project, address: str, backend: str = "sim") -> None:
        super().__init__(project, address)
        self.backend = backend

    def _submit(self, trial: Trial, finding: PlanFile | None, cancel: Cancel) -> TrialResult:
        if cancel(0.0):
            return TrialResult(NOT_STARTED)
        task = self.submit(_run_on_worker, self.backend, trial, finding)
        started = time.monotonic()
        try:
            while not task.done():
                if cancel(time.monotonic() - started):
                    task.cancel()
                    return TrialResult("interrupted")
                time.sleep(_POLL_INTERVAL)
            result: TrialResult = task.result()
            return result
        except CancelledError as error:
            raise UsageError(
                "the connection to the Dask scheduler was lost", "restart it and hunt again"
            ) from error
        except self.deadly:
            return TrialResult("error", reason="the trial killed several workers in a row")


# --- worker side --------------------------------------------------------------------------------

_EXECUTORS: dict[tuple[Path, str], LocalTrialExecutor] = {}
_EXECUTORS_LOCK = threading.Lock()
_CLEANUP = ExitStack()
atexit.register(_CLEANUP.close)


def _run_on_worker(
    project: Project, backend: str, trial: Trial, finding: PlanFile | None
) -> TrialResult:
    with _EXECUTORS_LOCK:
        if (key := (project.root, backend)) not in _EXECUTORS:
            _EXECUTORS[key] = _CLEANUP.enter_context(local_executor(project, backend))
    return _EXECUTORS[key].run(trial, finding)
