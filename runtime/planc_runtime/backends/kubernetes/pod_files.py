"""Read-only access to the files of a release's container, through its own `cat` and `find`."""

import errno
import posixpath
import tempfile
from collections.abc import Callable
from pathlib import Path

from planc_runtime.backends.kubernetes.api_thread import ApiThread
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.errors import NotSupported
from planc_runtime.kubernetes_api.client import Client, ExecResult
from planc_runtime.kubernetes_api.errors import ApiError


def data_directory(pod: PodState) -> Path:
    """Return the mount of the first persistent volume, or else the working directory."""
    volumes = pod.body["spec"].get("volumes") or []
    claims = {each["name"] for each in volumes if "persistentVolumeClaim" in each}
    mounts = pod.container_spec.get("volumeMounts") or []
    paths = (each["mountPath"] for each in mounts if each["name"] in claims)
    return Path(next(paths, pod.container_spec.get("workingDir") or "/"))


class PodFiles:
    """See `NodeFiles`. What cannot be read is NotSupported, so that it never counts as absent."""

    def __init__(self, thread: ApiThread, pod: Callable[[], PodState], root: Path) -> None:
        self._thread = thread
        self._pod = pod
        self._root = str(root)

    def _run(self, *command: str) -> ExecResult:
        pod = self._pod()
        if not pod.running:
            raise NotSupported("kubernetes", "read the files of a container that is not running")

        async def run(client: Client) -> ExecResult:
            try:
                return await client.run(pod.pod, pod.container, command)
            except ApiError as error:
                feature = f"read the files of pod {pod.pod}: {error.message}"
                raise NotSupported("kubernetes", feature, help=error.help) from None

        return self._thread.block(run)

    def read(self, path: str) -> bytes:
        result = self._run("cat", posixpath.join(self._root, path))
        if result.exit_code:
            code = errno.ENOENT if b"No such file" in result.stderr else errno.EIO
            raise OSError(code, result.stderr.decode(errors="replace").strip(), path)
        return result.stdout

    def glob(self, pattern: str) -> list[str]:
        found = self._run("find", self._root, "-xdev", "-type", "f", "-print0").stdout
        # Empty local files give the pattern exactly the meaning that it has on other backends.
        with tempfile.TemporaryDirectory() as folder:
            for name in filter(None, found.decode(errors="surrogateescape").split("\0")):
                relative = posixpath.relpath(name, self._root)
                if not relative.startswith("../"):
                    Path(folder, relative).parent.mkdir(parents=True, exist_ok=True)
                    Path(folder, relative).touch()
            matches = (path for path in Path(folder).glob(pattern) if path.is_file())
            return sorted(str(path.relative_to(folder)) for path in matches)

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        raise _read_only()

    def set_owner(self, uid: int, gid: int) -> None:
        raise _read_only()

    def download(self, target: Path) -> None:
        raise _read_only()

    def upload(self, source: Path) -> None:
        raise _read_only()


def _read_only() -> NotSupported:
    return NotSupported("kubernetes", "change or back up the files of a release's pod")
