"""The files that a pytest session takes for plans and for their modules, and their projects."""

import os
import re
from collections.abc import Iterator
from enum import Enum, auto
from functools import cache
from pathlib import Path

from planc.config import CONFIGS, MARKERS, Config, ConfigError, find_root
from planc.config.loader import load_config
from planc.pipeline.compiler import Compilation
from planc.pipeline.plan_discovery import SUFFIX, plans_below
from planc_host.output_folders import is_report_directory

_HEADER = re.compile(rb'^(\xef\xbb\xbf)?[ \t]*(plan|library|scenario)[ \t]+"', re.MULTILINE)


class Projects:
    """The projects of a collection, which would otherwise read them again for each of its files."""

    def __init__(self) -> None:
        self.root_of_folder = cache(_root_of_folder)
        self.compilation = cache(lambda root: Compilation(str(root)))
        self._trust_in = cache(_trust_in)

    def is_foreign(self, path: Path) -> bool:
        """Return whether a file is a copy in a report, or a .plan file of another tool."""
        trust = self._trust_in(path.parent)
        if trust is _Trust.BY_CONTENT:
            return path.suffix == SUFFIX and not _is_plan(path)
        return trust is _Trust.NONE


class _Trust(Enum):
    """Which plans and modules of a folder are tests."""

    ALL = auto()
    BY_CONTENT = auto()
    NONE = auto()


def _root_of_folder(folder: Path) -> Path:
    return root_of(folder / f"any{SUFFIX}")


def root_of(path: Path) -> Path:
    """Return the root of a file's project, whatever the working directory is."""
    root = Path(find_root(path))
    if _has_any(root, MARKERS):
        return root
    default = Config().plans
    return next((each.parent for each in path.parents if each.name == default), root)


def root_with_plan(module: Path, source: str) -> Path | None:
    """Return the root of the project that has a module's plan, or None if the plan is absent."""
    for folder in module.parents:
        if os.path.isfile(os.path.join(folder, source)):
            return folder
        # An outer project may have a plan of the same name.
        if _has_any(folder, CONFIGS):
            break
    return None


def is_orphan(module: Path, source: str) -> bool:
    """Return whether a module's plan is absent because it was deleted or renamed.

    If the project has no plans at all, the modules were deployed without them.
    """
    for root in module.parents:
        config = _config_of(root)
        if module.is_relative_to(root / config.generated):
            folders = (root / config.plans, (root / source).parent)
            return any(next(plans_below(folder), None) for folder in folders)
        if _has_any(root, CONFIGS):
            break
    return False


def _trust_in(folder: Path) -> _Trust:
    root = _root_of_folder(folder)
    config = _config_of(root)
    if any(folder.is_relative_to(root / own) for own in (config.plans, config.generated)):
        # Terraform also writes .plan files.
        return _Trust.ALL if _has_any(root, CONFIGS) else _Trust.BY_CONTENT
    between = (each for each in (folder, *folder.parents) if root in each.parents)
    if any(each == root / config.reports or is_report_directory(each) for each in between):
        return _Trust.NONE
    return _Trust.BY_CONTENT


def omitted_plan_folders(rootdir: Path, testpaths: list[Path]) -> Iterator[Path]:
    """Yield the plans folder of each project that `testpaths` reach only the other tests of.

    A path below the plans or the modules is a deliberate selection, which is not extended.
    """
    for root in dict.fromkeys(root_of(each) for each in (rootdir, *testpaths)):
        config = _config_of(root)
        plans, generated = root / config.plans, root / config.generated
        is_covered = any(plans.is_relative_to(each) for each in testpaths)
        is_narrowed = any({plans, generated} & set(each.parents) - {root} for each in testpaths)
        is_wanted = plans.is_relative_to(rootdir) and not is_covered and not is_narrowed
        if is_wanted and any(_is_plan(Path(each)) for each in plans_below(plans)):
            yield plans


def _is_plan(path: Path) -> bool:
    try:
        return _HEADER.search(path.read_bytes()) is not None
    except OSError:
        return False


def _config_of(root: Path) -> Config:
    """Return a project's settings. An invalid file is reported when a plan is compiled."""
    try:
        return load_config(root)
    except ConfigError:
        return Config()


def _has_any(folder: Path, names: tuple[str, ...]) -> bool:
    return any(os.path.exists(os.path.join(folder, name)) for name in names)
