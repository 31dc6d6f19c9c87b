"""Detection of the outages of some keys, during which a system serves its other keys.

A dead shard and a node that fails at random both give a mix of errors and answers. They differ in
the next request for a key that has failed: at a dead shard it fails again, and otherwise it fails
no more often than the requests around it. A CUSUM test (Page, 1954) finds the periods in which
such repeats favour the first explanation, however few requests each single key gets.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate
from math import inf, log

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.measures.outage_detection import Outage
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.history import Intervals, Operation
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.phrases import first_few

_CERTAIN, _POSSIBLE = log(1e6), log(1e3)
"""The logarithms of the odds against chance from which an outage is proven, and suspected."""
_FAILS_AGAIN = 0.95
"""The assumed share of failures among the requests for a key that is down."""
_NEIGHBOURS = 20
"""The requests on each side of a repeat that show how often any key failed at that time."""
_SILENT_ON_KEYS = frozenset({ReplyClass.ABORTED, ReplyClass.DROPPED})
"""A healthy database aborts transactions on a hot key, and a dropped request was never sent."""


def key_outages(operations: Iterable[Operation], first_fault: float, end: float) -> list[Outage]:
    """Return the outages of keys for each operation. A suspected one has no `certain` part.

    A key that has only failed since before `first_fault` has never worked, and so has no outage.
    `end` is that of the load.
    """
    failing = requests_by_kind(operations)
    return [*_Requests(sent, first_fault).outages(end) for sent in failing]


def requests_by_kind(
    operations: Iterable[Operation], *, only_failing: bool = True
) -> list[list[Operation]]:
    """Return the requests that tell about their keys, by operation and in order of time."""
    kinds: dict[tuple[str | None, str], list[Operation]] = defaultdict(list)
    for each in operations:
        if each.args and each.completed is not None and each.reply_class not in _SILENT_ON_KEYS:
            kinds[each.cluster, each.f].append(each)
    chosen = (sent for sent in kinds.values() if not (only_failing and all(e.served for e in sent)))
    return [sorted(sent, key=lambda each: each.intended) for sent in chosen]


def odds_of_outage(has_failed: bool, usual: float) -> float:
    """Return the log odds that a repeat gives, if a `usual` share of all requests fails."""
    usual = min(usual, _FAILS_AGAIN)
    return log(_FAILS_AGAIN / usual if has_failed else (1 - _FAILS_AGAIN) / (1 - usual))


@dataclass(frozen=True, slots=True)
class _Repeat:
    """The positions of a request that failed, and of the next one for its key."""

    failed: int
    following: int


class _Requests:
    """The requests of one operation, in the order in which they were due."""

    def __init__(self, sent: Sequence[Operation], first_fault: float) -> None:
        self._sent = sent
        self._keys = [canonical(each.key) for each in self._sent]
        self._served = [each.served for each in self._sent]
        self._served_before = [0, *accumulate(self._served)]
        self._first_fault = first_fault
        self._of_key: dict[Hashable, list[int]] = defaultdict(list)
        for position, key in enumerate(self._keys):
            self._of_key[key].append(position)

    def outages(self, end: float) -> Iterator[Outage]:
        for repeats, odds in self._episodes():
            if odds >= _POSSIBLE:
                yield self._outage(repeats, end, is_certain=odds >= _CERTAIN)

    def _repeats(self) -> Iterator[_Repeat]:
        failed: dict[Hashable, int] = {}
        usable: set[Hashable] = set()
        for position, key in enumerate(self._keys):
            if (earlier := failed.pop(key, None)) is not None:
                yield _Repeat(earlier, position)
            is_new = self._of_key[key][0] == position
            is_late = is_new and self._sent[position].intended >= self._first_fault
            if self._served[position] or is_late:
                usable.add(key)
            if key in usable and not self._served[position]:
                failed[key] = position

    def _episodes(self) -> Iterator[tuple[list[_Repeat], float]]:
        """Yield the failed repeats of each period up to its best odds, with those odds."""
        repeats: list[_Repeat] = []
        odds, best, best_count = 0.0, 0.0, 0
        for repeat in self._repeats():
            has_failed = not self._served[repeat.following]
            if has_failed and not self._has_service_within(repeat):
                # All keys may have been down, so it can only continue a period.
                repeats += [repeat] if repeats else []
                continue
            if not (has_failed or repeats):
                continue
            repeats += [repeat] if has_failed else []
            odds += odds_of_outage(has_failed, self._share_of_failures(repeat.following))
            if odds > best:
                best, best_count = odds, len(repeats)
            # Strong odds must not bridge the healthy time until the next outage.
            if odds <= max(0.0, best - _POSSIBLE):
                yield repeats[:best_count], best
                repeats, odds, best, best_count = [], 0.0, 0.0, 0
        yield repeats[:best_count], best

    def _has_service_within(self, repeat: _Repeat) -> bool:
        return self._served_before[repeat.following] > self._served_before[repeat.failed]

    def _share_of_failures(self, position: int) -> float:
        """Return the share for other keys, on the side of a request that has more failures."""
        before = range(max(0, position - _NEIGHBOURS), position)
        after = range(position + 1, min(len(self._sent), position + 1 + _NEIGHBOURS))
        shares = []
        for side in (before, after):
            others = [self._served[e] for e in side if self._keys[e] != self._keys[position]]
            shares.append((others.count(False) + 1) / (len(others) + 2))
        return max(shares)

    def _outage(self, repeats: Sequence[_Repeat], end: float, *, is_certain: bool) -> Outage:
        sent = self._sent
        first, last = min(each.failed for each in repeats), repeats[-1].following
        keys = dict.fromkeys(self._keys[each.failed] for each in repeats)
        answers = sorted(e for key in keys for e in self._of_key[key] if self._served[e])
        earlier = answers[: bisect_left(answers, first)][-1:]
        later = (sent[each].completed or inf for each in answers[bisect_left(answers, last) :])
        start, recovered = sent[first].intended, min(later, default=inf)
        spans = ((sent[each.failed].intended, sent[each.following].intended) for each in repeats)
        return Outage(
            start,
            max(end, sent[last].intended) if recovered == inf else recovered,
            sent[earlier[0]].intended if earlier else start,
            Intervals.union(spans).spans if is_certain else (),
            is_open=recovered == inf,
            kind=_subject([sent[each.following] for each in repeats]),
            has_errors=True,
        )


def _subject(failed: Sequence[Operation]) -> str:
    keys = first_few(dict.fromkeys(value_text(each.key) for each in failed), 2)
    nodes = ", ".join(sorted({each.display_node for each in failed if each.display_node}))
    return f"{failed[0].f} of {keys}" + (f" on {nodes}" if nodes else "")
