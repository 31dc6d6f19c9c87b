"""Forks of the session that run simulated scenarios ahead of their tests, one on each idle CPU.

A lane takes one scenario after another, so its imports are paid for once. The tests
keep their order, and each waits for its result. From the first scenario that a lane cannot finish,
the session runs everything itself, so no result differs from that of a run in sequence.
"""

import json
import os
import select
import signal
import struct
import sys
import tempfile
from collections import defaultdict, deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import IO

import pytest
from _pytest.warnings import catch_warnings_for_item

import planc_runtime.engine.run
import planc_runtime.pytest_plugin.project_patches  # noqa: F401  (once, and not in each lane)
from planc_host.forked_call import INTERRUPT
from planc_host.host_load import HostLoad
from planc_host.startup_tuning import resume_collections
from planc_host.system_calls.processes import STOP_SIGNALS
from planc_host.written_files.changes import discard_listed
from planc_runtime.backends.sim.backend import SimBackend
from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
from planc_runtime.pytest_plugin.execution import (
    RESULT_AHEAD,
    folder_of,
    imported_declaration,
    options_of,
)
from planc_runtime.pytest_plugin.forked_run import fork, run_capturing
from planc_runtime.pytest_plugin.project_setup import setup_around
from planc_runtime.pytest_plugin.scenario_items import declaration_of, may_be_skipped
from planc_runtime.pytest_plugin.session import SessionReporter
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.session.lanes import Lane
from planc_vocabulary.scenario_facts import Feature

_TICKET = struct.Struct("=I")
_MEMORY_OF_A_LANE = 1 << 30
_BEGAN, _PROGRESS, _ENDED = range(3)


@dataclass(eq=False)
class _Lane:
    process: int
    pipe: int
    partial_line: bytes = b""
    running: pytest.Function | None = None


