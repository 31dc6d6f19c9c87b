"""The values that the compiler can compute, so that its checks treat them as literals."""

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.name_resolution import NameResolver
from planc.analysis.preflight.evaluator import Evaluator
from planc.analysis.preflight.finding_collector import Findings
from planc.analysis.preflight.static_values import Range, number


def folded(names: NameResolver, value: m.Expression) -> m.Expression:
    """Return the literal that an expression stands for, or else the expression."""
    source = _written(names, value)
    is_joined = isinstance(source, m.Operator) and source.type == "list"
    if is_joined or isinstance(source, m.Constant | m.Interval | m.Spread | m.ListOf | m.RecordOf):
        return source.changed(span=value.span)
    # What would fail in the run is reported later, by the preflight checks.
    result = Evaluator(Findings(DiagnosticSink(), value.span.path), names.model).value(value, {})
    if isinstance(result, str):
        return m.Constant(span=value.span, type="text", value=result)
    if number(result) is not None and not isinstance(result, Range):
        return m.Constant(span=value.span, type=source.type, value=result)
    return value


def _written(names: NameResolver, value: m.Expression) -> m.Expression:
    """Follow the names of files, their fields and known conditions to what was written there."""
    match value:
        case m.Reference(key=key) if isinstance(let := names.model(key), m.Let):
            return _written(names, let.value)
        case m.Member(value=owner, field=field):
            record = _written(names, owner)
            if isinstance(record, m.RecordOf) and field in (fields := record.named_fields()):
                return _written(names, fields[field])
        case m.Unpacked(value=whole, position=position, count=count):
            if isinstance(parts := _written(names, whole), m.ListOf) and len(parts.items) == count:
                return _written(names, parts.items[position])
        case m.Conditional(condition=condition) if constant_folding.known(condition):
            holds = constant_folding.value_of(condition)
            return _written(names, value.then if holds else value.otherwise)
    return value
