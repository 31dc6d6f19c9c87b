"""Queue of the episodes of a hunt. Those of the opening follow each other in a few clusters.

A violation ends its cluster. The episodes that it has left untried or undecided go to new ones.
"""

import math
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import accumulate
from random import Random

from planc.hunt.corpus_progress import Progress, trial_key
from planc.hunt.findings.advisories import accepted_advisory
from planc.hunt.findings.trade_offs import unjudged_rest, without_accepted_checks
from planc.hunt.incidents.action_episodes import action_episodes
from planc.hunt.incidents.opening import distinct_loads, episodes
from planc.hunt.incidents.opening_matrix import Cell, Matrix
from planc.hunt.incidents.opening_rounds import PASSES, EpisodeOutcome, Round
from planc.hunt.incidents.planned_incidents import is_in_plan
from planc.hunt.scenarios.base_scenario import BaseScenario, LibraryUse
from planc.hunt.scenarios.statement_filter import is_cross_service_check
from planc.hunt.scenarios.unclaimed_faults import scheduled_unclaimed
from planc.hunt.schedules.shared_clusters import is_repeatable
from planc.hunt.schedules.trial_generator import TrialGenerator, with_more_load
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult
from planc.syntax import nodes as n
from planc.vocabulary.incident_definition import Victim
from planc.vocabulary.incidents import NODE_ALONE, OPENING

Batch = list[Cell]
_MAX_ROUNDS = 60
"""More episodes in one cluster could exceed the timeout of its scenario."""
_MIN_ROUNDS = 3
"""Fewer episodes are not worth the start of another cluster."""
_ATTEMPTS = 2


