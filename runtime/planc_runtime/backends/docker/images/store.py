"""The images of one world's nodes, which are found in the engine, built or pulled."""

import asyncio
from collections.abc import Callable, Iterable
from typing import Any

lazy from docker.errors import DockerException

from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.images import run_memo
from planc_runtime.backends.docker.images.image import Image, canonical, inspect
from planc_runtime.backends.docker.images.job import Job
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.interfaces.node import Launch
lazy from planc_runtime.backends.docker.images.builder import ImageBuilder
lazy from planc_runtime.backends.docker.images.puller import pull


class ImageStore:
    def __init__(self, engine: EngineClient, options: DockerConfig) -> None:
        self._engine = engine
        self._options = options
        self._run = ProjectRun()
        self._tasks: dict[str, asyncio.Task[Image]] = {}
        self._builders: dict[str, Launch] = {}
        """The services that build an image, by the image's name and by `service:NAME`."""
        self._waits_for: dict[str, set[str]] = {}

    async def prepare(self, launches: Iterable[Launch], run: ProjectRun) -> None:
        """Provide all images concurrently. Raises CannotRun for the first that fails."""
        self._run, launches = run, list(launches)
        for launch in launches:
            if launch.container is not None and launch.container.build is not None:
                self._builders[f"service:{launch.service}"] = launch
                if launch.container.image:
                    self._builders.setdefault(canonical(launch.container.image), launch)
        await asyncio.gather(*map(self.of, launches))

    async def of(self, launch: Launch) -> Image | None:
        """Return the image of a node, or None if it runs from this host's own files."""
        container = self._source(launch)
        if container is None:
            return None
        key = _key(container)
        if key not in self._tasks:
            self._tasks[key] = asyncio.ensure_future(self._provide(launch.service, container))
        return await asyncio.shield(self._tasks[key])

    async def close(self) -> None:
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    def _source(self, launch: Launch) -> Container | None:
        """Return the declaration that provides a node's image. The plan overrides planc.yaml."""
        container = launch.container
        if container is None or not (container.image or container.build):
            name = self._options.image_of(launch.service)
            container = None if name is None else Container(name)
        if container is not None and container.build is None and container.image:
            # The user's tag of an image that another service builds may be stale, or missing.
            builder = self._builders.get(canonical(container.image))
            return container if builder is None else builder.container
        return container

    async def _provide(self, service: str, container: Container) -> Image:
        job = Job(f"the image of service {service!r}", self._run.progress)
        try:
            if container.build is not None:
                return await self._build(service, container, job)
            return await job.run(lambda: self._find_or_pull(container, job))
        except (DockerException, OSError) as error:
            raise CannotRun(
                f"the container engine cannot provide {job.subject}: {explain(error)}",
                help="check the name of the image, and run `planc doctor`",
            ) from None

    async def _build(self, service: str, container: Container, job: Job) -> Image:
        assert container.build is not None
        builder = ImageBuilder(
            self._engine, service, container.build, container.platform, self._run, job
        )
        built = {}
        for name in builder.base_images():
            base = self._builders.get(name)
            if (
                base is not None
                and self._may_wait(container, base)
                and (image := await self.of(base))
            ):
                built[name] = image.name
        builder.use_images(built)
        key = (container.build, container.platform, built)
        return await job.run(lambda: self._once(key, builder.build))

    def _may_wait(self, container: Container, base: Launch) -> bool:
        """Record that one build waits for another, unless they would then wait for each other."""
        own, other = _key(container), _key(self._source(base) or container)
        pending = [other]
        while pending:
            if (key := pending.pop()) == own:
                return False
            pending += self._waits_for.get(key, ())
        self._waits_for.setdefault(own, set()).add(other)
        return True

    def _find_or_pull(self, container: Container, job: Job) -> Image:
        api, name = self._engine.client.api, container.image
        if not name:
            raise CannotRun(f"{job.subject} has no name", help='write `image "NAME"`')
        local = inspect(api, name)
        if local is not None and container.pull_policy != "always":
            return local
        if container.pull_policy == "never":
            raise CannotRun(
                f"the container engine does not have {name}, {job.subject}, and its pull policy "
                "is `never`",
                help=f"docker pull {name}, or docker build --tag {name} DIRECTORY",
            )
        return self._once(
            (name, container.platform),
            lambda: pull(api, name, container.platform, job, keep_tag=local is not None),
        )

    def _once(self, key: Any, work: Callable[[], str]) -> Image:
        api = self._engine.client.api
        name = run_memo.once(
            self._run, (self._engine.socket, key), work, lambda name: bool(inspect(api, name))
        )
        if (image := inspect(api, name)) is None:
            raise CannotRun(f"the image {name} was removed during the run", help="run it again")
        return image


def _key(container: Container) -> str:
    source = container.build or (container.image, container.pull_policy)
    return repr((source, container.platform))
