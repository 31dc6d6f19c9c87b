"""RPC client for the diagnostics process, which it restarts after a failure.

Checking a large project takes longer than a request may take. A thread would hold the GIL, whereas
a process does not delay requests and can be killed if it hangs. The thread here only waits for
responses.
"""

import asyncio
import pickle
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from planc.tools.lsp.diagnostics_process import CheckRequest, CheckResult

CHECK_TIMEOUT = 120.0
"""The timeout of a check in seconds. A project with 1,000 plans takes a tenth of this."""


class CheckFailed(Exception):
    """A check produced no result. If the process died, the next check starts a new one."""


class DiagnosticsClient:
    """Manages one lazily started process for all projects of a session."""

    def __init__(self, timeout: float = CHECK_TIMEOUT) -> None:
        self.timeout = timeout
        self._process: subprocess.Popen[bytes] | None = None
        self._thread = ThreadPoolExecutor(1, "check")
        self._lock = asyncio.Lock()
        self._ended = False

    async def check(self, request: CheckRequest) -> CheckResult:
        """Run a check. Raise CheckFailed if it times out or the process exits."""
        loop = asyncio.get_running_loop()
        async with self._lock:
            watchdog = loop.call_later(self.timeout, self._kill)
            try:
                response = await loop.run_in_executor(self._thread, self._send, request)
            except (OSError, EOFError, pickle.UnpicklingError) as error:
                raise CheckFailed("the process exited or was killed after a timeout") from error
            finally:
                watchdog.cancel()
        if isinstance(response, CheckResult):
            return response
        raise CheckFailed(f"{type(response).__name__}: {response}")

    def prepare(self) -> None:
        """Start the process early to hide its startup time."""
        self._thread.submit(self._start)

    def end(self) -> None:
        """Kill the process. No further checks are possible."""
        self._ended = True
        self._kill()
        self._thread.shutdown(wait=False, cancel_futures=True)

    def _kill(self) -> None:
        if self._process is not None:
            self._process.kill()

    def _start(self) -> subprocess.Popen[bytes]:
        process = self._process
        if process is None or process.poll() is not None:
            # -P prevents imports from the directory that the editor has open.
            command = (sys.executable, "-P", "-m", "planc.tools.lsp.diagnostics_process")
            pipe = subprocess.PIPE
            process = self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe)
            if self._ended:
                process.kill()
        return process

    def _send(self, request: CheckRequest) -> object:
        process = self._start()
        assert process.stdin is not None
        assert process.stdout is not None
        body = pickle.dumps(request)
        try:
            process.stdin.write(body)
            process.stdin.flush()
            return pickle.load(process.stdout)
        except Exception:
            process.kill()
            process.wait()
            raise
