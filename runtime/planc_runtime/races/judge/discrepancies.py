"""The values in which a structured response differs from those of some equal runs."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.record.answers import FieldPath, Leaves, leaves_of
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.runs import View

_STATUS: FieldPath = ("the status",)
_GONE = (404, 410)


class Discrepancy(NamedTuple):
    """A value in the response to a call that matches no serial run."""

    read: StudiedCall
    reply: Reply
    path: FieldPath
    now: Sequence[str]
    in_series: Sequence[str]
    seconds_left: float | None = None
    """How long Redis still keeps that response, if planc has found its entry."""


def discrepancy_among(view: View, equal_runs: Sequence[View]) -> Discrepancy | None:
    """Return a read that differs in a value on which some equal runs agree."""
    return next(discrepancies(view, equal_runs), None)


def discrepancies(view: View, equal_runs: Sequence[View]) -> Iterator[Discrepancy]:
    for read, reply in view.items():
        stable, leaves = _stable_leaves(each[read] for each in equal_runs), _shown_by(reply)
        for path, values in stable.items():
            if leaves and leaves.get(path) != values:
                yield Discrepancy(read, reply, path, leaves.get(path, []), values)


def _shown_by(reply: Reply) -> Leaves:
    """That a record is gone is an answer too. Any other refusal says nothing about the data."""
    leaves, status = leaves_of(reply), (reply.last_step or reply).fields.get("status")
    return {_STATUS: [str(status)], **leaves} if leaves or status in _GONE else {}


def _stable_leaves(replies: Iterable[Reply]) -> Leaves:
    first, *others = map(_shown_by, replies)
    return {
        path: values
        for path, values in first.items()
        if all(other.get(path) == values for other in others)
    }
