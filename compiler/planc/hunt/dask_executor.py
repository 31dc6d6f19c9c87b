"""Runs of a hunt on the workers of Dask."""

from __future__ import annotations

import atexit
import threading
from concurrent.futures import CancelledError
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from planc.errors import UsageError
from planc.hunt.executor import Trying, trying_here
from planc.hunt.plan_printer import Case
from planc.hunt.trial_result import Tried
from planc.project.project import Project
from planc.runner.dask_cluster import DaskCluster


class Scattered(DaskCluster):
    """Runs plans elsewhere, one for each thread that asks; as `Trying` does here."""

    def __init__(self, project: Project, address: str, backend: str = "sim") -> None:
        super().__init__(project, address)
        self.backend = backend
        self.stops = 0
        self._running: dict[Any, bool] = {}
        """With whether it runs something again."""

    def stop(self) -> None:
        self.stops += 1
        for task, again in list(self._running.items()):
            if not again or self.stops > 1:
                task.cancel()

    def run(self, case: Case, text: str | None = None, path: str | None = None) -> Tried:
        again = text is not None
        if self.stops > again:
            return Tried("interrupted")
        task = self.submit(_run_here, self.backend, case, text, path)
        self._running[task] = again
        try:
            tried: Tried = task.result()
            return tried
        except CancelledError as error:
            if not self.stops:
                raise UsageError(
                    "the scheduler of Dask is gone", "start it, and hunt again"
                ) from error
            return Tried("interrupted")
        except self.deadly:
            return Tried("error", because="several workers died of it, one after the other")
        finally:
            del self._running[task]


# --- on a worker --------------------------------------------------------------------------------

_TRYING: dict[tuple[Path, str], Trying] = {}
_BEGINNING = threading.Lock()
_OPEN = ExitStack()
atexit.register(_OPEN.close)


def _run_here(
    project: Project, backend: str, case: Case, text: str | None, path: str | None
) -> Tried:
    with _BEGINNING:
        if (key := (project.root, backend)) not in _TRYING:
            _TRYING[key] = _OPEN.enter_context(trying_here(project, backend))
    return _TRYING[key].run(case, text, path)
