"""Builder of the command line and environment variables with which a node's process is started."""

import os
import sys
import sysconfig
from collections.abc import Mapping
from pathlib import Path

from planc_host import project_environment
from planc_runtime.backend_support.launch import binary_lookup, node_coverage
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch, Placement
from planc_runtime.session.request import TMPDIR_VARIABLE

_ROOT = Path(__file__).resolve().parents[3]
HOST_ROOT = Path("/")


def command(launch: Launch, placement: Placement, root: Path = HOST_ROOT) -> list[str]:
    """Return the arguments, of which the first is the path of an executable file.

    `root` leads to the files that the node sees. Raises CannotRun with the program's name if it
    does not exist.
    """
    if launch.argv:
        env = {**os.environ, **launch.env, **_search_variables(launch)}
        whose = f" of node {placement.name!r}"
        name, *arguments = launch.argv
        cwd = launch.cwd
        folder = cwd if cwd and _below(root, cwd / name).exists() else placement.data
        # The files of a launch are written after this.
        copied = (placement.data / each for each, mode in launch.modes.items() if mode & 0o100)
        if os.sep in name and folder / name in copied:
            return [str(folder / name), *arguments]
        return [find_program(name, folder, env, whose, root), *arguments]
    if launch.entry:
        # -P keeps files in the node's data directory from shadowing modules.
        return [
            sys.executable,
            "-P",
            "-m",
            "planc_runtime.backend_support.launch.python_node_main",
            launch.entry,
        ]
    raise CannotRun(f"node {placement.name!r} has neither a command nor a Python entry")


def environment(launch: Launch, directory: Path) -> dict[str, str]:
    """Return a node's environment: that of this process, the launch's variables and planc's own.

    Pytest's variables are removed, because many programs behave differently under test.
    """
    parent_env = {name: text for name, text in os.environ.items() if not name.startswith("PYTEST_")}
    # A sandbox has its own copy of the usual folder.
    temporary = temporary_variables() if launch.sandbox is None else {}
    env = {**parent_env, **temporary, **launch.env, **_search_variables(launch)}
    env.setdefault("PYTHONUNBUFFERED", "1")
    # Without it, Python cannot print the stack traces of a node that hangs.
    env.setdefault("PYTHONFAULTHANDLER", "1")
    if launch.sandbox is not None and launch.cwd is not None:
        env["PWD"] = str(launch.cwd)
    path = [str(folder) for folder in launch.path]
    if launch.entry:
        env["PLANC_NODE"] = launch.info.to_json()
        # The project's Python would take planc's packages for its own.
        if project_environment.separate(Path.cwd(), launch.cwd, env) is None:
            path.append(str(_ROOT))
    if launch.coverage:
        node_coverage.measure(env, launch, directory)
        path.insert(0, str(node_coverage.STARTUP))
    if path:
        inherited = [env["PYTHONPATH"]] if env.get("PYTHONPATH") else []
        env["PYTHONPATH"] = os.pathsep.join(path + inherited)
    return env


def temporary_variables() -> dict[str, str]:
    """Return the `TMPDIR` that keeps this session's programs apart from others', if it has one."""
    folder = os.environ.get(TMPDIR_VARIABLE)
    return {"TMPDIR": folder} if folder else {}


def _search_variables(launch: Launch) -> dict[str, str]:
    """Put a node's declared programs, and then the project's, before those of this host."""
    if "PATH" in launch.env:
        return {}
    # planc's own Python is in the folder of its wheels' programs, and must not hide the project's.
    own = [each for each in launch.programs if each == Path(sysconfig.get_path("scripts"))]
    others = [each for each in launch.programs if each not in own]
    path = os.pathsep.join([*map(str, own), os.environ.get("PATH", os.defpath)])
    env = {**os.environ, **launch.env, "PATH": path}
    found = project_environment.variables(Path.cwd(), launch.cwd, env)
    return {**found, "PATH": os.pathsep.join([*map(str, others), found["PATH"]])}


def find_program(
    name: str, folder: Path, env: Mapping[str, str], whose: str = "", root: Path = HOST_ROOT
) -> str:
    """Resolve a program relative to a directory or on the PATH. `whose` is added to the error."""
    if os.sep in name:
        found = _below(root, folder / name)
        if found.is_file() and os.access(found, os.X_OK):
            return str(folder / name)
        problem = "cannot be executed" if found.exists() else "does not exist"
        raise CannotRun(f"program {name!r}{whose} {problem}")
    if (program := binary_lookup.find_binary(name, path=env.get("PATH", os.defpath))) is None:
        raise CannotRun(f"program {name!r}{whose} is not on the PATH")
    return str(program)


def _below(root: Path, path: Path) -> Path:
    return path if root == HOST_ROOT else root.joinpath(*path.absolute().parts[1:])
