"""Builder of base images from this host's files, for machines that have no image registry.

    python3 tests/support/base_image.py NAME [--program P]... [--path P]... [--user U]...
                                             [--change INSTRUCTION]...

The image has a shell, the common utilities, the programs, the paths, and the shared libraries of
all of them, at the same paths as on this host. It is imported with `docker import`, unless the
engine already has an identical one. The script needs only the standard library.

    python3 tests/support/base_image.py redis:7 --program redis-server --program redis-cli \\
        --user redis:999 --change 'VOLUME /data' --change 'CMD ["redis-server"]'
"""

import argparse
import contextlib
import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

UTILITIES = (
    "sh", "bash", "basename", "cat", "chmod", "chown", "cp", "cut", "date", "dirname", "env",
    "false", "find", "getent", "grep", "head", "hostname", "id", "ln", "ls", "mkdir", "mv",
    "readlink", "rm", "sed", "setpriv", "sleep", "stat", "sync", "tail", "test", "touch", "tr",
    "true", "wc",
)  # fmt: skip
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_LABEL = "base-image.digest"
_DIRECTORIES = {"etc": 0o755, "root": 0o700, "run": 0o755, "var": 0o755, "tmp": 0o1777}
_SKIPPED = ("__pycache__", "site-packages", "dist-packages", "test")


def import_image(
    name: str,
    programs: Sequence[str] = (),
    *,
    paths: Sequence[str | Path] = (),
    users: Mapping[str, int] | None = None,
    files: Mapping[str, str | Path] | None = None,
    changes: Sequence[str] = (),
) -> str:
    """Import an image and return its name.

    `paths` are files or whole directories. `files` are texts by their path in the image, and one
    that starts with `#!` is executable. A path instead of a text is a program to copy there.
    `changes` are Dockerfile instructions, such as `USER app`.
    """
    members = _members([*map(_program, (*UTILITIES, *programs)), *map(Path, paths)])
    texts = {**_accounts(users or {}), **(files or {})}
    changes = [f"ENV PATH={PATH}", *changes]
    versions = [(str(path), path.lstat().st_mtime_ns) for path in members]
    digest = hashlib.sha256(repr((versions, texts, changes)).encode()).hexdigest()
    inspect = ["docker", "image", "inspect", "-f", f'{{{{index .Config.Labels "{_LABEL}"}}}}', name]
    if subprocess.run(inspect, capture_output=True, text=True).stdout.strip() == digest:
        return name
    options = [f"--change={change}" for change in (*changes, f"LABEL {_LABEL}={digest}")]
    command = ["docker", "import", *options, "-", name]
    with (
        contextlib.suppress(BrokenPipeError),  # The engine has refused, and docker says why.
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as docker,
        tarfile.open(fileobj=docker.stdin, mode="w|") as archive,
    ):
        _fill(archive, members, texts)
    if docker.returncode:
        raise RuntimeError(f"docker import of {name} exited with {docker.returncode}")
    return name


