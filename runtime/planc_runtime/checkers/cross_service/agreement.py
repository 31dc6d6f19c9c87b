"""Checker of `CALL agrees with CALL`, which follows each difference between two sources over time.

Two reads are never simultaneous, so a difference alone is inconclusive. It is a violation once the
same row has been on only one side for the whole bound. An agreement counts only at or after the
deadline, because a source can still change while the other keeps a cached value.

One agreeing read proves little if a source alternates, as replicas behind a load balancer do. A
difference that returns therefore keeps its age, and must then stay away for several reads.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product
from typing import Any, Literal, NamedTuple

from planc_runtime.checkers.cross_service.evidence import tolerance
from planc_runtime.checkers.cross_service.row_values import Normalizer, as_record

State = Literal["open", "agreed", "differs", "changing", "unstable", "late", "unreadable"]
Values = Mapping[str, Any]
"""The value that each node returned. The name is empty if a call has a single target."""

_ATTEMPTS = 3
"""The number of consecutive failed reads after the deadline that end a comparison."""
_CONFIRMATIONS = 9
"""The number of reads after the deadline that must lack a difference which came and went."""
_ROUNDING = 1e-9


class _Key(NamedTuple):
    nodes: tuple[str, str]
    side: int
    row: Hashable


@dataclass(frozen=True, slots=True)
class Difference:
    """A row that one side returns more often than the other."""

    side: int
    """0 for the first call and 1 for the second."""
    nodes: tuple[str, str]
    row: Any
    since: float


@dataclass(slots=True)
class _Trace:
    """The past of a difference, for as long as one side has not changed its mind about the row."""

    first: Difference
    counts: tuple[int, int]
    """How often each side had the row at first."""
    follows_agreement: bool
    varied: set[int] = field(default_factory=set)
    """The sides whose count has changed since."""
    has_returned: bool = False


class Comparison:
    """The state of the comparison of two calls with fixed arguments."""

    def __init__(
        self,
        since: float,
        within: float,
        columns: dict[str, None] | None = None,
        is_shared: Callable[[str], bool] = lambda _: False,
    ) -> None:
        """`columns` lets the comparisons of `for each` share the fields of the second call.

        `is_shared` says whether the second call returns a field whenever its source has it.
        """
        self._is_shared = is_shared
        self.state: State = "open"
        self.error = ""
        self.values: tuple[Values, Values] = ({}, {})
        """The results of the latest read."""
        self.listed: list[dict[str, list[Hashable]]] = [{}, {}]
        """The same results as the keys of their rows."""
        self.longest = [0, 0]
        """The largest number of rows that each side has returned."""
        self.read_at: float | None = None
        self.rows = 0
        """The number of rows on which the latest read agreed."""
        self.columns: dict[str, None] = {} if columns is None else columns
        """The fields that the second call has returned."""
        self.ignored: dict[str, None] = {}
        """The fields of the first call that were not compared, because the second lacks them."""
        self.is_intermittent = False
        """True if the violation is a difference that kept returning."""
        self._within = within
        self._deadline = since + within
        self._normalizer = Normalizer()
        self._differences: dict[_Key, Difference] = {}
        self._awaited: set[_Key] | None = None
        """The differences that existed at the deadline and have not been resolved."""
        self._give_up = self._deadline
        self._late = False
        self._failures = 0
        self._traces: dict[_Key, _Trace] = {}
        self._counts: list[dict[str, Counter[Hashable]]] = [{}, {}]
        self._changed_at = [0.0, 0.0]
        """The time of the read that first showed the current result of each side."""
        self._first_read = 0.0
        self._confirmed = 0

    @property
    def differences(self) -> list[Difference]:
        """The current differences. After a violation, only those that lasted for the bound."""
        return list(self._differences.values())

    @property
    def due(self) -> float:
        """The next time at which a read can decide the comparison."""
        return min([self._give_up, *(e.since + self._within for e in self._differences.values())])

    @property
    def has_relapsed(self) -> bool:
        """Whether a difference has followed an agreement, other than as the lag of a write."""
        return any(map(self._is_suspect, self._traces.values()))

    def confirm(self, began: float, ended: float, first: Values, second: Values) -> None:
        """Record a read after the agreement, which only a difference of a whole bound revokes."""
        rows = self.rows
        self.update(began, ended, first, second)
        if self.state != "differs" and not self.is_intermittent:
            self.state, self.rows = "agreed", rows

    def remaining(self, first: Values, second: Values) -> list[Difference]:
        """Return the differences of a violation that a later read still shows."""
        later = Comparison(0.0, 0.0, self.columns, self._is_shared)
        later._normalizer = self._normalizer
        later._compare(first, second, 0.0)
        return [each for key, each in self._differences.items() if key in later._differences]

    def failed(self, began: float, error: str) -> None:
        """Record that one of the calls returned no value."""
        self.error = error
        self._failures += began >= self._deadline - _ROUNDING
        if self._failures >= _ATTEMPTS:
            self.state = "unreadable"

    def give_up(self) -> None:
        """Record that one of the calls will never return a value again."""
        if self.state == "open":
            self.state = "unreadable"

    def update(self, began: float, ended: float, first: Values, second: Values) -> None:
        """Record the results of both calls."""
        earlier, slack = self._differences, tolerance(self._within)
        matched = self._compare(first, second, ended)
        if self.read_at is None:
            self._first_read = ended
        self._trace(earlier)
        # A read that comes too late cannot show that the two sides agreed in time.
        self._late |= self.read_at is None and ended > self._deadline + slack
        self._late |= any(
            ended > each.since + self._within + slack
            for key, each in earlier.items()
            if key not in self._differences
        )
        self.values, self.read_at, self.error, self._failures = (first, second), ended, "", 0
        began += _ROUNDING
        lasting = {k: e for k, e in self._differences.items() if began >= e.since + self._within}
        suspects = {k: e.first for k, e in self._traces.items() if self._is_suspect(e)}
        present = {k: e for k, e in suspects.items() if k in self._differences}
        returning = {k: e for k, e in present.items() if began >= e.since + self._within}
        if lasting:
            self.state, self._differences = "differs", lasting
        elif returning:
            # If both sides change, each occurrence may be the lag of another write.
            certain = {k: e for k, e in returning.items() if min(self._changed_at) <= e.since}
            self.state = "differs" if certain else "unstable"
            self._differences, self.is_intermittent = certain or returning, True
        elif began >= self._deadline:
            self._confirmed = 0 if present else self._confirmed + 1
            if self._awaited is None:
                self._awaited, self._give_up = set(self._differences), ended + self._within
            self._awaited = {key for key in self._awaited if (key.nodes, key.row) not in matched}
            if self._differences and self._awaited:
                self.state = "changing" if began >= self._give_up else "open"
            elif not suspects or self._confirmed >= _CONFIRMATIONS:
                self.state = "late" if self._late else "agreed"
            elif present and began >= self._give_up:
                self.state = "unstable"

    def _trace(self, earlier: Mapping[_Key, Difference]) -> None:
        """Update the past of each difference. `earlier` has those of the previous read."""
        for key, trace in list(self._traces.items()):
            counts = self._counts_of(key)
            trace.varied.update(side for side in (0, 1) if counts[side] != trace.counts[side])
            trace.has_returned |= key in self._differences and key not in earlier
            if len(trace.varied) > 1:
                del self._traces[key]
        agreed = self.read_at is not None and not earlier
        for key, difference in self._differences.items():
            if key not in self._traces:
                self._traces[key] = _Trace(difference, self._counts_of(key), agreed)

    def _counts_of(self, key: _Key) -> tuple[int, int]:
        first, second = (
            self._counts[side][node][key.row] if node in self._counts[side] else 0
            for side, node in enumerate(key.nodes)
        )
        return first, second

    def _is_suspect(self, trace: _Trace) -> bool:
        """Return whether a difference has returned, or has appeared beside a constant source."""
        is_constant = min(self._changed_at) <= self._first_read
        return trace.has_returned or (trace.follows_agreement and is_constant)

    def _compare(
        self, first: Values, second: Values, now: float
    ) -> set[tuple[tuple[str, str], Hashable]]:
        """Update the differences, and return the rows that both sides have equally often."""
        sides = [{node: _rows(value) for node, value in side.items()} for side in (first, second)]
        for rows in sides[1].values():
            for row in rows:
                if isinstance(row, Mapping):
                    self.columns.update(dict.fromkeys(row))
        for rows in sides[0].values():
            for row in rows:
                if isinstance(row, Mapping) and any(name in row for name in self.columns):
                    self.ignored.update({name: None for name in row if row[name] is not None})
        self.columns.update(dict.fromkeys(filter(self._is_shared, self.ignored)))
        self.ignored = {name: None for name in self.ignored if name not in self.columns}
        sides = [{node: self._projected(rows) for node, rows in side.items()} for side in sides]
        for results in sides:
            for rows in results.values():
                self._normalizer.learn(rows)
        keys = [
            {node: list(map(self._normalizer.key, rows)) for node, rows in side.items()}
            for side in sides
        ]
        self.listed = keys
        for side, results in enumerate(keys):
            self.longest[side] = max([self.longest[side], *map(len, results.values())])
            latest = {node: Counter(rows) for node, rows in results.items()}
            if latest != self._counts[side]:
                self._counts[side], self._changed_at[side] = latest, now
        earlier, self._differences, self.rows = self._differences, {}, 0
        matched = set()
        for nodes in product(first, second):
            counts = [self._counts[side][node] for side, node in enumerate(nodes)]
            self.rows = max(self.rows, (counts[0] & counts[1]).total())
            for side, node in enumerate(nodes):
                for row, value in zip(keys[side][node], sides[side][node], strict=True):
                    surplus = counts[side][row] - counts[1 - side][row]
                    if surplus > 0:
                        key = _Key(nodes, side, row)
                        new = Difference(side, nodes, value, now)
                        self._differences[key] = earlier.get(key, new)
                    elif surplus == 0:
                        matched.add((nodes, row))
        return matched

    def _projected(self, rows: Sequence[Any]) -> list[Any]:
        """Reduce rows to the fields of the second call, and a single field to its value."""
        found = [_project(row, self.columns) for row in rows]
        return [] if found == [None] else found


def records_in(value: Any) -> list[Mapping[str, Any]]:
    """Return the rows of a result that have fields."""
    return [row for row in _rows(value) if isinstance(row, Mapping)]


def _rows(value: Any) -> list[Any]:
    """Return a result as a collection. A single value is one row, and none is no row."""
    rows = value if isinstance(value, list | tuple | set | frozenset) else [value]
    return list(map(as_record, rows))


def _project(row: Any, columns: Mapping[str, None]) -> Any:
    if isinstance(row, list | tuple) and len(row) == len(columns) > 1:
        return dict(zip(columns, row, strict=True))
    if not isinstance(row, Mapping):
        return row
    # A record with none of the columns must not become an empty one, which equals a row of nulls.
    if any(name in row for name in columns):
        row = {name: row.get(name) for name in columns}
    return as_record(next(iter(row.values()))) if len(row) == 1 else row
