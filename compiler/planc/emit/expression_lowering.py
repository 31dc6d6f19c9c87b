"""Code generation that turns a plan's expressions into Python expressions."""

from functools import reduce

from planc import model as m
from planc.analysis.expressions.constant_folding import fold
from planc.analysis.expressions.operator_type_rules import COMPARISONS, SET_OPERATORS
from planc.emit.python_names import Names, part_key
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    Dict,
    Generator,
    List,
    Negative,
    Operation,
    Quantity,
    Subscript,
    Tuple,
    Variable,
    entry,
    keyword,
    planc,
    positional,
)
from planc.emit.unit_literals import UNITS, literal
from planc.model.expressions import AS_FIELD, IMPLIED, ON_CLUSTER
from planc_vocabulary.measures import MEASURES

RENAMED = {
    "node": "node_named",
    "nodes": "nodes_of",
    "status": "status_of",
    "ready": "is_ready",
    "log": "log_of",
    "text": "text_of",
    **{
        name: f"{name}_"
        for name in (
            "sum",
            "min",
            "max",
            "len",
            "any",
            "all",
            "sorted",
            "str",
            "int",
            "float",
            "json",
            "abs",
            "round",
            "range",
            "list",
            "dict",
            "set",
            "bool",
            "reversed",
            "enumerate",
            "zip",
            "slice",
        )
    },
}
_FUNCTIONS = {
    "and": "both",
    "or": "either",
    "not": "negate",
    "in": "is_in",
    "contains": "contains",
    "matches": "matches",
    "starts with": "starts_with",
    "ends with": "ends_with",
    "**": "power",
    "chain": "chain",
    "or_none": "or_none",
    "or_else": "or_else",
}


