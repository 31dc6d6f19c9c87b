"""The command whose traffic is recorded, such as a team's API tests."""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from planc.errors import UsageError
from planc_host import project_environment
from planc_host.atomic_files import discard
from planc_host.confinement import Confinement
from planc_host.project_copy import ProjectCopy
from planc_host.system_calls.processes import KILL, signal_group
from planc_runtime.backend_support.sandbox_request import LAUNCHER, SandboxRequest

_GRACE = 5.0
_DISPLAYS = ("DISPLAY", "WAYLAND_DISPLAY")
_SHELL_WORD = re.compile(r"&&?|\|\|?|;|\d?>>?(&\d)?|<")
_VARIABLE = re.compile(r"\$(PLANC_\w+)|\$\{(PLANC_\w+)\}")
USE_THE_URL = (
    "make it send its requests to the URL in the environment variable PLANC_URL, "
    "as in --record 'curl -d name=tea $PLANC_URL/orders'"
)


class RecordedCommand:
    """Raises UsageError for a command that cannot start."""

    def __init__(self, root: Path, text: str) -> None:
        self._root = root
        self._env = {**os.environ, **project_environment.variables(root)}
        try:
            self._words = shlex.split(text)
        except ValueError as error:
            raise UsageError(
                f"cannot split the command of `--record`: {str(error).lower()}",
                "quote its arguments as in a shell",
            ) from None
        if not self._words:
            raise UsageError("the command of `--record` is empty", f"name one, and {USE_THE_URL}")
        spaced = shlex.split(text.replace("; ", " ; "))
        if re.match(r"\w+=", self._words[0]) or any(map(_SHELL_WORD.fullmatch, spaced)):
            raise UsageError(
                "the command of `--record` needs a shell, and runs without one",
                "put it into a script, or write --record \"sh -c 'COMMAND'\"",
            )
        # Its arguments may hold a password, so messages show only the program.
        self.name = self._words[0]
        path = os.path.join(root, self.name) if os.path.dirname(self.name) else self.name
        if (program := shutil.which(path, path=self._env["PATH"])) is None:
            is_file = (root / self.name).is_file()
            raise UsageError(
                f"the command `{self.name}` " + ("cannot run" if is_file else "was not found"),
                f"name its interpreter too, or make it executable and write ./{Path(self.name)}"
                if is_file
                else f"name a program in PATH or a path from {root}, and {USE_THE_URL}",
            )
        self._program = os.path.abspath(program)

    def run(
        self,
        variables: Mapping[str, str],
        pause: Callable[[], object],
        sandbox: SandboxRequest | None = None,
    ) -> int:
        """Return the exit status. `pause` waits a moment, or raises to stop the command.

        Without a sandbox, it runs in a copy of the project.
        """
        arguments = [
            _VARIABLE.sub(lambda found: variables.get(found[1] or found[2], found[0]), each)
            for each in self._words[1:]
        ]
        # A company's proxy cannot reach this machine's loopback.
        direct = os.environ.get("no_proxy") or os.environ.get("NO_PROXY", "")
        direct = direct if direct == "*" else f"localhost,127.0.0.1,{direct}".rstrip(",")
        argv = [self._program, *arguments]
        env = {**self._env, **variables, "no_proxy": direct, "NO_PROXY": direct}
        if sandbox is not None:
            # Without these, tools such as Cypress start a virtual display.
            env = {name: value for name, value in env.items() if name not in _DISPLAYS}
            env |= {"PWD": str(self._root), **replace(sandbox, argv=argv).variables()}
            return self._execute([*LAUNCHER], self._root, env, pause)
        with self._copied_project() as (copy, confinement):
            env = copy.relocated_values(env) | {"PWD": str(copy.root)}
            argv = [*map(copy.relocated, argv)]
            if confinement is not None:
                env |= SandboxRequest(argv, confinement=confinement).variables()
                argv = [*LAUNCHER]
            return self._execute(argv, copy.root, env, pause)

    @contextmanager
    def _copied_project(self) -> Iterator[tuple[ProjectCopy, Confinement | None]]:
        with ExitStack() as cleanup:
            scratch = Path(tempfile.mkdtemp(prefix="planc-sandbox-"))
            cleanup.callback(discard, scratch)
            copy, confinement = ProjectCopy(self._root, scratch), None
            try:
                copy.make()
                if sys.platform == "linux":
                    confinement = Confinement.create(copy, scratch, scratch / ".tmp")
                    cleanup.callback(confinement.claims.remove_entries)
            except OSError as error:
                raise UsageError(
                    f"cannot copy the project for the command `{self.name}`: {error}",
                    "free some space in the folder for temporary files, or set TMPDIR",
                ) from error
            yield copy, confinement

    def _execute(
        self, argv: list[str], folder: Path, env: Mapping[str, str], pause: Callable[[], object]
    ) -> int:
        try:
            process = subprocess.Popen(
                argv,
                cwd=folder,
                env=env,
                stdin=subprocess.DEVNULL,
                process_group=0,
            )
        except OSError as error:
            raise UsageError(
                f"the command `{self.name}` cannot run: {error.strerror}",
                "name its interpreter too, or check the script's first line",
            ) from error
        try:
            while (status := process.poll()) is None:
                pause()
            return status
        finally:
            _stop(process)


def _stop(process: subprocess.Popen[bytes]) -> None:
    """End a command and what it has started, such as a browser."""
    if not signal_group(process.pid, signal.SIGTERM):
        process.terminate()
    with suppress(subprocess.TimeoutExpired):
        process.wait(_GRACE)
    if not signal_group(process.pid, KILL):
        process.kill()
    process.wait()