class EpisodeQueue:
    def __init__(
        self,
        bases: Sequence[BaseScenario],
        generator: TrialGenerator,
        seed: int,
        backend: str,
        progress: Progress,
    ) -> None:
        self.matrix = Matrix()
        self._is_real = backend != "sim"
        self._progress = progress
        self._keys: dict[Cell, str] = {}
        self._kinds: Counter[object] = Counter()
        self._waiting: list[Batch] = []
        self._active: list[Batch] = []
        self._clusters = 1
        self._spent = self._planned = 0.0
        self._lock = threading.Lock()
        bases, unsupported = [*map(_without_idle_waits, bases)], generator.unsupported
        # The team's actions are few, and no other test interleaves them with faults.
        groups = [(e, action_episodes(e, unsupported)) for e in _with_own_actions(bases)]
        groups += [(e, episodes(e, unsupported, backend)) for e in distinct_loads(bases)]
        for base, trials in groups:
            random = Random(f"{seed}/opening/{base.location}")
            fixed = (without_accepted_checks(_using_its_plan(each)) for each in trials)
            cells = [
                Cell(generator.opening_trial(e, random), e.episode) for e in fixed if e.episode
            ]
            for each in cells:
                each.is_in_plan = is_in_plan(each.trial, each.episode, bases)
            self._add(cells)
        self._waiting.sort(key=lambda batch: self._turn_of(batch[0]))

    def _add(self, cells: Batch) -> None:
        """Queue the episodes of one base scenario."""
        self.matrix.cells += cells
        seen: Counter[tuple[str, str]] = Counter()
        for cell in cells:
            place = cell.episode.victim, cell.episode.incident.name
            seen[place] += 1
            self._keys[cell] = trial_key(cell.trial.base, *place, seen[place])
            cell.passed_earlier = bool(self._progress.last_passed(self._keys[cell]))
            if accepted_advisory(cell.trial) is not None:
                cell.result = Round(EpisodeOutcome.ACCEPTED)
        for cell in _untried(cells):
            kind = cell.episode.incident, cell.episode.is_late, cell.is_in_plan
            cell.repetition = self._kinds[kind]
            self._kinds[kind] += 1
        cells = sorted(_untried(cells), key=self._turn_of)
        shared = [each for each in cells if _can_share(each)]
        # Late damage from an unclaimed fault must not count as a broken promise.
        shared.sort(key=_is_unclaimed)
        self._waiting += (
            shared[at : at + _MAX_ROUNDS] for at in range(0, len(shared), _MAX_ROUNDS)
        )
        self._waiting += ([each] for each in cells if each not in shared)

    def _turn_of(self, cell: Cell) -> tuple[int, bool, bool, int, bool]:
        """What the corpus has not passed for longest comes first, and what the plan has comes last.

        Each kind of incident comes once before any comes twice, and the variations follow. A long
        incident precedes those that the opening has put off because they do not suit the topology.
        """
        incident = cell.episode.incident
        is_put_off = cell.episode.is_late and incident in OPENING
        # A team with a stack looks for the bugs of its services, and not of their replication.
        is_remote = cell.trial.base.is_stack and incident.victim is Victim.PEERS
        is_remote &= cell.episode.is_late and not is_put_off
        last_passed = self._progress.last_passed(self._keys[cell])
        is_variation = incident.is_variation or is_remote
        return last_passed, cell.is_in_plan, is_variation, cell.repetition, is_put_off or is_remote

    def put_new_kinds_first(self) -> None:
        """Give all other episodes further clusters, because the time may end before them.

        In one cluster, they would precede the unclaimed faults and the other scenarios.
        """
        new = ([e for e in batch if e.is_new_kind] for batch in self._waiting)
        others = ([e for e in batch if not e.is_new_kind] for batch in self._waiting)
        parts = filter(None, (*new, *others))
        self._waiting = sorted(parts, key=lambda batch: self._turn_of(batch[0]))

    def spread(self, clusters: int) -> None:
        """Divide the opening among some clusters that run at once.

        The unclaimed faults get others, so that none of them can excuse an earlier fault's damage.
        So do the incidents that the plan has, because they wait for the long ones.
        """
        self._clusters = clusters
        claimed = [[e for e in batch if not _is_unclaimed(e)] for batch in self._waiting]
        planned = [[e for e in batch if e.is_in_plan] for batch in claimed]
        claimed = [[e for e in batch if not e.is_in_plan] for batch in claimed]
        unclaimed = [[e for e in batch if _is_unclaimed(e)] for batch in self._waiting]
        firsts = (batch[0].episode for batch in self._waiting if batch[0].is_new_kind)
        sharing = sum(not (each.is_late or each.incident.changes_cluster) for each in firsts)
        each_gets = clusters // max(sharing, 1)
        parts = [*_deal(each, each_gets) for each in (*claimed, *planned)]
        parts += filter(None, unclaimed)
        self._waiting = sorted(parts, key=lambda batch: self._turn_of(batch[0]))

    def has(self, is_wanted: Callable[[Cell], bool]) -> bool:
        with self._lock:
            return any(is_wanted(each[0]) for each in self._waiting)

    @property
    def clusters_needed(self) -> int:
        """The number of runs that the rest of the opening takes if nothing fails."""
        with self._lock:
            return sum(not each[0].episode.is_late for each in (*self._waiting, *self._active))

    def is_pending(self, is_wanted: Callable[[Cell], bool]) -> bool:
        """Return whether wanted episodes wait or run."""
        with self._lock:
            return any(is_wanted(each[0]) for each in (*self._waiting, *self._active))

    def take(
        self, is_wanted: Callable[[Cell], bool], seconds: float = math.inf
    ) -> tuple[Batch, Trial] | None:
        """Return the next episodes whose first is wanted, and the trial that has them all.

        Those that are not expected to end within some seconds stay in the queue.
        """
        with self._lock:
            if (batch := next((e for e in self._waiting if is_wanted(e[0])), None)) is None:
                return None
            ends = accumulate(each.planned_seconds * self.matrix.pace for each in batch)
            count = max(_MIN_ROUNDS, sum(each <= seconds for each in ends))
            at, rest, batch = self._waiting.index(batch), batch[count:], batch[:count]
            self._waiting[at : at + 1] = [rest] if rest else []
            known = (e for some in self._waiting for e in some if not e.is_new_kind)
            for each in (*rest, *known) if any(e.is_new_kind for e in rest) else rest:
                each.has_missed_turn = True
            self._active.append(batch)
        return batch, replace(_joined(batch), reports_rounds=True)

    def finish(self, batch: Batch, result: TrialResult) -> Trial | None:
        """Record a run and queue what it has left. Return the part of it that has run, or None if
        the run does not count, because another one replaces it or it was optional.
        """
        with self._lock:
            self._active.remove(batch)
            if result.has_unusable_suite:
                location = batch[0].trial.base.location
                self._waiting = [e for e in self._waiting if e[0].trial.base.location != location]
                self.matrix.cells = [
                    each
                    for each in self.matrix.cells
                    if each.trial.base.location != location
                    or each.result.outcome is not EpisodeOutcome.NOT_TRIED
                ]
                return batch[0].trial
            if result.verdict == "skipped" and self._drop(batch, result.unsupported_fault):
                return None
            has_passed = any(each.outcome in PASSES for each in result.rounds)
            if result.verdict in UNFINISHED and batch[0].episode.is_late and not has_passed:
                return None
            return self._record(batch, result)

    def resume_later(self, batch: Batch) -> None:
        """Queue what an interrupted run has left untried."""
        with self._lock:
            self._waiting[:0] = _deal(_untried(batch), 1)

    def _record(self, batch: Batch, result: TrialResult) -> Trial | None:
        for cell, done in zip(batch, result.rounds, strict=False):
            # An action alone has no fault by which its round could be recognized.
            is_bare_action = (
                done.outcome is EpisodeOutcome.NO_TARGET and not cell.episode.incident.faults
            )
            cell.result = replace(done, outcome=EpisodeOutcome.PASSED) if is_bare_action else done
            if done.outcome is EpisodeOutcome.NO_EFFECT and cell.episode.incident is NODE_ALONE:
                self._drop_partitions(cell)
        # A cluster that does not start will not do so for the next episode either.
        has_not_started = result.verdict in ("error", "skipped") and not result.fault_count
        is_over = result.verdict in (*UNFINISHED, "passed") or result.is_aborted or has_not_started
        if result.violations:
            failed = batch[min(result.failed_round, len(batch) - 1)]
            failed.result = Round(EpisodeOutcome.FAILED)
            self._repeat_without_added_check(failed, result)
        elif not is_over and (stopped := _stopped_at(batch, result.rounds)) is not None:
            stopped.result = Round(EpisodeOutcome.INCONCLUSIVE)
        reached = (
            at for at, e in enumerate(batch) if e.result.outcome is not EpisodeOutcome.NOT_TRIED
        )
        begun = batch[: max(len(result.rounds), 1 + max(reached, default=0))]
        self._measure(begun, result)
        for cell in begun:
            if (outcome := cell.result.outcome) is not EpisodeOutcome.NOT_TRIED:
                self._progress.record(self._keys[cell], passed=outcome in PASSES)
        trial = _joined(begun)
        if is_over:
            return trial
        rest = _untried(batch)
        is_repeated = self._repeat_undecided(begun, result)
        free = self._clusters - sum(not e[0].episode.is_late for e in self._waiting + self._active)
        self._waiting[:0] = _deal(rest, free)
        return None if is_repeated and not result.violations else trial

    def _drop_partitions(self, idle: Cell) -> None:
        """Spend no more clusters on partitions among nodes that have sent each other nothing."""
        for batch in self._waiting:
            for cell in list(batch):
                episode = cell.episode
                is_same = (
                    episode.victim == idle.episode.victim
                    and cell.trial.base.location == idle.trial.base.location
                )
                is_down = any(each.nodes_down for each in cell.trial.schedule)
                if is_same and episode.incident.victim is Victim.PEERS and not is_down:
                    cell.result = Round(EpisodeOutcome.NO_TARGET)
                    batch.remove(cell)
        self._waiting = [each for each in self._waiting if each]

    def _repeat_without_added_check(self, failed: Cell, result: TrialResult) -> None:
        if (rest := unjudged_rest(failed.trial, result)) is None or rest.episode is None:
            return
        cell = Cell(rest, rest.episode)
        self._keys[cell] = f"{self._keys[failed]} without its added check"
        self.matrix.cells.append(cell)
        self._waiting.append([cell])

    def _drop(self, batch: Batch, kind: str) -> bool:
        """Continue without a kind of fault that the backend lacks. Return whether there is one."""
        rest = []
        for cell in batch:
            faults = (each.statements[0] for each in cell.trial.schedule)
            if any(isinstance(each, n.Fault) and each.kind == kind for each in faults):
                cell.result = Round(EpisodeOutcome.UNSUPPORTED)
            else:
                rest.append(cell)
        self._waiting[:0] = [rest] if rest and rest != batch else []
        return rest != batch

    def _repeat_undecided(self, cells: Batch, result: TrialResult) -> bool:
        """Repeat what a thin history or a busy host has left open. Return whether that is all."""
        undecided = [each for each in cells if each.result.outcome is EpisodeOutcome.INCONCLUSIVE]
        for cell in undecided:
            cell.attempts += 1
            cell.was_host_busy = result.is_overloaded
        may_help = result.is_vacuous or result.is_overloaded or result.violations
        if not (undecided and may_help) or any(each.attempts >= _ATTEMPTS for each in undecided):
            return False
        for cell in undecided:
            cell.result, cell.passed_earlier = Round(EpisodeOutcome.NOT_TRIED), False
            if result.is_vacuous and not cell.trial.base.is_counted:
                cell.trial = with_more_load(cell.trial)
        self._waiting.append(undecided)
        return True

    def _measure(self, cells: Batch, result: TrialResult) -> None:
        self._spent += result.seconds
        self._planned += sum(each.planned_seconds for each in cells)
        self.matrix.pace = max(self._spent / self._planned, 1.0 if self._is_real else 0.0)


