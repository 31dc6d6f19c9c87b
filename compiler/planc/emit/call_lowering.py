"""Code generation that turns a plan's requests, commands and probes into runtime API calls."""

from planc import model as m
from planc.emit.expression_lowering import Expressions
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    Dict,
    call,
    entry,
    keyword,
    planc,
)

_OUTCOME_FUNCTIONS = {"ok": "succeeds", "has": "answers", "fails": "fails", "late": "times_out"}


def request(exprs: Expressions, node: m.Probe | m.Action) -> Code:
    """Lower a request that a service or an operation sends to one node."""
    match node:
        case m.HttpCall():
            return planc("http", *http_arguments(exprs, node))
        case m.ExecCall(command=text, on=on):
            return planc("command", exprs.lower(text), *exprs.options(on=on, timeout=node.timeout))
        case m.PythonCall():
            return python(exprs, node)
        case m.TcpOpen(port=port):
            return planc("tcp_open", Constant(port))
        case m.LogLine(pattern=pattern):
            return planc("log_line", Constant(pattern))
        case m.RedisCommand(words=words):
            return planc("redis", *map(exprs.lower, words), *exprs.options(rest=node.rest))
        case m.TcpLine(text=text):
            return planc("line", exprs.lower(text), *exprs.options(until=node.until))
        case m.SqlQuery(texts=texts):
            return planc("query", *map(exprs.sql, texts))
        case m.SqlTransaction(operations=operations):
            return planc("transaction", *map(Constant, operations))
        case m.ProtocolRequest(form=form, arguments=arguments):
            options = exprs.options(until=node.until)
            if node.port is not None:
                options.append(keyword("port", Constant(node.port)))
            return planc("request", Constant(form), *map(exprs.lower, arguments), *options)


def marked(code: Call, node: m.Item) -> Call:
    """Add the `xfail` of a check to its call."""
    if not isinstance(node, m.Markable) or not node.xfail:
        return code
    return Call(code.function, (*code.arguments, keyword("xfail", Constant(node.xfail))))


def dialogue_step(exprs: Expressions, step: m.DialogueStep) -> Call:
    options = exprs.options(json=step.json_body, body=step.body, when=step.when, until=step.until)
    if step.every is not None:
        options.append(keyword("every", Constant(step.every)))
    return planc("dialogue_step", *options)


def python(exprs: Expressions, node: m.PythonCall) -> Call:
    return planc("python", Constant(node.reference), *map(exprs.lower, node.arguments))


def http_arguments(exprs: Expressions, node: m.HttpCall) -> list[Argument]:
    """Return the arguments that planc.http, s.http and planc.do_http share."""
    arguments = [Argument(exprs.lower(node.method)), Argument(exprs.lower(node.url))]
    if node.port is not None:
        arguments.append(keyword("port", Constant(node.port)))
    if node.headers:
        arguments.append(keyword("headers", headers(exprs, node.headers)))
    return arguments + exprs.options(
        json=node.json_body, body=node.body, timeout=node.timeout, origin=node.origin
    )


def headers(exprs: Expressions, pairs: tuple[tuple[m.Expression, m.Expression], ...]) -> Code:
    return Dict(tuple(entry(exprs.lower(name), exprs.lower(value)) for name, value in pairs))


def step(exprs: Expressions, node: m.Call) -> tuple[str, list[Argument]]:
    """Return the name and the arguments of the scenario method that makes a call."""
    match node:
        case m.ClientCall():
            arguments = [exprs.lower(node.client), Constant(node.operation)]
            arguments += [exprs.lower(each) for each in node.arguments]
            return "call", [
                *map(Argument, arguments),
                *exprs.options(on=node.on, origin=node.origin, timeout=node.timeout),
                *([keyword("headers", headers(exprs, node.headers))] if node.headers else []),
            ]
        case m.HttpCall():
            return "http", http_arguments(exprs, node)
        case m.ExecCall(command=text, on=on):
            return "exec", [
                Argument(exprs.lower(text)),
                *exprs.options(on=on, timeout=node.timeout),
            ]
        case m.PythonCall(reference=reference, arguments=given):
            lowered = [Argument(exprs.lower(each)) for each in given]
            return "python", [Argument(Constant(reference)), *lowered]
    raise TypeError("only a flow can make this call")


def condition(exprs: Expressions, node: m.Condition) -> Code:
    """Lower an awaited or expected condition, which is an expression or a call outcome."""
    if not isinstance(node, m.CallOutcome):
        return exprs.lower(node)
    if isinstance(node.call, m.PythonCall) and node.form == "ok":
        return python(exprs, node.call)
    has = [exprs.lower(node.has)] if node.has else []
    if node.is_poll:
        options = exprs.options(every=node.interval)
        options += [keyword("name", Constant(node.result_name))] if node.result_name else []
        return planc("polls", in_action(exprs, node.call), *has, *options)
    return planc(_OUTCOME_FUNCTIONS[node.form], in_action(exprs, node.call), *has)


def in_scenario(exprs: Expressions, node: m.Call, *, is_bound: bool = False) -> Call:
    """Lower a step. A plan that binds the result with `let` examines the outcome itself."""
    method, arguments = step(exprs, node)
    if is_bound and not isinstance(node, m.PythonCall):
        arguments.append(keyword("may_fail", Constant(True)))
    return call(f"s.{method}", *arguments)


def in_action(exprs: Expressions, node: m.Call) -> Call:
    method, arguments = step(exprs, node)
    return planc(f"do_{method}", *arguments)
