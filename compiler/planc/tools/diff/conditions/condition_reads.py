"""What a line demands and waits for by reading values, apart from the truth of its condition.

A condition fails if a field that it reads is missing or has another type. A stricter condition that
reads less can therefore accept a response that failed before. One that reads more may wait longer.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from planc import model as m
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form, contains
from planc.tools.diff.normalization.side_effects import (
    awaited_parts,
    declares_status,
    may_be_status,
    own_expressions,
)
from planc_vocabulary.scenario_facts import LATENCY_FIELD

_ORDERINGS = ("<", "<=", ">", ">=")
_EQUALITIES = ("==", "!=", "in")
_TYPE_OF_OPERANDS = {
    **dict.fromkeys(("+", "-", "*", "/", "//", "%", "**", "negate"), "number"),
    **dict.fromkeys(("starts with", "ends with"), "text"),
}
_OF_EVERY_REQUEST = ("operation", "outcome", "node", "at", LATENCY_FIELD, "method", "path")
_OF_EVERY_RESPONSE = (LATENCY_FIELD, "text")
_REPORTED_BY_NODE = ("status", "role", "exit")


@dataclass(frozen=True)
class Read:
    """The use of a value that the system chooses."""

    part: m.Expression
    form: Form
    type: str | None
    """The type that it must have, or None if it must only exist."""
    guards: frozenset[Form]
    """The values that decide whether it is read."""

    def is_kept_by(self, other: Read) -> bool:
        if self.type is None:
            return contains(other.form, self.form) and other.guards <= self.guards
        return (other.form, other.type) == (self.form, self.type) and other.guards <= self.guards


def reads_of(canon: Canonicalizer, line: m.Statement, env: Env) -> list[Read]:
    """Return the reads of a statement, without those of its blocks."""
    is_check = isinstance(line, m.Expect | m.Eventually | m.Stays | m.Always | m.WaitUntil)
    holds = True if is_check else False if isinstance(line, m.Never) else None
    return [*_Reader(canon, env).reads(each, holds, None) for each in own_expressions(line)]


def lost_read(old: list[Read], new: list[Read]) -> Read | None:
    return next((e for e in old if not any(map(e.is_kept_by, new))), None)


def awaited_by(canon: Canonicalizer, line: m.Statement, env: Env) -> set[Form]:
    """Return the nodes for whose start a line may wait, and the values that it must fetch."""
    values = tuple(own_expressions(line))
    if isinstance(line, m.Always | m.Never):
        return set()
    untyped = filter(may_be_status, m.walk(values)) if declares_status(canon.side) else ()
    statuses = {canon.of(each, env) for each in untyped}
    if not (awaited := list(awaited_parts(values))):
        return statuses
    names = (e for e in m.walk(values) if isinstance(e, m.Reference | m.NodeReference))
    clusters = {id(e.cluster) for e in m.walk(values) if isinstance(e, m.NodeReference)}
    nodes = {canon.of(e, env) for e in names if _may_name_nodes(e) and id(e) not in clusters}
    return statuses | nodes | {canon.of(e, env) for e in awaited if isinstance(e, m.PythonValue)}


def _may_name_nodes(name: m.Reference | m.NodeReference) -> bool:
    means = getattr(name, "means", "")
    return means == "parameter" or (name.type in ("nodes", "cluster") and means != "item")


@dataclass(frozen=True)
class _Reader:
    canon: Canonicalizer
    env: Env
    lists: Mapping[str, m.Expression] = field(default_factory=dict)
    """The unfiltered list of each name of a comprehension."""
    guards: frozenset[Form] = frozenset()

    def reads(self, part: m.Part, holds: bool | None, wanted: str | None) -> Iterator[Read]:
        """`holds` is the truth that a passing line needs of this part, if there is only one."""
        match part:
            case m.Operator(op="not", operands=(inner,)):
                yield from self.reads(inner, None if holds is None else not holds, "bool")
            case m.Operator(op="and" | "or"):
                yield from self._of_junction(part, holds)
            case m.Operator(op=op, operands=(left, right)) if op in (*_ORDERINGS, *_EQUALITIES):
                for one, other in ((left, right), (right, left)):
                    # The status of a request may be `none`, which only an ordering rejects.
                    if op in _ORDERINGS or not self._is_status_of_request(one):
                        yield from self.reads(one, None, _type_beside(other))
            case m.Apply(function="all" | "any", arguments=(inner,)):
                is_total = holds is (part.function == "all")
                yield from self.reads(inner, holds if is_total else None, None)
            case m.Comprehension():
                yield from self._of_comprehension(part, holds)
            case m.Member() | m.Element() | m.Reference() if self._may_fail(part):
                yield Read(part, self._form(part), wanted, self.guards)
            case _:
                needed = _TYPE_OF_OPERANDS.get(part.op) if isinstance(part, m.Operator) else None
                for each in own_expressions(part):
                    yield from self.reads(each, None, needed)

    def _of_junction(self, junction: m.Operator, holds: bool | None) -> Iterator[Read]:
        """Unless a pass needs all operands, each is read only if those before it leave it open."""
        is_total, reader = holds is (junction.op == "and"), self
        for each in junction.operands:
            yield from reader.reads(each, holds if is_total else None, "bool")
            reader = reader if is_total else reader._guarded_by(each)

    def _of_comprehension(self, items: m.Comprehension, holds: bool | None) -> Iterator[Read]:
        reader = self
        for loop in items.loops:
            yield from reader.reads(loop.values, None, None)
            whole = _unfiltered(loop.values)
            form = ("nodes",) if whole.type in ("nodes", "cluster") else reader._form(whole)
            env = {**reader.env, loop.name: ("item of", form)}
            reader = replace(reader, env=env, lists={**reader.lists, loop.name: whole})
            for each in loop.conditions:
                yield from reader.reads(each, None, "bool")
                reader = reader._guarded_by(each)
        for each in filter(None, (items.field_name, items.item)):
            yield from reader.reads(each, holds, None)

    def _form(self, part: m.Part) -> Form:
        return self.canon.of(part, self.env)

    def _guarded_by(self, condition: m.Expression) -> _Reader:
        subjects = (e for e in m.walk(condition) if isinstance(e, m.Member | m.Reference))
        forms = (self._form(e) for e in subjects if not getattr(e, "known", False))
        return replace(self, guards=self.guards.union(forms))

    def _may_fail(self, part: m.Member | m.Element | m.Reference) -> bool:
        """Return whether the system decides if a value exists, or which type it has."""
        match part:
            case m.Reference():
                is_of_plan = part.key or part.means == "column" or part.is_http_status
                return part.type == "any" and not (is_of_plan or self._is_request(part))
            case m.Member(value=owner) if self._is_request(owner):
                return part.field not in _OF_EVERY_REQUEST
            case m.Member(value=owner) if owner.type in ("nodes", "cluster", "mock"):
                return part.field in _REPORTED_BY_NODE
            case m.Member(value=m.Reference(means="variable")):
                return not (part.is_http_status or part.field in _OF_EVERY_RESPONSE)
        return True

    def _is_status_of_request(self, part: m.Part) -> bool:
        is_status = isinstance(part, m.Member) and part.field in ("code", "status")
        return is_status and self._is_request(getattr(part, "value", None))

    def _is_request(self, part: m.Part | None) -> bool:
        """Return whether a value is one or all of the requests that planc itself has recorded."""
        match part:
            case m.Reference(key=""):
                return part.name in self.lists and _are_requests(self.lists[part.name])
        return _are_requests(part)


def _are_requests(part: m.Part | None) -> bool:
    match part:
        case m.Member(field="requests"):
            return part.value.type == "mock"
    return isinstance(part, m.Apply) and part.function == "requests_of"


def _unfiltered(values: m.Expression) -> m.Expression:
    match values:
        case m.Comprehension(loops=(loop,), item=m.Reference(name=name)) if name == loop.name:
            return _unfiltered(loop.values)
    return values


def _type_beside(other: m.Expression) -> str | None:
    """Return the type that a comparison with an expression demands."""
    match other:
        case m.ListOf(items=(first, *_)) | m.Interval(low=first) | m.Spread(center=first):
            return _type_beside(first)
    return None if other.type in ("any", "none") else other.type