def _can_share(cell: Cell) -> bool:
    episode = cell.episode
    is_apart = episode.is_late or episode.incident.changes_cluster
    return is_repeatable(cell.trial.base) and not is_apart


def _with_own_actions(bases: Sequence[BaseScenario]) -> Iterator[BaseScenario]:
    """Yield the scenarios, each without the actions that an earlier one has under the same load."""
    seen = set[object]()
    for base in bases:
        load = base.services, base.target_load.workloads, base.settings
        if actions := tuple(each for each in base.actions if (load, each.entry) not in seen):
            seen.update((load, each.entry) for each in actions)
            yield replace(base, actions=actions)


def _untried(cells: Batch) -> Batch:
    return [each for each in cells if each.result.outcome is EpisodeOutcome.NOT_TRIED]


def _is_unclaimed(cell: Cell) -> bool:
    return bool(scheduled_unclaimed(cell.trial))


def _stopped_at(batch: Batch, rounds: Sequence[Round]) -> Cell | None:
    """Return the episode in which an inconclusive run ended, unless its round says so itself."""
    if rounds and rounds[-1].outcome is EpisodeOutcome.NOT_TRIED:
        return batch[len(rounds) - 1]
    if any(each.outcome is EpisodeOutcome.INCONCLUSIVE for each in rounds):
        return None
    return next(iter(batch[len(rounds) :] or _untried(batch)), None)


