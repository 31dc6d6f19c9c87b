"""The order of the kinds of a load's operations, whose numbers are as the `mix` declares."""

import math
from collections import deque
from collections.abc import Sequence
from functools import cache
from random import Random

from planc_runtime.workloads.operation_rules import OperationKind

_BATCH, _SHORT_BATCH = 100, 20
"""The operations that are shuffled together, in a load of a known and of an unknown length."""
_KEPT, _KEPT_IF_URGENT = 0.7, 0.35
"""The part of a kind's coming operations that exchanges leave, so that no period lacks the kind."""


class Mix:
    """Shuffles batches that have the declared shares. Kinds can change places, and no more."""

    def __init__(
        self, kinds: Sequence[OperationKind], shares: Sequence[float], rng: Random, total: float
    ) -> None:
        whole = sum(shares)
        pairs = zip(kinds, shares, strict=True)
        self._shares = {kind: share / whole for kind, share in pairs if share} or {kinds[-1]: 1.0}
        self._rng, self._left = rng, total
        self._batch = _BATCH if math.isfinite(total) else _SHORT_BATCH
        self._owed = dict.fromkeys(self._shares, 0.0)
        """What rounding has withheld from each kind."""
        self._coming: deque[OperationKind] = deque()
        self._ending: list[OperationKind] = []

    def next(self) -> OperationKind:
        if not self._coming:
            if self._ending and self._left <= 0:
                return self._ending.pop()
            self._extend()
        return self._coming.popleft()

    def end_with(self, kind: OperationKind, count: int) -> None:
        """Keep some operations of a kind for the end, if the length of the load is known."""
        if count < self._shares[kind] * self._left < math.inf:
            self._ending, self._left = [kind] * count, self._left - count
            for each, share in self._shares.items():
                self._owed[each] += count * (share - (each is kind))

    def exchange(self, kind: OperationKind, wanted: OperationKind, *, urgent: bool = False) -> bool:
        """Put back a kind from `next` in the place of a coming one. Return whether that worked."""
        if kind is wanted:
            return True
        self._look_ahead()
        usual = self._shares[wanted] * len(self._coming)
        if self._coming.count(wanted) <= usual * (_KEPT_IF_URGENT if urgent else _KEPT):
            return False
        places = [place for place, each in enumerate(self._coming) if each is wanted]
        self._coming[self._rng.choice(places)] = kind
        return True

    def is_ahead(self, kinds: Sequence[OperationKind]) -> bool:
        """Return whether some kinds have had more than their share so far."""
        self._look_ahead()
        usual = sum(self._shares[each] for each in kinds) * len(self._coming)
        return sum(map(self._coming.count, kinds)) < usual - 1

    def _look_ahead(self) -> None:
        if len(self._coming) < self._batch and self._left > 0:
            self._extend()

    def _extend(self) -> None:
        size = int(max(1, min(self._batch, self._left)))
        self._left -= size
        batch: list[OperationKind] = []
        for kind, share in self._shares.items():
            self._owed[kind] += share * size
            count = min(max(0, int(self._owed[kind])), size - len(batch))
            self._owed[kind] -= count
            batch += [kind] * count
        while len(batch) < size:
            batch.append(max(self._owed, key=self._owed.__getitem__))
            self._owed[batch[-1]] -= 1
        _shuffle(batch, self._rng)
        self._coming += batch


def _shuffle(batch: list[OperationKind], rng: Random) -> None:
    """Shuffle as `Random.shuffle` does, with the same draws, but without a call for each item."""
    draw = rng.getrandbits
    for last, bits in _swaps(len(batch)):
        while (other := draw(bits)) > last:
            pass
        batch[last], batch[other] = batch[other], batch[last]


@cache
def _swaps(size: int) -> list[tuple[int, int]]:
    """Return each place that a shuffle swaps, with the number of bits that it draws for it."""
    return [(last, (last + 1).bit_length()) for last in range(size - 1, 0, -1)]
