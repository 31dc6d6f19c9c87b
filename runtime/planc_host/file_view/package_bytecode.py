"""The bytecode of installed Python packages, which is the one change that outlives a view.

uv installs none, so each scenario would begin by compiling the packages that its nodes import.
"""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

lazy from planc_host.file_view.changes import Change


def keep(layers: Mapping[str, Path]) -> None:
    """Copy it out of the folders with the changes below each mount point."""
    for point, layer in layers.items():
        for parent, _, names in os.walk(layer):
            cache = Path(parent)
            real = Path(point, cache.relative_to(layer))
            if cache.name == "__pycache__" and "site-packages" in real.parts:
                for name in names:
                    _keep_file(cache / name, real / name)


def _keep_file(compiled: Path, target: Path) -> None:
    source = f"{compiled.name.partition('.')[0]}.py"
    is_real = (target.parents[1] / source).exists() and not (compiled.parents[1] / source).exists()
    if compiled.suffix == ".pyc" and is_real and compiled.is_file():
        # The environment may be read-only.
        with suppress(OSError):
            target.parent.mkdir(exist_ok=True)
            Change(str(target), str(compiled)).apply()
