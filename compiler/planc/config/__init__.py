"""Project root discovery and the settings of planc.yaml.

A project needs no configuration. Its root is the nearest parent directory with a planc.yaml,
pyproject.toml or .git. planc.yaml can override directories and backends, and define profiles and
gates.
"""

import os
lazy from collections.abc import Mapping, Sequence
lazy from typing import Any

lazy from planc.config.schema import Gates, Profile, RunSettings

CONFIG = "planc.yaml"
CONFIGS = (CONFIG, "planc.yml")
"""The accepted file names. A project can have only one of them."""
FOLDERS = ("plans", "generated", "reports")
PLAIN = (*FOLDERS, "backend")
"""Settings whose value is a single word."""
MARKERS = (*CONFIGS, "pyproject.toml", ".git")
"""Files and directories that mark a project root."""


class ConfigError(Exception):
    """planc.yaml is invalid. The message is meant for the user."""


class Config:
    """The settings of planc.yaml. Directories are relative to the root, with forward slashes."""

    def __init__(
        self,
        plans: str = "plans",
        generated: str = "generated",
        reports: str = "reports",
        backend: str = "sim",
        backends: Mapping[str, Mapping[str, Any]] | None = None,
        running: Mapping[str, Any] | None = None,
        lint: Mapping[str, Sequence[str]] | None = None,
        removed: Mapping[str, tuple[int, str]] | None = None,
        hunt: Mapping[str, Any] | None = None,
        pytest: str = "project",
        budget: Mapping[str, float | str] | None = None,
    ) -> None:
        self.plans = plans
        self.generated = generated
        self.reports = reports
        self.backend = backend
        self.pytest = pytest
        """With "isolated", runs ignore the project's pytest settings and conftest.py files."""
        self.backends = backends or {}
        """Options per backend name."""
        self.running = running or {}
        """The validated `profiles`, `gates` and `catalogue`, as written in the file."""
        self.removed = removed or {}
        """Deleted plans and plan directories, each with its line number and reason."""
        self.hunt = hunt or {}
        """`faults`, `without`, `down` and `vary`, which limit what a hunt may do."""
        self.budget = budget or {}
        """The limits of each simulated run that differ from the defaults."""
        self.lint = lint or {}
        """`select` and `ignore` list rule names. `plugins` lists entry points with more rules."""

    @property
    def profiles(self) -> Mapping[str, Profile]:
        return RunSettings.model_validate(self.running).profiles

    @property
    def gates(self) -> Gates:
        """The default gates of every run. A profile can override each one."""
        return RunSettings.model_validate(self.running).gates

    @property
    def catalogue(self) -> str | None:
        """The path of the file that lists the rows to cover, relative to the root."""
        found: str | None = self.running.get("catalogue")
        return found


def find_root(start: str | os.PathLike[str] = ".") -> str:
    """Return the project root at or above `start`.

    Without a marker, return the current directory if it contains `start`, and otherwise the
    directory of `start`.
    """
    start = os.path.abspath(start)
    first = folder = start if os.path.isdir(start) else os.path.dirname(start)
    while True:
        if any(os.path.exists(os.path.join(folder, marker)) for marker in MARKERS):
            return folder
        parent = os.path.dirname(folder)
        if parent == folder:
            cwd = os.getcwd()
            return cwd if os.path.join(first, "").startswith(os.path.join(cwd, "")) else first
        folder = parent


def config_path(root: str | os.PathLike[str]) -> str:
    """Return the path of the configuration file. Raise ConfigError if there are two."""
    paths = [os.path.join(root, name) for name in CONFIGS]
    existing = [path for path in paths if os.path.exists(path)]
    if len(existing) > 1:
        raise ConfigError(f"both {' and '.join(CONFIGS)} exist: keep only one")
    return existing[0] if existing else paths[0]
