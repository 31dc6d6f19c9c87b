"""The values of expressions and calls, in the present state of the ideal system."""

import functools
import itertools
import operator
from contextlib import suppress
from dataclasses import dataclass
from fractions import Fraction

from planc.syntax import nodes as n

from .ideal_system import (
    Down,
    Node,
    Undecided,
    Unspecified,
    flat,
    leader,
    nodes_in,
    running,
    some_of,
)
from .truth import (
    Incomplete,
    Invalid,
    Partial,
    Range,
    are_same,
    compare,
    is_true,
    kind,
    of_each_node,
    quantify,
)

UNITS = {"ms": 1, "s": 1000, "%": Fraction(1, 100), "/s": 1}
ARITHMETIC = {"+": operator.add, "-": operator.sub, "*": operator.mul, "/": Fraction}
ARITHMETIC |= {"//": operator.floordiv, "%": operator.mod, "**": operator.pow}
OF_LISTS = {"count": len, "len": len, "max": max, "min": min, "sorted": sorted, "sum": sum}
FUNCTIONS = {
    **{name: of_each_node(function) for name, function in OF_LISTS.items()},
    "all": lambda items: quantify(items, decisive=False),
    "any": lambda items: quantify(items, decisive=True),
    "abs": abs,
    "leader": leader,
    "reversed": lambda items: items[::-1],
    "nodes": nodes_in,
    "ready": lambda node: node.running,
    "running": running,
    "same": are_same,
    "unique_number": itertools.count(1).__next__,
}
RESPONSE_FIELDS = {"code", "json", "latency", "status", "text", "value"}
MEASURES = "the measures"
"""The hidden name of the function that takes the value of a measure."""
ITEM = "the present item"
"""The hidden name of a list's expression and of the item for which it stands."""


@dataclass
class Variable:
    value: object
    response: dict | None = None
    """The response, if the value is the result of a call."""


class FileName:
    """A `let` of the file, which takes its value at its first use."""

    response = None

    def __init__(self, expression, names):
        self._read = functools.cache(functools.partial(evaluate, expression, names))

    @property
    def value(self):
        return self._read()


def is_choice(expression):
    match expression:
        case n.AnyOf() | n.Call(function=n.Name(id="leader" | "unique_number")):
            return True
    return False


def variables(values):
    return {name: Variable(value) for name, value in values.items()}


