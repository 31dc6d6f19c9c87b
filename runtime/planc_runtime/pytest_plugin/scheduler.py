"""The order in which the tests of a session run: first those that share the host, then the rest.

It has no thread and no event loop, because the session's process forks.
"""

from __future__ import annotations

import select
import shutil
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

import pytest

import planc_runtime.engine.run
import planc_runtime.pytest_plugin.project_patches  # noqa: F401  (once, and not in each fork)
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options
from planc_runtime.engine.overload.cpu_waits import SLOWED_SHARE
from planc_runtime.engine.scenario_folder import alias_of
from planc_runtime.pytest_plugin.execution import (
    RESULT_AHEAD,
    folder_of,
    imported_declaration,
    options_of,
)
from planc_runtime.pytest_plugin.forked_run import ForkedRun
from planc_runtime.pytest_plugin.neighbours import Neighbours
from planc_runtime.pytest_plugin.project_setup import setup_around
from planc_runtime.pytest_plugin.scenario_items import declaration_of, title_of
from planc_runtime.pytest_plugin.session import Session, request_of
from planc_runtime.pytest_plugin.starved_runs import StarvedRun, reason_to_repeat
from planc_runtime.results.events import read_events
from planc_runtime.results.progress_messages import Phase, ScenarioAdvanced, decode
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.session_request import TMPDIR_VARIABLE
from planc_vocabulary.host_admission import (
    PERIOD,
    HostAdmission,
    Slot,
    most_clusters,
)
from planc_vocabulary.host_load import HostLoad
from planc_vocabulary.startup_tuning import resume_collections
from planc_vocabulary.temporary_folders import parent_of_tmpdirs, run_tmpdir


@dataclass(eq=False)
class _Running:
    item: pytest.Function
    fork: ForkedRun
    slot: Slot
    seat: Path
    resources: ExitStack = field(default_factory=ExitStack)
    is_building: bool = True
    is_evicted: bool = False


