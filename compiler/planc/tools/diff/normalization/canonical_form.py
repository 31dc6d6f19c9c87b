"""Normalization of plan elements to canonical forms, so that `planc diff` ignores edits that do not
change the meaning.

A form omits locations, spelling and names, sorts unordered collections, and inlines named values.
It consists of tuples, and two forms are equal exactly if they have the same meaning.
"""

from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any
lazy from collections import Counter

from planc import model as m
from planc.analysis.expressions.constant_folding import fold
from planc.model.base import Part
from planc.model.blocks import definitions
from planc.model.changes import is_choice, makes_unique_value, reads_system
from planc.tools.diff.normalization.model_fields import has_only, ignored_fields, other_fields
from planc.tools.diff.normalization.side_effects import is_floating
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.protocols import PROTOCOLS
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD

Form = Any
Env = Mapping[str, Form]
"""The form that represents each local name in both revisions."""

UNSIGNED = "unsigned"
"""The head of the form of a name that holds a number which is never negative."""
UNSIGNED_FUNCTIONS = ("abs", "connections", "count", "cpu", "len", "memory", "open_files")
_OMITTED_IF_EMPTY = {"poll", "is_poll", "interval", "defaults", "own_mocks"}
"""A plan that does not use these keeps the digests that its `allow change-...` lines name."""
_OF_MEASURES = {"nodes", "since", "until"}
"""These are omitted if empty for the same reason."""
_UNORDERED = {
    "env",
    "files",
    "ports",
    "params",
    "settings",
    "mix",
    "headers",
    "needs",
    "roles",
    "plants",
    "hooks",
    "operations",
    "fail_on",
    "unknown_on",
    "ok_on",
    "absent_on",
    "transitions",
    "sources",
    "choices",
    "workloads",
    "depends",
    "aliases",
    "node_aliases",
}
_RESULT_FIELDS = {
    *(
        field
        for each in PROTOCOLS.values()
        for field in each.answer
        if not each.streams or each.name == "grpc"
    ),
    *(VALUE_FIELD, LATENCY_FIELD, "outcome", "error"),
}
_LATEST_ITEM = "latest item"
"""The hidden name of the innermost loop of a comprehension. No plan can write it."""
_DEEPEST = 100
_LARGEST_ALIAS = 200
"""The most scalars in a value that replaces its name, since a chain of names can double them."""
_BLOCKS = ("body", "otherwise")
_MIRRORED = {">": "<", ">=": "<="}
SYMMETRIC = {"==", "!=", "and", "or"}
_ARITHMETIC = ("+", "-", "*", "/")
_EXTREMES = {"min": min, "max": max}


def _known_numbers(forms: Sequence[Form]) -> list[Any]:
    """Return the values of forms that are all numbers, as the inlined names of a block may be."""
    values = [
        form[2] for form in forms if form[0] == "=" and not isinstance(form[2], str | bool | None)
    ]
    return values if len(values) == len(forms) else []


