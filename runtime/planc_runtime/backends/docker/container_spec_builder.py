"""Builder of a node's container settings, such as image, command and mounts, from its launch
description.

A node whose service has no image runs from this host's own files, with the same programs at the
same paths. That is why a plan for `local` also works on `docker`. For a node with an image, see
`image_process`.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from planc_host import project_environment
from planc_runtime.backend_support.launch import command_line, user_prefix
from planc_runtime.backends.docker import container_options, host_image_builder
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.image_process import image_process, own_user
from planc_runtime.backends.docker.images.image import Image
from planc_runtime.backends.docker.images.store import ImageStore
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.backends.docker.project_files import ProjectFiles
from planc_runtime.backends.docker.storage.volumes import Volumes
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.node import Launch, Placement

_BIN_DIRECTORIES = ("bin", "sbin", "shims")
_LIBRARIES = ("lib", "libexec")
_RESOLVER_FILES = {
    "/etc/nsswitch.conf": "nsswitch.conf",
    "/etc/gai.conf": "gai.conf",
    "/etc/resolv.conf": "resolv.conf",
}


@dataclass(eq=False, repr=False)
class SpecBuilder:
    """A builder of the container settings for the nodes of one world."""

    settings: Settings
    run_labels: Labels
    host_image: str
    names: Path
    images: ImageStore
    volumes: Volumes
    project: ProjectFiles
    host_of: Callable[[str], str] = str

    def __post_init__(self) -> None:
        self._first_launches: dict[str, Launch] = {}

    async def make(self, launch: Launch, placement: Placement, holder: str) -> ContainerSpec:
        """Build the settings of a node's container. Raises CannotRun if there is nothing to run."""
        self._first_launches.setdefault(placement.name, launch)
        image = await self.images.of(launch)
        if image is None:
            return await self._on_host_files(launch, placement, holder)
        return await self._on_image(launch, placement, holder, image)

    async def _on_host_files(
        self, launch: Launch, placement: Placement, holder: str
    ) -> ContainerSpec:
        prefix = user_prefix.of(launch)
        argv = command_line.command(
            replace(launch, argv=launch.argv and launch.argv[len(prefix) :]), placement
        )
        program = Path(argv[0])
        # The prefix lets the user traverse a closed directory above its data.
        capabilities = ["DAC_READ_SEARCH"] if any("dac_read_search" in w for w in prefix) else []
        return ContainerSpec(
            name=placement.name,
            image=self.host_image,
            argv=(*prefix, *argv),
            env=command_line.environment(launch, self.settings.directory),
            folder=launch.cwd or placement.data,
            mounts=tuple(
                await self.project.for_node(launch, self._mounts(launch, placement, program))
            ),
            labels=self.run_labels.of(placement.name),
            network=holder,
            user=own_user(),
            host_config={"CapAdd": capabilities},
            host_folders=host_image_builder.sources(),
        )

    async def _on_image(
        self, launch: Launch, placement: Placement, holder: str, image: Image
    ) -> ContainerSpec:
        container = launch.container or Container()
        process = image_process(launch, placement, image, self._first_launches[placement.name])
        implied = [path for path in image.words("Volumes") if path != process.data_volume]
        storage = await self.volumes.of(placement.name, container.mounts, implied)
        if process.data_volume is not None:
            storage.volumes[process.data_volume] = placement.data
            storage.mounts[process.data_volume] = host_image_builder.bind_mount(
                placement.data, writable=True, target=process.data_volume
            )
        mounts = _unique([*self._mounts(launch, placement, None), *storage.mounts.values()])
        return ContainerSpec(
            name=placement.name,
            # A tag can move to another image during the run.
            image=image.id,
            argv=process.argv,
            env=_environment(launch),
            folder=Path(process.folder),
            mounts=tuple(mount for mount in mounts if mount["Target"] not in storage.tmpfs),
            labels=self.run_labels.of(placement.name),
            network=holder,
            user=process.user,
            volumes=storage.volumes,
            init=process.init,
            config=container_options.config_of(container),
            host_config={**container_options.host_config_of(container), "Tmpfs": storage.tmpfs},
        )

    def _mounts(self, launch: Launch, placement: Placement, program: Path | None) -> list[Any]:
        """Return a node's mounts. `program` is a program of this host, or None for an image."""
        uses_host_files = program is not None
        mounted_paths = [*launch.path, *([launch.cwd] if launch.cwd else [])]
        if program is None and launch.container is not None:
            # The image is complete, and a directory of this host would hide its files.
            is_ours = launch.cwd and any(map(launch.cwd.is_relative_to, launch.path))
            mounted_paths = [launch.cwd] if launch.cwd and is_ours else []
        elif program is not None:
            mounted_paths += [Path.cwd(), *_program_directories(program), *launch.programs]
            if environment := project_environment.separate(Path.cwd(), launch.cwd):
                # Its interpreter is a link, often into the user's home folder.
                python = project_environment.scripts(environment) / "python"
                mounted_paths += _program_directories(python)
        elif launch.entry:
            mounted_paths += host_image_builder.IMPORT_PATH
        found = {
            str(path): host_image_builder.bind_mount(path)
            for path in mounted_paths
            # The container has a root directory of its own.
            if path.is_dir() and path != path.parent
        }
        mounts = [*(host_image_builder.mounts() if uses_host_files else ()), *found.values()]
        mounts.append(host_image_builder.bind_mount(placement.data, writable=True))
        if launch.coverage and uses_host_files:
            coverage_dir = self.settings.directory.absolute() / "coverage"
            mounts.append(host_image_builder.bind_mount(coverage_dir, writable=True))
        mounts.append(host_image_builder.bind_mount(self.names))
        return [*_unique(mounts), *self._resolver_mounts(self.host_of(placement.name))]

    def _resolver_mounts(self, node: str) -> list[Any]:
        """Return the mounts that restrict a node's name lookups to the test network."""
        found = [host_image_builder.bind_mount(self.names / f"{node}.hosts", target="/etc/hosts")]
        for target, name in _RESOLVER_FILES.items():
            if (file := self.names / name).exists():
                found.append(host_image_builder.bind_mount(file, target=target))
        return found


def _program_directories(program: Path) -> list[Path]:
    """Return the installation directories of a program and its link target, unless already
    mounted.
    """
    folders = dict.fromkeys(map(_installation, (program.parent, program.resolve().parent)))
    return [folder for folder in folders if not host_image_builder.includes(folder)]


def _installation(folder: Path) -> Path:
    """Return the installation that contains a bin directory: a virtual environment or a prefix."""
    prefix = folder.parent
    is_installation = folder.name in _BIN_DIRECTORIES and any(
        (prefix / name).is_dir() for name in _LIBRARIES
    )
    return prefix if is_installation else folder


def _environment(launch: Launch) -> dict[str, str]:
    """Return the variables to add to the image's environment. None are inherited from this host."""
    env = dict(launch.env)
    # Without it, Python cannot print the stacks of a node that hangs.
    env.setdefault("PYTHONFAULTHANDLER", "1")
    path = [str(folder) for folder in launch.path]
    if launch.entry and launch.container is None:
        env["PLANC_NODE"] = launch.info.to_json()
        path += map(str, host_image_builder.IMPORT_PATH)
        env["PYTHONPATH"] = ":".join([*path, *filter(None, [env.get("PYTHONPATH")])])
        env.setdefault("PYTHONUNBUFFERED", "1")
    return env


def _unique(mounts: list[Any]) -> list[Any]:
    """Keep only the last mount for each target, so that a writable mount stays writable."""
    return list({mount["Target"]: mount for mount in mounts}.values())
