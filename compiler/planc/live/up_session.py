"""The session of `planc up` and of the fixture, whose only scenario starts a plan's clusters."""

import copy
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path

from planc import model as m
from planc.config import Config
from planc.emit.module_renderer import emit
from planc.errors import UsageError
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import HOLD
from planc.execution.runner.pytest_supervisor import RunObserver, on_stop_signal
from planc.execution.runner.report_dir import LOG, log_tail, scratch_dir
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunResult
from planc.live.held_cluster import HeldCluster
from planc.live.holder import Holder
from planc.live.statement_compiler import PlanSnapshot
from planc.project.project import Project
from planc_host.platform_support import with_backend
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.io_steps import AT_STEP

BACKENDS = ("local", "docker")
Sessions = Callable[[Path, Config], AbstractContextManager[None]]


class UpSession:
    """Raises UsageError and CompileError."""

    def __init__(
        self, path: str, clusters: Sequence[str], use: Callable[[HeldCluster], None]
    ) -> None:
        self.project = Project.of([path])
        file, *others = self.project.files([path])
        if others:
            raise UsageError(f"`{path}` has several plans", f"name one, such as `{file}`")
        source = Path(relative_path(file.absolute(), self.project.root)).as_posix()
        self._snapshot = PlanSnapshot(self.project.root, source)
        self._compiler = self._snapshot.starting(clusters)
        self._use = use
        self.holder = Holder(Executor(HOLD, self.project.root), self._on_held)

    def backend(self, chosen: str | None) -> str:
        """Return the backend. A default on which no cluster can stay up is ignored."""
        if chosen is not None:
            require_backend(chosen)
            return chosen
        plan = self._compiler.plan
        clusters = tuple(map(plan.declaration, plan.scenarios[0].clusters))
        needs_containers = any(
            isinstance(each, m.Service) and (each.compose or each.image)
            for each in map(plan.find, m.references(clusters))
        )
        return "docker" if needs_containers or self.project.config.backend == "docker" else "local"

    def run(self, request: RunRequest, sessions: Sessions, observer: RunObserver) -> Path:
        """Start the clusters, use them and stop them. Return the folder of their files."""
        request = replace(request, prepared_faults=self._possible_faults())
        plan, config = self._compiler.plan, self.project.config
        result = keep_up(plan, self.holder, request, config, sessions, observer)
        _require_success(result, request.reports)
        return request.reports / result.outcomes[0].folder

    def _on_held(self, cluster: HeldCluster) -> None:
        cluster.compiler = self._compiler
        self._use(cluster)

    def _possible_faults(self) -> list[str]:
        """Triggers slow down every read and write of a node, so the plan must have one."""
        plan = self._snapshot.model or self._compiler.plan
        parts = m.walk((*plan.declarations, *plan.scenarios))
        has_trigger = any(isinstance(each, m.FaultInjection) and each.trigger for each in parts)
        return [*FAULTS, *[AT_STEP] * has_trigger]


def keep_up(
    plan: m.Plan,
    holder: Holder,
    request: RunRequest,
    config: Config,
    sessions: Sessions,
    observer: RunObserver,
) -> RunResult:
    """Run the only scenario of a plan, and keep its clusters up while the holder uses them."""
    root = request.root
    with scratch_dir(root / ".planc", "up-") as scratch:
        module = scratch / "test_up.py"
        # A tag could make pytest skip the scenario.
        module.write_text(emit(plan.changed(tags=())).text, encoding="utf-8")
        # A runner's image gets the packages that the generated modules need.
        config = copy.copy(config)
        config.generated = scratch.relative_to(root).as_posix()
        with sessions(root, config), on_stop_signal(holder.stop):
            return holder.run(replace(request, modules=[module]), observer)


def require_backend(backend: str) -> None:
    if backend not in BACKENDS:
        raise UsageError(
            f"a cluster cannot stay up on {backend}",
            f"use {' or '.join(map(with_backend, BACKENDS))}, whose nodes other programs can reach",
        )


def _require_success(result: RunResult, reports: Path) -> None:
    if result.interrupted:
        raise KeyboardInterrupt
    if result.progress.error:
        raise UsageError(result.progress.error, result.progress.help)
    if not result.outcomes:
        message = f"the process that ran the cluster ended with status {result.status}"
        raise UsageError(message, f"its last output:\n{log_tail(reports / LOG, 15)}")
    if (outcome := result.outcomes[0]).verdict != "passed":
        message, _, help = outcome.because.partition("\n")
        raise UsageError(message, help)
