"""Emulation of macOS and Windows for the Python processes that a test starts on Linux.

    subprocess.run(command, env=emulation.environment(emulation.MACOS, tmp_path))
    python tests/support/emulation darwin planc run        # the same from a shell

The names that a system lacks come from typeshed's stubs of the standard library, which mypy
bundles, so they are not planc's own opinion. `startup.py` applies them, and says what else it
emulates. The kernel and the file system remain those of Linux.
"""

import ast
import importlib.util
import json
import os
import shutil
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from types import SimpleNamespace

MACOS, WINDOWS = "darwin", "win32"
_MODULES = (
    *("os", "posix", "select", "selectors", "signal", "socket", "_socket", "time", "errno", "mmap"),
    *("fcntl", "resource", "termios", "tty", "pty", "pwd", "grp", "syslog", "readline"),
)
_KEPT = {"__all__", "_clearenv"}
"""Names that no emulation removes. `os.environ.clear()` calls `_clearenv` on a Linux host."""


def environment(
    system: str,
    folder: Path,
    base: Mapping[str, str] | None = None,
    *,
    error_numbers: bool = False,
) -> dict[str, str]:
    """Return `base` (default: this environment) changed so that Python believes it is on `system`.

    The emulation's files go into `folder`. With `error_numbers`, the network's `errno` values and
    texts are those of macOS. The kernel still reports Linux's, so that suits only `sim`.
    On the real system, the environment is returned unchanged.
    """
    variables = dict(os.environ if base is None else base)
    if sys.platform == system:
        return variables
    home = folder / f"emulated-{system}"
    home.mkdir(parents=True, exist_ok=True)
    shutil.copy(Path(__file__).with_name("startup.py"), home / "sitecustomize.py")
    settings = {"system": system, "missing": missing_names(system), "error_numbers": error_numbers}
    (home / "settings.json").write_text(json.dumps(settings), encoding="utf-8")
    paths = filter(None, (str(home), variables.get("PYTHONPATH")))
    return variables | {"PYTHONPATH": os.pathsep.join(paths)}


@cache
def missing_names(system: str) -> dict[str, list[str] | None]:
    """Return the names that Linux has and `system` lacks, by module. None means the module."""
    mypy = importlib.util.find_spec("mypy")
    assert mypy is not None and mypy.origin is not None, "the emulation needs mypy"  # noqa: PT018
    stubs = Path(mypy.origin).parent / "typeshed" / "stdlib"
    missing: dict[str, list[str] | None] = {}
    for module in _MODULES:
        path = stubs / module / "__init__.pyi"
        stub = ast.parse((path if path.exists() else stubs / f"{module}.pyi").read_bytes())
        here, there = ({*_names(stub.body, each)} - _KEPT for each in ("linux", system))
        exists = any(not name.startswith("_") for name in there)
        missing[module] = sorted(here - there) if exists else None
    return missing


def _names(body: list[ast.stmt], platform: str) -> Iterator[str]:
    """Yield the names that a stub defines on a platform."""
    facts = {"sys": SimpleNamespace(platform=platform, version_info=sys.version_info)}
    for statement in body:
        match statement:
            case ast.If(test=test):
                holds = eval(compile(ast.Expression(test), "stub", "eval"), facts)
                yield from _names(statement.body if holds else statement.orelse, platform)
            case ast.FunctionDef(name=name) | ast.ClassDef(name=name):
                yield name
            case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign(targets=[ast.Name(id=name)]):
                yield name
            case ast.ImportFrom(names=names):
                yield from (each.asname for each in names if each.asname == each.name)
