"""Linear-time linearizability check of grow-only sets and lists that are read as a whole.

Elements are never removed, so the result of a read fixes its position among the reads: an earlier
read returns a subset of a later one. The results also fix between which reads each element was
added and, in a list, after which elements. Every call thus has a position in a totally ordered
sequence of blocks. The calls within a block may be in any order. The history is linearizable
exactly when no call of a later block ends before a call of an earlier block starts, which one pass
decides.

An indeterminate add counts, with an infinite end, if its element was observed. If a set element was
added several times, one add must precede all reads that returned it, and the earliest is the best
choice. The other adds may come at any later time, but not before a read that missed the element.
"""

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import groupby, pairwise

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import elements, listed, repeated
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.operation_formatting import value_text
from planc_vocabulary.result_kinds import DUPLICATED

_Value = Sequence[Hashable] | frozenset[Hashable]


def listed_or_set(read: Call) -> _Value:
    return read.value if isinstance(read.value, (tuple, frozenset)) else ()


@dataclass(slots=True)
class _Row:
    """Calls with their block positions."""

    name: str
    found: Callable[[Call], _Value]
    """A function that returns the elements in the result of a read."""
    placed: list[tuple[int, Call]] = field(default_factory=list)
    spare: list[tuple[int, Call]] = field(default_factory=list)
    """Duplicate adds, which may come at their position or at any later one."""
    reads: list[tuple[int, Call]] = field(default_factory=list)

    def check(self) -> CheckResult:
        """Find a call that completed before a call with an earlier position was invoked."""
        self.placed += self.reads
        row = sorted(
            [(place, True, call) for place, call in self.placed]
            + [(place, False, call) for place, call in self.spare],
            key=lambda item: item[0],
        )
        latest: Call | None = None
        for _, block in groupby(row, key=lambda item: item[0]):
            following = latest
            for _, binding, call in block:
                if latest is not None and call.end < latest.start:
                    return self._contradiction(latest, call)
                if binding and (following is None or call.start > following.start):
                    following = call
            latest = following
        return Linearizable()

    def _contradiction(self, earlier: Call, later: Call) -> Violation:
        """Explain two calls of which `later` completed first but must be linearized after
        `earlier`.
        """
        name = self.name
        if earlier.f == "read" and later.f == "read":
            lost = _missing(self.found(later), self.found(earlier))[0]
            reason = f"{value_text(lost)} was read from {name}, but not by a later read"
            return Violation(reason, [later, earlier], earlier)
        if earlier.f == "read":
            added = value_text(later.args[0])
            reason = f"{added} had been added to {name}, but a later read did not find it"
            return Violation(reason, [later, earlier], earlier)
        added = value_text(earlier.args[0])
        if later.f == "read":
            reason = f"{added} was read from {name} before it was added"
            return Violation(reason, [later, earlier], later)
        other = value_text(later.args[0])
        return self._out_of_order(earlier, later, f"{other} was added to {name} before {added}")

    def _out_of_order(self, earlier: Call, later: Call, reason: str) -> Violation:
        """Complete the explanation with the read that shows one element before, or without, the
        other.
        """
        first, second = earlier.args[0], later.args[0]
        for _, read in self.reads:
            seen = self.found(read)
            if first in seen and second not in seen:
                reason += ", but a read found only the latter"
                return Violation(reason, [later, earlier, read], read)
        _, read = max(self.reads, key=lambda item: item[0])
        reason += ", but a read found them in the opposite order"
        return Violation(reason, [later, earlier, read], read)


