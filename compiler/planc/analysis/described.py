"""What says which values are generated: a schema, or the name of something in Python."""

from __future__ import annotations

from planc import model as m
from planc.analysis.calls import Calls
from planc.analysis.expressions import Expressions
from planc.analysis.scope import Scope
from planc.analysis.types import fits, named
from planc.syntax import nodes as n
from planc_vocabulary.schemas import TYPES


def described(of: Expressions, values: n.Expr, form: str, scope: Scope) -> m.Expression:
    if form == "python" and isinstance(values, n.Text):
        call = Calls(of).python(n.PythonCall(values.span, values, None), scope)
        return m.Constant(span=values.span, type="text", value=call.reference)
    found = of.analyse(values, scope)
    if not fits(found.type, "record") and not fits(found.type, "text"):
        message = f"a schema is a record or the name of a type, this is {named(found.type)}"
        help = 'for instance { name: "string", age: { type: "integer", minimum: 0 } }'
        of.problems.report("wrong-type", values.span, message, help=help)
    elif isinstance(found, m.Constant) and found.type == "text" and found.value not in TYPES:
        help = f'types are {", ".join(TYPES)}; a file is read by schema_file("order.json")'
        of.problems.report(
            "bad-schema", values.span, f"there is no type `{found.value}`", help=help
        )
    return found
