"""The trials of partial power cuts, which follow from what a plain one has rolled back."""

import re
from collections.abc import Sequence

from planc_runtime.results.failure_points import Exploration, PointTrial
from planc_vocabulary.disk_outcomes import ChosenOutcome, DiskOutcome, telling_outcomes
from planc_vocabulary.io_steps import Moment, Verb
from planc_vocabulary.rolled_back import RolledBack, matches

_MAX_FILES = 4
_RANDOM_STATES = 1000
_LIKELIEST = (DiskOutcome.TORN_WRITE, DiskOutcome.NO_DATA)


def add_partial_cuts(
    known: Exploration, passed: PointTrial, changes: Sequence[RolledBack], seed: int
) -> None:
    """Add a trial for each other state in which a power cut could have left `changes`.

    Unsynced changes pile up until a sync or the last step, so only those places get such trials.
    """
    is_peak = passed.moment is Moment.AFTER or known.points[passed.point].verb is Verb.SYNCS
    if not (passed.is_plain_power_cut and is_peak):
        return
    states = [(str(each), "") for each in telling_outcomes(changes)]
    files = list(dict.fromkeys(_in_any_run(each.path, known) for each in changes))
    if len(files) > 1:
        states += [("", each) for each in files[:_MAX_FILES]]
    if len({each.path for each in changes}) > 1 or any(each.sectors > 2 for each in changes):
        number = (seed + passed.point) % _RANDOM_STATES
        states.append((str(ChosenOutcome(DiskOutcome.RANDOM, number)), ""))
    inherited = {"point", "kind", "moment", "target", "is_alone", "is_claimed"}
    place = passed.model_dump(include=inherited)
    here = (passed.point, passed.moment, passed.kind)
    planned = {(e.partial, e.files) for e in known.trials if (e.point, e.moment, e.kind) == here}
    for partial, pattern in (each for each in states if each not in planned):
        rank = passed.rank._replace(turn=passed.rank.turn + 1 + (partial not in _LIKELIEST))
        known.trials.append(PointTrial(**place, partial=partial, files=pattern, rank=rank))


def _in_any_run(path: str, known: Exploration) -> str:
    """Return a pattern for a file whose name may have another number in the next trial."""
    labels = (e.label for e in known.points if not e.verb.is_message and matches(path, e.label))
    return re.sub(r"(?:\d|[^\w./ -])+", "*", max(labels, key=len, default=path))