class Expressions:
    """Lowers expressions. `module` names declarations, and `local` names a function's variables.

    Any other name, such as `node`, `json` or an operation's parameter, is looked up in a scope of
    the runtime when the test runs.
    """

    def __init__(self, module: Names, local: Names | None = None, enclosing: str = "") -> None:
        self.module = module
        self.local = local
        self.enclosing = enclosing
        """The key of the cluster that is being declared, whose variable is not assigned yet."""
        self.in_loops: Names | None = None
        """The names of the enclosing comprehensions."""

    def maybe(self, expression: m.Expression | None) -> Code:
        return self.lower(expression) if expression is not None else Constant(None)

    def options(self, **values: m.Expression | None) -> list[Argument]:
        """Return keyword arguments for the values that are not None."""
        return [keyword(name, self.lower(value)) for name, value in values.items() if value]

    def number(self, expression: m.Expression) -> Code:
        """Lower a numeric setting, and inline its value if it is constant."""
        if isinstance(expression, m.Reference) and expression.known:
            return literal(expression.value, expression.type)
        return self.lower(expression)

    def lower(self, expression: m.Expression) -> Code:
        match expression:
            case m.Constant(value=value, cell_text=text) if text:
                return planc("cell", Constant(value), Constant(text))
            case m.Constant(value=value, written=written):
                return literal(value, expression.type, written)
            case m.Reference():
                return self.reference(expression)
            case m.NodeReference(cluster=cluster, name=name):
                return planc("node", self.reference(cluster), Constant(name))
            case m.Member(value=value, field=field):
                return self.member(value, field)
            case m.Element(value=value, index=m.Constant(value=str(key))) if key.isidentifier():
                return planc("element", self.operand(value), Constant(key))
            case m.Element(value=value, index=index):
                return Subscript(self.operand(value), self.shown(index))
            case m.Apply(keywords=keywords, by=None) if keywords:
                return planc("with_keywords", self.apply(expression), *map(Constant, keywords))
            case m.Apply():
                return self.apply(expression)
            case m.Operator():
                return self.operator(expression)
            case m.Template(parts=parts):
                return planc("text", *(self.part(part) for part in parts))
            case m.PeersTemplate(template=template, separator=separator, split=split, when=when):
                option = [keyword("split", Constant(True))] if split else []
                option += self.options(when=when)
                return planc("peers", self.lower(template), Constant(separator), *option)
            case m.ListOf(items=items):
                return self.items(items, wrapped=not all(map(is_plain, items)))
            case m.RecordOf(fields=fields):
                return self.record(fields, wrapped=not is_plain(expression))
            case m.Interval(low=low, high=high):
                return planc("between", self.number(low), self.number(high))
            case m.Spread(center=center, spread=spread):
                return self.spread(center, spread)
            case m.Conditional(condition=test, then=then, otherwise=otherwise, is_trailing=True):
                return planc("value_if", *map(self.shown, (then, test, otherwise)))
            case m.Conditional(condition=test, then=then, otherwise=otherwise):
                return planc("if_else", *map(self.shown, (test, then, otherwise)))
            case m.Comprehension():
                return self.comprehension(expression)
            case m.Unpacked() if variable := self.variable_of_part(expression):
                return Variable(variable)
            case m.Unpacked(written=name, value=whole, position=position, count=count):
                place = Constant(position), keyword("of", Constant(count))
                return planc("unpacked", Constant(name), self.lower(whole), *place)
            case m.PythonValue(call=call):
                return planc("python", Constant(call.reference), *map(self.lower, call.arguments))
            case m.Measure(type="bandwidth"):
                # It is measured in bytes, but the language counts a bandwidth in bits.
                return Operation("*", self.measure(expression), Constant(8))
            case m.Measure():
                return self.measure(expression)

    def shown(self, expression: m.Expression) -> Code:
        """Lower a part of an expression, so that a message can show it as the plan has it."""
        if not _has_spelling(expression):
            return self.lower(expression)
        match expression:
            case m.Constant(value=value, written=text, computed_from=source):
                plain = literal(value, expression.type, text)
                if not source and plain.flat == Quantity(0, text).flat:
                    return planc("written", Constant(text))
                return planc("written", Constant(source or text), plain)
            case m.ListOf(items=items):
                return planc("items", List(positional(*map(self.shown, items))))
            case m.RecordOf(fields=fields):
                entries = (entry(self.part(key), self.shown(each)) for key, each in fields)
                return planc("record", Dict(tuple(entries)))
            case m.Interval(low=low, high=high):
                return planc("between", self.shown(low), self.shown(high))
        assert isinstance(expression, m.Spread)
        return planc("spread", self.shown(expression.center), self.shown(expression.spread))

    # --- names and values -----------------------------------------------------------------------

    def reference(self, reference: m.Reference) -> Code:
        if reference.means == "history":
            return planc("history")
        if reference.means == "item":
            assert self.in_loops is not None
            return Variable(self.in_loops.allocate(_item_key(reference.name), reference.name))
        if reference.key and reference.key == self.enclosing:
            return planc("cluster", Constant(reference.name))
        if reference.key:
            found = self.local.find(reference.key) if self.local else None
            variable = Variable(found or self.module.allocate(reference.key, reference.name))
            # Only statements share a choice. A client makes a new one for each request.
            return planc("once", variable) if self.local and reference.has_choice else variable
        name = self.local.find(reference.name) if self.local else None
        if name is not None and reference.means != "word":
            return Variable(name)
        return planc("var", Constant(reference.name))

    def part(self, part: str | m.Expression) -> Code:
        return Constant(part) if isinstance(part, str) else self.lower(part)

    def sql(self, statement: m.Expression) -> Code:
        """Lower an SQL statement, whose interpolated values are bound parameters."""
        if not isinstance(statement, m.Template):
            return self.lower(statement)
        return planc("sql", *map(self.sql_part, statement.parts))

    def sql_part(self, part: str | m.Expression) -> Code:
        code = self.part(part)
        match code:
            case Constant(value=str()):
                # A constant string is part of the SQL, also if it was written in braces.
                return code
            case Call(function=Code(flat="planc.var")):
                return planc("param", *code.arguments)
        return planc("param", code)

    def member(self, value: m.Expression, field: str) -> Code:
        owner = self.operand(value)
        if value.type in ("nodes", "cluster") and field == "log":
            return planc("node_field", owner, Constant(field))
        return Subscript(owner, Constant(field))

    def items(self, items: tuple[m.Expression, ...], wrapped: bool) -> Code:
        code = List(positional(*(self.lower(item) for item in items)))
        return planc("items", code) if wrapped else code

    def record(
        self, fields: tuple[tuple[str | m.Expression, m.Expression], ...], wrapped: bool
    ) -> Code:
        code = Dict(tuple(entry(self.part(key), self.lower(value)) for key, value in fields))
        return planc("record", code) if wrapped else code

    def comprehension(self, part: m.Comprehension) -> Code:
        inner, clauses = Expressions(self.module, self.local, self.enclosing), []
        outer = self.in_loops or Names(self.module.taken | (self.local or self.module).taken)
        inner.in_loops = outer.block()
        for loop in part.loops:
            values = planc("items_of", Constant(loop.name), inner.shown(loop.values))
            target = inner.in_loops.bind_parts(_item_key(loop.name), loop.name)
            clauses.append(Argument(values, f"for {target} in "))
            clauses += (Argument(planc("where", inner.shown(e)), "if ") for e in loop.conditions)
        item = inner.shown(part.item)
        if part.field_name is None:
            return Generator("planc.collect", item, clauses)
        field = Tuple(positional(inner.lower(part.field_name), item))
        return Generator("planc.collect_fields", field, clauses)

    def variable_of_part(self, part: m.Unpacked) -> str | None:
        """Return the Python name of one of several names, if its loop or its `let` has made one."""
        positions: list[int] = []
        whole: m.Expression = part
        while isinstance(whole, m.Unpacked):
            positions, whole = [whole.position, *positions], whole.value
        if not isinstance(whole, m.Reference) or whole.key:
            return None
        if whole.means == "item":
            names, key = self.in_loops, _item_key(whole.name)
        else:
            names, key = self.local, self.reference(whole).flat
        return None if names is None else names.find(reduce(part_key, positions, key))

    def operand(self, expression: m.Expression) -> Code:
        """Lower an operand, which must not become a plain list, dict or string."""
        if _has_spelling(expression):
            return self.shown(expression)
        match expression:
            case m.ListOf(items=items):
                return self.items(items, wrapped=True)
            case m.RecordOf(fields=fields):
                return self.record(fields, wrapped=True)
            case m.Constant(value=str() as value):
                return planc("text", Constant(value))
        return self.lower(expression)

    def spread(self, center: m.Expression, spread: m.Expression) -> Code:
        middle, width = self.number(center), self.number(spread)
        if isinstance(middle, Constant) and isinstance(width, Constant):
            low, high = (fold(op, middle.value, width.value) for op in "-+")
            return planc("between", literal(low, center.type), literal(high, center.type))
        return planc("between", Operation("-", middle, width), Operation("+", middle, width))

    # --- calls ----------------------------------------------------------------------------------

    def apply(self, apply: m.Apply) -> Code:
        if condition := apply.item_condition or apply.quantified:
            return planc("of_items", Constant(apply.function), self.lower(condition))
        if apply.written == AS_FIELD:
            return planc("node_field", self.lower(apply.arguments[0]), Constant(apply.function))
        if apply.written == IMPLIED:
            return planc("as_list", self.shown(apply.arguments[0]))
        if apply.written:
            return self.address(apply)
        # A selector of nodes needs its count as a number.
        lower = self.lower if apply.type in ("nodes", "cluster") else self.shown
        arguments = [Argument(lower(argument)) for argument in apply.arguments]
        if apply.function == "any_of" and (share := _is_share(apply.arguments[0])) is not None:
            arguments.append(keyword("share", Constant(share)))
        if apply.function.startswith("."):
            return planc("method", arguments[0], Constant(apply.function[1:]), *arguments[1:])
        if apply.by is not None:
            arguments.append(keyword("by", Constant(apply.by)))
        return planc(RENAMED.get(apply.function, apply.function), *arguments)

    def address(self, url: m.Apply) -> Code:
        """Lower the address for a path from the nodes after `on`, which messages name."""
        target, *port = url.arguments
        options = []
        if url.written == ON_CLUSTER:
            # The analysis has made `first(running(C) + nodes(C))` of the cluster.
            while isinstance(target, m.Apply):
                target = target.arguments[0]
            options.append(keyword("of_cluster", Constant(True)))
        return planc("address", *map(self.lower, (target, *port)), *options)

    def operator(self, operator: m.Operator) -> Code:
        op, operands = operator.op, operator.operands
        match operator:
            case m.Operator(op="not", is_short=True, operands=(m.Operator(op="in") as search,)):
                return planc("not_in", *map(self.shown, search.operands))
            case m.Operator(op="and", is_short=True):
                return planc("chained", *map(self.lower, operands))
        if op in _FUNCTIONS:
            return planc(_FUNCTIONS[op], *map(self.shown, operands))
        if op == "negate":
            return Negative(self.operand(operands[0]))
        left, right = operands
        if op in SET_OPERATORS or (op in COMPARISONS and _may_be_swapped(left, right)):
            # Python would swap the sides of `1 < x`, or compute the result immediately.
            return planc("infix", self.shown(left), Constant(op), self.left(right))
        # Python would compute `3 * "x"` on import, where no limit applies.
        other = self.operand(right) if op == "*" and is_number(left) else self.shown(right)
        return Operation(op, self.left(left), other)

    def left(self, expression: m.Expression) -> Code:
        return self.shown(expression) if is_number(expression) else self.operand(expression)

    def measure(self, measure: m.Measure) -> Code:
        row = MEASURES[measure.name]
        arguments = [] if row.function else [Argument(Constant(row.label))]
        if measure.stat is not None:
            arguments.append(Argument(Constant(measure.stat)))
        if measure.metric is not None:
            arguments.append(Argument(self.lower(measure.metric)))
        if measure.target is not None:
            target = self.lower(measure.target)
            arguments.append(Argument(target) if row.function else keyword("t", target))
        if measure.labels is not None:
            arguments.append(keyword("labels", self.operand(measure.labels)))
        if measure.of is not None:
            arguments.append(keyword("of", Constant(measure.of)))
        arguments += self.options(of=measure.operation)
        if measure.workload is not None:
            arguments.append(keyword("on", self.lower(measure.workload)))
        if measure.window is not None:
            arguments.append(keyword("window", self.window(measure.window)))
        code = planc(row.function or "measure", *arguments)
        if measure.nodes is not None:
            code = planc("on_nodes", code, self.operand(measure.nodes))
        return planc("watched", code) if measure.is_watched else code

    def window(self, window: m.Window) -> Code:
        if window.form != "between":
            return planc(window.form.replace(" ", "_"))
        if window.start is not None and window.end is not None:
            return planc("between_marks", Constant(window.start), Constant(window.end))
        ends = (window.start, window.since), (window.end, window.until)
        return planc("period", *(self.moment(*each) for each in ends))

    def moment(self, mark: str | None, other: m.Expression | str | None) -> Code:
        if isinstance(other, str):
            return planc("edge", Constant(other))
        return Constant(mark) if other is None else self.number(other)


