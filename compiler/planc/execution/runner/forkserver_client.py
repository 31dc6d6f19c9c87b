"""Client for the fork server, which starts runs without importing the runtime each time.

The session of `planc run` cannot begin to load before this module has, so it imports little.
"""

import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, suppress
from pathlib import Path
lazy from typing import IO

from planc_host.startup_tuning import ONCE_OPTION, session_variables
from planc_host.system_calls.messages import send_with_descriptors
from planc_host.system_calls.processes import KILL
lazy from planc.execution.runner.session_launchers import SessionProcess
lazy from planc_runtime.session.request import ForkRequest


class ForkedProcess:
    """A child of the fork server, with the methods of `subprocess.Popen` that sessions use."""

    def __init__(self, status_pipe: IO[bytes]) -> None:
        self._status_pipe = status_pipe
        self.pid = int(status_pipe.readline() or 0)
        self.returncode: int | None = None
        self._exited = threading.Event()
        threading.Thread(target=self._await_status, name="planc-run", daemon=True).start()

    def _await_status(self) -> None:
        # If the fork server has died, the exit status is lost and counts as a kill.
        self.returncode = int(self._status_pipe.readline() or -KILL)
        self._status_pipe.close()
        self._exited.set()

    def poll(self) -> int | None:
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if not self._exited.wait(timeout):
            raise subprocess.TimeoutExpired("pytest", timeout or 0.0)
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.returncode is None and self.pid:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(KILL)


class ForkServer:
    """A running `planc_runtime.forkserver`. It exits on `close`, or when this process dies."""

    def __init__(self, root: Path, environment: Mapping[str, str], *options: str) -> None:
        self._lock = threading.Lock()
        self._requests, server_end = socket.socketpair()
        with server_end:
            module = ("-m", "planc_runtime.forkserver.server")
            self._process = subprocess.Popen(
                [sys.executable, *module, str(server_end.fileno()), *options],
                cwd=root,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=[server_end.fileno()],
                process_group=0,
            )

    def close(self) -> None:
        self._requests.close()
        self._process.wait()

    def start(
        self,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        output: IO[bytes],
        descriptors: Sequence[int],
    ) -> SessionProcess | None:
        """Start pytest, or return None if the request cannot be sent.

        The `descriptors` have the same numbers in the new process.
        """
        read_fd, write_fd = os.pipe()
        message = ForkRequest(arguments, environment, descriptors).encode()
        status_pipe = open(read_fd, "rb", buffering=0)  # noqa: SIM115
        try:
            with self._lock:
                send_with_descriptors(
                    self._requests, message, [output.fileno(), write_fd, *descriptors]
                )
        except OSError:
            # The server has died.
            status_pipe.close()
            return None
        finally:
            os.close(write_fd)
        return self._session(status_pipe)

    def _session(self, status_pipe: IO[bytes]) -> SessionProcess:
        return ForkedProcess(status_pipe)


class EarlySession(ForkServer):
    """A process that loads pytest while the command still loads, and then becomes one session."""

    def __init__(self, root: Path) -> None:
        self._root, self._environment = root, os.environ | session_variables()
        super().__init__(root, self._environment, ONCE_OPTION)
        self._is_used = False

    def suits(self, root: Path, environment: Mapping[str, str]) -> bool:
        """Return whether the settings that an interpreter reads at its start are the same."""
        names = (each for each in {*environment, *self._environment} if each.startswith("PYTHON"))
        is_same = all(environment.get(each) == self._environment.get(each) for each in names)
        return is_same and root == self._root

    def close(self) -> None:
        """End the process, unless it has become a session, which has its own supervisor."""
        self._requests.close()
        if not self._is_used:
            self._process.kill()
            self._process.wait()

    def _session(self, status_pipe: IO[bytes]) -> SessionProcess:
        status_pipe.close()
        self._is_used = True
        return self._process


_early: list[EarlySession] = []


@contextmanager
def session_started_early(root: Path) -> Iterator[None]:
    """Start the process of the next session now, and end it after the block if none took it."""
    with suppress(OSError):
        _early.append(EarlySession(root))
    try:
        yield
    finally:
        while _early:
            _early.pop().close()


def take_early_session() -> AbstractContextManager[EarlySession | None]:
    """Provide the process that was started early, at most once, and close it after the block."""
    return closing(_early.pop()) if _early else nullcontext()
