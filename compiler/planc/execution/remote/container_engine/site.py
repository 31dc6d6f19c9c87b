"""The paths and the environment of a session in a runner container."""

import os
import re
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from planc.execution.remote.container_engine.host_paths import in_runner
from planc.execution.remote.container_engine.plan_inputs import PlanInputs, read_inputs
from planc.execution.remote.container_engine.registry_logins import DOCKER_CONFIG
from planc.execution.runner.request import RunRequest
from planc_host.kept_secrets import kept_secrets
from planc_runtime.remote.protocol import REPORTS, WORK

_OF_THIS_HOST = re.compile(
    r"PATH|SHELL|TMPDIR|TMP|TEMP|OLDPWD|HOSTNAME|LANG|LANGUAGE|LC_\w+|VIRTUAL_ENV|CONDA_\w+|XDG_\w+"
    r"|PYTHON(HOME|PATH|STARTUP|USERBASE|PYCACHEPREFIX|UTF8|EXECUTABLE)|__PYVENV_LAUNCHER__|_"
    r"|(DY)?LD_\w+|DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS\w*)|BUILDX_\w+|SSL_CERT_\w+"
    r"|\w+_CA_BUNDLE|JAVA_HOME|GOROOT|COVERAGE_\w+|PLANC_(VOLUMES|RUNNER_\w+|TERMINAL)"
)
"""The variables whose values name programs, files or locales that the runner does not have."""
_OF_PLANC = re.compile(r"(PLANC|COMPOSE|PYTEST|PYTHON)\w*|TZ")


@dataclass(frozen=True)
class EngineSite:
    arguments: Sequence[str]
    is_remote: bool
    """A remote engine gets only the variables that the plans and their Compose files name."""
    variables: Sequence[str] = ()

    def inputs(self, request: RunRequest) -> PlanInputs:
        return read_inputs(Path(os.path.abspath(request.root)), request.modules)

    def folders(self, request: RunRequest) -> tuple[PurePosixPath, PurePosixPath]:
        root, reports = in_runner(request.root), in_runner(request.reports)
        # The runner sends the whole report directory, and then removes it.
        return root, WORK / REPORTS if root.is_relative_to(reports) else reports

    def environment(self, request: RunRequest) -> dict[str, str]:
        found = {k: v for k, v in request.environment().items() if not _OF_THIS_HOST.fullmatch(k)}
        found = kept_secrets(request.root) | found
        if self.is_remote:
            words = set(re.findall(r"\w+", "\n".join(self.inputs(request).texts)))
            found = {k: v for k, v in found.items() if k in words or _OF_PLANC.fullmatch(k)}
        if files := found.get("COMPOSE_FILE"):
            separator = found.setdefault("COMPOSE_PATH_SEPARATOR", os.pathsep)
            found["COMPOSE_FILE"] = separator.join(map(_portable, files.split(separator)))
        return {
            **{name: _portable(value) for name, value in found.items()},
            "HOME": _portable(os.path.expanduser("~")),
            "PYTHONPATH": ":".join(map(str, _import_path(request))),
            "PLANC_VOLUMES": str(WORK / "volumes"),
            "XDG_CACHE_HOME": str(WORK / "cache"),
            "DOCKER_CONFIG": str(DOCKER_CONFIG),
            # The runner has no network, so the engine itself must log in to registries.
            "BUILDKIT_NO_CLIENT_TOKEN": "1",
        }

    def pytest_arguments(self, request: RunRequest) -> Sequence[str]:
        return ()


def _portable(value: str) -> str:
    """Translate an absolute path of Windows. Other absolute paths work through links."""
    is_path = Path(value).drive and os.pathsep not in value and os.path.exists(value)
    return str(in_runner(Path(value))) if is_path else value


def _import_path(request: RunRequest) -> list[PurePosixPath]:
    """Return the project's folders from which Python imports here, as for an editable install."""
    root, environment = request.root.resolve(), Path(sys.prefix).resolve()
    own = (Path(each).resolve() for each in sys.path[1:] if each)
    inside = [
        request.root / each.relative_to(root)
        for each in own
        if each.is_relative_to(root) and not each.is_relative_to(environment)
    ]
    return [in_runner(each) for each in (*map(Path, request.python_path), *inside)]
