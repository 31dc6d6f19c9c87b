"""Scheduler that lets consecutive scenarios overlap, and gives the verdicts of a sequence.

A test that must run alone is a barrier at its own place. Between two barriers the longest tests
start first, and a result is held until all earlier tests have had their turns. An eviction voids
all later runs, because in sequence they would have found the evicted run's data.

It has no thread and no event loop, because the session's process forks.

Free room goes first to the declared run of a scenario that is in its stress run, and then to the
next test. If no test can start, it goes to further stacks for the trials of an `explore together`.

Only `planc run` without `-n` uses it. `shared_host` keeps separate processes apart.

`planc_host.host_admission` and `load_demand` decide whether the host has room.
"""

import select
import time
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import cache, cached_property, partial
from pathlib import Path
from typing import Protocol, runtime_checkable

import pytest

import planc_runtime.engine.run
import planc_runtime.pytest_plugin.project_patches  # noqa: F401  (once, and not in each fork)
from planc_host.host_admission import (
    PERIOD,
    HostAdmission,
    Slot,
    most_clusters,
)
from planc_host.host_load import HostLoad
from planc_host.startup_tuning import resume_collections
from planc_host.system_calls.resources import usable_cpus
from planc_host.temporary_folders import parent_of_tmpdirs, run_tmpdir
from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.backends.catalog import BUILT_IN, traits_of
from planc_runtime.engine.options import Options
from planc_runtime.engine.overload.cpu_waits import SLOWED_SHARE
from planc_runtime.engine.run_ahead import RunAhead
from planc_runtime.engine.stack_pool import required_stacks, stacks_to_fill_host
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.errors import CannotRun
from planc_runtime.pytest_plugin.durations import rank_of
from planc_runtime.pytest_plugin.early_run import EarlyRun, open_run_ahead
from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
from planc_runtime.pytest_plugin.execution import (
    RESULT_AHEAD,
    folder_of,
    imported_declaration,
    options_of,
)
from planc_runtime.pytest_plugin.forked_run import ForkedRun
from planc_runtime.pytest_plugin.further_stacks import FurtherStacks, may_divide
from planc_runtime.pytest_plugin.load_demand import Activity, LoadDemand
from planc_runtime.pytest_plugin.neighbours import Neighbours
from planc_runtime.pytest_plugin.project_setup import setup_around
from planc_runtime.pytest_plugin.run_records import GuardReport, RunRecord
from planc_runtime.pytest_plugin.scenario_items import declaration_of, may_be_skipped, title_of
from planc_runtime.pytest_plugin.session import SessionReporter
from planc_runtime.pytest_plugin.starved_runs import have_competed, lack_of_cpu
from planc_runtime.results.progress_messages import Phase, ScenarioAdvanced, decode
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.session.request import TMPDIR_VARIABLE
from planc_vocabulary.backend_choice import is_allowed
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import may_go_side_by_side

_WAITING_PER_CLUSTER = 4
"""So many scenarios that mostly wait may take the place of one that can become busy."""


@dataclass(eq=False)
class _Run:
    item: pytest.Function
    fork: ForkedRun
    slot: Slot
    tenancy: Path
    resources: ExitStack
    stacks: FurtherStacks | None
    ahead: RunAhead | None
    neighbours: list[_Run] = field(default_factory=list)
    early: EarlyRun | None = None
    phase: str = Phase.BUILD
    began: float = field(default_factory=time.monotonic)
    is_interrupted: bool = False
    void_because: str = ""
    lack_of_cpu: str = ""
    waited: float = 0.0
    """The seconds in which it waited for a CPU."""

    @property
    def has_ended(self) -> bool:
        has_helpers = (self.stacks and self.stacks.running) or (
            self.early and self.early.is_running
        )
        return self.fork.ending is not None and not has_helpers

    @property
    def rivals_waited(self) -> float:
        """The seconds in which the runs beside its most delayed one waited for a CPU."""
        own = min(self.waited, self.early.waited) if self.early else 0.0
        return own + sum(each.longest_wait for each in self.neighbours)

    @property
    def longest_wait(self) -> float:
        return max(self.waited, self.early.waited if self.early else 0.0)

    @property
    def has_final_verdict(self) -> bool:
        """An error does not count, because an interrupt may have killed the fork."""
        ending = self.fork.ending
        assert ending is not None
        return not (ending.is_interrupted or ending.error or self.lack_of_cpu)


