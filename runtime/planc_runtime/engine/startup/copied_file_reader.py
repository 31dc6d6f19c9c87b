"""Reader of the project files that are copied into each node's data directory before it starts."""

from __future__ import annotations

from pathlib import Path

from planc_runtime.errors import CannotRun
from planc_runtime.plan.entities import Service
from planc_vocabulary import bundled_libraries


def copies_of(service: Service, root: Path) -> dict[str, str]:
    """Return the contents of a service's copied files by name. Raises CannotRun."""
    contents = {}
    for name, path in service.copies.items():
        try:
            source = Path(bundled_libraries.locate(root, path))
            contents[name] = source.read_bytes().decode("utf-8", "surrogateescape")
        except OSError as error:
            raise CannotRun(
                f"the file {name!r} of {service.name} cannot be copied from {path}: "
                f"{error.strerror}"
            ) from None
    return contents
