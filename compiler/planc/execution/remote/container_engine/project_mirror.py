"""Selection of the files for a runner container: the project, and what its containers mount or
build from, wherever that is.
"""

import json
import os
import stat
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.container_engine.host_paths import in_runner
from planc.execution.remote.container_engine.plan_inputs import CONTEXT, PlanInputs
from planc.execution.remote.container_engine.registry_logins import DOCKER_CONFIG, RegistryLogins
from planc.execution.remote.upload import Upload
from planc.execution.runner.request import RunRequest
from planc_formats import build_context
from planc_formats.compose.inputs import Input
from planc_host.platform_support import LINUX, WINDOWS, host_system
from planc_runtime.container_engine.runner_context import KERNEL_TREES
from planc_runtime.remote import protocol

MAX_SIZE = 2_000_000_000
_NOT_SOURCE = (".git", ".hg", ".svn", ".planc", ".tox", ".nox", "__pycache__", "node_modules")
_MARKERS = ("pyvenv.cfg", "conda-meta", "CACHEDIR.TAG")
"""The entries that mark a folder as an environment or a cache."""


def project_tree(root: Path, outputs: Collection[Path]) -> Iterator[Path]:
    """Yield the project's entries, without outputs, version control, environments and caches."""

    def is_left_out(path: Path) -> bool:
        is_marked = path.is_dir() and any(os.path.exists(path / each) for each in _MARKERS)
        return path.name in _NOT_SOURCE or path in outputs or is_marked or _is_unreadable(path)

    return _tree(root, is_left_out)


class ProjectMirror(Upload):
    def __init__(
        self,
        inputs_of: Callable[[RunRequest], PlanInputs],
        reports: Path,
        *,
        keeps_owners: bool,
        sends_logins: bool,
    ) -> None:
        super().__init__()
        self._inputs_of = inputs_of
        self._reports = reports
        self._keeps_owners = keeps_owners
        self._logins = RegistryLogins() if sends_logins else None

    def messages(self, request: RunRequest) -> Iterator[bytes]:
        yield from super().messages(request)
        inputs = self._inputs_of(request)
        if self._logins is not None:
            config = json.dumps(self._logins.config_for(inputs.texts)).encode()
            name = str(DOCKER_CONFIG / "config.json")
            yield protocol.encode("file", config, path=name, first=True, last=True, mode=0o600)
        # A Compose file may spell an absolute path of this host.
        named = (Path(each.path) for each in inputs.files)
        for path in sorted({request.root.absolute(), *filter(_has_content, named)}):
            if not path.drive:
                yield protocol.encode("link", path=str(path), target=str(in_runner(path)))

    def files(self, request: RunRequest) -> dict[str, Path]:
        root, inputs = Path(os.path.abspath(request.root)), self._inputs_of(request)
        outputs = {self._reports.absolute(), request.reports.absolute(), root / ".planc"}
        found = {root: root.resolve()}
        found |= {path: path for path in project_tree(root, outputs)}
        found |= {path: path for path in (root / protocol.BASELINES).glob("*.json")}
        found |= {path: path.resolve() for path in inputs.modules}
        try:
            for each in inputs.files:
                if _has_content(Path(each.path)):
                    found |= {entry: entry for entry in _entries_of(each, outputs)}
            for each in inputs.files:
                found |= _followed(Path(each.path), found, root)
            _check_size(found)
        except OSError as error:
            raise UsageError(
                f"cannot send {error.filename} to the container engine: {error.strerror}",
                "make it readable, or keep it out of mounts and build contexts",
            ) from None
        return {str(in_runner(name)): found[name] for name in sorted(found)}

    def messages_of(self, name: str, path: Path) -> Iterator[bytes]:
        with suppress(FileNotFoundError):  # An editor or a build has removed it meanwhile.
            yield from self._messages_of(name, path)

    def _messages_of(self, name: str, path: Path) -> Iterator[bytes]:
        status = path.lstat()
        if stat.S_ISLNK(status.st_mode):
            yield protocol.encode("link", path=name, target=_link_target(path))
            return
        owner = [status.st_uid, status.st_gid] if self._keeps_owners else None
        fields = {"mode": _mode(status), "owner": owner}
        if stat.S_ISDIR(status.st_mode):
            yield protocol.encode("folder", b"", path=name, **fields)
        else:
            yield from protocol.file_messages(name, path, mtime=status.st_mtime_ns, **fields)


