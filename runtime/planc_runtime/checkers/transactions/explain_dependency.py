"""Human-readable explanations of the dependencies between transactions, and common names of anomaly
cycles.
"""

from collections.abc import Hashable, Iterator, Sequence

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.transactions.cycles import Edge
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.version_inference import Key, successions


def explain_edge(edge: Edge, keys: Sequence[Key]) -> str:
    """Return the explanation that follows "T1 comes before T2: "."""
    match edge.kind:
        case Kind.SESSION:
            return "the same client ran it before the next one"
        case Kind.REALTIME:
            return "it had completed when the next one began"
    key = keys[edge.key]
    wrote = _written(edge.source, key)
    name = value_text(key.name)
    if edge.kind is Kind.WR:
        seen = next((v for v in _read(edge.target, key) if v in wrote), None)
        return f"it wrote {name} = {key.text(seen)}, which the next one read"
    had = wrote if edge.kind is Kind.WW else set(_read(edge.source, key))
    earlier, later = _step(key, had, _written(edge.target, key))
    before, after = f"{name} = {key.text(earlier)}", key.text(later)
    if edge.kind is Kind.WW:
        return f"it wrote {before}, before the next one wrote {after}"
    return f"it read {before}, which the next one overwrote with {after}"


def _written(number: int, key: Key) -> set[Hashable]:
    once = {value for value, writer in key.writers.items() if writer == number}
    return once | {value for value, writers in key.twice.items() if number in writers}


def _read(number: int, key: Key) -> Iterator[Hashable]:
    """Yield the versions that a transaction read, followed by the other elements of those lists."""
    found = [key.listed(each) for reader, each in key.reads if reader == number]
    yield from (seen[-1] if seen else None for seen in found)
    yield from (value for seen in found for value in reversed(seen))


def _step(key: Key, had: set[Hashable], wrote: set[Hashable]) -> tuple[Hashable, Hashable]:
    """Return a version in `had` and its successor in `wrote`."""
    for earlier, values in successions(key, _Always()):
        if earlier in had:
            for value in values:
                if value in wrote:
                    return earlier, value
    return next(iter(had)), next(iter(wrote))


class _Always(Sequence[bool]):
    """A sequence that is True at every index, for callers that have already filtered
    transactions.
    """

    def __getitem__(self, index: object) -> bool:  # type: ignore[override]
        return True

    def __len__(self) -> int:
        return 0


def special_case(cycle: Sequence[Edge]) -> str:
    """Return the common name of a small cycle, such as "write skew", or an empty string."""
    kinds = [edge.kind for edge in cycle]
    edge_keys = {edge.key for edge in cycle}
    if len(cycle) == 2 and kinds.count(Kind.RW) == 1:
        if Kind.WW in kinds and len(edge_keys) == 1:
            return "lost update"
        return "fractured read" if Kind.WR in kinds and len(edge_keys) == 2 else ""
    if kinds == [Kind.RW, Kind.RW] and len(edge_keys) == 2:
        return "write skew"
    if len(cycle) == 4 and kinds[::2] in ([Kind.WR] * 2, [Kind.RW] * 2) and kinds[0] != kinds[1]:
        return "long fork" if {Kind.WR, Kind.RW} == set(kinds) else ""
    return ""


def also_known_as(cycle: Sequence[Edge]) -> str:
    """Return the common name of a cycle based on its edges alone."""
    rw_count = sum(edge.kind is Kind.RW for edge in cycle)
    named = {0: "", 1: "read skew"}.get(rw_count, "") if cycle else ""
    return special_case(cycle) or named
