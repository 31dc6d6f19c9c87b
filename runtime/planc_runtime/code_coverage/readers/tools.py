"""Helpers that the readers share: running a language's tool, and naming the files it reports."""

import glob
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from planc_host.program_lookup import on_path
from planc_runtime.code_coverage.node_folder import NodeFolder
from planc_runtime.code_coverage.source_tree import SourceTree, is_third_party

_TIMEOUT = 300.0
_MAX_ERROR_LENGTH = 300
_SYSTEM_FOLDERS = ("/rustc/", "/usr/include/", "/usr/lib/", "/usr/local/include/")


class Unreadable(Exception):
    """The data of a node cannot be converted. The message gives the cause and the remedy."""


def run_tool(
    argv: Sequence[object], folder: Path, remedy: str, env: Mapping[str, str] | None = None
) -> str:
    """Run a tool in a folder and return its output. Raises Unreadable."""
    name = Path(str(argv[0])).name
    try:
        ended = subprocess.run(
            list(map(str, argv)),
            cwd=folder,
            env={**os.environ, **(env or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_TIMEOUT,
        )
    except OSError as error:
        raise Unreadable(f"`{name}` cannot be run ({error.strerror}); {remedy}") from None
    except subprocess.TimeoutExpired:
        raise Unreadable(f"`{name}` did not read the data within {_TIMEOUT:.0f} s") from None
    if ended.returncode:
        said = " ".join(ended.stderr.decode(errors="replace").split())[:_MAX_ERROR_LENGTH]
        raise Unreadable(f"`{name}` cannot read the data ({said}); {remedy}")
    return ended.stdout.decode(errors="surrogateescape")


def require_tool(name: str, remedy: str) -> Path:
    if (found := on_path(name)) is None:
        raise Unreadable(f"`{name}` is not on the PATH; {remedy}")
    return found


def installed_versions(name: str) -> list[Path]:
    """List a tool on the PATH, and then its variants such as `gcov-13`, the newest first."""
    patterns = (f"{glob.escape(folder)}/{name}-*" for folder in os.get_exec_path())
    variants = (Path(path) for pattern in patterns for path in glob.glob(pattern))
    numbered = [path for path in variants if re.fullmatch(rf"{name}-\d+", path.name)]
    numbered.sort(key=lambda path: -int(path.name.rpartition("-")[2]))
    found = filter(None, (on_path(name), *numbered))
    return list({path.resolve(): path for path in found}.values())


def project_file(name: str, node: NodeFolder, tree: SourceTree) -> str | None:
    """Return the file of the project that a node reports under a path, if there is one."""
    file = node.on_host(name)
    if not node.journal.has_image and (path := tree.name_of(file)) is not None:
        return path
    try:
        content = file.read_bytes()
    except OSError:
        # The program was built elsewhere, so only the path can identify the file.
        if is_third_party(name) or "/." in name or name.startswith(_SYSTEM_FOLDERS):
            return None
        content = None
    return tree.original_of(name, content, node.journal.source_hints)
