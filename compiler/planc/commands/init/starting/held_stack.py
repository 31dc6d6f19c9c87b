"""A stack that stays up while `planc init` records and replays requests."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from pathlib import Path

from planc.commands.init.starting.stack_facts import has_containers
from planc.commands.init.starting.stack_session import (
    Attendant,
    NotObserved,
    StackSessions,
    exits_of,
    exported,
)
from planc.execution.live.held_cluster import HeldCluster
from planc.execution.live.holder import Holder
from planc.execution.live.statement_compiler import CompileError, PlanSnapshot
from planc.execution.live.up_session import keep_up
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import HOLD
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunResult
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.remote.tunnel import HeldNode
from planc_runtime.results.summary import ScenarioSummary


def hold(
    sessions: StackSessions, declarations: str, stack: Stack, use: Callable[[HeldCluster], None]
) -> None:
    """Start a stack, use it, and remove it.

    `declarations` is plan text with the `use` of the stack. The caller provides the context of
    `Place.sessions`. Raises UsageError, NotObserved and KeyboardInterrupt.
    """
    root, config = sessions.root, sessions.config
    has_header = re.search(r"(?m)^plan\b", declarations)
    text = declarations if has_header else f'plan "Recording"\n{declarations}'
    try:
        path = f"{config.plans}/recording.plan"
        snapshot = PlanSnapshot(root, path, {**sessions.unsaved, path: f"{text}\n"})
        # The databases of a library come with clusters that the service does not use.
        clusters = [] if has_containers(stack) else list(stack.services)
        # A service that seeds the database exits, and need not be declared as a job.
        plan = snapshot.starting(clusters, settings="mortal\n").plan
    except CompileError as error:
        raise NotObserved(str(error)) from error
    # The message of a failure names logs, which must outlast this command.
    reports = root / ".planc" / "recording"
    shutil.rmtree(reports, ignore_errors=True)
    request = RunRequest(
        root=root, backend=sessions.backend, reports=reports, run_id=sessions.run_id
    )
    attendant = Attendant(use)
    holder = Holder(Executor(HOLD, root), attendant)
    try:
        with exported(sessions.variables):
            result = keep_up(
                plan, holder, request, config, lambda *_: nullcontext(), sessions.observer
            )
    finally:
        if attendant.has_begun:  # The application may have logged a password.
            shutil.rmtree(reports, ignore_errors=True)
    if result.interrupted:
        raise KeyboardInterrupt
    attendant.raise_error()
    if not attendant.has_begun:
        reasons = [*(outcome.because for outcome in result.outcomes), result.progress.error]
        reason = next(filter(None, reasons), "the stack did not start")
        raise NotObserved(reason, dict(_exits(result, reports, stack)))


def _exits(result: RunResult, reports: Path, stack: Stack) -> Iterator[tuple[str, int | None]]:
    for outcome in result.outcomes:
        if (file := reports / outcome.folder / "summary.json").is_file():
            yield from exits_of(ScenarioSummary.model_validate_json(file.read_bytes()), stack)


def service_of(node: HeldNode) -> str:
    return node["cluster"].rpartition(".")[2]


def first_node(cluster: HeldCluster, service: str) -> HeldNode | None:
    return next((node for node in cluster.nodes if service_of(node) == plan_name(service)), None)
