"""The runner of the backends that this host cannot run itself, which is a container."""

from collections.abc import AsyncIterator, Callable, Collection, Iterator, Sequence
from contextlib import asynccontextmanager, closing, contextmanager
from pathlib import Path

lazy from docker.errors import DockerException

from planc.config import Config
from planc.errors import UsageError
from planc.execution.remote.container_engine.connection import ContainerConnection
from planc.execution.remote.container_engine.privileges import Privileges
from planc.execution.remote.container_engine.project_mirror import ProjectMirror, project_tree
from planc.execution.remote.container_engine.site import EngineSite
from planc.execution.remote.launcher import sessions_in
from planc.execution.remote.runner_image.on_engine import RunnerImage
from planc.execution.remote.runner_image.project_packages import named_modules
from planc.execution.runner.report_dir import as_usage_error
from planc_host.platform_support import LINUX, host_system
from planc_runtime.container_engine.connection import connect, explain
from planc_runtime.container_engine.description import Description


@contextmanager
def runner_container(
    engine: Description,
    backends: Collection[str],
    root: Path,
    config: Config,
    arguments: Sequence[str],
    log: Callable[[str], None],
) -> Iterator[None]:
    """Run the sessions of some backends in a new container during the block. Raises UsageError.

    `arguments` are the options that a replay command needs.
    """
    privileges, root = Privileges(backends), root.absolute()
    log(f"running in a container on {engine.name} at {engine.address.url}, with {privileges}")
    with as_usage_error():
        client = connect(engine.address)
    with closing(client):
        try:
            image = RunnerImage(client.api, engine, log).provide(_modules(root, config, backends))
        except (DockerException, OSError) as error:
            raise UsageError(
                f"cannot build the runner's image: {explain(error)}",
                "check that `docker info` works, and that the engine has free disk space",
            ) from None
        site = EngineSite(arguments, engine.address.is_remote)
        mirror = ProjectMirror(
            site.inputs,
            root / config.reports,
            keeps_owners=host_system() == LINUX and not engine.is_rootless,
            sends_logins=privileges.needs_socket,
        )

        @asynccontextmanager
        async def start() -> AsyncIterator[ContainerConnection]:
            yield ContainerConnection(client.api, engine, image, privileges, mirror)

        remedy = "the next run on this engine removes the rest"
        with sessions_in(start, site, backends, remedy, log):
            yield


def _modules(root: Path, config: Config, backends: Collection[str]) -> set[str]:
    """On `docker`, the code beside a Dockerfile runs in its own image, with its own packages."""
    generated, plans = root / config.generated, root / config.plans
    tree = list(project_tree(root, {root / config.reports, generated}))
    images = [e.parent for e in tree if "Dockerfile" in e.name and set(backends) == {"docker"}]
    sources = [
        path
        for path in tree
        if path.suffix == ".py"
        and not any(
            path.is_relative_to(each)
            for each in images
            if not (path.is_relative_to(plans) and plans.is_relative_to(each))
        )
    ]
    return named_modules([*sources, root / "conftest.py"], generated.rglob("*.py"))
