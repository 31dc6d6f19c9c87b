"""Recognition of the code and the tool caches among a node's files, which disk faults spare.

Installers, compilers and interpreters do not sync what they write, and a real host has written it
back long before it fails. Damage to these files would therefore blame a service for its tools.

Sparing data would hide a bug, so a name alone is not enough. A file that could be either, such as
a script or a JSON file in a package, is code only if it has not changed since the node was ready.
"""

import csv
import os
import re
import stat
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from math import inf
from pathlib import Path, PurePosixPath

NOT_READY = inf
"""The time of readiness of a node that is still in its first start."""
_CLOCK_TICK = 0.01
"""The most seconds by which the kernel's file times lag behind the clock."""

_BYTECODE = re.compile(r".+\.pyc(\.\d+)?")
_CACHE_FORMATS = (b"OPCACHE\0", b"YARB", b"\xa2\xab\x0b\xf0", b"\xa8\xab\x0b\xf0")
"""The first bytes of the caches of PHP and Ruby, and of the JVM's class archives."""
_CACHE_FOLDERS = re.compile(
    r"(^|/)(go-build|_cacache|bootsnap|(node|v8)-compile-cache(-\d+)?"
    r"|v\d+\.\d+\.\d+-\w+-[0-9a-f]{8}(-\d+)?|\.cache/(pip|uv|yarn|deno|node-gyp))/"
    r"|(^|/)__pycache__/[^/]+\.nb[ci]$"
)
_PACKAGE_FOLDERS = re.compile(
    r"(^|/)(node_modules|site-packages|dist-packages|vendor/bundle|pkg/mod|\.m2/repository"
    r"|\.gradle|\.npm|\.cargo/registry|[^/]+\.(dist|egg)-info)(/|$)"
)
_ENVIRONMENT_PARTS = frozenset({"lib", "include", "share"})
_PROGRAM_FORMATS = (b"\x7fELF", b"#!", b"\xca\xfe\xba\xbe", b"\0asm", b"\x1bLua", b"!<arch>\n")
_CODE = re.compile(
    r".+\.(pyi?|pth|[cm]?[jt]s|[jt]sx|node|rb|php|p[lm]|lua|sh|exs?|erl|beam|java|class|jar|go|rs"
    r"|c|cc|cpp|h|so|dll|wasm)|package(-lock)?\.json|go\.(mod|sum)"
)


class InstalledCode:
    """The code below one directory.

    `ready` is the time of day at which the node was first ready, and `mount` is the directory's
    path in a container.
    """

    def __init__(self, root: Path, ready: float, mount: str = "") -> None:
        self._root, self._ready, self._mount = root, ready, mount
        self._recorded: dict[PurePosixPath, frozenset[str]] = {}

    def holds(self, name: str) -> bool:
        """Return whether a relative path is code or a tool's cache. It may have been removed."""
        path, shown = PurePosixPath(name), f"{self._mount}/{name}"
        head, in_package = self._head(name), bool(_PACKAGE_FOLDERS.search(shown))
        if _BYTECODE.fullmatch(path.name) and head[2:4] in (b"", b"\r\n"):
            return True
        if head.startswith(_CACHE_FORMATS) or _CACHE_FOLDERS.search(shown):
            return True
        has_code_name = bool(_CODE.fullmatch(path.name))
        if (in_package and has_code_name) or self._is_scaffolding(path):
            return True
        return self._precedes_readiness(name) and (
            in_package
            or has_code_name
            or head.startswith(_PROGRAM_FORMATS)
            or any(self._is_installed_in(folder, path) for folder in (path, *path.parents))
        )

    def _head(self, name: str) -> bytes:
        with suppress(OSError):
            # Opening a named pipe would block.
            if stat.S_ISREG(os.lstat(self._root / name).st_mode):
                with open(self._root / name, "rb") as file:
                    return file.read(8)
        return b""

    def _precedes_readiness(self, name: str) -> bool:
        try:
            return os.lstat(self._root / name).st_mtime < self._ready - _CLOCK_TICK
        except OSError:
            return False

    def _is_scaffolding(self, path: PurePosixPath) -> bool:
        """Return whether a path belongs to a virtual environment itself, or describes a wheel."""
        if path.name == "pyvenv.cfg" or path.parent.suffix == ".dist-info":
            return True
        folder = path.parent.parent if path.parent.name == "bin" else path.parent
        is_part = path.parent.name == "bin" or path.name == "lib64"
        return is_part and os.path.exists(self._root / folder / "pyvenv.cfg")

    def _is_installed_in(self, folder: PurePosixPath, path: PurePosixPath) -> bool:
        """Return whether the marker of a tool in a folder covers a path."""
        inside = path.relative_to(folder)
        if os.path.exists(self._root / folder / "pyvenv.cfg"):
            return not inside.parts or inside.parts[0] in _ENVIRONMENT_PARTS
        is_tagged = bool(folder.parts) and os.path.exists(self._root / folder / "CACHEDIR.TAG")
        return is_tagged or str(inside) in self._recorded_in(folder)

    def _recorded_in(self, folder: PurePosixPath) -> frozenset[str]:
        """Return the files that the wheels in a folder list, as after `pip install --target`."""
        if folder not in self._recorded:
            found: set[str] = set()
            with suppress(OSError, csv.Error):
                for record in (self._root / folder).glob("*.dist-info/RECORD"):
                    lines = record.read_text(errors="replace").splitlines()
                    found.update(row[0] for row in csv.reader(lines) if row)
            self._recorded[folder] = frozenset(found)
        return self._recorded[folder]


def describe_spared(paths: Iterable[str]) -> tuple[str, ...]:
    """Name spared files by their top folders, because an installation has thousands."""
    folders = defaultdict(list)
    for path in sorted(set(paths)):
        folders[re.split("(?<=.)/", path)[0]].append(path)
    return tuple(
        files[0] if len(files) == 1 else f"{len(files):,} files in {os.path.commonpath(files)}"
        for files in folders.values()
    )
