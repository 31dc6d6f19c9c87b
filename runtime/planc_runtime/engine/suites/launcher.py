"""Script that runs a test command, limits its output and ends the processes that it leaves behind.

    launcher.py FOLDER OUTPUT VARIABLE,... PROGRAM ARGUMENT...

The command does not inherit the named variables. To start quickly, the script does not import the
package.
"""

import contextlib
import os
import select
import signal
import subprocess
import sys

_KEPT = 1 << 19
"""The bytes at the end of the output that are always kept."""
_CANNOT_EXECUTE, _SIGNALED = 127, 128


def main() -> int:
    folder, path, hidden, *argv = sys.argv[1:]
    for name in filter(None, hidden.split(",")):
        os.environ.pop(name, None)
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
            if select.select([reader], [], [], 0.02)[0]:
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
