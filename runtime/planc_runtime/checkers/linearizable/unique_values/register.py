"""Exact near-linear linearizability check of a register whose written values are unique.

It follows Gibbons and Korach, "Testing Shared Memories" (SIAM J. Comput. 26, 1997). A value's write
and the reads that return it form a cluster, which is contiguous in any linearization. A cas links
the cluster of its expected value to that of its new value, and a chain of linked clusters forms a
*block*. Block A must precede block B exactly when some call of A ends before some call of B starts,
that is, when A's earliest end is before B's latest start. This relation has a cycle only if two
blocks must each precede the other, so comparing neighbours after sorting decides the history.

An indeterminate write whose value was never observed is dropped. One whose value was observed took
effect, and has an infinite end.
"""

from bisect import bisect_left
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from math import inf

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.minimize import shrink
from planc_runtime.checkers.linearizable.models import Register, refused, written_value
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.operation_formatting import seconds, value_text
from planc_runtime.checkers.realtime_order import BEGINNING, NEVER, Moment


def check_unique_values(
    key: str, calls: Sequence[Call], budget: Budget | None = None
) -> CheckResult | None:
    """Check the history of one register. Return None if its written values are not unique.

    `calls` must contain no indeterminate reads.
    """
    writers = _writers(calls)
    if writers is None:
        return None
    readers: dict[Hashable, list[Call]] = {}
    for call in calls:
        if call.f == "read":
            readers.setdefault(call.value, []).append(call)
    effective = _effective_writes(calls, writers, readers)
    successors = _successors(effective)
    for call in effective:
        if call.f == "cas" and (duplicate := successors[call.args[0]]) is not call:
            shown = [
                *_with_witnesses(duplicate, readers, effective),
                *_with_witnesses(call, readers, effective),
            ]
            return _duplicate_cas(key, call.args[0], writers, shown)
    seen = [*group for group in readers.values()]
    violation = find_unwritten_value(key, [*seen, *effective], effective)
    if violation is not None:
        return replace(violation, calls=_with_witnesses(violation.calls[0], readers, effective))
    return _check_blocks(key, _blocks(effective, readers, successors), budget or Budget())


def _writers(calls: Iterable[Call]) -> dict[Hashable, Call] | None:
    """Return the writer of each value, or None if a value has two or is the initial value."""
    writers: dict[Hashable, Call] = {}
    for call in calls:
        if call.f == "read":
            continue
        value = written_value(call)
        if value is None or value in writers or refused(call):
            return None
        writers[value] = call
    return writers


def _effective_writes(
    calls: Iterable[Call],
    writers: dict[Hashable, Call],
    readers: dict[Hashable, list[Call]],
) -> list[Call]:
    """Return the writes that took effect: the ok ones, and those whose value was observed."""
    found = [call for call in calls if call.f != "read" and call.certain]
    found += [w for value, w in writers.items() if not w.certain and value in readers]
    marked = {id(call) for call in found}
    for call in found:
        source = writers.get(call.args[0]) if call.f == "cas" else None
        if source is not None and id(source) not in marked:
            marked.add(id(source))
            found.append(source)
    return found


def _successors(effective: Iterable[Call]) -> dict[Hashable, Call]:
    """Return the first cas that expected each value."""
    found: dict[Hashable, Call] = {}
    for call in effective:
        if call.f == "cas":
            found.setdefault(call.args[0], call)
    return found


def _with_witnesses(
    call: Call, readers: dict[Hashable, list[Call]], effective: Iterable[Call]
) -> list[Call]:
    """Return a call and, if it is indeterminate, the calls that prove that it took effect."""
    # A cas from a value to the same value is no evidence of itself.
    others = _successors(each for each in effective if each.args[0] != written_value(each))
    shown = [call]
    while not shown[-1].certain:
        value = written_value(shown[-1])
        shown.append(readers[value][0] if value in readers else others[value])
    return shown


def find_unwritten_value(
    key: str, finders: Sequence[Call], writers: Sequence[Call]
) -> Violation | None:
    """Return the violation for a call that observed a value that no writer wrote, or None."""
    left = {written_value(writer) for writer in writers if not refused(writer)}
    for call in finders:
        needed = call.value if call.f == "read" else call.args[0] if call.f == "cas" else None
        if needed is not None and needed not in left and not refused(call):
            reason = f"{key} never held {value_text(needed)}: no client wrote it"
            return Violation(reason, [call], unwritten=needed)
    return None


def _duplicate_cas(
    key: str, old: Hashable, writers: dict[Hashable, Call], shown: Sequence[Call]
) -> Violation:
    reason = f"only one cas can have found {key} = {value_text(old)}, which was written once"
    calls = [writers[old], *shown] if old in writers else shown
    return Violation(reason, list({id(call): call for call in calls}.values()))


