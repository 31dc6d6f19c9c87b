"""Confirmation of a failed episode: the search for the fewest episodes that fail a new cluster."""

from collections.abc import Iterator
from dataclasses import replace

from planc.hunt.findings.failure_confirmation import PASSING_SHARE, Confirmation
from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.schedules.fault_schedule import round_up_to_seconds
from planc.hunt.schedules.shared_clusters import is_repeatable
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult
from planc.syntax import nodes as n
from planc_vocabulary.phrases import plural

_MORE_CHANCES = 4
_QUICK_STOP = 1000
"""The milliseconds that a stock server or a child process gets to stop."""
_FIXED_COST = 5
"""The start of a cluster and the bound of the failed check take as long as this many episodes."""


class EpisodeConfirmation(Confirmation):
    def _confirm(self) -> Iterator[str]:
        yield from self._isolate()
        if self._is_thorough:
            yield from self._compare_with_claimed_faults()
        yield from self._compare_without_bug()
        yield from self._compare_without_faults()
        yield from self._describe_lost_files()
        self._replay()

    def _replays_wanted(self, outcomes: list[bool]) -> int:
        # All the rounds of a cluster take minutes, and its parts have had their chances.
        is_costly = bool(self.failure.trial.earlier) and self.failure is self._original
        if is_costly or (outcomes and not any(outcomes)):
            return int(self._needs_replay)
        return super()._replays_wanted(outcomes) if self._needs_replay else 0

    def _share_of_time(self, trial: Trial) -> float:
        share = (_FIXED_COST + len(trial.earlier)) / (_FIXED_COST + len(self.failure.trial.earlier))
        return share if trial.schedule else share * PASSING_SHARE

    def _recurrence(self, trial: Trial, result: TrialResult) -> Failure | None:
        failure = super()._recurrence(trial, result)
        if failure is None or not trial.earlier:
            return failure
        # The failure of another round has another cause, which must not replace this one.
        if failure.signature.cause.place != self._original.signature.cause.place:
            return None
        return failure

    def _isolate(self) -> Iterator[str]:
        original = self._original
        candidates = list(dict.fromkeys(suspects(original)))
        if not self._is_thorough:
            candidates = [each for each in candidates[:1] if each != original.trial]
        is_repeated = False
        for candidate in candidates:
            # The incident alone is the quickest way to a replay that fails.
            is_required = self._needs_replay and candidate is candidates[0]
            result = self._run_as_finding(candidate, is_required=is_required)
            if result.verdict in UNFINISHED:
                return
            if self._adopt(candidate, result):
                self._on_repeated(self.failure)
                return
            is_repeated |= self._recurrence(candidate, result) is not None
        if is_repeated:
            yield "It failed again only as an advisory, so this is its first form."
        elif candidates:
            tried = plural(len(candidates), "attempt") if candidates[1:] else "the incident alone"
            yield f"The search for a smaller form did not show it again ({tried})."


def suspects(failure: Failure) -> Iterator[Trial]:
    """Yield the parts of a cluster's episodes that may explain a failure, the smallest first."""
    rounds, index = failure.rounds, failure.failed_round
    if not rounds[index].schedule:
        # The comparison run of another finding has failed, and it has no faults.
        yield failure.trial
        return
    alone = _with_time_to_stop(rounds[index])
    yield alone
    episode = alone.episode
    if episode and episode.repeats == 1 and is_repeatable(alone.base) and not _is_for_good(alone):
        # A race needs several chances, and a pool may lose one connection each time.
        yield replace(alone, episode=replace(episode, repeats=_MORE_CHANCES))
    # The rounds after it may be what makes a late failure show.
    for part in (rounds[index:], rounds[max(index - 1, 0) :], rounds):
        if part[1:]:
            is_whole = len(part) == len(rounds)
            yield failure.trial if is_whole else replace(part[-1], earlier=tuple(part[:-1]))
    yield failure.trial


def _is_for_good(trial: Trial) -> bool:
    """Return whether a fault outlasts the load, so that the episode cannot be put into a loop."""
    fault = trial.schedule[0].statements[0]
    return isinstance(fault, n.Fault) and isinstance(fault.duration, n.Name)


def _with_time_to_stop(trial: Trial) -> Trial:
    """A regression test is inconclusive if its load ends while a node is still stopping."""
    episode, fault = trial.episode, trial.schedule[0].statements[0]
    if not (episode and trial.load_duration and isinstance(fault, n.Fault)):
        return trial
    if episode.incident.is_idle or fault.kind not in ("restart", "crash_child"):
        return trial
    victim = next(each for each in trial.base.fault_models if each.cluster == episode.victim)
    is_quick = victim.is_stock or fault.kind == "crash_child"
    extra = _QUICK_STOP if is_quick else round(victim.stop_seconds * 1000)
    return replace(trial, load_duration=round_up_to_seconds(trial.load_duration + extra))