def _entries_of(source: Input, outputs: Collection[Path]) -> Iterator[Path]:
    path = Path(source.path)
    if source.role == "Dockerfile":
        yield from filter(Path.is_file, [Path(f"{path}{build_context.IGNORE_FILE}")])
    elif source.role == CONTEXT and path.is_dir():
        yield from filter(Path.is_file, [path / build_context.IGNORE_FILE])
        try:
            dockerfile = path / source.dockerfile if source.dockerfile else None
            rules = build_context.IgnoreRules.of(path, dockerfile)
        except build_context.PatternError:
            return  # The build reports it.
        listed = (path / name for name in build_context.walk(path, rules, outputs))
        yield from filter(_is_sendable, listed)
    elif path.is_dir():
        yield from _tree(path, outputs.__contains__)


def _followed(path: Path, found: dict[Path, Path], root: Path) -> dict[Path, Path]:
    """Replace the links on the way to an input with their targets, if those were not sent."""
    if not _has_content(path):
        return {}
    real = root.resolve()
    return {
        each: target
        for each in (path, *(parent for parent in path.parents if parent in found))
        if not (each.is_symlink() and _is_sent(each.resolve(), real, root, found))
        and (target := each.resolve())
    }


def _is_sent(target: Path, real_root: Path, root: Path, found: Collection[Path]) -> bool:
    return target.is_relative_to(real_root) and root / target.relative_to(real_root) in found


def _tree(folder: Path, is_left_out: Callable[[Path], bool]) -> Iterator[Path]:
    for path in folder.iterdir():
        if _is_sendable(path) and not is_left_out(path):
            yield path
            if path.is_dir() and not path.is_symlink():
                yield from _tree(path, is_left_out)


def _is_sendable(path: Path) -> bool:
    return path.is_symlink() or path.is_file() or path.is_dir()


def _is_unreadable(path: Path) -> bool:
    return not path.is_symlink() and not os.access(path, os.R_OK | os.X_OK * path.is_dir())


def _has_content(path: Path) -> bool:
    """Sockets, devices and the kernel's files belong to the engine's host."""
    is_system = path == Path(path.anchor) or any(map(path.is_relative_to, KERNEL_TREES))
    return not is_system and (os.path.isfile(path) or os.path.isdir(path))


def _link_target(link: Path) -> str:
    target = Path(os.readlink(link).removeprefix("\\\\?\\"))
    return str(in_runner(target)) if target.drive else target.as_posix()


def _mode(status: os.stat_result) -> int:
    """On macOS and Windows, engines give every user of a container access to a mount."""
    mode, system = stat.S_IMODE(status.st_mode), host_system()
    if system == LINUX:
        return mode
    if stat.S_ISDIR(status.st_mode):
        return 0o777
    return 0o755 if system == WINDOWS or mode & stat.S_IXUSR else mode | 0o444


def _check_size(files: dict[Path, Path]) -> None:
    sizes = Counter[Path]()
    for name, path in files.items():
        sizes[name.parent] += path.lstat().st_size
    if sizes.total() > MAX_SIZE:
        raise UsageError(
            f"the project and its mounts have more than {MAX_SIZE // 10**9} GB, which would be "
            f"sent to the container engine; the largest folder is {sizes.most_common(1)[0][0]}",
            "move what the plans do not need out of the project, or put an empty file "
            "CACHEDIR.TAG into its folder",
        )
