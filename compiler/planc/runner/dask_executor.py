"""`planc run --dask`: each plan runs on a worker, and its folders come back for one report."""

from __future__ import annotations

import json
import os
import queue
import time
from concurrent.futures import CancelledError
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc.cli.output.progress import progress_display
from planc.errors import UsageError
from planc.project.project import Project
from planc.runner.dask_cluster import DaskCluster, pack, unpack
from planc.runner.phases import joined
from planc.runner.report_dir import LOG, gather, open_log, scratch_dir
from planc.runner.result import RunProgress
from planc.runner.session import (
    PytestSession,
    RunRequest,
    RunResult,
    SilentObserver,
    on_stop_signal,
)


def spread(project: Project, settings: RunRequest, address: str) -> RunResult:
    """Run on the workers of a scheduler; what has come back is reported, however it ends."""
    began, parts = time.monotonic(), list[RunResult]()
    with (
        closing(DaskCluster(project, address)) as workers,
        scratch_dir(settings.reports, "afar-") as folder,
    ):
        try:
            interrupted = _collect(workers, settings, folder, parts)
        finally:
            gather(
                settings.reports,
                [_part(folder, number) for number in range(len(parts))],
            )
    ended = joined(parts) if parts else RunResult(0, RunProgress(), 0.0, True)
    return replace(ended, wall=time.monotonic() - began, interrupted=interrupted)


def _part(folder: Path, number: int) -> Path:
    return folder / f"{folder.name}-{number}"


def _collect(
    workers: DaskCluster, settings: RunRequest, folder: Path, parts: list[RunResult]
) -> bool:
    """Take in one plan after the other, as they end; return whether somebody stopped it."""
    done: queue.SimpleQueue[Any] = queue.SimpleQueue()
    portable = replace(settings, terminal=None, held=None, phase=1)
    modules = [os.path.relpath(each, settings.root) for each in settings.modules]
    tasks = {workers.submit(_run_here, portable, each): each for each in modules}
    for task in tasks:
        task.add_done_callback(done.put)
    with (
        open_log(settings.reports) as log,
        progress_display() as watcher,
        on_stop_signal(lambda: done.put(None)),
    ):
        while tasks:
            if (task := done.get()) is None:
                return True
            module = tasks.pop(task)
            try:
                ended, archive = task.result()
            except (workers.deadly, CancelledError) as error:
                raise UsageError(
                    f"`{module}` did not come back: several workers died, or their scheduler",
                    "their logs say why; what has come back is in the report",
                ) from error
            unpack(archive, place := _part(folder, len(parts)))
            log.write((place / LOG).read_bytes())
            parts.append(ended)
            for outcome in ended.outcomes:
                watcher.ended(outcome)
            watcher.tick(replace(joined(parts).progress, expected=None))
    return False


def _run_here(project: Project, settings: RunRequest, module: str) -> tuple[RunResult, bytes]:
    with scratch_dir(project.reports(None), "run-") as folder:
        reports = folder / "reports"
        here = replace(
            settings, modules=[project.root / module], reports=reports, root=project.root
        )
        with open_log(reports) as log:
            ended = PytestSession(here, SilentObserver(), log).run()
        # Verdicts name logs, which are going to lie elsewhere.
        old, new = os.fsencode(reports), json.dumps(str(settings.reports))[1:-1].encode()
        for path in reports.glob("**/scenarios/*/summary.json"):
            path.write_bytes(path.read_bytes().replace(old, new))
        return ended, pack(reports, sorted(reports.rglob("*")))
