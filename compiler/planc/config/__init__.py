"""Project root discovery and planc.yaml loading.

A project needs no configuration. Its root is the nearest parent directory with a planc.yaml,
pyproject.toml or .git. planc.yaml can override directories and backends, and define profiles and
gates. The YAML and validation libraries are imported only for a file that goes beyond plain
settings, and only once per content, because the validated result is cached in `.planc`.
"""

from __future__ import annotations

import os

from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import Any

    from planc.config.schema import Gates, Profile

CONFIG = "planc.yaml"
CONFIGS = (CONFIG, "planc.yml")
"""The accepted file names. A project can have only one of them."""
FOLDERS = ("plans", "generated", "reports")
PLAIN = (*FOLDERS, "backend")
"""Settings whose value is a single word."""
MAX_CONFIG_BYTES = 1024 * 1024
"""The size limit of planc.yaml."""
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
        from planc.config.schema import RunSettings

        return RunSettings.model_validate(self.running).profiles

    @property
    def gates(self) -> Gates:
        """The default gates of every run. A profile can override each one."""
        from planc.config.schema import RunSettings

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


def load_config(root: str | os.PathLike[str]) -> Config:
    """Load planc.yaml from `root`. Raise a ConfigError that lists all of its errors."""
    path = config_path(root)
    try:
        size = os.path.getsize(path)
        # Reading a pipe or a device could block forever.
        if size > MAX_CONFIG_BYTES or not os.path.isfile(path):
            raise ConfigError(f"{CONFIG} is not a regular file or is too large")
        with open(path, "rb") as file:
            data = file.read()
        if data.isascii() and (plain := read_plain(data.decode())) is not None:
            return _from_settings(plain)
        text = decode_text(data)
    except FileNotFoundError:
        return Config()
    except NotText as error:
        raise ConfigError(f"{CONFIG}:{error.line}: the file {error}; {SAVE_AS_UTF8}") from None
    except OSError as error:
        raise ConfigError(f"{CONFIG} cannot be read: {error}") from error
    from planc.config.cache import validated_settings

    return _from_settings(validated_settings(root, text))


def _from_settings(settings: Mapping[str, Any]) -> Config:
    return Config(**settings)


def read_plain(text: str) -> dict[str, str] | None:
    """Parse a file that has only `name: word` lines and comments. Return None for any other file.

    This avoids the YAML library, whose import takes longer than checking a plan.
    """
    found: dict[str, str] = {}
    for line in text.splitlines():
        name, colon, value = line.partition(": ")
        value = value.strip()
        if not line.strip() or line.startswith("#"):
            continue
        if not colon or name not in PLAIN or name in found or not _is_plain_scalar(value):
            return None
        found[name] = value
    return found


def _is_plain_scalar(text: str) -> bool:
    """Return whether YAML would parse this text as the identical string."""
    letters = text.replace("/", "").replace("_", "").replace("-", "")
    special = text.lower() in ("yes", "no", "on", "off", "true", "false", "null", "y", "n")
    has_plain_ends = text[:1].isalpha() and text[-1:].isalpha() and "//" not in text
    return letters.isascii() and letters.isalpha() and has_plain_ends and not special
