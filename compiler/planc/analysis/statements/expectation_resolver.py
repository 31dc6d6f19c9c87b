"""Semantic analysis of `expect` statements, the assertions on histories, metrics, logs and
conditions.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.expressions.constant_folding import number_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.node_types import is_list_of_observations
from planc.analysis.expressions.operator_type_rules import check_pattern
from planc.analysis.expressions.type_compatibility import COMPUTABLE, describe_type, fits, unit_help
from planc.analysis.names.scope import Scope
from planc.analysis.statements.cross_service_resolver import CrossServiceResolver
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.vocabulary import HISTORY_PROPERTIES, MEASURES
from planc_vocabulary.windowed_properties import WINDOWED_PROPERTIES
lazy from planc.analysis.calls.call_outcome_resolver import resolve_condition
lazy from planc.analysis.expressions.measure_resolver import window
lazy from planc.analysis.workloads.generator_source_resolver import resolve_schema


class ExpectationResolver:
    def __init__(self, resolver: ExpressionResolver) -> None:
        self.resolver = resolver
        self.problems = resolver.problems

    def expectation(self, node: n.Expectation, scope: Scope) -> m.Expectation:
        match node:
            case n.ExpectCondition():
                return m.ExpectCondition(
                    span=node.span,
                    condition=resolve_condition(
                        CallResolver(self.resolver), node.condition, scope, "an expectation"
                    ),
                    window=self.window(node.window, scope) if node.window else None,
                )
            case n.ExpectHistory():
                return self.history(node, scope)
            case n.ExpectMeasure():
                return self.measure(node, scope)
            case n.ExpectTransitions():
                return m.ExpectTransitions(span=node.span)
            case n.ExpectSchema(value=value, schema=schema):
                return m.ExpectSchema(
                    span=node.span,
                    value=self.resolver.analyse(value, scope),
                    json_schema=resolve_schema(self.resolver, schema, scope),
                )
            case n.ExpectLevelsOff():
                return self.levels_off(node, scope)
            case n.ExpectNoLogLine():
                return self.log(node, scope)
            case n.ExpectReached():
                return self.reached(node, scope)
            case n.ExpectAppears():
                return CrossServiceResolver(self.resolver).appears(node, scope)
            case n.ExpectAgrees():
                return CrossServiceResolver(self.resolver).agrees(node, scope)
            case n.ExpectPython(call=call):
                resolved = CallResolver(self.resolver).python(call, scope)
                return m.ExpectPython(span=node.span, call=resolved)

    def history(self, node: n.ExpectHistory, scope: Scope) -> m.ExpectHistory:
        workload = (
            self.resolver.names.declared(node.workload, scope, "workload")
            if node.workload
            else None
        )
        custom_model = (
            CallResolver(self.resolver).python(node.python, scope).reference
            if node.python
            else None
        )
        if node.window and node.property in HISTORY_PROPERTIES.keys() - WINDOWED_PROPERTIES:
            self.problems.report(
                "needs-whole-history",
                node.window.span,
                f"`{node.property}` cannot be checked over a part of the run",
                help="remove the window, or move that part into its own scenario",
            )
        return m.ExpectHistory(
            span=node.span,
            property=node.property,
            negated=node.negated,
            model=custom_model or node.model,
            workload=workload,
            window=self.window(node.window, scope) if node.window else None,
        )

    def levels_off(self, node: n.ExpectLevelsOff, scope: Scope) -> m.ExpectLevelsOff:
        value = self.resolver.analyse(node.value, scope)
        if value.type not in {*COMPUTABLE, "any"} and not is_list_of_observations(value):
            self.problems.report(
                "not-comparable",
                node.value.span,
                f"only a number can level off, but this is {describe_type(value.type)}",
                help="write a number that the nodes report, such as `open_files(n1)`",
            )
        return m.ExpectLevelsOff(span=node.span, value=value)

    def log(self, node: n.ExpectNoLogLine, scope: Scope) -> m.ExpectNoLogLine:
        pattern = self.resolver.text(node.pattern, scope, f"the operand of `{node.search}`")
        if node.search == "matches":
            check_pattern(self.resolver, pattern, node.pattern)
        target = node.target
        return m.ExpectNoLogLine(
            span=node.span,
            pattern=pattern,
            target=self.resolver.typed(target, scope, "nodes", "the source of the log")
            if target
            else None,
            search=node.search,
            ignoring_case=node.ignoring_case,
            window=self.window(node.window, scope) if node.window else None,
            excepted=tuple(self.window(each, scope) for each in node.excepted),
        )

    def reached(self, node: n.ExpectReached, scope: Scope) -> m.ExpectReached:
        target = node.target
        return m.ExpectReached(
            span=node.span,
            name=self.resolver.text(node.name, scope, "the name of a state"),
            target=self.resolver.typed(target, scope, "nodes", "the target of `reached`")
            if target
            else None,
            window=self.window(node.window, scope) if node.window else None,
        )

    def window(self, node: n.Window, scope: Scope) -> m.Window:
        return window(self.resolver, node, scope)

    # --- measures ---------------------------------------------------------------------------------

    def measure(self, node: n.ExpectMeasure, scope: Scope) -> m.Expectation:
        written = node.measure
        if isinstance(written, n.Measure):
            written = with_fields(written, window=node.window)
        subject = self.resolver.analyse(written, scope)
        amount = None
        if node.amount is not None:
            amount = self.resolver.amount(node.amount, scope, "percent", "the tolerance")
        if not isinstance(subject, m.Measure):
            condition = self.near(subject, node, amount, scope)
            part = self.window(node.window, scope) if node.window else None
            return m.ExpectCondition(span=node.span, condition=condition, window=part)
        value = self.limit(node.value, subject, scope) if node.value is not None else None
        return m.ExpectMeasure(
            span=node.span, measure=subject, form=node.form, value=value, amount=amount
        )

    def near(
        self, subject: m.Expression, node: n.ExpectMeasure, share: m.Expression | None, scope: Scope
    ) -> m.Expression:
        """Resolve `x within 5% of y` as `x in y +/- 5% * abs(y)`."""
        span = node.span
        if node.value is None or share is None:
            message = "only a single measure has a baseline"
            help = "take the usual value with `let`, and compare with that"
            self.problems.report("not-comparable", node.measure.span, message, help=help)
            return self.resolver.placeholder(span)
        center = self.resolver.analyse(node.value, scope)
        if subject.type not in {*COMPUTABLE, "any"}:
            self.resolver.mismatch(node.measure, subject.type, "number", "what has a tolerance")
        elif not fits(center.type, subject.type):
            self.resolver.mismatch(node.value, center.type, subject.type, "the value after `of`")
        size = m.Apply(span=span, type=center.type, function="abs", arguments=(center,))
        spread = m.Operator(span=span, type=center.type, op="*", operands=(share, size))
        around = m.Spread(span=span, type=center.type, center=center, spread=spread)
        return m.Operator(span=span, type="bool", op="in", operands=(subject, around))

    def limit(self, node: n.Expr, measure: m.Measure, scope: Scope) -> m.Expression:
        """Resolve the bound of a measure, which must have the measure's type."""
        found = self.resolver.folded(self.resolver.analyse(node, scope))
        if measure.name == "metric":
            return self.limit_of_metric(found, node)
        if fits(found.type, measure.type):
            if measure.type == "percent" and number_of(found) is not None:
                return self.resolver.amount(node, scope, "percent", measure.name)
            return self.resolver.required(found, measure.type)
        if found.type == "bandwidth" and (in_bytes := MEASURES.get(f"{measure.name} in bytes")):
            self.problems.report(
                "not-comparable",
                node.span,
                f"{measure.name} counts operations, but this is a bandwidth",
                help=f"write `{in_bytes.form}`",
            )
            return self.resolver.placeholder(node.span)
        units = unit_help(node, measure.type)
        self.problems.report(
            "missing-unit" if units else "not-comparable",
            node.span,
            f"{measure.name} is {describe_type(measure.type)}, "
            f"but this is {describe_type(found.type)}",
            help=units,
        )
        return self.resolver.placeholder(node.span)

    def limit_of_metric(self, found: m.Expression, node: n.Expr) -> m.Expression:
        """Check the bound of a metric. Metrics use base units: seconds, bytes, counts and rates."""
        if found.type in COMPUTABLE - {"bandwidth"} or found.type == "any":
            return found
        self.problems.report(
            "not-comparable",
            node.span,
            f"a metric is a number, but this is {describe_type(found.type)}",
            help="write a number, or a quantity with its unit: 64MiB, 50ms, 10/s",
        )
        return self.resolver.placeholder(node.span)