class Canonicalizer:
    """Converts the parts of one revision to canonical forms.

    With `opaque`, the names of `let` declarations are not inlined.
    """

    def __init__(self, side: Revision, *, opaque: bool = False) -> None:
        self.side = side
        self.opaque = opaque
        self._unsigned_names: set[str] = set()
        self._lets: dict[str, Form] = {}

    def of(self, part: Any, env: Env) -> Form:
        if isinstance(part, Part):
            convert, read = _CONVERTERS.get(type(part), (Canonicalizer.plain, None))
            form = convert(self, part, env)
            others = () if read is None else self.others(part, env, read)
            return ("with", form, others) if others else form
        if type(part) is tuple:
            return tuple(self.of(each, env) for each in part)
        return number(part)

    def plain(self, part: Part, env: Env, *without: str) -> Form:
        """Convert a part field by field."""
        skipped = ignored_fields(part).union(without)
        rows = []
        for name, value in part.__dict__.items():
            if name in skipped or (name in _OMITTED_IF_EMPTY and not value):
                continue
            if isinstance(part, m.Measure | m.Window) and name in _OF_MEASURES and not value:
                continue
            rows.append(self._row(name, value, env))
        return (type(part).__name__, *rows)

    def others(self, part: Part, env: Env, known: str) -> Form:
        """Convert the fields that a part sets besides those that `known` lists."""
        return tuple(self._row(name, value, env) for name, value in other_fields(part, known))

    def _row(self, name: str, value: Any, env: Env) -> Form:
        if type(value) is not tuple:
            return name, self.of(value, env)
        form = self.block(value, env) if name in _BLOCKS else self.of(value, env)
        return name, ordered(form) if name in _UNORDERED else form

    # --- expressions ----------------------------------------------------------------------------

    def constant(self, part: m.Constant, env: Env) -> Form:
        if part.cell_text:
            # The cells `3.1` and `3.10` are one number, but differ in a string.
            return ("=", f"{part.type} {part.cell_text}", number(part.value))
        return ("=", part.type, number(part.value))

    def reference(self, part: m.Reference, env: Env) -> Form:
        if part.means == "let" and not self.opaque:
            if part.known:
                return ("=", part.type, number(part.value))
            if part.key not in self._lets or not self.side.settled:
                let = self.side.let(part.key)
                self._lets[part.key] = self._value_of(let) if let else ("let", part.key)
            return self._lets[part.key]
        if part.key:
            return ("ref", self.side.identity(part.key))
        if part.is_http_status:
            return ("name", "code")
        return env.get(part.name, ("name", part.name))

    def _value_of(self, let: m.Let) -> Form:
        """All uses of a name share its choice, whereas each written `any 1 of` chooses again."""
        form = self.of(let.value, {})
        is_alias = isinstance(let.value, m.Reference)
        if not is_alias and (is_choice(let.value) or makes_unique_value(let.value)):
            return ("chosen", self.side.identity(let.key), form)
        return form

    def member(self, part: m.Member, env: Env) -> Form:
        if part.is_returned_value:
            return self.of(part.value, env)
        if part.field in _RESULT_FIELDS:
            # `r.value.code` is a field of the body, whereas `r.code` may be that of the response.
            part = part.changed(value=_as_field(part.value))
        return self.plain(part.changed(field="status") if part.is_http_status else part, env)

    def node(self, part: m.NodeReference, env: Env) -> Form:
        name = self.side.nodes.get((part.cluster.key, part.name), part.name)
        return ("node", self.of(part.cluster, env), name)

    def operator(self, part: m.Operator, env: Env) -> Form:
        written = map(_as_field, part.operands) if _tests_presence(part) else part.operands
        operands = [self.of(each, env) for each in written]
        op = part.op
        if op in _ARITHMETIC and (known := _known_numbers(operands)):
            with suppress(ArithmeticError):
                return ("=", part.type, number(fold(op, *known)))
        if op == "chain":
            return ("and", *ordered(tuple(self.of(each, env) for each in _links(part))))
        if op in _MIRRORED:
            op, operands = _MIRRORED[op], operands[::-1]
        if op in ("and", "or"):
            operands = [*flat(op, each) for each in operands]
        if op == "in" and isinstance(part.operands[1], m.ListOf):
            operands[1] = _unordered_items(operands[1])
        return (op, *(ordered(tuple(operands)) if op in SYMMETRIC else operands))

    def apply(self, part: m.Apply, env: Env) -> Form:
        arguments = self.of(part.arguments, env)
        if part.function in _EXTREMES and (known := _known_numbers(arguments)):
            return ("=", arguments[0][1], _EXTREMES[part.function](known))
        if part.function in ("group", "joined"):
            members = (inner for each in arguments for inner in members_of(each))
            return ("apply", "group", None, ordered(tuple(members)))
        return ("apply", part.function, part.by, arguments)

    def comprehension(self, part: m.Comprehension, env: Env) -> Form:
        """Number the names of the loops. The filters keep their order, as one may guard another."""
        loops = []
        for loop in part.loops:
            values = self.of(loop.values, env)
            item = ("item", env.get(_LATEST_ITEM, ("item", 0))[1] + 1)
            env = ChainMap({loop.name: item, _LATEST_ITEM: item}, env)  # type: ignore[arg-type]
            others = self.others(loop, env, "name values conditions")
            values = ("with", values, others) if others else values
            loops.append((values, self.of(loop.conditions, env)))
        return ("Comprehension", tuple(loops), self.of((part.field_name, part.item), env))

    def record(self, part: m.RecordOf, env: Env) -> Form:
        """Sort the fields, unless one may replace another."""
        fields = self.of(part.fields, env)
        are_distinct = len(part.named_fields()) == len(fields) and has_only(part, "type fields")
        return (
            *self.plain(part, env, "fields"),
            ("fields", ordered(fields) if are_distinct else fields),
        )

    def template(self, part: m.Template, env: Env) -> Form:
        found: list[Form] = []
        for each in part.parts:
            form = each if isinstance(each, str) else self.of(each, env)
            if isinstance(form, tuple) and form[:2] == ("=", "text"):
                form = form[2]
            if isinstance(form, str) and found and isinstance(found[-1], str):
                found[-1] += form
            else:
                found.append(form)
        if len(found) == 1 and isinstance(found[0], str):
            return ("=", "text", found[0])
        return ("template", *found)

    # --- statements -----------------------------------------------------------------------------

    def block(self, body: tuple[m.Statement, ...], env: Env) -> Form:
        """Convert a block. Local names are numbered, and floating statements are sorted."""
        inner = dict(env)
        forms: list[tuple[bool, Form]] = []
        for each in body:
            if not self.alias(each, inner):
                forms.append((is_floating(self.side, each), self.of(each, inner)))
            self.define(each, inner)
        return tuple(sort_floating(forms))

    def define(self, statement: m.Statement, env: dict[str, Form]) -> None:
        """Add the names that a statement defines. Those of a `together` have no order."""
        if isinstance(statement, m.Bind) and (value := self.alias(statement, env)):
            env[statement.name] = value
            return
        binds = list(definitions([statement]))
        if len(binds) > 1:
            binds.sort(key=lambda each: repr(self.of(each, env)))
        for bind in binds:
            env[bind.name] = self.inlined(bind) or self.at_uses(bind, self.new_name(env))

    def new_name(self, env: Env) -> Form:
        """Return a form that no visible name has."""
        forms = map(without_scale, env.values())
        taken = (form[1] for form in forms if form[0] == "numbered")
        return ("numbered", max(taken, default=0) + 1)

    def call(self, part: m.ClientCall, env: Env) -> Form:
        """Convert a call. A cluster may mean one of its nodes, unlike a list of them."""
        return (
            *self.plain(part, env),
            ("routed", part.on is not None and part.on.type == "cluster"),
        )

    def bind(self, part: m.Bind, env: Env) -> Form:
        if scaled := self._scaled_measure(part):
            part = part.changed(value=scaled[2])
        form = self.plain(part, env, "name", "is_mutable", "is_update")
        return (*form, ("set", env.get(part.name))) if part.is_update else form

    def _scaled_measure(self, bind: m.Bind) -> tuple[str, Form, m.Expression] | None:
        """Return the operator, the constant and the measure of `let least = 60% * throughput`."""
        match bind.value:
            case m.Operator(op="*" | "/" as op, operands=(left, right)) if not bind.is_mutable:
                for value, factor in ((left, right), (right, left))[: 1 + (op == "*")]:
                    if (constant := self.of(factor, {}))[0] == "=" and self._is_unsigned(value):
                        return op, constant, value
        return None

    def _is_unsigned(self, value: m.Expression | None) -> bool:
        if isinstance(value, m.Reference):
            return not value.key and value.name in self._unsigned_names
        match value:
            case m.Measure():
                return not MEASURES[value.name].signed
            case m.Apply():
                return value.function in UNSIGNED_FUNCTIONS
        return isinstance(value, m.Member) and value.field == LATENCY_FIELD

    def at_uses(self, bind: m.Bind, local: Form) -> Form:
        """Return the form of a local name. A measure's factor counts where the name is used."""
        scaled = self._scaled_measure(bind)
        if bind.is_mutable or not (scaled or self._is_unsigned(bind.value)):
            self._unsigned_names.discard(bind.name)
            return local
        self._unsigned_names.add(bind.name)
        return (scaled[0], (UNSIGNED, local), scaled[1]) if scaled else (UNSIGNED, local)

    def inlined(self, bind: m.Bind) -> Form | None:
        """Return the value of a local name if it is a constant, or always the same nodes."""
        if not has_only(bind, "name value"):
            return None
        match bind.value:
            case m.Constant() | m.Reference(known=True):
                return self.of(bind.value, {})
            case m.ListOf() | m.Apply() if _are_fixed_nodes(bind.value):
                return self.of(bind.value, {})
        return None

    def alias(self, statement: m.Statement, env: Env) -> Form | None:
        """Return the value of a `let` that only combines constants and names that stay as is."""
        if not isinstance(statement, m.Bind) or not has_only(statement, "name value"):
            return None
        if constant := self.inlined(statement):
            return constant
        if not all(map(self._is_timeless, m.walk(statement.value))):
            return None
        form = self.of(statement.value, env)
        return form if len(leaves(form)) <= _LARGEST_ALIAS else None

    def _is_timeless(self, part: Part) -> bool:
        """Return whether a part of an expression cannot fail, and is the same at any time."""
        match part:
            case m.Reference(key=""):
                return part.means != "word" and part.name not in self.side.variables
            case m.Reference():
                return part.known or part.means == "cluster"
            case m.Operator():
                return part.op in ("+", "-", "*")
            case m.Apply():
                return part.function in ("joined", "leaving_out", "group", "nodes")
        return isinstance(part, m.Constant | m.NodeReference | m.ListOf)

    def always(self, part: m.Always, env: Env) -> Form:
        """Convert `always not X` to `never X`."""
        match part.condition:
            case m.Operator(op="not", operands=(inner,)):
                never = m.Never(
                    span=part.span, condition=inner, invariant=part.invariant, xfail=part.xfail
                )
                return self.plain(never, env)
        return self.plain(part, env)

    def loop(self, part: m.For, env: Env) -> Form:
        inner = {**env, part.name: self.new_name(env)}
        tag = "FindLargest" if part.largest else "ForTogether" if part.together else "For"
        generated = self.of(part.generated, env)
        return (tag, generated, self.of(part.values, env), self.block(part.body, inner))

    def repeat(self, part: m.RepeatTimes, env: Env) -> Form:
        """The code of an accepted change depends on its forms, so a plain loop's has no flag."""
        return self.plain(part, env) if part.together else self.plain(part, env, "together")

    def together(self, part: m.Together, env: Env) -> Form:
        return ("Together", ordered(self.of(part.body, env)))

    def fault_statement(self, part: m.FaultInjection, env: Env) -> Form:
        form = self.plain(part, env, "targets")
        targets = tuple(map(without_all_of, self.of(part.targets, env)))
        return (*form, ordered(targets) if part.name == "partition" else targets)

    def flow(self, part: m.Flow, env: Env) -> Form:
        """Convert a flow, with numbers in place of the names that it defines."""
        names = dict.fromkeys(each.name for each in m.walk(part) if isinstance(each, m.Bind))
        return self.plain(part, {**env, **{name: ("in flow", i) for i, name in enumerate(names)}})

    def outcome(self, part: m.CallOutcome, env: Env) -> Form:
        if part.result_name is None or not part.is_poll:
            return self.plain(part, env, "result_name")
        form = self.plain(part, {**env, part.result_name: ("result",)}, "result_name", "call")
        return (*form, self.of(part.call, env))

    def mark(self, part: m.Mark, env: Env) -> Form:
        match self.of(part.name, env):
            case ("=", "text", name):
                return ("Mark", _mark_name(name, env))
        return self.plain(part, env)

    def window(self, part: m.Window, env: Env) -> Form:
        start, end = (name and _mark_name(name, env) for name in (part.start, part.end))
        return self.plain(part.changed(start=start, end=end), env)

    def trigger(self, part: m.Trigger, env: Env) -> Form:
        first = ("=", "number", 1)
        return (*self.plain(part, env, "occurrence"), self.of(part.occurrence, env) or first)

    def links(self, part: m.Links, env: Env) -> Form:
        ends = (without_all_of(self.of(part.a, env)), without_all_of(self.of(part.b, env)))
        return ("Links", part.form, ordered(ends) if part.form == "between" else ends)

    def fault_use(self, part: m.FaultUse, env: Env) -> Form:
        read_at_each_use = tuple(
            position
            for position, argument in enumerate(part.arguments)
            if part.parameters[position] not in part.taken and reads_system(argument, surely=True)
        )
        return ("use", self.side.identity(part.key), self.of(part.arguments, env), read_at_each_use)

    def fault(self, part: m.FaultDeclaration, env: Env) -> Form:
        names = {each: ("parameter", i) for i, each in enumerate(part.parameters)}
        return ("Fault", len(part.parameters), self.block(part.body, names))

    def cluster(self, part: m.Cluster, env: Env) -> Form:
        form = self.plain(part, env, "members")
        members = tuple(
            (*self.plain(each, env, "label"), ("label", self.label(part.key, each.label)))
            for each in part.members
        )
        labelled = all(each.label for each in part.members)
        return (*form, ordered(members) if labelled else members)

    def label(self, cluster: str, label: str | None) -> str | None:
        """Return the label by which both revisions know some nodes: `b` for `b1`, `b2`, ..."""
        if label:
            for suffix in ("", "1"):
                former = self.side.nodes.get((cluster, f"{label}{suffix}"))
                if former and former.endswith(suffix):
                    return former.removesuffix(suffix)
        return label

    def service(self, part: m.Service, env: Env) -> Form:
        form = self.plain(part, env, "plants")
        plants = (
            (*self.plain(each, env, "name"), ("name", self.side.plant(part.key, each.name)))
            for each in part.plants
        )
        return (*form, ordered(tuple(plants)))

    def machine(self, part: m.StateMachine, env: Env) -> Form:
        form = self.plain(part, env, "transitions")
        return (*form, ordered(self.of(split_transitions(part), env)))