def evaluate(expression, names):
    """Return a value. `names` has the variables that the expression's line can see."""

    def value(part):
        return evaluate(part, names)

    def truth(part):
        return judged(is_true, [part], names)

    if ITEM in names and names[ITEM].value[0] == expression:
        return names[ITEM].value[1]
    match expression:
        case n.Number(value=float() as decimal):
            return Fraction(repr(decimal))
        case n.Number() | n.Bool():
            return expression.value
        case n.Quantity():
            return expression.value * UNITS[expression.unit]
        case n.NoneLiteral():
            return None
        case n.Text(parts=parts):
            return "".join(part if type(part) is str else str(value(part)) for part in parts)
        case n.ListLiteral(items=items):
            return flat([value(item) for item in items])
        case n.SplicedList(items=items):
            parts = (value(e.value) if isinstance(e, n.Starred) else [value(e)] for e in items)
            return flat([item for part in parts for item in part])
        case n.Record(fields=fields):
            return {name: value(item) for name, item in fields}
        case n.Range(low=low, high=high):
            return Range(value(low), value(high))
        case n.Measure():
            return names[MEASURES].value(expression)
        case n.Name(id=name) if name not in names and name in ("availability", "throughput"):
            return value(n.Measure(expression.span, name))
        case n.Name(id=name):
            return names[name].value
        case n.Attribute(value=n.Name(id=owner), name=name) if names[owner].response:
            return field_of_result(names[owner], name)
        case n.Attribute(value=owner, name=name):
            return field(value(owner), name)
        case n.AnyOf(count=count, of=nodes):
            size = value(count) if count else 1
            return some_of(nodes_in(value(nodes)), size, isinstance(count, n.Quantity))
        case n.Call(function=n.Name(id="node"), arguments=[name]):
            return names[value(name)].value
        case n.Call(
            function=n.Name(id="all" | "any" | "count" as word),
            arguments=[n.Binary() | n.Unary() as condition],
        ) if condition.op not in ARITHMETIC:
            scopes = for_each_item(condition, names)
            if word != "count":
                require_items(scopes)
            return quantified(word, condition, scopes, names)
        case n.Call(
            function=n.Name(id="all" | "any" as word), arguments=[n.Comprehension() as each]
        ):
            require_items(list(value(each.loops[0].values)))
            return quantified(word, each.item, rounds(each.loops, names), names)
        case n.Call(function=n.Name(id="all" | "any" as word), arguments=[items]):
            return names[f"{word}()"].value(require_items(value(items)))
        case n.Comprehension(item=item, loops=loops, key=None):
            return flat([evaluate(item, each) for each in rounds(loops, names)])
        case n.Comprehension(item=item, loops=loops, key=key):
            return {evaluate(key, each): evaluate(item, each) for each in rounds(loops, names)}
        case n.Slice(value=whole, start=start, stop=stop, step=step):
            return value(whole)[slice(*(each and value(each) for each in (start, stop, step)))]
        case n.Chain(operands=operands, ops=ops):
            pairs = itertools.pairwise(map(value, operands))
            return all(compare(op, *pair) for op, pair in zip(ops, pairs, strict=True))
        case n.Call(function=function, arguments=arguments):
            return names[f"{function.id}()"].value(*map(value, arguments))
        case n.Conditional(condition=condition, then=then, otherwise=otherwise):
            return value(then if truth(condition) else otherwise)
        case n.Unary(op="not", operand=operand):
            return not truth(operand)
        case n.Binary(op="or", left=left, right=n.Number() | n.Text() | n.NoneLiteral() as default):
            with suppress(Undecided):
                return value(left)
            return value(default)
        case n.Binary(op="and" | "or" as word, left=left, right=right):
            decisive = word == "or"
            try:
                first = truth(left)
            except Down:
                return quantify(Incomplete([truth(right)]), decisive)
            return first if first is decisive else truth(right)
        case n.Binary(op=symbol, left=left, right=right) if symbol in ARITHMETIC:
            return calculate(symbol, value(left), value(right))
        case n.Binary(op=symbol, left=left, right=right):
            is_search = symbol in ("in", "contains")
            return judged(functools.partial(compare, symbol), [left, right], names, is_search)
        case n.CallOutcome(call=call, form="has", has=condition):
            return evaluate(condition, names | variables(send(call, names)))
        case n.CallOutcome(call=call, form="ok"):
            return send(call, names)["code"] == 200
        case n.CallOutcome(call=call, form="fails"):
            return send(call, names)["code"] == "refused"
        case n.CallOutcome(call=call, form="late"):
            return send(call, names)["code"] is None
    raise NotImplementedError(expression)


def judged(function, operands, names, is_search=False):
    """Apply a function. A type that the system has chosen is not the plan's mistake."""
    values = [evaluate(each, names) for each in operands]
    try:
        return function(*values)
    except Invalid:
        kinds = [*map(kind, values)]
        is_about_items = kinds == [list, list]
        chosen = [e for e in operands if is_about_items or not isinstance(e, n.ListLiteral)]
        if any(is_sent(each, names) for each in chosen) and (is_search or Range not in kinds):
            raise Partial from None
        raise


def is_sent(expression, names):
    match expression:
        case n.Attribute(name="status"):
            return True
        case n.Attribute(name="code" | "latency"):
            return False
        case n.Attribute(value=owner):
            return is_sent(owner, names)
        case n.Name(id=name):
            return name in ("json", "value") or bool(name in names and names[name].response)
        case n.Binary(op="+", left=left, right=right):
            return is_sent(left, names) and is_sent(right, names)
        case n.ListLiteral(items=items):
            return any(is_sent(each, names) for each in items)
    return False