class Scheduler:
    def __init__(self, session: SessionReporter, items: Sequence[pytest.Item]) -> None:
        self.is_interrupted = False
        self._session = session
        self._position = {item: index for index, item in enumerate(items)}.__getitem__
        self._queue = deque(items)
        """The tests that have not had their turn."""
        durations = session.durations()
        self._rank = {item: rank_of(item, durations) for item in items}.__getitem__
        self._running: list[_Run] = []
        self._held: dict[pytest.Item, _Run] = {}
        self._records: dict[pytest.Item, RunRecord] = {}
        self._repeated_alone: set[pytest.Item] = set()
        self._evictions: dict[pytest.Item, str] = {}
        """The needs that a repetition must have too, for which it runs alone under the guard."""
        self._said: set[str] = set()
        self._resources = ExitStack()
        self._neighbours = self._resources.enter_context(Neighbours())
        self._admission = HostAdmission(HostLoad().read)
        self._demand = LoadDemand(HostLoad().read, len(usable_cpus()))

    def turns(self) -> Iterator[tuple[pytest.Item, pytest.Item | None]]:
        """Yield each test when pytest may run it, with the following one if that is known.

        After an interrupt, the tests that have their final results still get their turns.
        """
        try:
            yield from self._turns_in_order()
        except KeyboardInterrupt:
            self.is_interrupted = True
            self._stop()
            for item in sorted(self._held, key=self._position):
                if self._held[item].has_final_verdict:
                    item.stash[RESULT_AHEAD] = self._held.pop(item).fork.result
                    yield item, None
            raise

    def _turns_in_order(self) -> Iterator[tuple[pytest.Item, pytest.Item | None]]:
        while self._queue:
            item = self._queue[0]
            run = self._held.get(item)
            if run is not None and not run.lack_of_cpu:
                item.stash[RESULT_AHEAD] = self._held.pop(item).fork.result
                yield self._queue.popleft(), None
            elif run is not None and not self._running:
                self._judge_starvation(run)
            elif _is_excluded(item) or not (self._running or self._needs_fork(item)):
                if not (_is_excluded(item) or item in self._records):
                    self._void_after(item, "which ran alone")
                yield self._queue.popleft(), self._following()
            elif not (self._start_early_run() or self._start_next() or self._start_further_stack()):
                self._wait()

    @contextmanager
    def calling(self, item: pytest.Function) -> Iterator[None]:
        """Surround the call of a test."""
        # A plug-in may repeat a test whose scenario ran ahead.
        if self.is_interrupted and RESULT_AHEAD not in item.stash:
            raise KeyboardInterrupt
        while self._running and RESULT_AHEAD not in item.stash and not _is_excluded(item):
            self._wait()
        try:
            yield
        finally:
            if record := self._records.pop(item, None):
                record.attach_discarded()

    def discard_unreported(self) -> None:
        """Remove the runs that would not have begun in sequence, so that they count as not run."""
        self._stop()
        for item in self._records.keys() & self._queue:
            self._records[item].remove()

    def close(self) -> None:
        with self._resources:
            self._stop()
            for record in self._records.values():
                record.attach_discarded()

    def _following(self) -> pytest.Item | None:
        """Return the next test if it shares fixtures, which then stay set up."""
        following = self._queue[0] if self._queue and not self._running else None
        is_plain = isinstance(following, pytest.Function) and not setup_around(following)
        return None if is_plain else following

    # --- starting

    def _start_next(self) -> bool:
        if not (waiting := list(self._startable())):
            return False
        item = min(waiting, key=self._rank)
        is_overtaken = any(self._position(each) > self._position(item) for each in self._held)
        return self._start(item, is_in_turn=item is waiting[0] and not is_overtaken)

    def _startable(self) -> Iterator[pytest.Item]:
        """Yield tests that have no run, as long as neither they nor earlier ones must be alone."""
        running = {each.item for each in self._running}
        longest = min(map(self._rank, self._queue))
        for item in self._queue:
            if item in self._held:
                if self._held[item].lack_of_cpu:
                    return
            elif item in self._evictions or item in self._repeated_alone:
                if item in self._evictions and not running and item is self._queue[0]:
                    yield item
                return
            elif item not in running and not _is_excluded(item):
                if not self._may_share(item):
                    return
                yield item
                if self._rank(item) == longest:
                    return

    def _needs_fork(self, item: pytest.Item) -> bool:
        if item in self._evictions or item in self._repeated_alone:
            return item in self._evictions
        if has_further_runs(item) and self._may_share(item):
            return True
        # A test without a neighbour needs no guard.
        later = (each for each in self._queue if each is not item and not _is_excluded(each))
        following = next(later, None)
        return self._may_share(item) and following is not None and self._may_share(following)

    def _may_share(self, item: pytest.Item) -> bool:
        if not isinstance(item, pytest.Function) or not starts_cluster(item):
            return False
        if setup := setup_around(item):
            self._say(f"scenarios run one at a time where {setup}")
            return False
        declaration, tags = imported_declaration(item), [e.name for e in item.iter_markers()]
        if reason := self._neighbours.reason_to_run_alone(declaration, _options(item), tags):
            self._say(f"{_name(item)} runs alone, because {reason}")
        return not reason

    def _start(self, item: pytest.Item, *, is_in_turn: bool) -> bool:
        assert isinstance(item, pytest.Function)
        if not self._has_room(item):
            return False
        if (tenancy := self._neighbours.admit(imported_declaration(item))) is None:
            return False
        if not is_in_turn and item not in self._evictions:
            Tenancy(tenancy).forgo_host()
        options, folder = _options(item), folder_of(item)
        resources = self._resources.enter_context(ExitStack())
        # A repetition after an eviction must stay alone.
        is_alone = item in self._evictions
        is_divided = is_divisible(item) and not is_alone
        stacks = FurtherStacks(item, options, resources) if is_divided else None
        ahead = open_run_ahead(folder, resources) if _has_two_runs(item) and not is_alone else None
        self._session.pytest_runtest_logstart(item.nodeid)
        own = replace(options, tenancy=tenancy, stack_pool=stacks.pool if stacks else None)
        own = replace(own, run_ahead=ahead)
        fork = self._fork(item, own, resources)
        slot = self._admission.admit()
        run = _Run(item, fork, slot, tenancy, resources, stacks, ahead, list(self._running))
        for each in self._running:
            each.neighbours.append(run)
        self._running.append(run)
        self._records.setdefault(item, RunRecord(folder))
        return True

    def _start_early_run(self) -> bool:
        for run in self._running:
            item, ahead = run.item, run.ahead
            if ahead is None or not ahead.is_offered or run.fork.ending is not None:
                continue
            if not self._has_room(item):
                return False
            if (tenancy := self._neighbours.admit(imported_declaration(item))) is None:
                return False
            if not ahead.take():
                self._neighbours.leave(tenancy)
                continue
            options = replace(
                _options(item), tenancy=tenancy, fallbacks=(), run_ahead=ahead, is_ahead=True
            )
            fork = self._fork(item, options, run.resources)
            leave = partial(self._leave, tenancy, self._admission.admit())
            run.early = EarlyRun(item, ahead, fork, tenancy, leave)
            return True
        return False

    def _start_further_stack(self) -> bool:
        for run in self._running:
            if run.stacks is None or not run.stacks.wants_another:
                continue
            if required_stacks() is None and not self._has_room_for_stack(run):
                return False
            if (tenancy := self._neighbours.admit(imported_declaration(run.item))) is None:
                run.stacks.give_up()
                continue
            options = replace(run.stacks.next_options(), tenancy=tenancy)
            fork = self._fork(run.item, options, run.resources)
            run.stacks.add(options, fork, partial(self._leave, tenancy, self._admission.admit()))
            return True
        return False

    def _has_room_for_stack(self, run: _Run) -> bool:
        """The host looks idle while stacks prepare, so beyond its cores, their past use counts."""
        assert run.stacks is not None
        is_beyond_cores = 1 + run.stacks.running >= stacks_to_fill_host()
        if is_beyond_cores and not self._demand.fits_like_the_others(self._activities()):
            return False
        return self._has_room(run.item)

    def _leave(self, tenancy: Path, slot: Slot) -> GuardReport:
        self._admission.release(slot)
        return self._neighbours.leave(tenancy)

    def _has_room(self, item: pytest.Function) -> bool:
        running, further = self._activities(), _activity(item)
        # All that wait for a build look idle, and would then start their clusters at once.
        if any(each.phase == Phase.BUILD for each in running):
            return False
        waiting = sum(_mostly_waits(each.item) for each in self._running)
        if len(running) - waiting + waiting / _WAITING_PER_CLUSTER >= most_clusters():
            return False
        if any(each.void_because for each in self._running):
            return False
        if not self._demand.has_room(running, further):
            return False
        if _mostly_waits(item) and all(each.phase != Phase.START for each in running):
            return self._admission.has_room(is_light=True, is_settled=True)
        return self._admission.has_room(is_light=self._demand.is_known(further.plan))

    def _fork(self, item: pytest.Function, options: Options, resources: ExitStack) -> ForkedRun:
        tmpdir = resources.enter_context(
            run_tmpdir(self._tmpdirs if options.backend == "local" else None)
        )
        _prepare_once(options.backend)
        resume_collections()
        variables = {TMPDIR_VARIABLE: str(tmpdir)} if tmpdir else {}
        return ForkedRun(item, options, self._session, variables)

    def _activities(self) -> list[Activity]:
        now, runs = time.monotonic(), list[_Run | EarlyRun](self._early_runs())
        for run in self._running:
            only_waits = (
                run.early is not None and run.early.is_running and run.early.ahead.is_awaited
            )
            runs += [run] * ((not only_waits) + (run.stacks.running if run.stacks else 0))
        return [_activity(each.item, each.phase, now - each.began) for each in runs]

    def _early_runs(self) -> list[EarlyRun]:
        return [each.early for each in self._running if each.early and each.early.is_running]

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
        self._demand.observe(self._activities())
        if self._demand.is_exceeded:
            self._give_back_early_runs()
        for run in list(self._running):
            if run.has_ended:
                self._conclude(run)
            elif not run.is_interrupted and self._is_void(run):
                self._void_after(run.item)
                self._interrupt(run)

    def _give_back_early_runs(self) -> None:
        """Let a scenario's runs follow each other, before both starve and are repeated."""
        for early in self._early_runs():
            if early.ahead.give_back():
                early.interrupt()

    def _is_void(self, run: _Run) -> bool:
        so_far, early = self._neighbours.guard_report_so_far, run.early
        if early is None:
            return so_far(run.tenancy).is_void
        of_early = so_far(early.tenancy) if early.is_running else early.guard_report
        return so_far(run.tenancy).joined(of_early).is_void

    def _relay_progress(self) -> None:
        active, poll = [each for each in self._running if each.fork.ending is None], select.poll()
        early_runs = self._early_runs()
        for fork in (*(each.fork for each in active), *(each.fork for each in early_runs)):
            poll.register(fork, select.POLLIN)
        poll.poll(PERIOD * 1000)
        for run in active:
            for line in run.fork.progress():
                if isinstance(message := decode(line), ScenarioAdvanced):
                    run.phase = message.phase or run.phase
                self._session.write_line(line)
        for line in [*each.progress() for each in early_runs]:
            self._session.write_line(line)
        for run in self._running:
            if run.early is not None and run.fork.ending is not None:
                run.early.interrupt()
            if run.stacks is not None:
                run.stacks.collect()
                if run.fork.ending is not None:
                    run.stacks.interrupt()

    def _conclude(self, run: _Run) -> None:
        item, ending, record = run.item, run.fork.ending, self._records[run.item]
        assert ending is not None
        self._running.remove(run)
        if run.stacks is not None:
            run.stacks.keep_logs()
        guard_report, summary = self._neighbours.leave(run.tenancy), record.summary
        run.waited, cpu_wait = ending.cpu_wait * summary.wall if summary else 0.0, ending.cpu_wait
        if run.early is not None:
            guard_report = guard_report.joined(run.early.guard_report)
            cpu_wait = max(cpu_wait, run.early.counted_wait)
        eviction = self._evictions.pop(item, None)
        reasons = summary.reasons if summary else []
        if guard_report.reason:
            self._say(f"{_name(item)} runs alone, because {guard_report.reason}")
        if run.void_because:
            was_killed = guard_report.cause is not None and not guard_report.has_early_violation
            self._discard(item, run.void_because, was_killed=was_killed)
        elif record.discard_if_evicted(guard_report, imported_declaration(item), _options(item)):
            self._repeat(item, guard_report)
        elif run.neighbours and any(each.kind is ResultKind.OLD_OUTPUT for each in reasons):
            self._discard(item, "another scenario may have opened the old output of its build")
            self._repeated_alone.add(item)
        else:
            record.annotate(guard_report, eviction)
            is_judged = (run.neighbours or run.early) and not (
                ending.error or ending.is_interrupted
            )
            if is_judged and summary:
                was_idle = self._admission.had_idle_time(run.slot)
                run.lack_of_cpu = lack_of_cpu(summary, cpu_wait, had_idle_time=was_idle)
            # This comes last, so that an interrupt cannot report a pass that is still in doubt.
            self._held[item] = run
        run.slot.is_overloaded = bool(run.lack_of_cpu) and cpu_wait > SLOWED_SHARE
        self._admission.release(run.slot)
        run.resources.close()

    def _repeat(self, item: pytest.Function, guard_report: GuardReport) -> None:
        assert guard_report.reason is not None
        self._void_after(item)
        self._session.expect_restart(item)
        if guard_report.cause is Cause.NEEDS_HOST:
            self._evictions[item] = guard_report.reason
        else:
            self._repeated_alone.add(item)

    def _void_after(self, first: pytest.Item, cause: str = "which had to be repeated") -> None:
        for run in (*self._running, *self._held.values()):
            if self._position(run.item) <= self._position(first):
                continue
            assert isinstance(first, pytest.Function)
            reason = f"it may need the data of {_name(first)}, {cause}"
            if self._held.pop(run.item, None):
                self._discard(run.item, reason)
            else:
                run.void_because = run.void_because or reason
                self._interrupt(run)
        # The earlier scenario may create what these were about to, such as a cache.
        for item in [e for e in self._evictions if self._position(e) > self._position(first)]:
            del self._evictions[item]

    def _judge_starvation(self, run: _Run) -> None:
        """Call this when all neighbours of the run have ended."""
        reason, run.lack_of_cpu = run.lack_of_cpu, ""
        if have_competed(run.longest_wait, run.rivals_waited):
            self._session.notify(f"{_name(run.item)} is repeated alone, because {reason}")
            del self._held[run.item]
            self._discard(run.item, reason, is_starved=True)
            self._repeated_alone.add(run.item)

    def _discard(self, item: pytest.Item, reason: str, **how: bool) -> None:
        self._records[item].discard(reason, **how)
        self._session.expect_restart(item)

    def _interrupt(self, run: _Run) -> None:
        """A second interrupt would cut its clean-up short."""
        if not run.is_interrupted:
            run.is_interrupted = True
            run.fork.interrupt()
            if run.early is not None:
                run.early.interrupt()

    def _stop(self) -> None:
        """Interrupt the forks, and wait until they have stopped their nodes."""
        while not all(each.has_ended for each in self._running):
            for run in self._running:
                run.fork.interrupt()
                if run.early is not None:
                    run.early.interrupt(is_urgent=True)
                if run.stacks is not None:
                    run.stacks.interrupt()
            try:
                while not all(each.has_ended for each in self._running):
                    self._relay_progress()
            except KeyboardInterrupt:
                continue
        while self._running:
            self._conclude(self._running[0])


