"""Code generation for `explore together`.

The engine runs a step many times, so each one is a function of the block's names that it uses.
"""

from planc import model as m
from planc.emit.action_lowering import Actions, expectation
from planc.emit.call_lowering import in_action, marked
from planc.emit.expression_lowering import Expressions
from planc.emit.python_names import Names, identifier
from planc.emit.python_tree import Argument, Call, Constant, Lambda, call, keyword, planc
from planc.emit.source_line_comments import SourceMarks
from planc_vocabulary.overlaps import ADVISORY, JOB


def explore_together(
    module: Names, local: Names, marks: SourceMarks, node: m.ExploreTogether
) -> Call:
    """Lower the statement. `local` is the table of the block's own names."""
    exprs, arguments = Expressions(module, local), []
    bound: dict[str, str] = {}
    for step in node.body:
        used = {each.name for each in m.walk(step) if isinstance(each, m.Reference)}
        parameters = ", ".join(python for name, python in bound.items() if name in used)
        if isinstance(step, m.Expect):
            check = Lambda(parameters, expectation(exprs, step.expectation))
            code = marked(planc("explored_expect", check), step)
            arguments.append(Argument(code, comment=marks.comment(step)))
            continue
        value = step.value if isinstance(step, m.Bind) else None
        body = in_action(exprs, step.call) if step.call else exprs.maybe(value)
        options = []
        if isinstance(step, m.Bind):
            bound[step.name] = local.bind(step.name, identifier(step.name))
            options.append(keyword("name", Constant(bound[step.name])))
        code = planc("explored", Lambda(parameters, body), *options)
        arguments.append(Argument(code, comment=marks.comment(step)))
    for incident in node.incidents:
        fault = Actions(exprs, marks).lower(incident)
        arguments.append(Argument(fault, comment=marks.comment(incident)))
    arguments += [Argument(_known_harm(exprs, e), comment=marks.comment(e)) for e in node.known]
    if node.seconds is not None:
        arguments.append(keyword("seconds", Constant(node.seconds)))
    return call("s.explore_together", *arguments)


def _known_harm(exprs: Expressions, node: m.KnownHarm) -> Call:
    table = [] if node.table is None else [keyword("table", Constant(node.table))]
    client, operation = exprs.lower(node.client), Constant(node.operation)
    if node.harm == ADVISORY:
        return planc("no_advisory", client, operation, *table)
    if node.harm == JOB:
        seconds = keyword("seconds", Constant(node.seconds))
        return planc("declared_job", client, operation, *table, seconds)
    function = "known_harm" if node.xfail else "allowed_harm"
    return marked(planc(function, Constant(node.harm), client, operation, *table), node)