def calculate(symbol, left, right):
    if not nodes_in([left, right]):
        return ARITHMETIC[symbol](left, right)
    if symbol == "+":
        return nodes_in([left, right])
    return [node for node in nodes_in(left) if node not in nodes_in(right)]


def bound(name, item):
    """Return the variables that the names after `for` give to an item."""
    if not isinstance(name, n.Unpacking):
        return {name.id: Variable(item)}
    pairs = zip(name.parts, item, strict=True)
    return {word: each for pair in pairs for word, each in bound(*pair).items()}


def rounds(loops, names):
    """Return the names of each round of a comprehension."""
    scopes = [names]
    for loop in loops:
        inner = (s | bound(loop.name, item) for s in scopes for item in evaluate(loop.values, s))
        scopes = [s for s in inner if all(is_true(evaluate(e, s)) for e in loop.conditions)]
    return scopes


def require_items(items):
    """`all` of an empty list is like an empty loop, which the generated plans do not have."""
    if items == []:
        raise Unspecified
    return items


def quantified(word, condition, scopes, names):
    """`all` and `any` stop at the item that decides them, even if a node before it is down."""
    truths, is_complete = [], not isinstance(scopes, Incomplete)
    for scope in scopes:
        try:
            truths.append(is_true(evaluate(condition, scope)))
        except Down:
            is_complete = False
        if word != "count" and (word == "any") in truths:
            break
    if word == "count":
        return sum(truths)
    return names[f"{word}()"].value(truths if is_complete else Incomplete(truths))


def for_each_item(condition, names):
    """Return the names for each item of the first list that a condition names."""
    expression, items = next(_lists_in(condition, names))
    if isinstance(expression, n.Name):
        scopes = [names | {expression.id: Variable(each)} for each in items]
    else:
        scopes = [names | {ITEM: Variable((expression, each))} for each in items]
    return type(items)(scopes)


def _lists_in(expression, names):
    match expression:
        case n.Binary(left=left, right=right):
            yield from _lists_in(left, names)
            yield from _lists_in(right, names)
        case n.Attribute(name="value"):
            pass
        case n.Unary(operand=inner) | n.Attribute(value=inner):
            yield from _lists_in(inner, names)
    is_named = isinstance(expression, n.Name | n.Attribute | n.Call)
    if is_named and isinstance(found := evaluate(expression, names), list):
        yield expression, found


def field_of_result(result, name):
    """The body cannot replace the measured latency, and `value` may be left out."""
    has_own = isinstance(result.value, dict) and name in result.value
    if name == "latency" or (name in result.response and not has_own):
        return result.response[name]
    return field(result.value, name)


def variable(expression, names):
    """Return what `let` or `set` stores."""
    if not isinstance(expression, n.ClientCall):
        return Variable(evaluate(expression, names))
    response = send(expression, names)
    return Variable(response["value"] if response["code"] == 200 else response, response)


def send(call, names):
    if isinstance(call, n.HttpCall):
        mock = evaluate(call.url.parts[0].value, names)
        return {"code": mock.request("ping")[0] if mock.running else "refused"}
    arguments = [evaluate(each, names) for each in call.arguments]
    node = evaluate(call.on, names) if call.on else names["web"].value
    latency = node.process.duration(call.operation.id)
    code, body = node.request(call.operation.id, *arguments)
    return {"code": code, "json": body, "value": body, "latency": latency}


def field(owner, name):
    match owner:
        case [Node(), *_] if name == "status" and 0 < len(running(owner)) < len(owner):
            return Incomplete(node.status for node in running(owner))
        case list():
            return type(owner)(field(item, name) for item in owner)
        case Node():
            return getattr(owner, name)
        case dict() if name in owner:
            return owner[name]
    raise Undecided


def decide(condition, names):
    """Return True or False, or else the class `Undecided`, `Invalid` or `Partial`."""
    try:
        return judged(is_true, [condition], names)
    except Undecided:
        return Undecided
    except Invalid as error:
        return type(error)
