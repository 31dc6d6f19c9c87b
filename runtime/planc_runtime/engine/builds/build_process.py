"""The process of a build command, which does not outlive the run that started it."""

import os
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from planc_host import project_environment
from planc_host.text_sanitizer import strip_escapes
from planc_runtime.engine.monitor.unexpected_exits import describe_exit
from planc_runtime.plan.values.excerpts import redacted

_TIMEOUT = 1200
"""Well below the time after which a hunt reports a run that does not end as a finding."""
_MAX_OUTPUT = 4 << 20
_GUARD = "trap '' TERM HUP TTIN TTOU; read _ || { kill -TERM 0; sleep 1; kill -KILL 0; }"
"""The leader of the build's process group. If its input ends without a line, which even SIGKILL of
planc causes, it ends the group. SIGTERM comes first, so that make removes a half-written target."""


class BuildResult(NamedTuple):
    failure: str = ""
    """How the command ended, unless it succeeded."""
    output: str = ""


def run_build(argv: Sequence[str], folder: Path, variables: Mapping[str, str]) -> BuildResult:
    # A pipe would stay open in a daemon that the build leaves behind, as Gradle does.
    with tempfile.TemporaryFile() as log:
        try:
            if not (status := _run(argv, folder, variables, log.fileno())):
                return BuildResult()
            failure = f"ended with {describe_exit(status)}"
        except OSError as error:
            failure = f"could not start: {error.strerror}"
        except subprocess.TimeoutExpired:
            failure = f"did not end within {_TIMEOUT} s"
        if log.seek(max(0, log.seek(0, os.SEEK_END) - _MAX_OUTPUT)):
            # The rest of a secret would not be recognized.
            log.readline()
        return BuildResult(failure, redacted(strip_escapes(log.read().decode("utf-8", "replace"))))


def _run(argv: Sequence[str], folder: Path, variables: Mapping[str, str], log: int) -> int:
    env = {name: text for name, text in os.environ.items() if not name.startswith("PYTEST_")}
    guard = subprocess.Popen(
        ["/bin/sh", "-c", _GUARD], stdin=subprocess.PIPE, stdout=log, stderr=log, process_group=0
    )
    build = None
    try:
        build = subprocess.Popen(
            argv,
            cwd=folder,
            env={**env, **variables, **project_environment.variables(folder), "PWD": str(folder)},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            process_group=guard.pid,
        )
        return build.wait(_TIMEOUT)
    finally:
        has_exited = build is None or (build.returncode is not None and build.returncode >= 0)
        guard.communicate(b"\n" if has_exited else None)
        if build is not None:
            build.kill()
            build.wait()
