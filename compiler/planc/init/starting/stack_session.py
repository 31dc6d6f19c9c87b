"""Runner of a scenario that `planc init` needs for itself, on a fresh stack."""

import copy
import os
import shutil
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path, PurePath

from planc.config import Config
from planc.emit.module_renderer import emit
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import HOLD, LEARN
from planc.execution.runner.pytest_supervisor import RunObserver, SilentObserver, on_stop_signal
from planc.execution.runner.report_dir import LOG, scratch_dir
from planc.execution.runner.request import RunRequest, new_run_id
from planc.execution.runner.result import RunProgress, RunResult
from planc.init.starting import survey_exchange
from planc.live.held_cluster import HeldCluster, Released
from planc.live.holder import Holder
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.syntax.printer import literal
from planc_formats.compose.stack import Stack, plan_name
from planc_host.git_exclusion import make_state_folder
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.products import PRODUCTS

_SILENT_SECONDS = 10


class NotObserved(Exception):
    """The stack did not start, or a step of `planc init` did not finish."""

    def __init__(self, reason: str, exits: Mapping[str, int | None] | None = None) -> None:
        super().__init__(reason)
        self.exits = exits or {}
        """The last exit status of each service that exited by itself."""


@dataclass(frozen=True)
class SessionResult:
    answer: object
    """What the scenario has left in the exchanged file."""
    summary: ScenarioSummary | None
    reason: str
    """Why it did not pass, if it did not."""
    was_held: bool = False

    @property
    def has_passed(self) -> bool:
        return self.summary is not None and self.summary.verdict is ScenarioVerdict.PASSED

    @property
    def results(self) -> list[ExpectationSummary]:
        return self.summary.expectations if self.summary else []

    def error(self, stack: Stack) -> NotObserved:
        if (summary := self.summary) is None:
            return NotObserved(self.reason)
        names = {plan_name(name): name for name in stack.services}
        services = {node.name: names.get(node.service.rpartition(".")[2]) for node in summary.nodes}
        exits = {
            name: ended.status for ended in summary.exits if (name := services.get(ended.node))
        }
        return NotObserved(self.reason, exits)


class _RequestProgress(SilentObserver):
    """Names the request that a step is sending, because its replays may take minutes."""

    def __init__(self, display: RunObserver, file: Path) -> None:
        self._display, self._file, self._shown = display, file, time.monotonic()

    def tick(self, progress: RunProgress) -> None:
        if time.monotonic() - self._shown >= _SILENT_SECONDS:
            self._shown = time.monotonic()
            with suppress(OSError):
                progress.notices.append(f"  replaying {self._file.read_text('utf-8')}")
        self._display.tick(progress)


class _ClusterUser:
    """Uses a held cluster, and keeps an error until the session has removed the stack."""

    def __init__(self, use: Callable[[HeldCluster], None]) -> None:
        self._use = use
        self.error: BaseException | None = None
        self.has_begun = False

    def __call__(self, cluster: HeldCluster) -> None:
        self.has_begun, cluster.on_news = True, cluster.logs.clear
        try:
            self._use(cluster)
        except Released:
            stopped = NotObserved("the stack stopped while it was in use")
            self.error = KeyboardInterrupt() if cluster.is_interrupted else stopped
        except Exception as error:
            self.error = error


