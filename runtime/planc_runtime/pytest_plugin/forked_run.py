"""The run of one scenario in a fork of the session, which has already imported and collected.

The fork leaves its result in the scenario's folder. It dies with the session, so its backend cleans
up after a killed session as it does without forks.
"""

import json
import os
import signal
import sys
import tempfile
import traceback
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import IO, NamedTuple

import pytest

from planc_host.held_stops import terminating_as_interrupt
from planc_host.system_calls.forks import fork_quietly
from planc_runtime.engine.options import Options
from planc_runtime.pytest_plugin.execution import (
    folder_of,
    imported_declaration,
    run_item,
    secret_redactor,
    write_initial_summary,
)
from planc_runtime.pytest_plugin.session import SessionReporter
from planc_runtime.results.summary import ScenarioSummary


class Ending(NamedTuple):
    """What a fork knows besides its summary."""

    error: str = ""
    """The message of an exception that is no verdict."""
    is_interrupted: bool = False
    cpu_wait: float = 0.0
    """The largest share of a run's time in which it waited for a CPU."""
    output: str = ""


class ForkedRun:
    """Starts at once. The session must call `progress` regularly, or the fork blocks."""

    def __init__(
        self,
        item: pytest.Function,
        options: Options,
        session: SessionReporter,
        variables: Mapping[str, str],
    ) -> None:
        self._folder = folder_of(item, options)
        self.ending: Ending | None = None
        self._partial_line = b""
        self._ending_file = tempfile.TemporaryFile("w+", encoding="utf-8")  # noqa: SIM115
        self._pipe, write_end = os.pipe()
        os.set_blocking(self._pipe, False)
        self._is_closing = False

        def work() -> None:
            os.close(self._pipe)
            os.environ.update(variables)
            with (
                terminating_as_interrupt(),
                open(write_end, "w", encoding="utf-8", buffering=1) as pipe,
            ):
                session.relay = lambda line: print(line, file=pipe)
                json.dump(_run(item, options), self._ending_file)
                self._ending_file.flush()

        try:
            self._process = fork(work)
        finally:
            os.close(write_end)

    def fileno(self) -> int:
        """Return a descriptor that is readable when there is progress, or the run ends."""
        return self._pipe

    def progress(self) -> list[str]:
        """Return the new progress lines, and set `ending` if the process has exited."""
        # The end of the pipe is not enough, because an orphan of the fork may keep it open.
        exited = self._exit(os.WNOHANG)
        *lines, self._partial_line = b"".join((self._partial_line, *self._read())).split(b"\n")
        if exited := exited or (self._exit(0) if self._is_closing else None):
            self.ending = self._read_ending(exited)
            os.waitpid(self._process, 0)
            os.close(self._pipe)
            self._ending_file.close()
        return [each.decode("utf-8", "replace") for each in lines]

    def interrupt(self) -> None:
        if self.ending is None:
            os.kill(self._process, signal.SIGINT)

    def result(self) -> ScenarioSummary:
        """Return or raise what the scenario would have in the process of its test."""
        assert self.ending is not None
        print(self.ending.output, end="")
        if self.ending.is_interrupted:
            raise KeyboardInterrupt
        if self.ending.error:
            pytest.fail(self.ending.error, pytrace=False)
        return ScenarioSummary.read(self._folder)

    def _read(self) -> Iterator[bytes]:
        with suppress(BlockingIOError):
            while data := os.read(self._pipe, 65536):
                yield data
            self._is_closing = True

    def _exit(self, flags: int) -> os.waitid_result | None:
        """Do not reap the process yet, because an interrupt may still lead to a signal for it."""
        return os.waitid(os.P_PID, self._process, os.WEXITED | os.WNOWAIT | flags)

    def _read_ending(self, exited: os.waitid_result) -> Ending:
        with suppress(ValueError):
            self._ending_file.seek(0)
            return Ending(*json.load(self._ending_file))
        cause = "exit status" if exited.si_code == os.CLD_EXITED else "signal"
        return Ending(error=f"its process died with {cause} {exited.si_status}")


def fork(work: Callable[[], None]) -> int:
    session = os.getpid()
    try:
        if not (process := fork_quietly()):
            work()
            os._exit(0)
        return process
    finally:
        # Not even an interrupt may return the fork to pytest.
        if os.getpid() != session:
            os._exit(1)


def _run(item: pytest.Function, options: Options) -> Ending:
    with tempfile.TemporaryFile("a+", encoding="utf-8", errors="replace") as output:
        return run_capturing(item, options, output)


def run_capturing(item: pytest.Function, options: Options, output: IO[str]) -> Ending:
    """Run a scenario in a fork. Its standard streams go to `output`, which must be appended to."""
    waits = [0.0]
    ending, declaration = Ending(), imported_declaration(item)
    output.truncate(0)
    for descriptor in (1, 2):
        os.dup2(output.fileno(), descriptor)
    try:
        # The same error recurs in the run, where it is reported.
        with suppress(Exception):
            write_initial_summary(item, declaration, options)
        run_item(item, declaration, replace(options, on_cpu_wait=waits.append))
    except KeyboardInterrupt, pytest.exit.Exception:
        ending = Ending(is_interrupted=True)
    except pytest.fail.Exception as error:
        ending = Ending(error=str(error))
    except BaseException as error:
        traceback.print_exc()
        ending = Ending(error="".join(traceback.format_exception_only(error)).strip())
    for stream in (sys.stdout, sys.stderr):
        stream.flush()
    output.seek(0)
    # Only this process knows the secrets that the scenario has named while it ran.
    message, text = secret_redactor().data([ending.error, output.read()])
    return ending._replace(error=message, output=text, cpu_wait=max(waits))
