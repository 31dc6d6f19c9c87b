"""Semantic analysis of the source of property-test inputs: a JSON Schema or a Python generator."""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.expressions.constant_folding import known, value_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.type_compatibility import describe_type, fits
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n
from planc_formats.json_schema.normal_form import TYPES


def resolve_value_source(
    resolver: ExpressionResolver, values: n.Expr, form: str, scope: Scope
) -> m.Expression:
    if form == "python" and isinstance(values, n.Text):
        call = CallResolver(resolver).python(n.PythonCall(values.span, values, None), scope)
        return m.Constant(span=values.span, type="text", value=call.reference)
    return resolve_schema(resolver, values, scope)


def resolve_schema(resolver: ExpressionResolver, values: n.Expr, scope: Scope) -> m.Expression:
    schema = resolver.analyse(values, scope)
    name = value_of(schema) if known(schema) else None
    if not fits(schema.type, "record") and not fits(schema.type, "text"):
        message = (
            f"a schema must be a record or a type name, but this is {describe_type(schema.type)}"
        )
        help = 'for example, { name: "string", age: { type: "integer", minimum: 0 } }'
        resolver.problems.report("wrong-type", values.span, message, help=help)
    elif isinstance(name, str) and name not in TYPES:
        help = f'the types are {", ".join(TYPES)}; to read a file, write schema_file("order.json")'
        resolver.problems.report("bad-schema", values.span, f"there is no type `{name}`", help=help)
    return schema