def check_growing_set(name: str, calls: Sequence[Call]) -> CheckResult | None:
    """Check a set with only adds and whole reads. Return None if it has other operations."""
    if any(call.f not in ("add", "read") for call in calls):
        return None
    reads = [(elements(call.value), call) for call in calls if call.f == "read"]
    for seen, read in reads:
        if len(seen) < len(listed_or_set(read)):
            duplicate = value_text(repeated(read.value)[0])
            return Violation(f"one read of {name} found {duplicate} more than once", [read], read)
    reads.sort(key=lambda read: len(read[0]))
    additions: dict[Hashable, list[Call]] = {}
    for call in calls:
        if call.f == "add":
            additions.setdefault(call.args[0], []).append(call)
    row, rank = _Row(name, listed_or_set), 0
    ranks: dict[Hashable, int] = {}
    known: frozenset[Hashable] = frozenset()
    before: Call | None = None
    for seen, read in reads:
        if not known <= seen and before is not None:
            return _incomparable_reads(
                name, before, listed_or_set(before), read, listed_or_set(read)
            )
        if len(seen) > len(known):
            rank += 1
            if not seen <= additions.keys():
                unexpected = _missing(listed_or_set(read), additions)[0]
                return _never_added(name, unexpected, read)
            ranks |= dict.fromkeys(seen - known, rank)
        row.reads.append((2 * rank + 1, read))
        known, before = seen, read
    for element, added in additions.items():
        _place(row, ranks.get(element), 2 * rank + 2, added)
    return row.check()


def _place(row: _Row, rank: int | None, last_rank: int, added: Sequence[Call]) -> None:
    """Position the adds of one element. An element that was never read goes after all reads."""
    if rank is None:
        row.placed += [(last_rank, call) for call in added if call.certain]
        return
    first = min(added, key=lambda call: call.start)
    row.placed.append((2 * rank, first))
    row.spare += [(2 * rank, call) for call in added if call is not first and call.certain]


def check_unique_list(name: str, calls: Sequence[Call]) -> CheckResult | None:
    """Check a list with only appends and whole reads. Return None if an element is appended
    twice.
    """
    appended: dict[Hashable, Call] = {}
    for call in calls:
        if call.f != "read" and appended.setdefault(call.args[0], call) is not call:
            return None
    reads = [(listed(call), call) for call in calls if call.f == "read"]
    reads.sort(key=lambda read: len(read[0]))
    violation = _prefix_violation(name, reads, appended)
    if violation is not None:
        return violation
    longest = reads[-1][0] if reads else ()
    row = _Row(name, listed, reads=[(2 * len(seen), read) for seen, read in reads])
    row.placed += [(2 * place + 1, appended[element]) for place, element in enumerate(longest)]
    inside = frozenset(longest)
    last_rank = 2 * len(longest) + 1
    row.placed += [
        (last_rank, call) for e, call in appended.items() if call.certain and e not in inside
    ]
    return row.check()


def _prefix_violation(
    name: str,
    reads: Sequence[tuple[tuple[Hashable, ...], Call]],
    appended: dict[Hashable, Call],
) -> Violation | None:
    """Find reads that are not prefixes of one duplicate-free list of appended elements."""
    for (shorter, read), (longer, other) in pairwise(reads):
        if longer[: len(shorter)] != shorter:
            return _incomparable_reads(name, read, shorter, other, longer)
    if not reads:
        return None
    longest, read = reads[-1]
    seen: set[Hashable] = set()
    for element in longest:
        if element not in appended:
            return _never_added(name, element, read)
        if element in seen:
            reason = f"{value_text(element)} was read from {name} twice, but appended once"
            return Violation(reason, [appended[element], read], read, symptom=DUPLICATED)
        seen.add(element)
    return None


def _never_added(name: str, element: Hashable, read: Call) -> Violation:
    return Violation(
        f"{value_text(element)} was read from {name}, but no client added it",
        [read],
        unwritten=element,
    )


def _incomparable_reads(
    name: str, read: Call, seen: _Value, other: Call, found: _Value
) -> Violation:
    """Explain two reads of which neither can precede the other."""
    missing, extra = _missing(seen, found), _missing(found, seen)
    if not missing:
        reason = f"two reads of {name} found the same elements in different orders"
        return Violation(reason, [read, other])
    if not extra:
        reason = f"a read of {name} found {value_text(missing[0])}, but a longer one did not"
        return Violation(reason, [read, other])
    one, another = value_text(missing[0]), value_text(extra[0])
    reason = (
        f"two reads of {name} disagree: one found {one} but not {another}, and the other the "
        "reverse"
    )
    return Violation(reason, [read, other])


def _missing(found: _Value, other: Iterable[Hashable]) -> list[Hashable]:
    """Return the elements of `found` that are not in `other`, in a deterministic order."""
    known = frozenset(other)
    missing = [element for element in found if element not in known]
    return sorted(missing, key=repr) if isinstance(found, frozenset) else missing