@runtime_checkable
class _ProbesHost(Protocol):
    def probe_host(self) -> None: ...


@cache
def _prepare_once(backend: str) -> None:
    """Do what each fork would otherwise repeat."""
    ScenarioSummary.model_rebuild()
    # The same error recurs in the run, where it is reported.
    with suppress(CannotRun):
        if backend in BUILT_IN and isinstance(found := find_backend(backend), _ProbesHost):
            found.probe_host()


def starts_cluster(item: pytest.Item) -> bool:
    """Return whether a test runs a scenario on a backend that gives each its own cluster."""
    if not isinstance(item, pytest.Function) or (declaration := declaration_of(item)) is None:
        return False
    if may_be_skipped(item):
        return False
    return _is_allowed(item) and traits_of(options_of(item, declaration).backend).side_by_side


def has_further_runs(item: pytest.Item) -> bool:
    """Return whether a scenario can use the room of the host without any other scenario."""
    return is_divisible(item) or _has_two_runs(item)


def _has_two_runs(item: pytest.Item) -> bool:
    if not isinstance(item, pytest.Function) or not starts_cluster(item):
        return False
    declaration = imported_declaration(item)
    return may_go_side_by_side(declaration.facts, stress=declaration.stress is not False)


def is_divisible(item: pytest.Item) -> bool:
    if not isinstance(item, pytest.Function) or not starts_cluster(item):
        return False
    return may_divide(imported_declaration(item), _options(item))


