"""The results of a block in the engine's form: one for each finding, and one for its trials."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from itertools import filterfalse
from typing import Any, NamedTuple

from planc_runtime.clients.exchange_text import error_text, exchange_of
from planc_runtime.engine.record.claims import DifferentTrial, Explored, Seen
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.explain import finding_text
from planc_runtime.races.explain.damaged_rows import damaged_rows
from planc_runtime.races.explain.gap_text import accepted_gap_texts, open_gap_texts, reason_of
from planc_runtime.races.explain.notes import notes_on
from planc_runtime.races.explain.statement_order import short_steps, side_by_side, whole_steps
from planc_runtime.races.explain.trial_list import row_of
from planc_runtime.races.judge.alarms import Alarm, Excuse
from planc_runtime.races.judge.causes import cause_of
from planc_runtime.races.judge.conclusion import Conclusion, InvariantResult, RaceFinding
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import BlockFacts
from planc_runtime.races.record.trials import Method
from planc_runtime.results.findings import id_of
from planc_runtime.results.times_of_interest import FURTHER_STACK, FurtherStack
from planc_vocabulary.overlaps import ADVISORY, Harm
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import (
    CAUSE,
    DIFFERENCES,
    OTHER_DOUBTS,
    REFUSED_CALL,
    VIOLATED_AT,
    ResultKind,
    Routine,
)

TEXT = "explore together"
_TESTED = "tested"
_SHOWN_ROWS = 4


class BlockResult(NamedTuple):
    location: SourceLocation
    claim: Seen | Explored
    concern: Concern = Concern.SAFETY


def results_of(conclusion: Conclusion) -> Iterator[BlockResult]:
    for entry in conclusion.broken_calls:
        examples = [exchange_of(entry.reply)]
        text = broken_call_text(entry)
        verdict = Verdict(Result.FAILED, text, kind=ResultKind.STEP, examples=examples)
        yield BlockResult(entry.location, Seen(verdict), Concern.STEP)
    for location, measured in conclusion.false_in_series:
        yield BlockResult(location, Seen(Verdict(Result.FAILED, measured)))
    for finding in conclusion.findings:
        yield BlockResult(finding.location, Seen(_verdict_on(finding, conclusion)))
    if not conclusion.is_complete:
        return
    for invariant in conclusion.invariants:
        yield BlockResult(invariant.location, Seen(_of_invariant(invariant, conclusion.block)))
    for known in filter(conclusion.is_fixed, conclusion.absent_known_harms):
        yield BlockResult(known.location, Seen(Verdict(Result.PASSED, "no trial has shown it")))
    yield BlockResult(conclusion.block.location, _of_trials(conclusion))


def replay_of(conclusion: Conclusion) -> str | None:
    """Return the command that repeats the only thing which keeps a block from passing."""
    alarms = [each.alarm for each in conclusion.findings if each.known is None]
    if not alarms and conclusion.is_complete and conclusion.result is Result.INCONCLUSIVE:
        has_other_doubts = conclusion.unaccepted or conclusion.doubts
        alarms = [] if has_other_doubts else [*conclusion.undecided, *conclusion.unconfirmed]
    return _replay(alarms[0], conclusion.block) if len(alarms) == 1 else None


def broken_call_text(entry: StudiedCall) -> str:
    error = error_text(entry.reply.last_step or entry.reply) or entry.reply.error
    return f"{entry.call.name} does not work even without an overlap: {error}"


def _verdict_on(finding: RaceFinding, conclusion: Conclusion) -> Verdict:
    alarm, xfails = finding.alarm, []
    if isinstance(alarm.kind, Harm) and not finding.known:
        harms = (*conclusion.to_be_accepted_with(alarm), alarm)
        xfails = [f'xfail {each.kind} {finding_text.target(each)} "REASON"' for each in harms]
    return Verdict(
        Result.FAILED,
        finding_text.headline(alarm),
        evidence=[*finding_text.evidence(alarm), *xfails],
        data={**_race_data(alarm, conclusion.block), "xfails": xfails},
        kind=ResultKind.RACE,
        symptom=alarm.symptom,
    )


def _of_invariant(invariant: InvariantResult, block: BlockFacts) -> Verdict:
    location, result, held, undecided = invariant
    measured = f"true after {plural(held, 'run')}"
    unchecked = f"not checked after {plural(undecided, 'run')}, because its read failed"
    if result is Result.INCONCLUSIVE:
        return Verdict(result, f"{measured}, and {unchecked}")
    remark = f"the invariant at {block.headings[location].line} was {unchecked}"
    return Verdict(result, measured, remarks=[remark] if undecided else [])


def _of_trials(conclusion: Conclusion) -> Seen | Explored:
    block, done = conclusion.block, conclusion.tally.done
    data, differences = _data_of_trials(conclusion), list(_differences(conclusion))
    remarks = list(_remarks(conclusion, data["writes"]))
    gaps = list(open_gap_texts(conclusion.unaccepted, block))
    reasons = [*gaps, *(text for _, text in differences), *conclusion.doubts]
    if (result := conclusion.result) is Result.INCONCLUSIVE:
        if differences:
            data[DIFFERENCES] = [_difference_data(*each, block) for each in differences]
            data[OTHER_DOUBTS] = "; ".join([*gaps, *conclusion.doubts])
        data["advisories"] = _with_evidence(conclusion.advisories)
        return Seen(Verdict(result, "; ".join(reasons), data=data, remarks=remarks))
    kinds = (f"{done[each]:,} {each.value}" for each in Method if done[each])
    measured = f"{plural(done.total(), 'trial')}: {', '.join(kinds)}".removesuffix(": ")
    remarks = [Routine(f"`{TEXT}` ran {measured}"), *reasons, *remarks]
    data["advisories"] = _with_evidence([*conclusion.undecided, *conclusion.advisories])
    verdict = Verdict(result, measured, data=data, remarks=remarks)
    has_new_finding = not all(each.known for each in conclusion.findings)
    return Seen(verdict) if has_new_finding else _with_excuses(verdict, conclusion)


def _data_of_trials(conclusion: Conclusion) -> dict[str, Any]:
    writes = (each.call.name for each in conclusion.first.known.session.writes)
    untested = {each.call: reason_of(each, conclusion.block) for each in conclusion.untested}
    data: dict[str, Any] = {
        "trials": conclusion.tally.done.total(),
        "trials_left": conclusion.left_out,
        "writes": dict.fromkeys(writes, _TESTED) | untested,
        "stacks": len(conclusion.finished),
        "trial_list": list(map(row_of, conclusion.tally.listed)),
    }
    if any(each.refused for each in conclusion.unaccepted):
        data[REFUSED_CALL] = True
    return data


def _remarks(conclusion: Conclusion, writes: Mapping[str, str]) -> Iterator[str]:
    block = conclusion.block
    tested = [name for name, state in writes.items() if state == _TESTED]
    if tested and conclusion.tally.done and not block.selection:
        yield Routine(f"tested: {', '.join(tested)}")
    accepted = [each for each in conclusion.untested if each not in conclusion.unaccepted]
    yield from accepted_gap_texts(accepted, block)
    for alarm in conclusion.advisories:
        line = f"expect no {ADVISORY} {finding_text.target(alarm)}"
        yield f"advisory: {finding_text.headline(alarm)}; to fail on it, write: {line}"
    yield from notes_on(conclusion)
    for known in filterfalse(conclusion.is_fixed, conclusion.absent_known_harms):
        yield f"the known {known.harm} by {known.call} did not show in this run"


def _differences(conclusion: Conclusion) -> Iterator[tuple[Alarm, str]]:
    """Yield the alarms that neither fail nor allow a pass, each with the reason."""
    undecided = [each for each in conclusion.alarms if each.is_undecided]
    for alarm in conclusion.undecided:
        yield alarm, finding_text.question(alarm, undecided)
    for alarm in conclusion.unconfirmed:
        text = (
            f"a trial went wrong once and could not be repeated: {alarm.symptom} by "
            f"{alarm.culprit.call.name}; try `{_replay(alarm, conclusion.block)}`"
        )
        yield alarm, text


def _with_excuses(verdict: Verdict, conclusion: Conclusion) -> Explored:
    tally = conclusion.tally

    def trials(excuse: Excuse) -> tuple[DifferentTrial, ...]:
        own = (each for each in tally.excused if each.kind is excuse)
        return tuple(DifferentTrial(each.calls[0], (*each.tables,)) for each in own)

    repeated = tuple(entry.call.name for entry in tally.one_job_at_a_time)
    different = trials(Excuse.OTHER_REQUESTS), trials(Excuse.BOOKKEEPING)
    broken = {
        (read.call.name, " and ".join(sorted({each.entry.call.name for each in order})))
        for read, order in conclusion.broken_in_series
    }
    return Explored(verdict, *different, repeated, tuple(sorted(broken)))


def _replay(alarm: Alarm, block: BlockFacts) -> str:
    before, after = block.replay
    return before + shlex.quote(",".join(alarm.calls)) + after


def _race_data(alarm: Alarm, block: BlockFacts) -> dict[str, Any]:
    steps, damaged = whole_steps(alarm), damaged_rows(alarm, most=_SHOWN_ROWS)
    data: dict[str, Any] = {
        "calls": alarm.calls,
        "tables": alarm.tables,
        "replay": _replay(alarm, block),
        "side_by_side": side_by_side(alarm, steps),
        "roles": [each.role for each in steps],
        "damaged_rows": [[title, list(states.items())] for title, states in damaged],
        "other_evidence": list(finding_text.other_evidence(alarm)),
        # Stored summaries have this key.
        "telling": side_by_side(alarm, short_steps(alarm)),
        "rows": list(finding_text.rows(alarm)),
        "logged": list(alarm.logged),
    }
    if cause := cause_of(alarm):
        data[CAUSE] = id_of(*sorted(cause))
    if alarm.stack == 1:
        data[VIOLATED_AT] = alarm.run.answered
    else:
        data[FURTHER_STACK] = FurtherStack(f"stack-{alarm.stack}", alarm.run.answered)
        data["other_evidence"].append(
            f"a further stack ran this trial: its logs are in stack-{alarm.stack}/ "
            "of the scenario's folder"
        )
    if alarm.trial.incident is not None:
        data["incident"] = alarm.trial.incident.text
    return data


def _difference_data(alarm: Alarm, text: str, block: BlockFacts) -> dict[str, Any]:
    line = block.headings[alarm.location].line
    return {"line": line, "measured": text, **_race_data(alarm, block)}


def _with_evidence(alarms: Sequence[Alarm]) -> list[dict[str, object]]:
    return [
        {"headline": finding_text.headline(each), "evidence": finding_text.evidence(each)}
        for each in alarms
    ]