class Scheduler:
    """With `in_order`, tests get their turns in the order of their collection."""

    def __init__(self, session: Session, items: Sequence[pytest.Item], *, in_order: bool) -> None:
        self._session = session
        self._in_order = in_order
        self._position = {item: index for index, item in enumerate(items)}.__getitem__
        self._waiting = deque(items if in_order else sorted(items, key=_seconds, reverse=True))
        self._running: list[_Running] = []
        self._ended: dict[pytest.Function, ForkedRun] = {}
        self._next_alone: list[pytest.Item] = []
        """No scenario starts before these have run."""
        self._last_alone: list[pytest.Item] = []
        self._starved: dict[pytest.Item, StarvedRun] = {}
        self._forked: set[pytest.Function] = set()
        """The tests that have run ahead, and have not had their turn."""
        self._said: set[str] = set()
        self._resources = ExitStack()
        self._neighbours = self._resources.enter_context(Neighbours())
        self._admission = HostAdmission(HostLoad().read)

    def turns(self) -> Iterator[tuple[pytest.Item, pytest.Item | None]]:
        """Yield each test when pytest may run it, with the following one if that is known."""
        while self._waiting or self._running or self._ended or self._next_alone:
            if item := self._reportable():
                item.stash[RESULT_AHEAD] = self._ended.pop(item).result
                yield self._turn(item), None
            elif self._next_alone and not self._running:
                self._next_alone.sort(key=self._position)
                alone = self._next_alone.pop(0)
                yield self._turn(alone), self._following_in_order()
            elif self._next_alone or not self._waiting or not self._place_first():
                self._wait()
        rest = sorted(self._last_alone, key=self._position)
        for alone, following in zip(rest, [*rest[1:], None], strict=False):
            yield self._turn(alone), following

    @contextmanager
    def calling(self, item: pytest.Function) -> Iterator[None]:
        """Surround the call of a test."""
        # A plug-in may repeat a test whose scenario ran ahead.
        while self._running and RESULT_AHEAD not in item.stash:
            self._wait()
        try:
            yield
        finally:
            if first := self._starved.pop(item, None):
                first.add_to_repetition()

    def discard_unreported(self) -> None:
        """Remove the runs that would not have begun in sequence, so that they count as not run."""
        self._stop()
        for item in self._forked:
            _discard(item)

    def close(self) -> None:
        with self._resources:
            self._stop()

    def _turn(self, item: pytest.Item) -> pytest.Item:
        self._forked -= {item}
        if first := self._starved.get(item):
            first.set_aside()
        return item

    def _following_in_order(self) -> pytest.Item | None:
        """Return the next test if it shares fixtures, which then stay set up."""
        if self._in_order and self._waiting and not (self._ended or self._next_alone):
            following = self._waiting[0]
            if not isinstance(following, pytest.Function) or setup_around(following):
                return following
        return None

    def _reportable(self) -> pytest.Function | None:
        first = min(self._ended, key=self._position, default=None)
        if first is None or not self._in_order:
            return first
        others = (*self._next_alone, *(each.item for each in self._running))
        return None if any(self._position(e) < self._position(first) for e in others) else first

    # --- starting

    def _place_first(self) -> bool:
        """Start the first waiting test, or leave it to run alone. Return False if it must wait."""
        item = self._waiting[0]
        is_shared = isinstance(item, pytest.Function) and self._may_share(item)
        if isinstance(item, pytest.Function) and is_shared:
            if not self._start(item):
                return False
        else:
            (self._next_alone if self._in_order else self._last_alone).append(item)
        self._waiting.popleft()
        return True

    def _may_share(self, item: pytest.Function) -> bool:
        if not starts_cluster(item):
            return False
        if setup := setup_around(item):
            self._say(f"scenarios run one at a time where {setup}")
            return False
        declaration, tags = imported_declaration(item), [e.name for e in item.iter_markers()]
        if reason := self._neighbours.reason_to_run_alone(declaration, _options(item), tags):
            self._say(f"{_name(item)} runs alone, because {reason}")
        return not reason

    def _start(self, item: pytest.Function) -> bool:
        # All that wait for a build look idle, and would then start their clusters at once.
        if len(self._running) >= most_clusters() or any(e.is_building for e in self._running):
            return False
        if not self._admission.has_room():
            return False
        options = _options(item)
        position, pending = self._position(item), (*self._waiting, *self._last_alone)
        overtakes = any(self._position(each) < position for each in pending)
        seat = self._neighbours.admit(imported_declaration(item), position, overtakes=overtakes)
        if seat is None:
            return False
        resources = self._resources.enter_context(ExitStack())
        tmpdir = resources.enter_context(
            run_tmpdir(self._tmpdirs if options.backend == "local" else None)
        )
        resume_collections()
        self._session.pytest_runtest_logstart(item.nodeid)
        variables = {TMPDIR_VARIABLE: str(tmpdir)} if tmpdir else {}
        fork = ForkedRun(item, replace(options, seat=seat), self._session, variables)
        self._running.append(_Running(item, fork, self._admission.admit(), seat, resources))
        self._forked.add(item)
        return True

    @cached_property
    def _tmpdirs(self) -> Path:
        return self._resources.enter_context(parent_of_tmpdirs())

    def _say(self, text: str) -> None:
        if text not in self._said:
            self._said.add(text)
            self._session.notify(text)

    # --- ending

    def _wait(self) -> None:
        self._relay_progress()
        self._admission.sample()
        for run in self._running:
            if not run.is_evicted and self._neighbours.eviction(run.seat):
                run.is_evicted = True
                run.fork.interrupt()
        for run in [each for each in self._running if each.fork.ending is not None]:
            self._running.remove(run)
            self._conclude(run)
            self._admission.release(run.slot)
            run.resources.close()

    def _relay_progress(self) -> None:
        active, poll = [each for each in self._running if each.fork.ending is None], select.poll()
        for run in active:
            poll.register(run.fork, select.POLLIN)
        poll.poll(PERIOD * 1000)
        for run in active:
            for line in run.fork.progress():
                if run.is_building and isinstance(message := decode(line), ScenarioAdvanced):
                    run.is_building = message.phase == Phase.BUILD
                self._session.write_line(line)

    def _conclude(self, run: _Running) -> None:
        item, ending, folder = run.item, run.fork.ending, folder_of(run.item)
        assert ending is not None
        departure = self._neighbours.leave(run.seat)
        if departure.reason:
            self._say(f"{_name(item)} runs alone, because {departure.reason}")
        if departure.repeat:
            _discard(item)
            self._session.expect_restart(item)
            # All that share files write them in the order of the plans.
            (self._next_alone if self._in_order else self._last_alone).append(item)
            return
        is_judged = run.slot.peak > 1 and not (ending.error or ending.is_interrupted)
        summary = ScenarioSummary.find(folder) if is_judged else None
        reason = reason_to_repeat(summary, read_events(folder), ending.cpu_wait) if summary else ""
        if summary is None or not reason:
            self._ended[item] = run.fork
            return
        run.slot.is_overloaded = ending.cpu_wait > SLOWED_SHARE
        self._session.notify(f"{_name(item)} will be repeated alone, because {reason}")
        self._session.expect_restart(item)
        self._starved[item] = StarvedRun(summary, reason, folder, _options(item))
        (self._next_alone if self._in_order else self._last_alone).append(item)

    def _stop(self) -> None:
        """Interrupt the forks, and wait until they have stopped their nodes."""
        while any(each.fork.ending is None for each in self._running):
            for run in self._running:
                run.fork.interrupt()
            try:
                while any(each.fork.ending is None for each in self._running):
                    self._relay_progress()
            except KeyboardInterrupt:
                continue
        while self._running:
            run = self._running.pop()
            if self._neighbours.leave(run.seat).repeat:
                _discard(run.item)


def starts_cluster(item: pytest.Item) -> bool:
    """Return whether a test runs a scenario on a backend that gives each its own cluster."""
    if not isinstance(item, pytest.Function) or (declaration := declaration_of(item)) is None:
        return False
    marks = list(item.iter_markers())
    if any(e.name in ("skip", "skipif") or not e.kwargs.get("run", True) for e in marks):
        return False
    backend = options_of(item, declaration).backend
    is_allowed = (
        backend in (declaration.only_on or [backend]) and backend not in declaration.skip_on
    )
    return is_allowed and traits_of(backend).side_by_side


def _seconds(item: pytest.Item) -> float:
    """Long scenarios start first, so that the short ones fill the time beside them."""
    if not isinstance(item, pytest.Function) or (declaration := declaration_of(item)) is None:
        return 0.0
    return request_of(item.config).lengths.get(f"{declaration.plan.source}::{item.originalname}", 0)


def _options(item: pytest.Function) -> Options:
    return options_of(item, imported_declaration(item))


def _name(item: pytest.Function) -> str:
    return f'"{title_of(item, imported_declaration(item))}"'


def _discard(item: pytest.Function) -> None:
    folder = folder_of(item)
    alias_of(folder, _options(item)).unlink(missing_ok=True)
    shutil.rmtree(folder, ignore_errors=True)