def _item_key(names: str) -> str:
    return f"item {names}"


def _is_share(count: m.Expression) -> bool | None:
    """Return whether the N of `any N of` is a percentage, unless its value must or does tell."""
    is_whole = isinstance(count, m.Constant) and count.type == "number" and type(count.value) is int
    return None if is_whole or count.type == "any" else count.type == "percent"


def _may_be_swapped(left: m.Expression, right: m.Expression) -> bool:
    """Python asks the right side of a comparison first if its class derives from the left's."""
    match left, right:
        case m.Apply(), m.Apply():
            return left.function != right.function
        case m.Reference(), m.Reference():
            return not right.key and {left.means, right.means}.isdisjoint(("item", "word"))
        case m.Operator(op="or_none" | "and"), m.Operator():
            return True
    return is_plain(left)


def _has_spelling(expression: m.Expression) -> bool:
    """Return whether the plain value of a literal would not show what the plan has written."""
    match expression:
        case m.Constant(cell_text=""):
            is_quantity = expression.type in UNITS and expression.written
            return bool(is_quantity or expression.computed_from)
        case m.ListOf(items=items):
            return any(map(_has_spelling, items))
        case m.RecordOf(fields=fields):
            return any(_has_spelling(each) for _, each in fields)
    return isinstance(expression, m.Interval | m.Spread)


def is_number(expression: m.Expression) -> bool:
    return isinstance(expression, m.Constant) and isinstance(expression.value, int | float)


def is_plain(expression: m.Expression) -> bool:
    """Return whether an expression is lowered to a plain Python literal."""
    match expression:
        case m.Constant():
            return True
        case m.ListOf(items=items):
            return all(map(is_plain, items))
        case m.RecordOf(fields=fields):
            return all(isinstance(key, str) and is_plain(value) for key, value in fields)
    return False


def is_expression(expression: m.Expression) -> bool:
    """Return whether an expression is lowered to a `planc.Expr`, and not to a plain value."""
    return not isinstance(expression, m.Constant | m.ListOf | m.RecordOf | m.Interval | m.Spread)
