"""The cluster, namespace and opt-ins of a run. Only the command line sets them."""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any

from planc.execution.runner.purposes import Settings
from planc.execution.runner.request import RunRequest
from planc_runtime.remote.protocol import PROJECT, REPORTS, WORK

BACKEND = "kubernetes"
_INHERITED = ("PYTHONHASHSEED", "PYTHONUNBUFFERED", "PYTEST_DISABLE_PLUGIN_AUTOLOAD")


@dataclass(frozen=True, kw_only=True)
class Target:
    context: str
    namespace: str
    image: str = ""
    image_pull_secret: str = ""
    """`NAME` in the namespace, or `NAMESPACE/NAME` for a Secret to copy."""
    adopt: bool = False
    allow_drain: bool = False
    allow_host_access: bool = False
    variables: Sequence[str] = ()
    """The names of the environment variables that the sessions inherit."""
    pod_overrides: dict[str, Any] = field(default_factory=dict)
    """A merge patch for the runner pod."""
    arguments: Sequence[str] = ()
    """The options that set these fields, for the command that replays a scenario."""

    def folders(self, request: RunRequest) -> tuple[PurePosixPath, PurePosixPath]:
        return WORK / PROJECT, WORK / REPORTS

    def environment(self, request: RunRequest) -> dict[str, str]:
        names = (*_INHERITED, *self.variables)
        return {name: value for name, value in request.environment().items() if name in names}

    def pytest_arguments(self, request: RunRequest) -> Sequence[str]:
        """Scenarios share the namespace, so a `-n` in the project's `addopts` must not apply."""
        return ("-n", "0") if request.purpose.settings is Settings.ALL else ()

    @property
    def clean_command(self) -> str:
        options = shlex.join(["--context", self.context, "--namespace", self.namespace])
        return f"planc kubernetes clean {options}"
