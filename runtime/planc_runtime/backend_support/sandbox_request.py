"""The request to run one command in a sandbox: a build, or the command of `planc init --record`.

Namespaces need a process of their own, so a caller starts `LAUNCHER` with `request.variables()`
added to the command's environment. `linux.sandboxed_command` carries the request out.
"""

import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import planc_runtime
import planc_vocabulary
lazy from planc_host.system_calls import landlock

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_host.confinement import Confinement

VARIABLE = "PLANC_SANDBOX_REQUEST"
SERVERS_VARIABLE = "PLANC_BUILD_SERVERS"
"""The user's list of further servers from which a build may download, such as `localhost:4873`."""
_BOOTSTRAP = (
    "import sys; sys.path[:0] = sys.argv[1:];"
    "from planc_runtime.linux.sandboxed_command.launcher import main; main()"
)
_PACKAGES = (planc_runtime.__file__, planc_vocabulary.__file__)
LAUNCHER = (
    *(sys.executable, "-I", "-S", "-X", "utf8", "-c", _BOOTSTRAP),
    *(str(Path(each).resolve().parents[1]) for each in _PACKAGES),
)


@dataclass(frozen=True)
class SandboxRequest:
    """The launcher's working directory is the project's root, and also that of the command."""

    argv: Sequence[str] = ()
    """Without a command, the launcher only prints the host's `Gaps`."""
    holder: int | None = None
    """The process whose sandbox the command joins. By default, it gets a new one."""
    ports: Sequence[tuple[int, int]] = ()
    """Ports of the command's localhost, each with the port of the real one to which it leads."""
    names: Sequence[str] = ()
    """Further names of the command's localhost."""
    build_report: str | None = None
    """For a build, the file that gets the paths of its withheld changes, as a JSON list.

    Only a build may download packages, and keeps its outputs.
    """
    begins_with: str | None = None
    """The name of the store of withheld changes that the new sandbox shows."""
    withholds_in: str = "commands/unnamed"
    """For a build, the name of the store that gets its withheld changes."""
    in_copy: bool = False
    """True for a build on a host that lacks the sandbox; see `Gaps`."""
    writable: Sequence[str] = ()
    """The folders besides its own that such a build may change."""
    confinement: Confinement | None = None
    """It replaces the sandbox if the caller has made a copy of the project, and runs in that."""
    refusals: str | None = None
    """The file that gets a line for each change that a `confinement` refuses, instead of stderr."""

    def variables(self) -> Mapping[str, str]:
        return {VARIABLE: json.dumps(asdict(self))}


class Gaps(NamedTuple):
    """The reasons why this host lacks the whole sandbox, or its protection of processes."""

    sandbox: str = ""
    processes: str = ""

    def warning(self, subject: str, *, has_copy: bool = True) -> str:
        """Say what `subject`, such as "the build", could harm. It is empty if there is no gap."""
        if self.sandbox:
            return (
                f"{subject} runs without a sandbox ({self.sandbox}), so it can {_harm(has_copy)}"
                "reach your own databases and signal your processes"
            )
        if self.processes:
            return (
                f"{subject} can signal your own processes, because this host gives the sandbox "
                f"no PID namespace ({self.processes})"
            )
        return ""


def _harm(has_copy: bool) -> str:
    if not has_copy:
        return "change your real files, "
    is_confined = sys.platform == "linux" and landlock.is_available()
    return "" if is_confined else "change files outside the project, "


def find_gaps(project: Path) -> Gaps:
    """Build a sandbox for a project once, to see what it lacks."""
    if sys.platform != "linux":
        return Gaps("that needs Linux")
    env = {**os.environ, **SandboxRequest().variables()}
    trial = subprocess.run(LAUNCHER, cwd=project, env=env, capture_output=True, check=False)
    if trial.returncode:
        reason = trial.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        return Gaps(reason or "its trial was terminated")
    return Gaps(*json.loads(trial.stdout))
