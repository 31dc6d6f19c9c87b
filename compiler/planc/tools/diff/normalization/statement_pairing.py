"""Alignment algorithm that pairs each statement of an old block with its equal or most similar
statement in the new block.

Equivalent statements are paired first, then the most similar ones. The algorithm is symmetric, so
the reverse comparison pairs the same statements.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import pairwise

from planc.tools.diff.normalization.canonical_form import Form, leaves
from planc_vocabulary.common_prefix import common_prefix_length

MIN_SIMILARITY = 0.4
"""Below this similarity, two items count as a removal and an addition."""
SAME = 2.0
"""An unreachable similarity, with which only equivalent items are paired."""
_MAX_CANDIDATES = 400
"""With more unpaired items than this in a revision, pairing by similarity is skipped."""


@dataclass(frozen=True)
class Pairs:
    """Indices into the old and new sequences. `same` holds the equivalent pairs."""

    same: tuple[tuple[int, int], ...]
    changed: tuple[tuple[int, int], ...]
    removed: tuple[int, ...]
    added: tuple[int, ...]


def pair(
    old: Sequence[Form],
    new: Sequence[Form],
    kinds: tuple[Sequence[object], Sequence[object]],
    bonus: Callable[[int, int], float] = lambda i, j: 0.0,
    least: float = MIN_SIMILARITY,
) -> Pairs:
    """Pair two sequences. Only items of the same kind can form a changed pair."""
    same = equal(old, new)
    left = sorted(set(range(len(old))) - {a for a, _ in same})
    right = sorted(set(range(len(new))) - {b for _, b in same})
    leaf_counts = {("old", i): Counter(leaves(old[i])) for i in left}
    leaf_counts |= {("new", j): Counter(leaves(new[j])) for j in right}

    candidates: list[tuple[float, int, int, int]] = []
    if least < SAME and len(left) <= _MAX_CANDIDATES and len(right) <= _MAX_CANDIDATES:
        for i in left:
            for j in right:
                if kinds[0][i] == kinds[1][j]:
                    score = overlap(leaf_counts["old", i], leaf_counts["new", j]) + bonus(i, j)
                    if score >= least:
                        candidates.append((-score, i + j, i, j))
    changed: list[tuple[int, int]] = []
    # Candidates with equal similarity and equal index sum never share a statement.
    for _, _, i, j in sorted(candidates):
        if i in left and j in right:
            left.remove(i)
            right.remove(j)
            changed.append((i, j))
    return Pairs(tuple(same), tuple(sorted(changed)), tuple(left), tuple(right))


def equal(old: Sequence[Form], new: Sequence[Form]) -> list[tuple[int, int]]:
    """Pair equal items: those of a common start and end in place, and the others in order."""
    start = common_prefix_length(old, new)
    end = common_prefix_length(reversed(old[start:]), reversed(new[start:]))
    indices: dict[Form, list[int]] = {}
    for j, form in enumerate(new[: len(new) - end]):
        indices.setdefault(form, []).append(j)
    found = []
    for i, form in enumerate(old[: len(old) - end]):
        if indices.get(form):
            found.append((i, indices[form].pop(0)))
    return found + [(len(old) - back, len(new) - back) for back in range(end, 0, -1)]


def overlap(a: Counter[str], b: Counter[str]) -> float:
    """Return the overlap of two multisets, from 0 to 1."""
    return 2 * (a & b).total() / max(1, a.total() + b.total())


def find_inversions(
    pairs: Sequence[tuple[int, int]], can_swap: Callable[[int, int], bool]
) -> list[tuple[tuple[int, int], tuple[int, int]]]:
    """Return each two pairs whose order was swapped, the previously earlier pair first.

    `can_swap` receives two old indices and returns whether the order of those items is irrelevant.
    """
    ordered = sorted(pairs)
    if all(one[1] < other[1] for one, other in pairwise(ordered)):
        return []
    return [
        (one, other)
        for x, one in enumerate(ordered)
        for other in ordered[x + 1 :]
        if other[1] < one[1] and not can_swap(one[0], other[0])
    ]