def _links(chain: m.Operator) -> Iterator[m.Operator]:
    """Yield the comparisons of a chain."""
    terms = chain.operands
    for left, symbol, right in zip(terms[::2], terms[1::2], terms[2::2], strict=False):
        assert isinstance(symbol, m.Constant)
        yield chain.changed(op=symbol.value, operands=(left, right))


def _tests_presence(part: m.Operator) -> bool:
    """Return whether an operator asks for a real field, so that `r.value` is never `r`."""
    return part.op in ("or_none", "or_else") or any(each.type == "none" for each in part.operands)


def _as_field(part: m.Expression) -> m.Expression:
    return part.changed(is_returned_value=False) if isinstance(part, m.Member) else part


def split_transitions(machine: m.StateMachine) -> tuple[m.Transition, ...]:
    """Return the transitions of a state machine, with a single source state each."""
    return tuple(
        each.changed(sources=(source,)) for each in machine.transitions for source in each.sources
    )


_CONVERTERS: dict[type[Part], tuple[Callable[[Canonicalizer, Any, Env], Form], str | None]] = {
    m.Constant: (Canonicalizer.constant, "type value cell_text"),
    m.Reference: (
        Canonicalizer.reference,
        "type name means key value known reads_system has_choice is_http_status",
    ),
    m.Member: (Canonicalizer.member, "type value field"),
    m.NodeReference: (Canonicalizer.node, "type cluster name"),
    m.Operator: (Canonicalizer.operator, "type op operands"),
    m.Apply: (Canonicalizer.apply, "type function arguments by"),
    m.Comprehension: (Canonicalizer.comprehension, "type loops item field_name"),
    m.RecordOf: (Canonicalizer.record, None),
    m.Template: (Canonicalizer.template, "type parts"),
    m.Bind: (Canonicalizer.bind, None),
    m.ClientCall: (Canonicalizer.call, None),
    m.Always: (Canonicalizer.always, "condition invariant xfail"),
    m.StateMachine: (Canonicalizer.machine, None),
    m.Service: (Canonicalizer.service, None),
    m.For: (Canonicalizer.loop, "name values body largest generated together"),
    m.RepeatTimes: (Canonicalizer.repeat, None),
    m.Together: (Canonicalizer.together, "body"),
    m.FaultInjection: (Canonicalizer.fault_statement, None),
    m.Flow: (Canonicalizer.flow, None),
    m.CallOutcome: (Canonicalizer.outcome, None),
    m.Mark: (Canonicalizer.mark, "name"),
    m.Window: (Canonicalizer.window, None),
    m.Trigger: (Canonicalizer.trigger, None),
    m.Links: (Canonicalizer.links, "form a b"),
    m.FaultUse: (Canonicalizer.fault_use, "key name parameters arguments taken place"),
    m.FaultDeclaration: (Canonicalizer.fault, "parameters body place watched repeated"),
    m.Cluster: (Canonicalizer.cluster, None),
}
"""Each converter, with the fields that it reads. None stands for all, as with `plain`."""


