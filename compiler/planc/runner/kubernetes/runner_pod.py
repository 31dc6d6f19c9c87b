"""The launcher of pytest sessions in a runner pod, which lasts for one `planc` command."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress

from planc.errors import UsageError
from planc.project.project import Project
from planc.runner import session_launchers
from planc.runner.kubernetes.connection import Connection
from planc.runner.kubernetes.plan_usage import PlanUsage
from planc.runner.kubernetes.project_upload import ProjectUpload
from planc.runner.kubernetes.remote_session import RemoteSession
from planc.runner.kubernetes.target import BACKEND, Target
from planc.runner.pytest_supervisor import on_stop_signal
from planc.runner.report_dir import as_usage_error
from planc.runner.request import RunRequest
from planc_runtime.kubernetes.client import Client


class RunnerPod:
    """Runs the connection in a thread of its own, so that heartbeats never wait for the caller."""

    def __init__(
        self, project: Project, target: Target, usage: PlanUsage, log: Callable[[str], None]
    ) -> None:
        self._target = target
        self._opened: Future[Connection] = Future()
        self._loop = asyncio.new_event_loop()
        self._main = self._loop.create_task(self._live(ProjectUpload(project), usage, log))
        self._thread = threading.Thread(target=self._run_loop, name="planc-runner", daemon=True)
        self.problems: list[str] = []
        """What the clean-up could not undo or remove."""

    def _run_loop(self) -> None:
        with suppress(asyncio.CancelledError):
            self._loop.run_until_complete(self._main)
        self._loop.run_until_complete(self._loop.shutdown_asyncgens())
        self._loop.close()

    async def _live(
        self, upload: ProjectUpload, usage: PlanUsage, log: Callable[[str], None]
    ) -> None:
        target = self._target
        try:
            async with await Client.from_context(target.context, target.namespace) as client:
                connection = Connection(client, target, usage, upload, log)
                try:
                    await connection.open()
                    self._opened.set_result(connection)
                    await asyncio.Event().wait()
                finally:
                    self.problems = await connection.close()
        except Exception as error:
            if self._opened.done():
                self.problems.append(str(error))
            else:
                self._opened.set_exception(error)

    def open(self) -> None:
        """Start the pod, and wait until it is ready. Raises UsageError."""
        self._thread.start()
        with as_usage_error(), on_stop_signal(_interrupt):
            self._opened.result()

    def launch(self, request: RunRequest, progress: int) -> RemoteSession:
        connection = self._opened.result()
        if (failure := connection.failure) is not None:
            raise UsageError(failure.message, failure.help)
        session = RemoteSession(request, self._target, progress)
        asyncio.run_coroutine_threadsafe(connection.run(session), self._loop)
        return session

    def close(self) -> None:
        with suppress(RuntimeError):  # The loop has closed after an error.
            self._loop.call_soon_threadsafe(self._main.cancel)
        self._thread.join()


def _interrupt() -> None:
    raise KeyboardInterrupt


@contextmanager
def runner_pod(
    project: Project, target: Target, usage: PlanUsage, log: Callable[[str], None]
) -> Iterator[None]:
    """Run the sessions of the backend `kubernetes` in a new pod during the block.

    Raises UsageError if the pod cannot start, or if the run leaves something in the cluster.
    """
    pod = RunnerPod(project, target, usage, log)
    try:
        pod.open()
        with session_launchers.registered(BACKEND, pod.launch):
            yield
    except BaseException:
        pod.close()
        if pod.problems:
            log(f"the clean-up is incomplete: {pod.problems[0]}\nrun `{target.clean_command}`")
        raise
    pod.close()
    if pod.problems:
        problems = "; ".join(pod.problems)
        raise UsageError(f"the clean-up is incomplete: {problems}", target.clean_command)
