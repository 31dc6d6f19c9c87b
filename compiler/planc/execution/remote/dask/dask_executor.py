"""The executor for `planc run --dask`, which runs each plan on a worker and merges the results."""

import json
import os
import queue
import time
from concurrent.futures import CancelledError
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc.execution.remote.dask.dask_cluster import DaskCluster, pack, unpack
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import TEST
from planc.execution.runner.pytest_supervisor import RunObserver, SilentObserver
from planc.execution.runner.report_dir import LOG, as_usage_error, open_log, scratch_dir
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunProgress, RunResult, combine
from planc.project.project import Project
from planc_runtime.results.merge import replace_run


class DaskExecutor:
    """Runs one request on the workers of a scheduler. It leaves the reports to its caller."""

    def __init__(self, project: Project, address: str) -> None:
        """Connect to the scheduler and upload the project. Raises UsageError."""
        self._cluster = DaskCluster(project, address)
        self._done: queue.SimpleQueue[Any] = queue.SimpleQueue()
        """Finished tasks, and None after `stop`."""

    def stop(self) -> None:
        self._done.put(None)

    def run(self, request: RunRequest, observer: RunObserver | None = None) -> RunResult:
        """Run every plan and disconnect. Results that have arrived are kept even after an error."""
        start_time, parts = time.monotonic(), list[RunResult]()
        with closing(self._cluster), scratch_dir(request.reports, "dask-") as folder:
            try:
                interrupted, lost_module = self._collect(
                    request, observer or SilentObserver(), folder, parts
                )
            finally:
                with as_usage_error():
                    replace_run(request.reports, [_part(folder, n) for n in range(len(parts))])
        result = combine(parts) if parts else RunResult(0, RunProgress(), 0.0, True)
        if lost_module:
            result.progress.record_error(
                f"no result arrived for `{lost_module}`: several workers or their scheduler died",
                "see the logs of Dask; the report has the results that did arrive",
            )
        return replace(result, wall=time.monotonic() - start_time, interrupted=interrupted)

    def _collect(
        self, request: RunRequest, observer: RunObserver, folder: Path, parts: list[RunResult]
    ) -> tuple[bool, str]:
        """Append results as they arrive. Return whether it was stopped, and any lost module."""
        portable = replace(request, lock_fd=None)
        modules = [os.path.relpath(each, request.root) for each in request.modules]
        tasks = {self._cluster.submit(_run_on_worker, portable, each): each for each in modules}
        for task in tasks:
            task.add_done_callback(self._done.put)
        with open_log(request.reports) as log:
            while tasks:
                if (task := self._done.get()) is None:
                    return True, ""
                module = tasks.pop(task)
                try:
                    result, archive = task.result()
                except self._cluster.deadly, CancelledError:
                    return False, module
                unpack(archive, part := _part(folder, len(parts)))
                log.write((part / LOG).read_bytes())
                parts.append(result)
                for outcome in result.outcomes:
                    observer.ended(outcome)
                observer.tick(replace(combine(parts).progress, expected=None))
        return False, ""


def _part(folder: Path, number: int) -> Path:
    return folder / f"{folder.name}-{number}"


def _run_on_worker(project: Project, request: RunRequest, module: str) -> tuple[RunResult, bytes]:
    with scratch_dir(project.reports(None), "run-") as folder:
        reports = folder / "reports"
        local = replace(
            request, modules=[project.root / module], reports=reports, root=project.root
        )
        result = Executor(TEST, project.root).run(local)
        # Summaries contain the paths of logs, which must be valid on the client.
        old, new = os.fsencode(reports), json.dumps(str(request.reports))[1:-1].encode()
        for path in reports.glob("**/scenarios/*/summary.json"):
            path.write_bytes(path.read_bytes().replace(old, new))
        return result, pack(reports, sorted(reports.rglob("*")))
