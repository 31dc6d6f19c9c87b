"""The runner of the backend `kubernetes`, which is a pod."""

from collections.abc import AsyncIterator, Callable
from contextlib import AbstractContextManager, asynccontextmanager

from planc.execution.remote.kubernetes.connection import PodConnection
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.project_upload import ProjectUpload
from planc.execution.remote.kubernetes.target import BACKEND, Target
from planc.execution.remote.launcher import sessions_in
from planc.project.project import Project
from planc_runtime.kubernetes_api.client import Client


def runner_pod(
    project: Project, target: Target, usage: PlanUsage, log: Callable[[str], None]
) -> AbstractContextManager[None]:
    """Run the sessions of the backend `kubernetes` in a new pod during the block.

    Raises UsageError if the pod cannot start, or if the run leaves something in the cluster.
    """

    @asynccontextmanager
    async def connect() -> AsyncIterator[PodConnection]:
        async with await Client.from_context(target.context, target.namespace) as client:
            yield PodConnection(client, target, usage, ProjectUpload(project), log)

    return sessions_in(connect, target, [BACKEND], target.clean_command, log)