def renamed_marks(old: m.Scenario, new: m.Scenario) -> Env:
    """Return the entries with which the current marks get their previous names."""
    before, after = _marks(old), _marks(new)
    removed, added = [e for e in before if e not in after], [e for e in after if e not in before]
    return {f"mark {now}": ("mark", was) for was, now in zip(removed, added, strict=False)}


def _marks(scenario: m.Scenario) -> list[object]:
    names = (each.name for each in m.walk(scenario) if isinstance(each, m.Mark))
    return [each.value for each in names if isinstance(each, m.Constant)]


def without_all_of(nodes: Form) -> Form:
    """A fault hits all its nodes anyway. Elsewhere, `all of` may decide how many are asked."""
    match nodes:
        case ("apply", "all_of", _, (inner,)):
            return inner
    return nodes


def without_scale(form: Form) -> Form:
    return without_scale(form[1]) if form[0] in ("*", "/", UNSIGNED) else form


def _mark_name(name: str, env: Env) -> Form:
    return env.get(f"mark {name}", ("mark", name))[1]


def _unordered_items(form: Form) -> Form:
    """Sort the list in `x in [a, b]`."""
    head, *rows = form
    return (head, *((name, ordered(row) if name == "items" else row) for name, row in rows))


def number(value: Any) -> Any:
    """Normalize a number, so that 5 and 5.0 sort alike."""
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value


