"""Resolver and type checker for expressions."""

import re

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import (
    constant_folding,
    member_access_resolver,
    operator_type_rules,
)
from planc.analysis.expressions.builtin_function_resolver import FunctionResolver
from planc.analysis.expressions.node_types import NODE_TYPES, list_type
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import COMPUTABLE, describe_type, fits
from planc.analysis.loading.python_module_checks import PythonModules
from planc.analysis.names.hidden_field_checks import check_hidden_field
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.vocabulary import UNITS
from planc_vocabulary.measures import WORD_MEASURES
from planc_vocabulary.phrases import shorten
from planc_vocabulary.units import to_si
lazy from planc.analysis.calls.call_resolver import CallResolver
lazy from planc.analysis.expressions.known_values import folded
lazy from planc.analysis.expressions.loop_resolver import comprehension
lazy from planc.analysis.expressions.measure_resolver import measure
lazy from planc.analysis.expressions.method_resolver import slice_of
lazy from planc.analysis.expressions.spliced_lists import spliced_list

PEER_WORDS = ("name", "ip", "ip6", "index", "zone")
"""The fields of each node that `{peers "..."}` can use, in addition to its ports."""
_NOT_INTERPOLATED = ("cluster", "client", "service", "workload", "machine", "schedule", "history")


class ExpressionResolver(ResolverBase):
    """Resolves the expressions of all files, and reports to one diagnostic sink."""

    def __init__(
        self,
        problems: DiagnosticSink,
        registry: dict[str, Symbol],
        modules: PythonModules | None = None,
    ) -> None:
        super().__init__(problems, registry, modules)
        self.functions = FunctionResolver(self, problems)

    def analyse(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve an expression and infer its type."""
        span = node.span
        match node:
            case n.Number(value=value):
                return self.literal(node, "number", value, f"{value}")
            case n.Quantity(value=value, unit=unit):
                return self.quantity(node, value, unit)
            case n.Bool(value=value):
                return m.Constant(span=span, type="bool", value=value, written=str(value).lower())
            case n.NoneLiteral():
                return m.Constant(span=span, type="none", value=None, written="none")
            case n.Text():
                return self.template(node, scope)
            case n.PeersText(template=template, separator=str() as separator):
                return self.peers(node, template, separator, scope)
            case n.PeersText():
                message = "`peers` without `join` gives separate arguments, but this is no command"
                help = 'write `join ","` after its string'
                self.problems.report("list-in-command", span, message, help=help)
                return self.placeholder(span)
            case n.Name() if node.id in WORD_MEASURES and not scope.declares(node.id):
                return self.analyse(n.Measure(span, node.id), scope)
            case n.Name():
                check_hidden_field(self.problems, node.id, span, scope)
                return self.names.name(node, scope)
            case n.Attribute():
                return member_access_resolver.attribute(self, node, scope)
            case n.Index(value=value, index=index):
                return self.element(span, value, index, scope)
            case n.Call():
                return self.functions.call(node, scope)
            case n.ListLiteral(items=items):
                resolved = tuple(self.analyse(item, scope) for item in items)
                return m.ListOf(span=span, type=list_type(resolved), items=resolved)
            case n.SplicedList():
                return spliced_list(self, node, scope)
            case n.Record(fields=fields):
                return self.record(span, fields, scope)
            case n.MergedRecord(parts=parts):
                records = tuple(self.typed(e, scope, "record", "what follows `**`") for e in parts)
                return m.Apply(span=span, type="record", function="merged", arguments=records)
            case n.SetLiteral(members=members):
                listed = self.analyse(members, scope)
                kind = "nodes" if listed.type == "nodes" else "any"
                return m.Apply(span=span, type=kind, function="set_of", arguments=(listed,))
            case n.Formatted():
                return self.formatted(node, scope)
            case n.PartOf(whole=whole, position=position):
                return self.names.part(whole, position, span, scope)
            case n.Range(low=low, high=high):
                return self.interval(span, low, high, scope)
            case n.Spread(center=center, spread=spread):
                return self.spread(span, center, spread, scope)
            case n.Unary():
                return operator_type_rules.unary(self, node, scope)
            case n.Binary():
                return operator_type_rules.binary(self, node, scope)
            case n.Chain():
                return operator_type_rules.chain(self, node, scope)
            case n.Slice():
                return slice_of(self, node, scope)
            case n.Comprehension():
                return comprehension(self, node, scope)
            case n.PythonCall():
                return self.python(node, scope)
            case n.NamedArgument(name=name):
                message = f"this call takes its arguments by position, so `{name}` names none"
                help = "write the values alone, in the order of the parameters"
                self.problems.report("wrong-arity", span, message, help=help)
                return self.placeholder(span)
            case n.Conditional():
                return operator_type_rules.conditional(self, node, scope)
            case n.Measure():
                return measure(self, node, scope)
        return self.functions.target(node, scope)

    def folded(self, value: m.Expression) -> m.Expression:
        if constant_folding.known(value):
            return value
        return folded(self.names, value)

    def python(self, node: n.PythonCall, scope: Scope) -> m.Expression:
        """Resolve a call of user code, which only a statement can wait for."""
        if not any(each.statements for each in scope.chain()):
            message = "`python` can give a value only to a statement of a scenario or of `steps`"
            help = "compute the value there, and pass it to the operation as an argument"
            self.problems.report("not-constant", node.span, message, help=help)
            return self.placeholder(node.span)
        call = CallResolver(self).python(node, scope)
        return m.PythonValue(span=node.span, type="any", call=call)

    def literal(self, node: n.Expr, type_name: str, value: float, written: str) -> m.Expression:
        if not constant_folding.is_sane(value):
            shown = shorten(written, 30, "...")
            self.problems.report("number-too-large", node.span, f"`{shown}` is too large")
            return self.placeholder(node.span)
        return m.Constant(span=node.span, type=type_name, value=value, written=written)

    def quantity(self, node: n.Quantity, value: float, unit: str) -> m.Expression:
        if unit not in UNITS:
            known = [word for word in UNITS if word[0].isalpha()]
            self.problems.unknown(
                "unknown-unit", node.span, f"there is no unit `{unit}`", unit, known
            )
            return self.placeholder(node.span)
        if not constant_folding.is_sane(value):
            return self.literal(node, UNITS[unit].type, value, f"{value}{unit}")
        found = to_si(value, unit)
        return self.literal(node, UNITS[unit].type, found, f"{value}{unit}")

    def template(self, node: n.Text, scope: Scope) -> m.Expression:
        if all(isinstance(part, str) for part in node.parts):
            whole = "".join(part for part in node.parts if isinstance(part, str))
            return m.Constant(span=node.span, type="text", value=whole)
        parts = tuple(
            part if isinstance(part, str) else self.interpolation(part, scope)
            for part in node.parts
            if part != ""
        )
        return m.Template(span=node.span, type="text", parts=parts)

    def interpolation(self, node: n.Expr, scope: Scope) -> m.Expression:
        if isinstance(node, n.EachOf):
            self.problems.report(
                "list-in-command",
                node.span,
                "`each of` gives separate arguments, but this string is no command",
                help="remove `each of`, which inserts the list as JSON",
                severity=Severity.WARNING,
            )
        found = self.analyse(node, scope)
        if found.type in _NOT_INTERPOLATED:
            self.problems.report(
                "wrong-type",
                node.span,
                f"a {found.type} cannot be interpolated into a string",
                help="interpolate its `host`, `port` or `url` instead"
                if found.type == "cluster"
                else "",
            )
        return found

    def formatted(self, node: n.Formatted, scope: Scope) -> m.Expression:
        value = self.analyse(node.value, scope)
        samples = {"text": ("",), "any": ("", 0, 0.0), **dict.fromkeys(COMPUTABLE, (0, 0.0))}
        pieces = node.specification.parts
        example = "".join(each if isinstance(each, str) else "1" for each in pieces)
        if not any(_accepts(each, example) for each in samples.get(value.type, ())):
            subject = f"`:{example}`" if pieces == (example,) else "this specification"
            message = f"{subject} cannot format {describe_type(value.type)}"
            help = "write Python's format of a number or a string, as in `{i:03}` or `{name:>8}`"
            self.problems.report("wrong-type", node.span, message, help=help)
        specification = self.template(node.specification, scope)
        return m.Apply(
            span=node.span, type="text", function="formatted", arguments=(value, specification)
        )

    def peers(
        self,
        node: n.PeersText,
        template: n.Text,
        separator: str,
        scope: Scope,
        *,
        is_split: bool = False,
    ) -> m.Expression:
        in_steps = any(each.in_after_ready for each in scope.chain())
        if not in_steps and (scope.find("node") is None or scope.find("param") is None):
            self.problems.report(
                "peers-outside-service",
                node.span,
                "`peers` lists the nodes of a node's cluster, so it is allowed only in a service "
                "and in `after ready`",
            )
            return self.placeholder(node.span)
        peer_fields = {word: Local("word", "any") for word in PEER_WORDS}
        # `data` is a common name, so that of the plan takes precedence.
        if not scope.declares("data"):
            peer_fields["data"] = Local("word", "any")
        inner = scope.inner({**peer_fields, "port": scope.find("port") or Local("word")})
        resolved = self.template(template, inner)
        when = None
        if node.when is not None:
            inner = inner.inner({"spare": Local("word", "any")})
            when = operator_type_rules.condition(
                self, node.when, inner, "the condition after `when`"
            )
        return m.PeersTemplate(
            span=node.span,
            type="text",
            template=resolved,
            separator=separator,
            split=in_steps or is_split,
            when=when,
        )

    def element(self, span: Span, value: n.Expr, index: n.Expr, scope: Scope) -> m.Expression:
        owner, resolved_index = self.analyse(value, scope), self.analyse(index, scope)
        if owner.type not in ("any", "list", "record", "text", *NODE_TYPES):
            self.problems.report(
                "not-indexable", value.span, f"{describe_type(owner.type)} cannot be indexed"
            )
        elif resolved_index.type not in ("any", "number", "text"):
            self.problems.report(
                "wrong-type",
                index.span,
                f"an index must be a number or a string, not {describe_type(resolved_index.type)}",
            )
        kind = "nodes" if owner.type in NODE_TYPES and resolved_index.type == "number" else "any"
        return m.Element(span=span, type=kind, value=owner, index=resolved_index)

    def record(
        self, span: Span, fields: tuple[tuple[str | n.Text, n.Expr], ...], scope: Scope
    ) -> m.Expression:
        seen: set[str] = set()
        for key, value in fields:
            if not isinstance(key, str):
                continue
            if key in seen:
                self.problems.report(
                    "duplicate-field", value.span, f"the record has two fields named `{key}`"
                )
            seen.add(key)
        resolved = tuple(
            (key if isinstance(key, str) else self.template(key, scope), self.analyse(value, scope))
            for key, value in fields
        )
        return m.RecordOf(span=span, type="record", fields=resolved)

    def interval(self, span: Span, low: n.Expr, high: n.Expr, scope: Scope) -> m.Expression:
        start, end = self.analyse(low, scope), self.analyse(high, scope)
        if not fits(end.type, start.type):
            self.mismatch(high, end.type, start.type, "the end of this range")
        first, last = constant_folding.number_of(start), constant_folding.number_of(end)
        if first is not None and last is not None and first > last:
            self.problems.report("empty-range", span, "the range ends before it begins")
        return m.Interval(span=span, type=start.type, low=start, high=end)

    def spread(self, span: Span, center: n.Expr, spread: n.Expr, scope: Scope) -> m.Expression:
        resolved_center, resolved_spread = self.analyse(center, scope), self.analyse(spread, scope)
        if not fits(resolved_spread.type, resolved_center.type):
            self.mismatch(
                spread, resolved_spread.type, resolved_center.type, "the amount after `+/-`"
            )
        elif resolved_spread.type == "percent" and resolved_center.type == "any":
            self.problems.report(
                "two-readings",
                spread.span,
                "this percentage could be a share of the value before `+/-`, or a plain number",
                help="for a share, write `x within 10% of y` or `y +/- 10% * y`; otherwise `0.1`",
            )
        width, value = (
            constant_folding.number_of(resolved_spread),
            constant_folding.number_of(resolved_center),
        )
        if width is not None and (width < 0 or (value is not None and 0 < value < width)):
            self.problems.report(
                "spread-too-wide",
                spread.span,
                "the spread must be between zero and the value before `+/-`",
            )
        return m.Spread(
            span=span, type=resolved_center.type, center=resolved_center, spread=resolved_spread
        )


def _accepts(sample: object, specification: str) -> bool:
    """Return whether a format fits a type. Its width is left out, which would take memory here."""
    try:
        format(sample, re.sub(r"[1-9]\d*", "1", specification))
    except ValueError:
        return False
    return True
