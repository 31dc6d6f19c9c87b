"""The excuses that a pass of `explore together` rests on."""

from collections.abc import Iterator

from planc_runtime.engine.record.claims import Explored
from planc_runtime.history.verdict import Verdict
from planc_vocabulary.excuses import BOOKKEEPING, BROKEN_IN_SERIES, OTHER_REQUESTS, PENDING_JOB
from planc_vocabulary.phrases import first_few
from planc_vocabulary.result_kinds import Excused

_LISTED = 12


def judge_exploration(claim: Explored) -> Verdict:
    return claim.of_trials.excused_by(*_excuses(claim))


def _excuses(claim: Explored) -> Iterator[Excused]:
    for rule, trials in ((OTHER_REQUESTS, claim.other_requests), (BOOKKEEPING, claim.bookkeeping)):
        if trials:
            calls = first_few(sorted({each.call for each in trials}), _LISTED)
            tables = first_few(sorted({table for each in trials for table in each.tables}), _LISTED)
            yield rule.used(len(trials), calls=calls, tables=tables)
    if repeated := sorted(set(claim.ignored_repetitions)):
        yield PENDING_JOB.used(len(repeated), calls=first_few(repeated, _LISTED))
    if broken := claim.broken_in_series:
        reads = [f"{read} after {writes or 'the set-up'}" for read, writes in broken]
        count = len({read for read, _ in broken})
        yield BROKEN_IN_SERIES.used(count, reads=first_few(reads, _LISTED))
