"""The files that the services of a stack read, for `planc diff` and `--changed-since`."""

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from planc_formats.compose.inputs import service_inputs
from planc_formats.compose.loader import Selection, load_stack
from planc_vocabulary.compose_files import HOST_ACCESSES


def input_paths(
    root: Path, files: Sequence[str], profiles: Sequence[str], read: Callable[[str], bytes | None]
) -> list[str]:
    stack = load_stack(str(root), files, Selection(profiles), allowed=HOST_ACCESSES, read=read)
    return [e.path for service in stack.services.values() for e in service_inputs(stack, service)]


def outside_inputs(
    root: Path, files: Sequence[str], services: Sequence[str]
) -> list[tuple[str, Path]]:
    """Return what a stack reads outside the project, such as the build context `../api`."""
    stack = load_stack(str(root), files, Selection(only=services), allowed=HOST_ACCESSES)
    inputs = (e for service in stack.services.values() for e in service_inputs(stack, service))
    paths = ((each.role, Path(os.path.normpath(each.path))) for each in inputs)
    return [(role, path) for role, path in paths if not path.is_relative_to(root)]
