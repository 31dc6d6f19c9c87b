"""A copy of a stack in which planc can be used as a team would use it."""

import shlex
import shutil
import sys
from pathlib import Path

from .images import CACHE, provide_images
from .manifest import Variant

VARIABLES = {"APP_PASSWORD": "lantern-Orbit-4817"}
"""A stack seeds its account with this password, and its recording logs in with it."""
RECORDING = shlex.join([sys.executable, "recording.py"])
_NOT_OF_THE_PROJECT = ("application.yaml", "constraints.txt", "bugs", "fixes", "__pycache__")


def prepare(variant: Variant, folder: Path, cache: Path = CACHE) -> Path:
    """Provide the images, and return a new project in which `RECORDING` runs."""
    provide_images(variant, cache)
    project = folder / variant.name.replace("+", "-")
    project.mkdir()
    for shared in ("visitor.py", "racing.py"):
        shutil.copy(Path(__file__).with_name(shared), project)
    ignore = shutil.ignore_patterns(*_NOT_OF_THE_PROJECT)
    for source in variant.folders:
        shutil.copytree(source, project, ignore=ignore, dirs_exist_ok=True)
    return project