def _is_allowed(item: pytest.Function) -> bool:
    declaration = declaration_of(item)
    assert declaration is not None
    backend = options_of(item, declaration).backend
    return is_allowed(backend, declaration.only_on, declaration.skip_on)


def _is_excluded(item: pytest.Item) -> bool:
    """Return whether a scenario's turn does nothing, so that it need not be a barrier."""
    if not isinstance(item, pytest.Function) or declaration_of(item) is None:
        return False
    if item.get_closest_marker("skip") is None and _is_allowed(item):
        return False
    return item.get_closest_marker(EXCLUSIVE) is None and not setup_around(item)


def _mostly_waits(item: pytest.Function) -> bool:
    """Without a load or trials, a scenario sends one request at a time, and awaits timers."""
    facts = imported_declaration(item).facts
    return not facts.workloads and Feature.OVERLAPS not in facts.features


def _activity(item: pytest.Function, phase: str = "", seconds: float = 0.0) -> Activity:
    declaration = imported_declaration(item)
    facts = declaration.facts
    # An aimed load leaves so few keys that its checks may coincide with those of another.
    reads_every_key = Feature.AGREES in facts.features and Feature.AIMED_LOAD not in facts.features
    return Activity(declaration.plan.key, phase, bool(facts.workloads), reads_every_key, seconds)


def _options(item: pytest.Function) -> Options:
    return options_of(item, imported_declaration(item))


def _name(item: pytest.Function) -> str:
    return f'"{title_of(item, imported_declaration(item))}"'
