"""The processes that generate values, and the server from which those for a schema are forked.

Importing Hypothesis takes longer than a short run. So a process that needs values more than once
keeps a server, which its own forks inherit. The server ends when the last of them has ended.
"""

import atexit
import os
import socket
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from typing import IO, Any, ClassVar

from planc_host.system_calls.processes import FORKS_ANY_WORK

SERVE_OPTION = "--serve"


def start_generator(root: Path, *arguments: str, **streams: Any) -> subprocess.Popen[bytes]:
    variables = {
        "PYTHONPATH": os.pathsep.join(filter(None, sys.path)),
        "HYPOTHESIS_STORAGE_DIRECTORY": str(root / ".planc" / "hypothesis"),
    }
    module = "planc_runtime.engine.inputs.generator_process"
    command = [sys.executable, "-P", "-m", module, *arguments]
    return subprocess.Popen(command, env={**os.environ, **variables}, **streams)


class GeneratorServer:
    current: ClassVar[GeneratorServer | None] = None

    def __init__(self, root: Path) -> None:
        self._root = root
        # Each request is one packet, so the requests of several forks cannot mix.
        self._line, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with theirs:
            quiet = subprocess.DEVNULL
            self._process = start_generator(
                root, SERVE_OPTION, stdin=theirs, stdout=quiet, stderr=quiet
            )

    @classmethod
    def keep_for(cls, root: Path) -> None:
        """Call this before a run, and outside of its private files."""
        if FORKS_ANY_WORK and (cls.current is None or cls.current._root != root):
            cls.stop()
            cls.current = cls(root)
            atexit.register(cls.stop)

    @classmethod
    def stop(cls) -> None:
        if (server := cls.current) is not None:
            cls.current = None
            server._line.close()
            server._process.kill()
            server._process.wait()

    def fork(self, *streams: int | IO[bytes]) -> bool:
        """Ask for a generator with these standard streams. Return False if the server has gone."""
        if sys.platform == "win32":
            return False
        with suppress(OSError):
            descriptors = [each if isinstance(each, int) else each.fileno() for each in streams]
            return bool(socket.send_fds(self._line, [b"!"], descriptors))
        return False
