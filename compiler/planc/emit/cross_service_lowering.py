"""Code generation that turns invariants across services into runtime API calls."""

from planc import model as m
from planc.emit.call_lowering import in_action
from planc.emit.expression_lowering import Expressions
from planc.emit.python_tree import Argument, Code, Constant, keyword, planc


def appears(exprs: Expressions, node: m.ExpectAppears) -> Code:
    return planc(
        "appears",
        _selection(exprs, node.selection),
        Constant(node.times),
        in_action(exprs, node.query) if isinstance(node.query, m.Call) else exprs.lower(node.query),
        keyword("per" if node.shared_ids else "by", exprs.lower(node.id)),
        keyword("within", exprs.number(node.within)),
        *_flag("nothing_else", node.nothing_else),
    )


def agrees(exprs: Expressions, node: m.ExpectAgrees) -> Code:
    each = exprs.options(each=node.values)
    if node.selection is not None:
        each = [keyword("each", _selection(exprs, node.selection))]
    each += [keyword("name", Constant(node.variable))] if node.variable else []
    calls = (in_action(exprs, node.first), in_action(exprs, node.second))
    return planc("agrees", *calls, *each, keyword("within", exprs.number(node.within)))


def _selection(exprs: Expressions, node: m.OperationSelection) -> Code:
    return planc(
        "operations_of",
        exprs.lower(node.client),
        Constant(node.operation),
        *exprs.options(of=node.workload),
        *_flag("acknowledged", node.acknowledged),
    )


def _flag(name: str, is_set: bool) -> list[Argument]:
    return [keyword(name, Constant(True))] if is_set else []
