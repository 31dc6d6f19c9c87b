"""The excuses that a pass of `explore together` rests on, as the reports print them."""

from __future__ import annotations

from collections.abc import Iterator

from planc_runtime.optional.overlaps.trials import Excuse, Tally
from planc_vocabulary.excuses import EXCUSES, PENDING_JOB
from planc_vocabulary.phrases import first_few
from planc_vocabulary.result_kinds import Excused

_RULES = {each.name: each for each in EXCUSES}
_LISTED = 12


def excuses_of(tally: Tally) -> Iterator[Excused]:
    for excuse in Excuse:
        if uses := [each for each in tally.excused if each.excuse is excuse]:
            calls = sorted({each.call for each in uses})
            tables = sorted({table for each in uses for table in each.tables})
            yield _RULES[excuse.value].used(
                len(uses),
                calls=first_few(calls, _LISTED),
                first_call=calls[0],
                tables=first_few(tables, _LISTED),
            )
    if calls := sorted({entry.call.name for entry in tally.one_job_at_a_time}):
        yield PENDING_JOB.used(len(calls), calls=first_few(calls, _LISTED))
