"""Traversal that follows the amounts of a scenario through its names, and reports each conflict.

It takes every branch, and visits a loop, a table and the uses of `steps` once for each different
value, so that the items of a row stay together.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import count

from planc import model as m
from planc.analysis.calls.request_targets import TO_EACH_NODE
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions.operator_type_rules import ARITHMETIC, COMPARISONS, SET_OPERATORS
from planc.analysis.expressions.type_compatibility import QUANTITIES, describe_type, unit_advice
from planc.analysis.preflight.value_kinds import item_name
from planc.analysis.units import unit_rules as rules
from planc.analysis.units.amounts import (
    FROM_SYSTEM,
    KEPT_LEVELS,
    LARGE_NUMBER,
    NOTHING,
    NUMBER,
    Amount,
    Amounts,
    in_order,
    joined,
    listed,
    record,
    response,
    single,
)
from planc.model.expressions import TypedExpression
from planc.source.span import Span
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD

Names = dict[str, Amounts]
_MAX_VISITS = 100_000
"""The visits to the parts of one scenario, which loops and `steps` can multiply."""
_VISITS_OF_A_PART = 20
"""The further visits that each part adds to that limit, so that length alone never reaches it."""
_EXACT_ROUNDS = 8
"""The rounds of a loop after which a list or a record that still grows is summarised."""
_REPEATING = (m.RepeatTimes, m.RepeatUntil, m.RepeatEvery, m.Run, m.Over, m.Pick)
"""The blocks in which a line can run after one below it."""


class _TooManyVisits(Exception):
    pass


def check_units(
    problems: DiagnosticSink,
    roots: Iterable[m.Item | None],
    declared: Callable[[str], m.Declaration | None],
    required: Mapping[m.Expression, str],
) -> None:
    """Check scenarios or declarations. `required` is `ExpressionChecks.required_types`."""
    traversal = _Traversal(declared, required)
    for root in filter(None, roots):
        try:
            traversal.check(root)
        except _TooManyVisits:
            message = "planc cannot check the units here, as the values combine in too many ways"
            help = "nest fewer loops and `steps`, or give the items of each list the same units"
            place = root.title.span if isinstance(root, m.Scenario) else root.span
            problems.report("limit-exceeded", place, message, help=help)
    for span, (conflict, place) in traversal.found.items():
        _report(problems, span, conflict, place)


def _report(problems: DiagnosticSink, span: Span, conflict: rules.Conflict, place: Span) -> None:
    """Report a conflict at `place`. If arguments have caused it, `span` is the use of the block."""
    where = "" if place == span else f" (at {place.path}:{place.line})"
    if any(each.is_summary for each in conflict):
        message = f"planc cannot check the units of a value with so many different parts{where}"
        help = "keep numbers and each kind of quantity in separate lists or records"
        problems.report("limit-exceeded", span, message, help=help)
        return
    bare, other = sorted(conflict, key=lambda each: each.unit not in (NUMBER, LARGE_NUMBER))
    if bare.unit not in (NUMBER, LARGE_NUMBER):
        message = f"{describe_type(bare.unit)} cannot stand for {describe_type(other.unit)}{where}"
        problems.report("not-comparable", span, message, help="give both the same kind of unit")
        return
    help, origin = unit_advice(other.unit), bare.origin
    if origin is not None and (origin.path, origin.line) != (span.path, span.line):
        help = f"the number comes from {origin.path}:{origin.line}; {help}"
    message = f"a number that has no unit stands for {describe_type(other.unit)}{where}"
    problems.report("missing-unit", span, message, help=help)


class _Traversal:
    def __init__(
        self, declared: Callable[[str], m.Declaration | None], required: Mapping[m.Expression, str]
    ) -> None:
        self._declared = declared
        self._required = required
        self.found: dict[Span, tuple[rules.Conflict, Span]] = {}
        """The first conflict at each span, and the place where its amounts meet."""
        self._conflicts = self._visits = 0
        self._visited: set[int] = set()
        self._clean_uses: dict[Hashable, Amounts] = {}
        """The result of each use of `steps` or of an operation that had no conflict."""
        self._use: Span | None = None
        """The outermost use of `steps` or of an operation that is being visited."""
        self._client: m.Client | None = None
        self._invariants: dict[m.Part, Names] = {}
        self._of_lets: dict[str, Amounts] = {}

    def check(self, root: m.Part) -> None:
        """Raises _TooManyVisits."""
        self._visits, self._visited = 0, set()
        self._use, self._client, self._invariants = None, None, {}
        self.visit(root, {})

    def _count(self, part: object) -> None:
        self._visits += 1
        self._visited.add(id(part))
        if self._visits > _MAX_VISITS + _VISITS_OF_A_PART * len(self._visited):
            raise _TooManyVisits

    def _note(self, place: Span, conflicts: Iterator[rules.Conflict]) -> None:
        if conflict := next(conflicts, None):
            self._conflicts += 1
            self.found.setdefault(self._use or place, (conflict, place))

    # --- statements and declarations ------------------------------------------------------------

    def visit(self, part: object, names: Names) -> None:
        """Visit any part of the model. A `let` or a `set` in it changes `names`."""
        if isinstance(part, m.Statement):
            self._count(part)
        match part:
            case TypedExpression():
                self.of(part, names)  # type: ignore[arg-type]
            case tuple() if any(name for each in part for name in _defined_by(each)):
                self._block(part, names, {})
            case tuple() if type(part) is tuple:
                for each in part:
                    self.visit(each, names)
            case m.Bind(name=name, value=value, call=call):
                self.visit(part.poll, names)
                names[name] = self.of(value, names) if value else self._result(call, names)
                for invariant, seen in self._invariants.items() if part.is_update else ():
                    seen[name] = names[name]
                    self._children(invariant, seen)
            case m.ClientCall() | m.FlowCall():
                self._result(part, names)
            case m.CallOutcome(call=call):
                result = self._result(call, names)
                fields = {name: result.member(name) for name in (LATENCY_FIELD, VALUE_FIELD)}
                if part.result_name is not None:
                    fields[part.result_name] = result
                self.visit(part.has, {**names, **fields})
                self.visit(part.interval, names)
            case m.FaultUse():
                self._use_of_steps(part, names)
            case m.Part():
                self._compound(part, names)

    def _compound(self, part: m.Part, names: Names) -> None:
        match part:
            case m.Scenario():
                self._scenario(part)
            case m.Together(body=body):
                for each in body:
                    self.visit(each, names)
            case m.When(condition=condition, body=body, otherwise=otherwise):
                self.of(condition, names)
                other = dict(names)
                self._block(body, names, {})
                self._block(otherwise, other, {})
                _join(names, other)
            case m.For(name=name, values=values, body=body):
                self.visit(part.generated, names)
                found = self.of(values, names)
                for item in (FROM_SYSTEM if part.generated else found).distinct_items():
                    self._repeat(partial(self._block, body, own={name: item}), names)
            case m.Run() | m.Over():
                with self.own_invariants(self._invariants):
                    self._repeat(partial(self._children, part), names)
            case _ if isinstance(part, _REPEATING):
                self._repeat(partial(self._children, part), names)
            case m.Always() | m.Never() | m.Abort():
                self._invariants[part] = dict(names)
                self._children(part, names)
            case m.Operation():
                self._returned(part, ())
            case m.Client():
                outer, self._client = self._client, part
                self._children(part, names)
                self._client = outer
            case _:
                self._children(part, names)

    def _children(self, part: m.Part, names: Names) -> None:
        for child in part.__dict__.values():
            if child and (type(child) is tuple or isinstance(child, m.Part)):
                self.visit(child, names)

    def _block(self, body: Sequence[object], names: Names, own: Names) -> None:
        """Visit a block, whose own names end with it."""
        inner, kept = {**names, **own}, {name: names[name] for name in own if name in names}
        for each in body:
            for name in _defined_by(each):
                if name in names:
                    kept.setdefault(name, inner[name])
            self.visit(each, inner)
        names.update({name: kept.get(name, inner[name]) for name in names})

    def _repeat(self, one_round: Callable[[Names], None], names: Names) -> None:
        """Visit something that runs any number of times, until no variable gets a further unit."""
        for rounds in count(1):
            before, after = dict(names), dict(names)
            one_round(after)
            _join(names, after)
            if rounds >= _EXACT_ROUNDS:
                # There are only so many summaries, so this ends.
                levels = KEPT_LEVELS if rounds < 2 * _EXACT_ROUNDS else 0
                names |= {n: e.summarised(levels) for n, e in names.items() if e != before[n]}
            if names == before:
                return

    @contextmanager
    def own_invariants(self, outer: Mapping[m.Part, Names] | None = None) -> Iterator[None]:
        """Forget the invariants of a block at its end. Until then, they see each later `set`."""
        before, self._invariants = self._invariants, dict(outer or {})
        yield
        self._invariants = before

    def _scenario(self, scenario: m.Scenario) -> None:
        cases: list[Names] = [{}]
        for loop in scenario.loops:
            cases = [
                {**names, loop.name: item}
                for names in cases
                for item in self.of(loop.values, names).distinct_items()
            ]
        if (table := scenario.cases) is not None:
            cases = [
                {**names, **dict(zip(table.columns, cells, strict=False))}
                for names in cases
                for cells in dict.fromkeys(self._each(row, names) for row in table.rows)
            ]
        for names in cases:
            with self.own_invariants():
                self._children(scenario.changed(cases=None), names)

    def _inside(self, use: Span, key: Hashable, visit: Callable[[], Amounts | None]) -> Amounts:
        """Visit what a line uses, unless an earlier line has given it the same arguments."""
        if key in self._clean_uses:
            return self._clean_uses[key]
        outer, self._use, conflicts = self._use, self._use or use, self._conflicts
        with self.own_invariants():
            found = visit() or NOTHING
        self._use = outer
        if conflicts == self._conflicts:
            self._clean_uses[key] = found
        return found

    def _use_of_steps(self, use: m.FaultUse, names: Names) -> None:
        arguments = self._each(use.arguments, names)
        # The block has been checked with arguments of which nothing is known.
        if set(arguments) - {NOTHING}:
            parameters = dict(zip(use.parameters, arguments, strict=False))
            visit = partial(self.visit, self._declared(use.key), parameters)
            self._inside(use.span, (use.key, arguments), visit)

    # --- calls ----------------------------------------------------------------------------------

    def _result(self, call: m.Call | None, names: Names) -> Amounts:
        """Return what `let` names after a call."""
        if call is None:
            return NOTHING
        self._children(call, names)
        if isinstance(call, m.PythonCall):
            return FROM_SYSTEM
        value, may_be_list = FROM_SYSTEM, True
        if isinstance(call, m.ClientCall | m.FlowCall):
            value = self._of_operation(call, names)
            on = call.on if isinstance(call, m.ClientCall) else None
            may_be_list = isinstance(on, m.Apply) and on.function in (*TO_EACH_NODE, "leaving_out")
        own_field = dict(value.fields).get(VALUE_FIELD, value)
        latency = single("duration", call.span)
        one = response(value, {LATENCY_FIELD: latency, VALUE_FIELD: own_field})
        if not may_be_list:
            return one
        several = listed((one,))
        return joined((one, response(several, {n: listed((e,)) for n, e in one.beside})))

    def _of_operation(self, call: m.ClientCall | m.FlowCall, names: Names) -> Amounts:
        outer = self._client
        client = self._declared(call.client.key) if isinstance(call, m.ClientCall) else outer
        operation = client.operation(call.operation) if isinstance(client, m.Client) else None
        if not isinstance(client, m.Client) or operation is None:
            return FROM_SYSTEM
        arguments = self._each(call.arguments, names)
        self._client = client
        key = client.key, operation.name, arguments
        found = self._inside(call.span, key, partial(self._returned, operation, arguments))
        self._client = outer
        return found

    def _returned(self, operation: m.Operation, arguments: Sequence[Amounts]) -> Amounts:
        names = dict.fromkeys(operation.parameters, NOTHING)
        names |= zip(operation.parameters, arguments, strict=False)
        if isinstance(operation.action, m.Flow):
            # The other clauses can read the variables of the flow.
            for each in operation.action.steps:
                self.visit(each, names)
            operation = operation.changed(action=None)
        self._children(operation, names)
        return self.of(operation.returns, names) if operation.returns else FROM_SYSTEM

    # --- expressions ----------------------------------------------------------------------------

    def _each(self, values: Iterable[m.Expression], names: Names) -> tuple[Amounts, ...]:
        return tuple(self.of(each, names) for each in values)

    def of(self, value: m.Expression, names: Names) -> Amounts:
        """Return the amounts of an expression, and note the conflicts inside it."""
        self._count(value)
        found = self._inferred(value, names)
        if unit := self._required.get(value):
            wanted = Amounts((Amount(unit),))
            self._note(value.span, rules.conflicts(Amounts(tuple(found.leaves())), wanted))
        return found

    def _inferred(self, value: m.Expression, names: Names) -> Amounts:
        match value:
            case m.Constant():
                return rules.of_constant(value)
            case m.Reference(is_http_status=True) | m.Member(is_http_status=True):
                return single(NUMBER, value.span)
            case m.Reference():
                return self._of_name(value, names)
            case m.Member(value=m.Reference(type="mock"), field="requests"):
                return rules.requests(value.span)
            case m.Member(value=owner, field=name):
                found = self.of(owner, names)
                return FROM_SYSTEM if (found, name) == (NOTHING, "status") else found.member(name)
            case m.Element(value=owner, index=key):
                self.of(key, names)
                return rules.element(self.of(owner, names), key)
            case m.Unpacked(value=whole, position=position):
                return self.of(whole, names).item(position)
            case m.Operator():
                return self._of_operator(value, self._each(value.operands, names))
            case m.Apply(function=function, arguments=given):
                arguments = self._each(given, names)
                for each in arguments[1:] if function in ("min", "max", "sum") else ():
                    self._note(value.span, rules.conflicts(arguments[0], each))
                return rules.of_function(value, arguments)
            case m.ListOf(items=items):
                return in_order(self._each(items, names))
            case m.RecordOf(fields=fields):
                self._each(value.computed_names(), names)
                known = ((key if isinstance(key, str) else None, each) for key, each in fields)
                return record((key, self.of(each, names)) for key, each in known)
            case m.Interval(low=low, high=high) | m.Spread(center=low, spread=high):
                ends = self._each((low, high), names)
                self._note(value.span, rules.conflicts(*ends))
                return listed((joined(ends),))
            case m.Conditional(condition=condition, then=then, otherwise=otherwise):
                return joined(self._each((condition, then, otherwise), names)[1:])
            case m.Comprehension():
                rounds = list(self._rounds(value, value.loops, names))
                return record((None, e) for e in rounds) if value.field_name else listed(rounds)
        self._children(value, names)
        if value.type in (*QUANTITIES, NUMBER):
            return single(value.type, value.span)
        return FROM_SYSTEM if isinstance(value, m.PythonValue) else NOTHING

    def _of_name(self, name: m.Reference, names: Names) -> Amounts:
        if not name.key:
            unknown = FROM_SYSTEM if name.means == "word" else NOTHING
            return names.get(item_name(name.name) if name.means == "item" else name.name, unknown)
        if name.means == "let" and name.key not in self._of_lets:
            let = self._declared(name.key)
            self._of_lets[name.key] = self.of(let.value, {}) if isinstance(let, m.Let) else NOTHING
        return self._of_lets.get(name.key, NOTHING)

    def _of_operator(self, operator: m.Operator, operands: tuple[Amounts, ...]) -> Amounts:
        op, span = operator.op, operator.span
        if op in ("negate", "or_none", "or_else", *SET_OPERATORS):
            return joined(operands)
        if op in ARITHMETIC:
            left, right = operands
            if op in ("+", "-"):
                self._note(span, rules.conflicts(Amounts(left.own), Amounts(right.own)))
            return rules.of_arithmetic(op, left, right, span)
        if op == "chain":
            for at, symbol in enumerate(operator.operands[1::2]):
                assert isinstance(symbol, m.Constant)
                sides = operands[2 * at], operands[2 * at + 2]
                self._compare(str(symbol.value).removeprefix("not "), span, *sides)
        elif len(operands) == 2:
            self._compare(op, span, *operands)
        if op == "in" and isinstance(operator.operands[1], m.ListOf):
            # Each item that is written out is meant to be a possible value.
            for item in operands[1].items:
                self._compare("==", span, operands[0], item)
        return NOTHING

    def _compare(self, op: str, span: Span, left: Amounts, right: Amounts) -> None:
        if op in COMPARISONS:
            self._note(span, rules.conflicts(left, right))
        elif op == "in":
            self._note(span, rules.conflicts_in_search(left, right))
        elif op == "contains":
            self._note(span, rules.conflicts_in_search(right, left))

    def _rounds(
        self, whole: m.Comprehension, loops: Sequence[m.ItemLoop], names: Names
    ) -> Iterator[Amounts]:
        if not loops:
            self.visit(whole.field_name, names)
            yield self.of(whole.item, names)
            return
        for item in self.of(loops[0].values, names).distinct_items():
            inner = {**names, item_name(loops[0].name): item}
            self._each(loops[0].conditions, inner)
            yield from self._rounds(whole, loops[1:], inner)


def _join(names: Names, other: Names) -> None:
    for name, value in names.items():
        if other[name] is not value:
            names[name] = joined((value, other[name]))


def _defined_by(statement: object) -> Iterator[str]:
    match statement:
        case m.Bind(name=name, is_update=False):
            yield name
        case m.Together(body=body):
            for each in body:
                yield from _defined_by(each)
