"""The lowest layer of the image: Python, other programs and the libraries that they load."""

import re
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterable, Sequence
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.runner_image.layer import Layer, Link

ENVIRONMENT = "/opt/planc"
"""The virtual environment in the image."""
_PYTHON = f"python{sysconfig.get_python_version()}{sysconfig.get_config_var('abi_thread') or ''}"
SITE = f"{ENVIRONMENT}/lib/{_PYTHON}/site-packages"
PATH = f"{ENVIRONMENT}/bin:/usr/local/bin:/bin"
USER = 65532
_BASIC_PROGRAMS = ("sh", "cat", "echo", "env", "false", "grep", "ls", "sleep", "test", "true")
_UNUSED_MODULES = (
    "EXTERNALLY-MANAGED", "dist-packages", "ensurepip", "idlelib", "lib2to3", "pydoc_data",
    "site-packages", "sitecustomize.py", "test", "tkinter", "turtledemo",
)  # fmt: skip
_LOADED_LATER = ("libgcc_s.so.1", "libnss_dns.so.2", "libnss_files.so.2", "libresolv.so.2")
"""The libraries that glibc loads at run time, which `ldd` does not list."""
_LIBRARY = re.compile(r"^\s*(?:(\S+) => )?(/.+) \(0x", re.MULTILINE)


def system_layer(programs: Sequence[str], packages: Layer) -> Layer:
    """Return the layer, with the system libraries that `packages` needs. Raises UsageError."""
    layer = Layer()
    _add_python(layer)
    for name in (*_BASIC_PROGRAMS, *programs):
        if (found := shutil.which(name)) is not None:
            layer.add(f"/bin/{Path(name).name}", Path(found))
        elif name in programs:
            raise UsageError(f"the program `{name}` was not found", "install it, or give its path")
    layer.add("/usr/bin/env", Link("/bin/env"))
    layer.add("/tmp/.keep", b"")
    users = f"root:x:0:0::/tmp:/bin/sh\nplanc:x:{USER}:{USER}::/tmp:/bin/sh\n"
    layer.add("/etc/passwd", users.encode())
    layer.add("/etc/group", f"root:x:0:\nplanc:x:{USER}:\n".encode())
    layer.add("/etc/nsswitch.conf", b"hosts: files dns\n")
    for path in map(Path, ("/etc/protocols", "/etc/services")):
        if path.is_file():
            layer.add(str(path), path)
    _add_libraries(layer, packages)
    return layer


def _add_python(layer: Layer) -> None:
    layer.add("/usr/local/bin/python3", Path(sys.executable).resolve())
    library, target = Path(sysconfig.get_path("stdlib")), f"/usr/local/{sys.platlibdir}/{_PYTHON}"
    build_files = [each.name for each in library.glob("config-*")]
    layer.add_tree(target, library, without=(*_UNUSED_MODULES, *build_files))
    settings = "home = /usr/local/bin\ninclude-system-site-packages = false\n"
    layer.add(f"{ENVIRONMENT}/pyvenv.cfg", settings.encode())
    for name in ("python", "python3"):
        layer.add(f"{ENVIRONMENT}/bin/{name}", Link("/usr/local/bin/python3"))


def _add_libraries(layer: Layer, packages: Layer) -> None:
    """Copy each library into the folder of the C library, which the loader always searches."""
    files = {
        path: content
        for path, content in (layer.entries | packages.entries).items()
        if isinstance(content, Path)
    }
    binaries = [file for path, file in files.items() if "/bin/" in path or ".so" in file.suffixes]
    libraries = _libraries_of(binaries)
    libc = next((path for name, path in libraries if name.startswith("libc.")), None)
    if libc is None:
        raise UsageError(
            "`ldd` does not list the libraries of this Python",
            "build the image with a Dockerfile, as the manual's page on Kubernetes shows",
        )
    libraries += [(name, path) for name in _LOADED_LATER if (path := libc.parent / name).exists()]
    bundled = {file.resolve() for file in files.values()}
    for name, path in libraries:
        if not name or name.startswith("/"):
            layer.add(name or str(path), path)  # Programs name the loader by its path.
        elif path.resolve() not in bundled:
            layer.add(f"{libc.parent}/{name}", path)


def _libraries_of(binaries: Iterable[Path]) -> list[tuple[str, Path]]:
    # ldd fails for a static program, but still lists the libraries of the others.
    command = ["ldd", *(str(each.resolve()) for each in binaries)]
    output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return [(name, Path(path)) for name, path in dict.fromkeys(_LIBRARY.findall(output))]
