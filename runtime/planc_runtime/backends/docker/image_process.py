"""The command, user and working directory of a node that runs from an image.

A service with `image` or `build` runs as `docker run` would run it. A service that gets its image
from planc.yaml and has a command was written for `local`, so that command is the whole command
line, and the settings of `local` apply where the image has none.
"""

import os
import posixpath
import re
from dataclasses import dataclass, replace

from planc_runtime.backends.docker.images.image import Image
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.node import Launch, Placement, StopPolicy

_PYTHON_ENTRY = ("python3", "-P", "-m", "planc_runtime.backend_support.launch.python_node_main")
_OWN_INIT = "/init"
"""The entry point of s6-overlay, which refuses to run unless it is pid 1."""
_INTERPRETER = re.compile(r"(?:python|php|ruby)[\d.]*|(?:ba|a)?sh|node|npm|yarn|java|bundle|dotnet")
"""Programs whose name does not tell whether they run a server."""


@dataclass(frozen=True, slots=True)
class ImageProcess:
    argv: tuple[str, ...]
    user: str
    folder: str
    init: bool = True
    data_volume: str | None = None
    """A volume of the image that the node's data directory replaces."""


def image_process(
    launch: Launch, placement: Placement, image: Image, first: Launch
) -> ImageProcess:
    """Return how a node starts. Its `first` launch decides where its data lies, so that an upgrade
    to another image finds it.
    """
    cwd = str(launch.cwd or "")
    if first.container is None and (launch.argv or launch.entry):
        folder = image.text("WorkingDir")
        is_volume = folder != "" and folder in image.words("Volumes")
        # The command may name the plan's files relative to the working directory.
        in_data = folder in ("", "/") or (bool(first.files) and not is_volume)
        return ImageProcess(
            launch.argv or (*_PYTHON_ENTRY, str(launch.entry)),
            launch.user or image.text("User") or own_user(),
            cwd or (str(placement.data) if in_data else folder),
            data_volume=folder if is_volume and not cwd else None,
        )
    container = launch.container or Container()
    argv = _argv(launch, container, image)
    default_folder = str(placement.data) if launch.argv else "/"
    if not argv:
        raise CannotRun(
            f"node {placement.name!r} has nothing to run: {image.name} has no ENTRYPOINT or CMD",
            help=f"give the service {launch.service!r} a `command`",
        )
    return ImageProcess(
        argv,
        launch.user or container.user or image.text("User"),
        cwd or container.working_dir or image.text("WorkingDir") or default_folder,
        init=argv[0] != _OWN_INIT if container.init is None else container.init,
    )


def own_user() -> str:
    return f"{os.getuid()}:{os.getgid()}"


def _argv(launch: Launch, container: Container, image: Image) -> tuple[str, ...]:
    entrypoint, command = container.entrypoint, container.command
    if entrypoint is None:
        entrypoint = image.words("Entrypoint")
        command = image.words("Cmd") if command is None else command
    if launch.argv:
        # A command that also works on `local` begins with the program that is the entry point.
        names = {posixpath.basename(argv[0]) for argv in (launch.argv, entrypoint) if argv}
        return launch.argv if len(names) == 1 else (*entrypoint, *launch.argv)
    return (*entrypoint, *(command or ()), *launch.extra_args)


def stop_policy(launch: Launch, image: Image | None) -> StopPolicy:
    """Return how a node stops. The plan overrides the container, which overrides the image."""
    if image is None or launch.stop.declared:
        return launch.stop
    name = ((launch.container and launch.container.stop_signal) or image.text("StopSignal")).upper()
    if not name:
        return launch.stop
    return replace(launch.stop, signal=name if name.isdigit() else f"SIG{name.removeprefix('SIG')}")


def runs_default_command(launch: Launch) -> bool:
    container = launch.container or Container()
    overrides = (launch.argv, container.entrypoint, container.command)
    return all(each is None for each in overrides) and not (launch.entry and not launch.container)


def runs_own_server(launch: Launch, image: Image) -> bool:
    """Return whether a node runs its image's server, perhaps with other arguments."""
    container = launch.container or Container()
    command = launch.argv or container.command
    if runs_default_command(launch) or not command:
        return runs_default_command(launch)
    program = posixpath.basename(command[0])
    usual = [posixpath.basename(word) for word in image.words("Cmd")[:1]]
    return program.startswith("-") or (usual == [program] and not _INTERPRETER.fullmatch(program))
