"""The executor of `planc mutate`, which all three kinds of defect use."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import MUTANT
from planc.execution.runner.pytest_supervisor import on_stop_signal
from planc.execution.runner.request import RunRequest


@contextmanager
def mutant_executor(
    base: RunRequest, threads: int | None, *, in_copies: bool = False
) -> Iterator[Executor]:
    """Provide the executor for the backend of `base`, and stop it on Ctrl-C."""
    is_simulated = base.backend == "sim"
    # Real processes would compete for the host's CPUs, and gain little from a fork server.
    threads = threads or ((os.cpu_count() or 1) if is_simulated else 1)
    executor = Executor(MUTANT, base.root, threads=threads, forks=is_simulated and not in_copies)
    with executor, on_stop_signal(executor.stop):
        yield executor


def on_all_threads(request: RunRequest, executor: Executor) -> RunRequest:
    """Spread the real scenarios of a job that runs by itself, such as the healthy run."""
    if executor.threads == 1 or request.backend == "sim":
        return request
    return replace(request, pytest_args=(*request.pytest_args, "-n", str(executor.threads)))
