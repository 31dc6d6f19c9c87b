"""The yield of each kind of trial and of each wait: what it has found, and what it has cost."""

from collections import Counter
from collections.abc import Iterator

from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.conclusion import Conclusion
from planc_runtime.races.recheck import conclusion_of
from planc_runtime.races.record.encoding import Decoder
from planc_runtime.races.record.entries import Answered, TrialBegun
from planc_runtime.races.record.stored_trials import BlockRecord
from planc_runtime.races.record.trials import Subject, Trial

from . import store

_SHOWN_NEEDS = 12


def lines() -> Iterator[str]:
    trials, seconds, firsts, needs = Counter[str](), Counter[str](), Counter[str](), Counter[str]()
    for block in (each for name in store.names() for each in store.blocks(name)):
        firsts.update(_first_kinds(conclusion_of(block)))
        for kind, need, took in _steps(block):
            trials[kind] += need is None
            seconds[kind] += took
            needs[need] += took
    yield f"{'kind of trial':70}{'trials':>8}{'seconds':>9}{'first':>7}"
    for kind in sorted(trials, key=lambda each: -firsts[each] / trials[each]):
        yield f"{kind:70}{trials[kind]:8}{seconds[kind]:9.0f}{firsts[kind]:7}"
    yield f"\n{'need':78}{'seconds':>9}"
    yield from (f"{need:78}{took:9.0f}" for need, took in needs.most_common(_SHOWN_NEEDS))


def _steps(block: BlockRecord) -> Iterator[tuple[str, str | None, float]]:
    """Yield the kind of each trial without a need, and then with each need and its seconds."""
    kind, last = "", 0.0
    for entry in (each for stack in block.stacks for each in Decoder().entries(stack.lines)):
        if isinstance(entry, TrialBegun):
            kind, last = _kind_of(entry.subject, entry.trial), entry.at
            yield kind, None, 0.0
        elif isinstance(entry, Answered):
            yield kind, entry.need.__name__, entry.at - last
            last = entry.at


def _first_kinds(conclusion: Conclusion) -> Iterator[str]:
    """Yield, for each cause, the kind of the trial that was the first to show it."""
    listed = conclusion.tally.listed
    for cause in (*(each.alarm for each in conclusion.findings), *conclusion.undecided):
        showing = (each for each in listed if any(_shows(alarm, cause) for alarm in each.alarms))
        if first := next(showing, None):
            yield _kind_of(first.subject, first.trial)


def _shows(alarm: Alarm, cause: Alarm) -> bool:
    return alarm.fails and alarm.kind == cause.kind and alarm.has_cause_of(cause)


def _kind_of(subject: Subject, trial: Trial) -> str:
    if incident := trial.incident:
        target = (
            "a worker"
            if trial.is_of_worker
            else "a service"
            if incident.ends_service
            else "a store"
        )
        session = ", whole session" if trial.has_whole_session else ""
        return f"{trial.rank.round.name}: {incident.kind} of {target}{session}"
    calls = "two calls" if len(set(subject.entries)) > 1 else "one call"
    return f"{trial.rank.round.name}: {calls}, {trial.method.name}, {trial.rank.tier.name}"
