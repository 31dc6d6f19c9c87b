"""Traversal that applies the rules for conditions to a scenario or a declaration."""

from collections import ChainMap
from collections.abc import Callable, Iterator, MutableMapping
from dataclasses import replace
from functools import partial

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.preflight import condition_rules as rules
from planc.analysis.preflight.condition_rules import Problem
from planc.analysis.preflight.value_kinds import RESPONSE_FIELDS, Kind, KindInference, common_kind

_Names = MutableMapping[str, Kind]
_TYPE_ERRORS = ("not-comparable", "not-a-condition")
_MAX_USES = 1000
"""The number of argument lists with which `steps` are checked, which nested ones multiply."""


class ConditionChecks:
    def __init__(
        self, problems: DiagnosticSink, declared: Callable[[str], m.Declaration | None]
    ) -> None:
        self._problems = problems
        self.declared = declared
        self.kinds = KindInference(declared)
        self._of_steps: dict[tuple[str, tuple[Kind, ...]], list[Problem]] = {}

    def check(self, root: m.Scenario | m.Declaration) -> None:
        for each in dict.fromkeys(_Traversal(self, root).visit(root, {})):
            self._problems.report(
                each.name, each.span, each.message, help=each.help, severity=each.severity
            )

    def of_use(self, use: m.FaultUse, arguments: tuple[Kind, ...]) -> Iterator[Problem]:
        """Yield the problems that some arguments cause in `steps`.

        Type errors are left to the run, because a `when` may keep an argument from that line.
        """
        if len(self._of_steps) > _MAX_USES or set(arguments) <= {Kind.UNKNOWN}:
            return
        own = self._with_arguments(use, ())
        caused = (each for each in self._with_arguments(use, arguments) if each not in own)
        reported = {each.name: each for each in caused if each.name not in _TYPE_ERRORS}
        for each in reported.values():
            message = f"{each.message} (at {each.span.path}:{each.span.line})"
            yield replace(each, span=use.span, message=message)

    def _with_arguments(self, use: m.FaultUse, arguments: tuple[Kind, ...]) -> list[Problem]:
        if (use.key, arguments) not in self._of_steps:
            steps = self.declared(use.key)
            names = dict(zip(use.parameters, arguments, strict=False))
            self._of_steps[use.key, arguments] = list(_Traversal(self, steps).visit(steps, names))
        return self._of_steps[use.key, arguments]


class _Traversal:
    def __init__(self, checks: ConditionChecks, root: m.Part | None) -> None:
        self._checks = checks
        self._kinds = checks.kinds
        self._root = root

    def visit(self, part: object, names: _Names) -> Iterator[Problem]:
        if type(part) is tuple:
            block = ChainMap({}, names)
            for each in part:
                yield from self.visit(each, block)
        elif isinstance(part, m.Part) and not isinstance(part, m.Constant | m.Reference):
            if isinstance(part, m.Apply) and part.item_condition:
                return  # Its lists stand for their items, whose kinds are not known.
            yield from self._problems_of(part, names)
            for field, child in part.__dict__.items():
                if child and (type(child) is tuple or isinstance(child, m.Part)):
                    yield from self.visit(child, self._inside(part, field, names))
            self._define(part, names)

    def _problems_of(self, part: m.Part, names: _Names) -> Iterator[Problem]:
        kind_of = partial(self._kinds.of, names=names)
        match part:
            case m.Operator():
                yield from rules.comparison_problems(part, kind_of)
            case m.Template():
                yield from rules.template_problems(part, kind_of)
            case m.ExpectMeasure(value=limit) if limit is not None:
                yield from rules.unlike_kinds(limit.span, Kind.NUMBER, kind_of(limit))
            case m.FaultUse():
                yield from self._checks.of_use(part, tuple(map(kind_of, part.arguments)))
            case m.ExpectCondition() | m.When():
                yield from self._claim(part.condition, names)
            case m.Eventually() | m.WaitUntil() | m.Always() | m.Never() | m.Stays():
                yield from self._claim(part.condition, names, isinstance(part, m.Never))
                yield from rules.unchanging_condition(part.condition, kind_of)
            case m.Run(until=condition) | m.RepeatUntil(condition=condition) if (
                condition is not None
            ):
                yield from self._claim(condition, names)
                yield from rules.unchanging_condition(condition, kind_of)

    def _claim(
        self, condition: m.Condition, names: _Names, is_negated: bool = False
    ) -> Iterator[Problem]:
        match condition:
            case m.CallOutcome(has=has):
                if has is not None:
                    yield from self._claim(has, self._inside(condition, "has", names), is_negated)
            case m.Operator(op="not" | "and" | "or" as op, operands=operands):
                for each in operands:
                    yield from self._claim(each, names, is_negated != (op == "not"))
            case _:
                kind = self._kinds.of(condition, names)
                yield from rules.truth_problems(condition, kind, is_negated=is_negated)

    def _inside(self, part: m.Part, field: str, names: _Names) -> _Names:
        """Return the names that one field of a part can read."""
        kinds, added = self._kinds, {}
        match part, field:
            case m.Scenario(loops=loops, cases=cases), "body":
                added = {loop.name: kinds.of_items(loop.values, names) for loop in loops}
                if cases is not None:
                    for name, *cells in zip(cases.columns, *cases.rows, strict=False):
                        added[name] = common_kind(kinds.of(cell, names) for cell in cells)
            case m.For(name=name, values=values, generated=generated), "body":
                added = {name: Kind.UNKNOWN if generated else kinds.of_items(values, names)}
            case m.Comprehension(), _:
                added = dict(kinds.in_rounds(part, names))
            case m.CallOutcome(call=call, has=has), "has":
                fields = {**RESPONSE_FIELDS, "value": self._of_result(call)}
                added = {word: fields.get(word, Kind.UNKNOWN) for word in _words(has)}
                if part.result_name is not None:
                    added[part.result_name] = fields["value"] if part.is_poll else Kind.RESPONSE
            case m.ExpectAppears() | m.ExpectAgrees(), _:
                added = dict.fromkeys(_words(part), Kind.UNKNOWN)
            case m.Operation(parameters=parameters, action=action), _:
                is_flow_result = isinstance(action, m.Flow) and field != "action"
                added = {} if is_flow_result else dict(RESPONSE_FIELDS)
                added |= dict.fromkeys(parameters, Kind.UNKNOWN)
            case m.Ready() | m.Status() | m.Client(), _:
                added = {} if field == "operations" else dict(RESPONSE_FIELDS)
            case m.Role(), _:
                added = {"status": Kind.STATUS_VALUE}
        return ChainMap(added, names) if added else names

    def _define(self, part: m.Part, names: _Names) -> None:
        """Add the names that a statement defines for the lines after it."""
        match part:
            case m.Bind(name=name) if part.is_mutable or part.is_update:
                names[name] = Kind.UNKNOWN
            case m.Bind(name=name, value=value, call=call):
                if value is not None:
                    names[name] = self._kinds.of(value, names)
                elif isinstance(call, m.FlowCall):
                    names[name] = self._of_result(call)
                else:
                    names[name] = self._kinds.of_result(call, names)
            case m.Together(body=body):
                for each in body:
                    self._define(each, names)

    def _of_result(self, call: m.Call | None) -> Kind:
        if not isinstance(call, m.FlowCall):
            return self._kinds.of_one_result(call)
        assert isinstance(self._root, m.Client)
        return self._kinds.of_operation(self._root.operation(call.operation))


def _words(part: object) -> set[str]:
    return {e.name for e in m.walk(part) if isinstance(e, m.Reference) and e.means == "word"}
