"""Cached probe of the features that each execution backend supports on this host.

Only the runtime can probe them, so this module starts the process that `planc doctor` also uses. A
probe takes half a second and capabilities rarely disappear before the next boot, so the result is
cached in the project's `.planc` folder. A missing capability is always probed again, because the
user may just have fixed it.
"""

import json
import os
import sys
from collections.abc import Collection
from pathlib import Path
from typing import Any
lazy import subprocess

from planc.cache import this_compiler
from planc.errors import UsageError
from planc_host.cache_files import ProjectCache
from planc_host.network_mode_variable import VARIABLE
from planc_host.platform_support import remedy, unsupported_reason
from planc_host.system_calls.paths import text_or_empty
from planc_host.system_calls.processes import user_id
lazy from planc.pipeline.project_diagnostics import HostCapabilities as Here

_ENTRY = "capabilities"
_SETTINGS = (VARIABLE, "DOCKER_HOST", "DOCKER_CONTEXT")
"""The environment variables that affect the result."""
DOCTOR = "planc_runtime.doctor.linux_report"
PORTABLE_DOCTOR = "planc_runtime.doctor.portable_report"
_PYTHON = (sys.executable, "-P", "-m")
"""Without -P, a file or folder of the project, such as docker/, would be imported as a package."""
_OK_STATUSES = (0, 1)
PROBED = ("local", "docker")
"""The backends whose capabilities depend on the host."""


def require_backend(backend: str) -> None:
    """Raise UsageError if this operating system does not support the backend."""
    if reason := unsupported_reason(backend):
        raise UsageError(reason, remedy(backend))


def doctor_command(module: str, output_format: str, allow_remote: bool) -> list[str]:
    """Return the command for a report that includes a trial of each fault on the engine."""
    options = ["--format", output_format, "--engine-kernel", *["--allow-remote"] * allow_remote]
    return [*_PYTHON, module, *options]


def missing_on_engine(allow_remote: bool = False) -> dict[str, str]:
    """Return the capabilities that the container engine is known to lack, with the reasons."""
    command = doctor_command(PORTABLE_DOCTOR, "json", allow_remote)
    try:
        process = subprocess.run(command, capture_output=True, check=False)
        return dict(json.loads(process.stdout)["docker"].get("limits", {}))
    except OSError, ValueError:
        return {}


class HostCapabilities:
    """Answers the compiler's queries about what a backend can do on this host."""

    def __init__(self, root: Path) -> None:
        self._cache = ProjectCache(root)

    def here(self, backend: str, needed: Collection[str]) -> Here | None:
        if backend not in PROBED:
            return None
        require_backend(backend)
        cached = self._cache.read(_ENTRY, _cache_key())
        probe_result = None if cached is None else json.loads(cached)
        if probe_result is None or not _provides(probe_result, backend, needed):
            probe_result = self._probe()
        found = probe_result["backends"].get(backend)
        if found is None:
            return None
        return Here(found["rung"], found["missing"], tuple(found["remedies"]))

    def _probe(self) -> dict[str, Any]:
        command = [*_PYTHON, DOCTOR, "--format", "json"]
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        # Python also exits with 1 after an exception, but then nothing was printed.
        if process.returncode not in _OK_STATUSES or not process.stdout:
            raise UsageError(
                _line_after(process.stderr, "error: ")
                or "the capabilities of this host could not be determined",
                _line_after(process.stderr, "help: ") or "run `planc doctor` for details",
            )
        found: dict[str, Any] = json.loads(process.stdout)
        self._cache.write(_ENTRY, _cache_key(), process.stdout)
        return found


def _provides(probe_result: dict[str, Any], backend: str, needed: Collection[str]) -> bool:
    found = probe_result["backends"].get(backend)
    return found is not None and not set(needed) & set(found["missing"])


def _cache_key() -> list[str]:
    """Return the cache key: the installation, the boot, the container, the user and settings."""
    return [
        this_compiler(),
        text_or_empty("/proc/sys/kernel/random/boot_id"),
        _link("/proc/self/ns/user"),
        _link("/proc/self/ns/net"),
        str(user_id()),
        sys.executable,
        *(os.environ.get(name, "") for name in _SETTINGS),
    ]


def _link(path: str) -> str:
    try:
        return os.readlink(path)
    except OSError:
        return ""


def _line_after(text: str, prefix: str) -> str:
    lines = (line for line in text.splitlines() if line.startswith(prefix))
    return next(lines, "").removeprefix(prefix)
