"""Runs that begin at once: forks of a process that has loaded the runtime once for all of them."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO


class ForkedProcess:
    """The process of a run, with what there is to one that was started."""

    def __init__(self, told: IO[bytes]) -> None:
        self._told = told
        self.pid = int(told.readline() or 0)
        self.returncode: int | None = None
        self._ended = threading.Event()
        threading.Thread(target=self._listen, name="planc-run", daemon=True).start()

    def _listen(self) -> None:
        # Where the process that forks it is gone, nobody knows how it ended.
        self.returncode = int(self._told.readline() or -signal.SIGKILL)
        self._told.close()
        self._ended.set()

    def poll(self) -> int | None:
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if not self._ended.wait(timeout):
            raise subprocess.TimeoutExpired("a run", timeout or 0.0)
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.returncode is None and self.pid:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)


class ForkServer:
    """The process that forks. It ends with this one, however that ends."""

    def __init__(self, root: Path, environment: Mapping[str, str]) -> None:
        self._lock = threading.Lock()
        self._requests, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "planc_runtime.forkserver", str(theirs.fileno())],
                cwd=root,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
                process_group=0,
            )

    def __enter__(self) -> ForkServer:
        return self

    def __exit__(self, *_: object) -> None:
        self._requests.close()
        self._process.wait()

    def start(
        self,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        output: IO[bytes],
        descriptors: Sequence[int],
    ) -> ForkedProcess | None:
        """Run pytest; None where it cannot be asked for. `descriptors` keep their numbers."""
        reading, writing = os.pipe()
        request = {
            "arguments": list(arguments),
            "environment": dict(environment),
            "places": list(descriptors),
        }
        told = open(reading, "rb", buffering=0)  # noqa: SIM115
        try:
            with self._lock:
                socket.send_fds(
                    self._requests,
                    [json.dumps(request).encode()],
                    [output.fileno(), writing, *descriptors],
                )
        except OSError:
            # It is gone, or the environment is larger than a packet may be.
            told.close()
            return None
        finally:
            os.close(writing)
        return ForkedProcess(told)