def _deal(cells: Batch, clusters: int) -> list[Batch]:
    """Give the episodes to clusters in turn, so that each starts with one of the first."""
    count = max(1, min(clusters, len(cells) // _MIN_ROUNDS))
    return [part for at in range(count) if (part := cells[at::count])]


def _joined(cells: Batch) -> Trial:
    return replace(
        cells[-1].trial, earlier=tuple(e.trial for e in cells[:-1]), seed=cells[0].trial.seed
    )


def _using_its_plan(trial: Trial) -> Trial:
    """Name a plan's services instead of copying them, so that a fix there reaches its findings."""
    base, episode = trial.base, trial.episode
    has_own_load = episode is not None and episode.incident.client_factor > 1
    if has_own_load or not any(isinstance(each, n.Service) for each in base.declarations):
        return trial
    own = LibraryUse(base.plan, None, frozenset(), is_required=True)
    return replace(trial, base=replace(base, uses=(*base.uses, own), declarations=()))


def _without_idle_waits(base: BaseScenario) -> BaseScenario:
    """Drop each wait after the load that precedes only checks with a bound of their own."""
    steps = list(base.steps)
    for index in range(len(steps) - 1, base.target_index, -1):
        if isinstance(step := steps[index], n.Wait):
            del steps[index]
        elif not isinstance(step, n.Eventually) and not (
            isinstance(step, n.Node) and is_cross_service_check(step)
        ):
            break
    return replace(base, steps=tuple(steps))