class SimulationLanes:
    def __init__(self, session: SessionReporter, items: Sequence[pytest.Item]) -> None:
        self._session = session
        self._items: list[pytest.Function] = []
        for item in items:
            if not isinstance(item, pytest.Function) or not _is_plain_simulation(item):
                break
            if not may_be_skipped(item):
                self._items.append(item)
        self._lanes: dict[int, _Lane] = {}
        self._tickets: IO[bytes] | None = None
        """The numbers of the scenarios. All lanes read at one offset, so each gets the next."""
        self._progress: defaultdict[pytest.Function, deque[str]] = defaultdict(deque)
        self._outputs: dict[pytest.Function, str] = {}
        self._ahead: set[pytest.Function] = set()
        """The scenarios that have begun, and whose tests have not taken their results."""
        self._taken = 0
        self._abandoned: set[pytest.Function] = set()
        self._awaited: pytest.Function | None = None

    def start(self, count: int) -> None:
        count = int(min(count, len(self._items), HostLoad().read().memory / _MEMORY_OF_A_LANE))
        if count < 2:
            return
        _prepare_once()
        # Without room for a file or a process, the session does the work.
        try:
            self._tickets = tempfile.TemporaryFile()  # noqa: SIM115
            self._tickets.write(b"".join(map(_TICKET.pack, range(len(self._items)))))
            self._tickets.seek(0)
            for _ in range(count):
                self._add_lane(self._tickets.fileno())
        except OSError:
            self.close()
            return
        for item in self._items:
            result: Callable[[], ScenarioSummary] = partial(self._result, item)
            item.stash[RESULT_AHEAD] = result

    def await_result(self, item: pytest.Function) -> None:
        """Return when the test has a result, or else may run the scenario itself."""
        self._awaited = item
        while RESULT_AHEAD in item.stash:
            if item in self._outputs:
                self._ahead.remove(item)
                self._taken += 1
                self._awaited = None
                self._relay_progress(item)
                return
            if item in self._abandoned or not self._lanes:
                break
            self._relay_progress(item)
            self._receive()
        self._awaited = None
        self.close()

    def close(self) -> None:
        """End the lanes, and remove the runs that would not have begun in sequence.

        An interrupt of the wait for a result leaves the failures that have been judged.
        """
        awaited, self._awaited = self._awaited, None
        if self._tickets is None:
            return
        self._tickets.truncate(0)
        is_done = awaited is None and self._taken == len(self._items)
        while self._lanes:
            if not is_done:
                for lane in self._lanes.values():
                    os.kill(lane.process, signal.SIGKILL if awaited is None else INTERRUPT)
            try:
                while self._lanes:
                    self._receive()
            except KeyboardInterrupt:
                continue
        self._tickets.close()
        self._tickets = None
        for item in self._items:
            if RESULT_AHEAD in item.stash:
                del item.stash[RESULT_AHEAD]
            if item in self._ahead and item is not awaited:
                _discard(item, keeps_failure=awaited is not None)

    def _result(self, item: pytest.Function) -> ScenarioSummary:
        print(self._outputs.pop(item), end="")
        return ScenarioSummary.read(folder_of(item))

    def _relay_progress(self, item: pytest.Function) -> None:
        for line in self._progress.pop(item, ()):
            self._session.write_line(line)

    def _receive(self) -> None:
        poll = select.poll()
        for pipe in self._lanes:
            poll.register(pipe, select.POLLIN)
        for pipe, _ in poll.poll():
            lane, data = self._lanes[pipe], os.read(pipe, 65536)
            *lines, lane.partial_line = (lane.partial_line + data).split(b"\n")
            for kind, number, text in map(json.loads, lines):
                item = self._items[number]
                lane.running = None if kind == _ENDED else item
                if kind == _BEGAN:
                    self._ahead.add(item)
                elif kind == _PROGRESS:
                    self._progress[item].append(text)
                else:
                    self._outputs[item] = text
            if not data:
                self._remove(lane)

    def _remove(self, lane: _Lane) -> None:
        del self._lanes[lane.pipe]
        os.close(lane.pipe)
        os.waitpid(lane.process, 0)
        if lane.running is not None:
            self._abandoned.add(lane.running)
        assert self._tickets is not None
        # Whatever follows an abandoned scenario would be discarded.
        self._tickets.truncate(0)

    def _add_lane(self, tickets: int) -> None:
        pipe, write_end = os.pipe()
        try:
            self._lanes[pipe] = _Lane(fork(partial(self._work, tickets, write_end)), pipe)
        finally:
            os.close(write_end)

    def _work(self, tickets: int, write_end: int) -> None:
        Lane.is_current = True
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        signal.signal(INTERRUPT, signal.default_int_handler)
        with (
            open(write_end, "w", encoding="utf-8", buffering=1) as pipe,
            tempfile.TemporaryFile("a+", encoding="utf-8", errors="replace") as output,
        ):

            def send(kind: int, number: int, text: str) -> None:
                pipe.write(json.dumps((kind, number, text)) + "\n")

            while ticket := os.read(tickets, _TICKET.size):
                (number,) = _TICKET.unpack(ticket)
                send(_BEGAN, number, "")
                self._session.relay = partial(send, _PROGRESS, number)
                if (text := _run(self._items[number], output)) is None:
                    return
                send(_ENDED, number, text)


def _run(item: pytest.Function, output: IO[str]) -> str | None:
    """Return what a scenario has printed, or None if it has no verdict."""
    declaration = imported_declaration(item)
    # The plan's Python may start programs, which neighbours could disturb.
    if declaration.stated_facts is None or Feature.PYTHON in declaration.stated_facts.features:
        return None
    options, folder = options_of(item, declaration), folder_of(item)
    # pytest's filters decide which warnings of a node are errors, and which reach its log.
    with catch_warnings_for_item(item.config, item.ihook, "runtest", item):
        ending = run_capturing(item, replace(options, fallbacks=()), output)
    if ending.error or ending.is_interrupted:
        return None
    # Only the session's own process may start real servers.
    needs_fallback = options.fallbacks and ScenarioSummary.read(folder).is_unavailable
    return None if needs_fallback else ending.output


def _discard(item: pytest.Function, *, keeps_failure: bool) -> None:
    folder = folder_of(item)
    summary = ScenarioSummary.find(folder) if keeps_failure else None
    if summary is None or summary.verdict is not ScenarioVerdict.FAILED or summary.known_bug:
        discard_listed(folder)


def _is_plain_simulation(item: pytest.Function) -> bool:
    if (declaration := declaration_of(item)) is None or item.get_closest_marker(EXCLUSIVE):
        return False
    return options_of(item, declaration).backend == "sim" and not setup_around(item)


def _prepare_once() -> None:
    """Do what each lane would otherwise repeat."""
    ScenarioSummary.model_rebuild()
    SimBackend().warm_up()
    resume_collections()
    for stream in (sys.stdout, sys.stderr):
        stream.flush()
