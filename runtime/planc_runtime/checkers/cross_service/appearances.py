"""Checker of `every acknowledged OPERATION appears exactly once`, and of its weaker forms.

It counts the ids in each snapshot of a query, so its cost is linear in operations and rows. A
duplicate or a refused operation is a violation in any snapshot. A missing operation is one only in
a snapshot that began at or after the deadline, and so is the row of one that must never appear.
"""

from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.evidence import tolerance
from planc_runtime.checkers.cross_service.row_values import Normalizer
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass

Kind = Literal["missing", "duplicated", "refused but present", "still present"]
_NOT_RECEIVED = UNANSWERED | {ReplyClass.LOGIN_FAILED}


@dataclass(frozen=True, slots=True)
class IdentifiedRequest:
    """An operation and the id by which a query shows it."""

    operation: Operation
    acknowledged: bool
    id: Any = None
    """None if the id is not known, because it comes from a response that did not arrive."""

    def acknowledged_by(self, time: float) -> bool:
        end = self.operation.completed
        return self.acknowledged and end is not None and end <= time

    def refused_by(self, time: float) -> bool:
        end = self.operation.completed
        return self.operation.outcome is Outcome.FAIL and end is not None and end <= time


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The ids that one execution of the query returned."""

    began: float
    ended: float
    ids: Sequence[Any]
    node: str = ""
    """The node that was queried, if the query names several."""
    final: bool = False
    """True if it began at or after the deadline, and every node responded."""


@dataclass(frozen=True, slots=True)
class Rule:
    since: float
    """The operations that were acknowledged by this time must appear."""
    within: float
    at_least_once: bool = True
    at_most_once: bool = True
    shared_ids: bool = False
    """True if the operations with one id are attempts of a single request (`per`)."""
    nothing_else: bool = False
    ids_from_results: bool = False
    never: bool = False
    """True if the acknowledged operations are deletions, whose rows must be gone."""


@dataclass(frozen=True, slots=True)
class Violation:
    kind: Kind
    requests: Sequence[IdentifiedRequest]
    """The operations with the id."""
    snapshot: Snapshot
    """The first snapshot that proves the violation."""
    count: int = 0
    last_seen: float | None = None
    """The time at which a missing id was last returned, if it ever was."""


@dataclass(slots=True)
class Findings:
    violations: list[Violation] = field(default_factory=list)
    required: int = 0
    """The number of operations that were acknowledged when the check began."""
    found: int = 0
    """The number of those that appeared."""
    awaited: list[IdentifiedRequest] = field(default_factory=list)
    """The required operations for which the latest snapshot of a node is not right."""
    repeated: int = 0
    """The number of ids that the service received again, and may have accepted at least once."""
    late: list[IdentifiedRequest] = field(default_factory=list)
    """The operations that only a slow query returned, so that they may have missed the deadline."""
    ambiguous: list[Sequence[IdentifiedRequest]] = field(default_factory=list)
    """The groups of operations that share an id although the plan says that ids are unique."""
    unidentified: list[IdentifiedRequest] = field(default_factory=list)
    """The acknowledged operations without an id."""
    other_rows: list[Any] = field(default_factory=list)
    """The ids that belong to no known operation, from the snapshot with the most significant."""
    unexplained: bool = False
    """True if the operations without an id cannot account for `other_rows`."""
    explainable: int = 0
    """The number of operations without an id that may have produced one of `other_rows`."""
    complete_at: float | None = None
    """The time by which every required operation had appeared, or had gone."""
    has_relapsed: bool = False
    """True if a snapshot was wrong about a required operation, and an earlier one was right."""


def check_appearances(
    requests: Sequence[IdentifiedRequest], snapshots: Sequence[Snapshot], rule: Rule
) -> Findings:
    """Compare operations with the snapshots of a query, which are in order of time."""
    return _Checker(requests, snapshots, rule).check()


def may_be_refuted(requests: Sequence[IdentifiedRequest], rule: Rule) -> bool:
    """Return whether a row may still come that belongs to a refused operation."""
    accepted = {canonical(each.id) for each in requests if each.acknowledged and rule.shared_ids}
    return any(
        each.operation.completed is None
        or (
            each.operation.outcome is Outcome.FAIL
            and each.operation.reply_class not in _NOT_RECEIVED
            and canonical(each.id) not in accepted
        )
        for each in requests
    )


def shown_effects(
    requests: Sequence[IdentifiedRequest], snapshots: Sequence[Snapshot], rule: Rule
) -> list[tuple[Operation, bool]]:
    """Return the operations with an unknown outcome, and whether the last poll shows each effect.

    It omits those whose id is not known, or is also that of an acknowledged operation.
    """
    unknown = [
        each
        for each in requests
        if each.id is not None and not each.acknowledged
        if each.operation.outcome is Outcome.UNKNOWN and each.operation.invoked < rule.since
    ]
    final = {each.node: each.ids for each in snapshots if each.final}
    if not (unknown and final):
        return []
    rows, normalizer = [*ids for ids in final.values()], Normalizer()
    normalizer.learn([*(each.id for each in requests), *rows])
    present = set(map(normalizer.key, rows))
    acknowledged = {normalizer.key(each.id) for each in requests if each.acknowledged}
    return [
        (each.operation, (key in present) != rule.never)
        for each in unknown
        if (key := normalizer.key(each.id)) not in acknowledged
    ]


def _is_repeated(group: Sequence[IdentifiedRequest]) -> bool:
    attempts = [each.operation for each in group]
    refused = [o for o in attempts if o.outcome is Outcome.FAIL]
    unsent = sum(o.reply_class in _NOT_RECEIVED for o in refused)
    return len(refused) < len(attempts) and len(attempts) - unsent > 1


def _is_ambiguous(group: Sequence[IdentifiedRequest]) -> bool:
    return len(group) > 1 and any(each.operation.outcome is not Outcome.FAIL for each in group)


class _Checker:
    def __init__(
        self, requests: Sequence[IdentifiedRequest], snapshots: Sequence[Snapshot], rule: Rule
    ) -> None:
        self._rule = rule
        self._snapshots = snapshots
        self._normalizer = Normalizer()
        self._normalizer.learn(each.id for each in requests)
        for ids in {id(each.ids): each.ids for each in snapshots}.values():
            self._normalizer.learn(ids)
        self._groups: dict[Hashable, list[IdentifiedRequest]] = {}
        self._anonymous: list[IdentifiedRequest] = []
        for each in requests:
            if each.id is None:
                self._anonymous.append(each)
            else:
                self._groups.setdefault(self._normalizer.key(each.id), []).append(each)
        self._required = {
            key: count
            for key, group in self._groups.items()
            if (count := sum(each.acknowledged_by(rule.since) for each in group))
        }
        self._violations: dict[tuple[Kind, Hashable], Violation] = {}
        self._first_seen: dict[str, dict[Hashable, float]] = {}
        self._last_seen: dict[str, dict[Hashable, float]] = {}
        self._first_gone: dict[str, dict[Hashable, float]] = {}
        self._findings = Findings()

    def check(self) -> Findings:
        findings, rule = self._findings, self._rule
        ids: Sequence[Any] | None = None
        keys: list[Hashable] = []
        counts = Counter[Hashable]()
        latest: dict[str, Counter[Hashable]] = {}
        for snapshot in self._snapshots:
            # Snapshots share their list for as long as the query returns the same rows.
            if snapshot.ids is not ids:
                ids, keys = snapshot.ids, list(map(self._normalizer.key, snapshot.ids))
                counts = Counter(keys)
            latest[snapshot.node] = counts
            if rule.never:
                self._check_gone(snapshot, counts)
                continue
            self._check_other_rows(snapshot, keys, self._check_present(snapshot, counts))
            if snapshot.final and rule.at_least_once:
                self._check_missing(snapshot, counts)
        findings.violations = list(self._violations.values())
        findings.awaited = [
            *self._groups[key]
            for key in self._required
            if not all(self._is_right(key, each[key]) for each in latest.values())
        ]
        findings.unidentified = [each for each in self._anonymous if each.acknowledged]
        findings.required = sum(self._required.values())
        findings.required += sum(each.acknowledged_by(rule.since) for each in self._anonymous)
        findings.found = sum(
            count
            for key, count in self._required.items()
            if any(key in seen for seen in self._first_seen.values())
        )
        if rule.shared_ids:
            findings.repeated = sum(map(_is_repeated, self._groups.values()))
        else:
            findings.ambiguous = list(filter(_is_ambiguous, self._groups.values()))
        return findings

    def _check_present(self, snapshot: Snapshot, counts: Counter[Hashable]) -> set[Hashable]:
        """Find the duplicates and the refused operations. Return the ids of no operation."""
        first_seen = self._first_seen.setdefault(snapshot.node, {})
        last_seen = self._last_seen.setdefault(snapshot.node, {})
        self._findings.has_relapsed |= any(
            key in self._required for key in first_seen.keys() - counts.keys()
        )
        others = set()
        for key, count in counts.items():
            sent = [e for e in self._groups.get(key, ()) if e.operation.invoked <= snapshot.ended]
            if not sent:
                others.add(key)
                continue
            first_seen.setdefault(key, snapshot.ended)
            last_seen[key] = snapshot.ended
            # A row may be visible, and be removed again, before its operation is refused.
            possible = sum(not each.refused_by(snapshot.began) for each in sent)
            if not possible:
                self._report(key, Violation("refused but present", sent, snapshot, count))
            elif self._rule.at_most_once and count > (1 if self._rule.shared_ids else possible):
                self._report(key, Violation("duplicated", sent, snapshot, count))
        return others

    def _check_other_rows(
        self, snapshot: Snapshot, keys: Sequence[Hashable], others: set[Hashable]
    ) -> None:
        findings = self._findings
        if not others or findings.unexplained:
            return
        rows = [row for row, key in zip(snapshot.ids, keys, strict=True) if key in others]
        possible = sum(
            each.operation.invoked <= snapshot.ended and not each.refused_by(snapshot.began)
            for each in self._anonymous
        )
        repeated = self._rule.at_most_once and len(rows) > len(others)
        findings.unexplained = repeated or len(others) > possible
        findings.other_rows, findings.explainable = rows, possible

    def _check_missing(self, snapshot: Snapshot, counts: Counter[Hashable]) -> None:
        for key in self._required:
            group, count = self._groups[key], counts[key]
            if count < self._rows_needed(group):
                seen = self._last_seen[snapshot.node].get(key)
                self._report(key, Violation("missing", group, snapshot, count, seen))
                continue
            self._settled(group[0], self._first_seen[snapshot.node][key])

    def _check_gone(self, snapshot: Snapshot, counts: Counter[Hashable]) -> None:
        first_gone = self._first_gone.setdefault(snapshot.node, {})
        for key in self._required:
            group, count = self._groups[key], counts[key]
            if not count:
                first_gone.setdefault(key, snapshot.ended)
                if snapshot.final:
                    self._settled(group[0], first_gone[key])
                continue
            self._findings.has_relapsed |= key in first_gone
            # A key that is deleted several times may have been created again.
            if snapshot.final and (self._rule.shared_ids or not _is_ambiguous(group)):
                self._report(key, Violation("still present", group, snapshot, count))

    def _settled(self, request: IdentifiedRequest, time: float) -> None:
        """Record the time at which a snapshot was first right about an operation."""
        rule, findings = self._rule, self._findings
        findings.complete_at = max(time, findings.complete_at or time)
        if time > rule.since + rule.within + tolerance(rule.within):
            findings.late.append(request)

    def _is_right(self, key: Hashable, count: int) -> bool:
        if self._rule.never:
            return not count
        return not self._rule.at_least_once or count >= self._rows_needed(self._groups[key])

    def _rows_needed(self, group: Sequence[IdentifiedRequest]) -> int:
        """Return 1, unless the service has issued one id for different requests."""
        rule = self._rule
        if len(group) == 1 or rule.shared_ids or not rule.ids_from_results:
            return 1
        return len({canonical(e.operation.args) for e in group if e.acknowledged_by(rule.since)})

    def _report(self, key: Hashable, violation: Violation) -> None:
        self._violations.setdefault((violation.kind, key), violation)
