"""Script that runs a test command, limits its output and ends the processes that it leaves behind.

    launcher.py FOLDER OUTPUT VARIABLE,... PROGRAM ARGUMENT...

The command does not inherit the named variables. A command may start several runners that write one
report file, so the script also copies each version of some files. To start quickly, it does not
import the package.
"""

import contextlib
import os
import select
import signal
import stat
import subprocess
import sys

WATCHED, VERSIONS = "watched", "versions"
"""Beside OUTPUT: the paths of those files, separated by NUL, and the folder of their copies."""
_MAX_VERSIONS = 200
_POLL_INTERVAL = 0.005
"""No runner starts, tests and writes its report in less time."""
_KEPT = 1 << 19
"""The bytes at the end of the output that are always kept."""
_CANNOT_EXECUTE, _SIGNALED = 127, 128


class _Watcher:
    def __init__(self, path: str, prefix: str) -> None:
        self._path, self._prefix, self._copies = path, prefix, 0
        self._seen = self._stamp()

    def _stamp(self) -> tuple[int, int] | None:
        with contextlib.suppress(OSError):
            if stat.S_ISREG((found := os.stat(self._path)).st_mode) and found.st_size:
                return found.st_ctime_ns, found.st_size
        return None

    def poll(self) -> None:
        if self._copies < _MAX_VERSIONS and (stamp := self._stamp()) not in (None, self._seen):
            self._seen = stamp
            with contextlib.suppress(OSError), open(self._path, "rb") as file:
                content = file.read()
                os.makedirs(os.path.dirname(self._prefix), exist_ok=True)
                with open(f"{self._prefix}-{self._copies:03}", "wb") as copy:
                    copy.write(content)
                self._copies += 1


def _watchers(folder: str) -> list[_Watcher]:
    with open(os.path.join(folder, WATCHED), "rb") as file:
        paths = os.fsdecode(file.read()).split("\0")
    return [_Watcher(e, os.path.join(folder, VERSIONS, str(i))) for i, e in enumerate(paths)]


def main() -> int:
    folder, path, hidden, *argv = sys.argv[1:]
    for name in filter(None, hidden.split(",")):
        os.environ.pop(name, None)
    watchers = _watchers(os.path.dirname(path))
    reader, writer = os.pipe()
    try:
        process = subprocess.Popen(
            argv, cwd=folder, stdout=writer, stderr=writer, start_new_session=True
        )
    except OSError as error:
        print(f"{argv[0]}: {error.strerror}")
        return _CANNOT_EXECUTE
    with open(path, "a+b", buffering=0) as output:
        status = None
        # A child of the command may hold the pipe open, so its end cannot be awaited.
        while status is None:
            status = process.poll()
            for each in watchers:
                each.poll()
            if select.select([reader], [], [], _POLL_INTERVAL)[0]:
                output.write(os.read(reader, _KEPT))
            if output.tell() > 2 * _KEPT:
                output.seek(-_KEPT, os.SEEK_END)
                # A part of a secret would not be redacted, so only whole lines are kept.
                rest = output.read().partition(b"\n")[2]
                output.truncate(0)
                output.write(b"[earlier output was dropped]\n" + rest)
    if sys.platform != "win32":
        with contextlib.suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
    return status if status >= 0 else _SIGNALED - status


if __name__ == "__main__":
    sys.exit(main())