def ordered(forms: tuple[Form, ...]) -> tuple[Form, ...]:
    return tuple(sorted(forms, key=repr))


def flat(op: str, form: Form) -> tuple[Form, ...]:
    return tuple(form[1:]) if isinstance(form, tuple) and form and form[0] == op else (form,)


def contains(form: Form, part: Form) -> bool:
    """Return whether a form is a part or has it inside."""
    return bool(form == part) or (type(form) is tuple and any(contains(e, part) for e in form))


def is_deep(form: Form) -> bool:
    """Return whether a form, such as that of a long chain of `let`s, must not be nested further."""
    level = [form]
    for _ in range(_DEEPEST):
        level = list({id(e): e for each in level for e in each if type(e) is tuple}.values())
        if not level:
            return False
    return True


def sort_floating(forms: list[tuple[bool, Form]]) -> list[Form]:
    """Sort each run of consecutive floating statements."""
    found: list[Form] = []
    floating_run: list[Form] = []
    for floats, form in [*forms, (False, None)]:
        if floats:
            floating_run.append(form)
            continue
        found += sorted(floating_run, key=repr)
        floating_run = []
        found.append(form)
    return found[:-1]


def leaves(form: Form) -> list[str]:
    """Return the scalar values in a form, from which similarity is computed."""
    found: list[str] = []
    pending = [form]
    while pending:
        current = pending.pop()
        if type(current) is tuple:
            pending.extend(current)
        else:
            found.append(repr(current))
    return found


def similarity(old: Form, new: Form) -> float:
    """Return the similarity of two forms, from 0 to 1."""
    a, b = Counter(leaves(old)), Counter(leaves(new))
    return 2 * (a & b).total() / max(1, a.total() + b.total())


def _are_fixed_nodes(value: m.Expression) -> bool:
    match value:
        case m.ListOf(items=parts) | m.Apply(function="joined" | "leaving_out", arguments=parts):
            return value.type == "nodes" and all(map(_are_fixed_nodes, parts))
        case m.Reference(means="cluster") | m.NodeReference():
            return True
    return False


def members_of(nodes: Form) -> tuple[Form, ...]:
    """Return the parts of a list or a sum of nodes, however it is nested."""
    match nodes:
        case ("apply", "group", _, parts):
            return tuple(parts)
        case ("ListOf", *fields):
            return tuple(inner for each in dict(fields)["items"] for inner in members_of(each))
    return (nodes,)