@dataclass(frozen=True)
class StackSessions:
    root: Path
    config: Config
    observer: RunObserver
    backend: str = "docker"
    unsaved: Mapping[str, str] = field(default_factory=dict)
    """The libraries that the plans use, and that are not written yet."""
    variables: Mapping[str, str] = field(default_factory=dict)
    """The secrets that the plans read, and that are not kept yet."""
    run_id: str = field(default_factory=new_run_id)
    """All sessions share it, so that only the first runs the builds."""

    @property
    def reports(self) -> Path:
        """The message of a failure names logs, which must outlast the command."""
        return self.root / ".planc" / "survey"

    def run(
        self,
        plan: Callable[[PurePath], str],
        order: object = None,
        then: Callable[[HeldCluster, object], None] | None = None,
    ) -> SessionResult:
        """Run a plan's one scenario. `plan` gets the path of a file with the pickled order.

        If it passes, `then` gets the running cluster and the answer.
        Raises NotObserved if it does not compile, and KeyboardInterrupt.
        """
        root, path = self.root, f"{self.config.plans}/survey.plan"
        shutil.rmtree(self.reports, ignore_errors=True)
        # A module finds the project from its own path, so the scratch folder is inside it.
        make_state_folder(root)
        with scratch_dir(root / ".planc", "init-") as scratch:
            exchange, module = Path(scratch, "survey.pickle"), Path(scratch, "test_survey.py")
            exchange.touch(0o600)
            exchange.write_bytes(ordered := survey_exchange.dumps(order))
            text = plan(survey_exchange.session_path(exchange))
            build = Build(EditedInputs(str(root), {**self.unsaved, path: text}), None, self.config)
            if (model := build.model(path)) is None:
                raise NotObserved("; ".join(each.message for each in build.project.problems.all()))
            # With its libraries inside, the module needs no other generated one.
            module.write_text(emit(model).text, encoding="utf-8")
            request = RunRequest(
                root=root,
                modules=[module],
                reports=self.reports,
                backend=self.backend,
                exchanged=[exchange],
                run_id=self.run_id,
            )
            executor: Executor | Holder = Executor(LEARN, root)
            cluster_user = None
            if then is not None:
                cluster_user = _ClusterUser(
                    lambda cluster: then(cluster, survey_exchange.loads(exchange.read_bytes()))
                )
                executor = Holder(Executor(HOLD, root), cluster_user)
            observer = _RequestProgress(self.observer, survey_exchange.progress_file(exchange))
            try:
                with on_stop_signal(executor.stop), exported(self.variables):
                    result = executor.run(request, observer)
                summary = self._summary(result)
            finally:
                if was_held := cluster_user is not None and cluster_user.has_begun:
                    self.forget()  # The application may have logged a password.
            data = exchange.read_bytes()
        if result.interrupted:
            raise KeyboardInterrupt
        if cluster_user and cluster_user.error:
            raise cluster_user.error
        answer = None if data == ordered else survey_exchange.loads(data)
        reasons = [*(outcome.because for outcome in result.outcomes), result.progress.error]
        reason = next(filter(None, reasons), f"pytest could not run; see {self.reports / LOG}")
        return SessionResult(answer, summary, reason, was_held)

    def _summary(self, result: RunResult) -> ScenarioSummary | None:
        for outcome in result.outcomes:
            if (file := self.reports / outcome.folder / "summary.json").is_file():
                return ScenarioSummary.model_validate_json(file.read_bytes())
        return None

    def forget(self) -> None:
        shutil.rmtree(self.reports, ignore_errors=True)


def python_step(function: Callable[..., object], file: PurePath, groups: Iterable[str]) -> str:
    """Return the step that calls a function with the exchanged file and each group's nodes."""
    nodes = "".join(f", nodes({each})" for each in groups)
    return f'python "{function.__module__}:{function.__name__}"({literal(str(file))}{nodes})'


@contextmanager
def naming_drivers(root: Path, config: Config) -> Iterator[Config]:
    """Yield settings with which a runner's image gets the database drivers that are installed.

    The image has the packages that generated modules name, and no plan exists yet.
    """
    with scratch_dir(root / ".planc", "init-") as scratch:
        drivers = [each.driver for each in PRODUCTS if each.has_store and each.driver]
        Path(scratch, "drivers.py").write_text(repr(drivers), encoding="utf-8")
        changed = copy.copy(config)
        changed.generated = scratch.relative_to(root).as_posix()
        yield changed


@contextmanager
def exported(variables: Mapping[str, str]) -> Iterator[None]:
    added = {name: value for name, value in variables.items() if name not in os.environ}
    os.environ.update(added)
    try:
        yield
    finally:
        for name in added:
            del os.environ[name]