@dataclass(slots=True)
class Block:
    """Clusters that must be contiguous, in a fixed order."""

    value: Hashable
    """The first value of the block."""
    first: Call | None = None
    """The call that ends earliest, at `end`. It is None for the initial state."""
    last: Call | None = None
    """The call that starts latest, at `start`."""
    end: Moment = NEVER
    start: Moment = BEGINNING
    misplaced: tuple[Call, Call] | None = None
    """Two calls whose required order, which is the order of the pair, contradicts real time."""
    links: list[Call] = field(default_factory=list)
    """The writes that link the clusters."""
    is_cycle: bool = False

    def add(self, calls: Iterable[Call]) -> None:
        """Append calls that may be in any order among themselves, after all calls added so far."""
        latest = self.last
        for call in calls:
            if latest is not None and call.end < latest.start and self.misplaced is None:
                self.misplaced = (latest, call)
            if self.last is None or call.start > self.start:
                self.last, self.start = call, call.start
            if call.end < self.end:
                self.first, self.end = call, call.end


def _blocks(
    effective: Sequence[Call],
    readers: dict[Hashable, list[Call]],
    successors: dict[Hashable, Call],
) -> list[Block]:
    roots: list[Call | None] = [None, *(call for call in effective if call.f == "write")]
    placed: set[int] = set()
    blocks = []
    for root in roots:
        block = _block(root, readers, successors)
        placed.update(id(link) for link in block.links)
        blocks.append(block)
    unplaced = [call for call in effective if id(call) not in placed and call.f == "cas"]
    if unplaced:
        blocks.append(_cas_cycle(unplaced[0], readers, successors))
    return blocks


def _block(
    root: Call | None,
    readers: dict[Hashable, list[Call]],
    successors: dict[Hashable, Call],
) -> Block:
    writer = root
    value = None if root is None else written_value(root)
    block = Block(value)
    if root is None:
        block.end = BEGINNING
    while True:
        if writer is not None:
            block.links.append(writer)
            block.add([writer])
        block.add(readers.get(value, ()))
        writer = successors.get(value)
        if writer is None:
            return block
        value = written_value(writer)


def _cas_cycle(
    call: Call, readers: dict[Hashable, list[Call]], successors: dict[Hashable, Call]
) -> Block:
    """Return a block for a cycle of cas calls, each of which expected another's new value."""
    block = Block(call.args[0], links=[call], is_cycle=True)
    while (following := successors.get(written_value(block.links[-1]))) is not None:
        if any(following is link for link in block.links):
            break
        block.links.append(following)
    block.misplaced = (block.links[-1], block.links[0])
    block.links += [*readers.get(written_value(link), ())[:1] for link in block.links]
    return block


def _check_blocks(key: str, blocks: Sequence[Block], budget: Budget) -> CheckResult:
    for block in blocks:
        if block.misplaced is not None:
            return _misplaced(key, block, *block.misplaced)
    used = [block for block in blocks if block.last is not None]
    forward = sorted((b for b in used if b.end < b.start), key=lambda b: b.end)
    for earlier, later in pairwise(forward):
        if later.end < earlier.start:
            return _conflict(key, earlier, later, budget)
    ends = [block.end for block in forward]
    for block in used:
        if block.end < block.start:
            continue
        position = bisect_left(ends, block.start) - 1
        if position >= 0 and block.end < forward[position].start:
            return _conflict(key, forward[position], block, budget)
    return Linearizable()


def _misplaced(key: str, block: Block, before: Call, after: Call) -> Violation:
    """Explain two calls of one block: `before` must come first, but started after `after` ended."""
    between = [link for link in block.links if link not in (before, after)]
    if block.is_cycle:
        reason = (
            f"these cas calls on {key} form a cycle: each found a value that only another one wrote"
            if before is not after
            else f"a cas found {key} = {value_text(block.value)}, which only that same cas wrote"
        )
        return Violation(reason, block.links)
    if before.f == "write" and len(block.links) == 1:
        reason = f"{key} = {value_text(written_value(before))} was read before its write began"
        return Violation(reason, [before, after])
    reason = f"the cas calls on {key} require an order that real time contradicts"
    return Violation(reason, [before, *between, after])


def _conflict(key: str, held: Block, other: Block, budget: Budget) -> Violation:
    """Explain two blocks that must each precede the other."""
    edges = (held.first, held.last, other.first, other.last)
    involved = {id(call): call for call in (*held.links, *other.links, *edges) if call is not None}
    since = "initially" if held.end[0] == -inf else f"by {seconds(held.end[0])} s"
    reason = (
        f"{key} held {value_text(held.value)} {since} and still at {seconds(held.start[0])} s or "
        f"later, but it held {value_text(other.value)} in between"
    )
    return Violation(reason, shrink(Register(), list(involved.values()), budget))
