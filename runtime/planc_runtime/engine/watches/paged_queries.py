"""Review of `appears` and `agrees with` for a query that may return only a page of its rows."""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.agreement import Comparison
from planc_runtime.checkers.cross_service.appearances import IdentifiedRequest, Rule, Snapshot
from planc_runtime.checkers.cross_service.row_values import Normalizer
from planc_runtime.checkers.paged_lists import ListRead, Page, Write, find_page
from planc_runtime.engine.clients.sent_operations import is_api
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.plan.statements.actions import Step


def asks_api(query: Step) -> bool:
    return query.kind == "http" or (query.kind == "call" and is_api(query.arguments[0]))


def page_of_appearances(
    query: Step,
    requests: Sequence[IdentifiedRequest],
    snapshots: Sequence[Snapshot],
    rule: Rule,
    fault_times: Sequence[float],
) -> Page | None:
    """Return the page that the query returned on every node, if it did.

    `snapshots` may begin with what the same query returned to the load.
    """
    normalizer = Normalizer()
    normalizer.learn(each.id for each in requests)
    lists = {id(each.ids): each.ids for each in snapshots}
    for ids in lists.values():
        normalizer.learn(ids)
    keys = {at: list(map(normalizer.key, ids)) for at, ids in lists.items()}
    writes = {
        normalizer.key(each.id): _write(each.operation)
        for each in reversed(requests)
        if each.id is not None and each.acknowledged_by(rule.since)
    }
    pages = []
    for node in dict.fromkeys(each.node for each in snapshots if each.final):
        own = [each for each in snapshots if each.node == node]
        reads = [ListRead(each.began, each.ended, keys[id(each.ids)]) for each in own]
        if not writes.keys() <= set(reads[-1].rows):
            pages.append(find_page(writes, reads, fault_times, is_api=asks_api(query)))
    return _weakest(pages)


def page_of_comparison(
    calls: tuple[Step, Step],
    comparison: Comparison,
    operations: Sequence[Operation],
    fault_times: Sequence[float],
) -> tuple[int, Page] | None:
    """Return the side that has only a page of the other's rows, and that page."""
    sides = {each.side for each in comparison.differences}
    if len(sides) != 1 or comparison.is_intermittent:
        return None
    short = 1 - sides.pop()
    whole = max(comparison.listed[1 - short].values(), key=len)
    values = max(comparison.values[1 - short].values(), key=lambda each: len(_listed(each)))
    if len(set(whole)) != len(whole) or len(_listed(values)) != len(whole):
        return None  # A duplicate is no row of a further page.
    origins = _origins(_listed(values), operations)
    if origins is None:
        # The order of the longer list replaces the order of the writes.
        writes, fault_times = {row: Write(-at, -at) for at, row in enumerate(whole, 1)}, ()
    else:
        writes = {row: _write(o) for row, o in zip(whole, origins, strict=True)}
    now = comparison.read_at or 0.0
    page = _weakest(
        [
            find_page(
                writes, [ListRead(now, now, rows)], fault_times, is_api=asks_api(calls[short])
            )
            if len(rows) >= comparison.longest[short]
            else None
            for rows in comparison.listed[short].values()
            if len(rows) < len(whole)
        ]
    )
    return None if page is None else (short, page)


def page_of_survivors(
    query: Step,
    deletions: Sequence[IdentifiedRequest],
    last: Snapshot,
    operations: Sequence[Operation],
) -> Page | None:
    """Return the page that a list is if it also lacks rows that nothing has deleted."""
    deleted = {each for request in deletions for each in _scalars(request.id)}
    own = {id(each.operation) for each in deletions}
    others = [each for each in operations if id(each) not in own]
    names = {o.f for row in last.ids[-1:] for o in others if _values(o) & set(_scalars(row))}
    for name in sorted(names):
        created = [o for o in others if o.f == name and deleted.isdisjoint(_values(o))]
        if (origins := _origins(last.ids, created)) is not None:
            writes: dict[Hashable, Write] = {
                id(o): _write(o) for o in created if o.outcome is Outcome.OK
            }
            read = ListRead(last.began, last.ended, list(map(id, origins)))
            page = find_page(writes, [read], (), is_api=asks_api(query))
            if page is not None and not page.objection:
                return page
    return None


def _weakest(pages: Sequence[Page | None]) -> Page | None:
    """Return the finding that excuses least."""
    found = [each for each in pages if each is not None]
    if not found or len(found) < len(pages):
        return None
    return max(found, key=lambda each: bool(each.objection))


def _origins(rows: Sequence[Any], operations: Sequence[Operation]) -> list[Operation] | None:
    """Return the operation that first had a value of each row, if that is one for each."""
    first: dict[Hashable, Operation] = {}
    for operation in operations:
        for value in _values(operation):
            first.setdefault(value, operation)
    values = [set(_scalars(row)) for row in rows]
    counts = Counter(value for each in values for value in each)
    found = []
    for each in values:
        own = [first[value] for value in each if counts[value] == 1 and value in first]
        if not own:
            return None
        found.append(max(own, key=lambda operation: operation.invoked))
    return found if len(set(map(id, found))) == len(found) else None


def _values(operation: Operation) -> set[Hashable]:
    result = None if isinstance(operation.value, list | tuple) else operation.value
    return set(_scalars([operation.args, result]))


def _scalars(value: Any) -> Iterator[Hashable]:
    if isinstance(value, Mapping | list | tuple):
        for each in value.values() if isinstance(value, Mapping) else value:
            yield from _scalars(each)
    elif value is not None:
        yield canonical(value)


def _listed(value: Any) -> Sequence[Any]:
    return value if isinstance(value, list | tuple) else ()


def _write(operation: Operation) -> Write:
    return Write(operation.invoked, operation.completed or operation.invoked)