def save_image(
    target: Path,
    name: str,
    programs: Sequence[str] = (),
    *,
    paths: Sequence[str | Path] = (),
    files: Mapping[str, str] | None = None,
    config: Mapping[str, object] | None = None,
) -> None:
    """Write an image to a file in the format of `docker save`, without a container engine.

    `config` has the image's settings by their names in that format, such as `Entrypoint`.
    """
    members = _members([*map(_program, (*UTILITIES, *programs)), *map(Path, paths)])
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        _fill(archive, members, {**_accounts({}), **(files or {})})
    digest = hashlib.sha256(layer.getbuffer()).hexdigest()
    settings = {
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
        "os": "linux",
        "config": {"Env": [f"PATH={PATH}"], **(config or {})},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    with tarfile.open(target, "w") as archive:
        for path, content in (
            ("layer.tar", layer.getvalue()),
            ("config.json", json.dumps(settings).encode()),
            ("manifest.json", json.dumps(manifest).encode()),
        ):
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def _program(name: str) -> Path:
    found = shutil.which(name, path=f"{PATH}:{os.environ.get('PATH', '')}")
    if found is None:
        raise FileNotFoundError(f"the program {name} is not installed")
    return Path(found)


def _members(paths: Iterable[Path]) -> list[Path]:
    """Return the paths with their contents, libraries, link targets and parent directories."""
    found: set[Path] = set()
    for path in paths:
        _add(path.absolute(), found)
        for folder, folders, names in os.walk(path.resolve()):
            folders[:] = [name for name in folders if name not in _SKIPPED]
            for name in (*folders, *names):
                _add(Path(folder, name), found)
    binaries = [str(path) for path in found if _is_binary(path)]
    listing = subprocess.run(["ldd", *binaries], capture_output=True, text=True).stdout
    for library in set(re.findall(r"(/\S+) \(0x", listing)):
        _add(Path(library), found)
    # Only the cache tells the loader of a library outside the standard folders.
    for name in ("/bin", "/sbin", "/lib", "/lib64", "/etc/ld.so.cache"):
        _add(Path(name), found)
    return sorted(found)


def _add(path: Path, found: set[Path]) -> None:
    """Add every directory and link through which a path leads."""
    if path == path.parent or not os.path.lexists(path):
        return
    _add(path.parent, found)
    path = Path(os.path.normpath(path.parent.resolve() / path.name))
    if path not in found and path != path.parent:
        found.add(path)
        if path.is_symlink():
            _add(path.parent / path.readlink(), found)


def _is_binary(path: Path) -> bool:
    if path.is_symlink() or not path.is_file() or not os.access(path, os.R_OK):
        return False
    with path.open("rb") as file:
        return file.read(4) == b"\x7fELF"


def _accounts(users: Mapping[str, int]) -> dict[str, str]:
    ids = {"root": 0, "nobody": 65534, **users}
    return {
        "/etc/passwd": "".join(f"{name}:x:{n}:{n}::/:/bin/sh\n" for name, n in ids.items()),
        "/etc/group": "".join(f"{name}:x:{n}:\n" for name, n in ids.items()),
        "/etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
    }


def _fill(
    archive: tarfile.TarFile, members: Sequence[Path], texts: Mapping[str, str | Path]
) -> None:
    replaced = {Path("/", name) for name in (*_DIRECTORIES, *texts)}
    for path in (path for path in members if path not in replaced):
        entry = archive.gettarinfo(path)
        entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
        if not entry.isreg():
            archive.addfile(entry)
        elif os.access(path, os.R_OK):
            with path.open("rb") as file:
                archive.addfile(entry, file)
    for name, mode in _DIRECTORIES.items():
        entry = tarfile.TarInfo(name)
        entry.type, entry.mode = tarfile.DIRTYPE, mode
        archive.addfile(entry)
    for name, text in texts.items():
        entry = tarfile.TarInfo(name.lstrip("/"))
        data = text.read_bytes() if isinstance(text, Path) else text.encode()
        entry.size, entry.mode = len(data), 0o755 if data.startswith((b"#!", b"\x7fELF")) else 0o644
        archive.addfile(entry, io.BytesIO(data))


def main() -> None:
    parser = argparse.ArgumentParser(description="Import a base image from this host's files.")
    parser.add_argument("name")
    parser.add_argument("--program", action="append", default=[], help="a name or a path")
    parser.add_argument("--path", action="append", default=[], help="a file or a directory")
    parser.add_argument("--user", action="append", default=[], metavar="NAME:ID")
    parser.add_argument("--change", action="append", default=[], help="a Dockerfile instruction")
    given = parser.parse_args()
    users = {name: int(uid) for name, _, uid in (user.partition(":") for user in given.user)}
    try:
        import_image(given.name, given.program, paths=given.path, users=users, changes=given.change)
    except (OSError, RuntimeError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
