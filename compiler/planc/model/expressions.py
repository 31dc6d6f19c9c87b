"""Semantic model classes for type-checked expressions, with names resolved and units in SI.

`type` names a type of `planc.analysis.expressions.type_compatibility`, such as "duration" or "any".
Durations are in seconds, percentages in 0..1, sizes in bytes, rates per second and bandwidths in
bits per second.
"""

from typing import Literal

from planc.model.base import Item

Scalar = str | int | float | bool | None
ReferenceKind = Literal[
    "let",
    "variable",
    "parameter",
    "column",
    "loop",
    "item",
    "word",
    "cluster",
    "client",
    "workload",
    "service",
    "mock",
    "machine",
    "schedule",
    "history",
]
"""The kind of thing that a name refers to."""
ON_CLUSTER, ON_NODES = "on a cluster", "on nodes"
AS_FIELD, IMPLIED = "as a field", "implied"
_NODES_FIRST = ("changed", "owners")
ITEM_FUNCTIONS = ("all", "any", "count")
"""The functions that accept a condition on each item of a list."""


class TypedExpression(Item):
    type: str


class Constant(TypedExpression):
    """A literal, or the result of constant folding."""

    kind: Literal["constant"] = "constant"
    value: Scalar
    written: str = ""
    """The source text, such as `50ms`. It is empty for a computed value."""
    computed_from: str = ""
    """The source text of a computed value, such as `2 * limit`."""
    cell_text: str = ""
    """What a cell of a file becomes in a string, if that is not the usual text: `3.10`."""


class Reference(TypedExpression):
    """A resolved name. `means` is its kind, and `key` identifies it in `Plan.declarations`."""

    kind: Literal["reference"] = "reference"
    name: str
    means: ReferenceKind
    key: str = ""
    value: Scalar = None
    """The value of a `let` that is known at compile time."""
    known: bool = False
    reads_system: bool = False
    """Whether it is a file's `let` that reads the running system."""
    has_choice: bool = False
    """Whether it is a file's `let` with a chosen node or a unique value."""
    is_http_status: bool = False
    """Whether it is the status of an HTTP response, which has the names `code` and `status`."""


class NodeReference(TypedExpression):
    kind: Literal["node"] = "node"
    cluster: Reference
    name: str


class Member(TypedExpression):
    """`value.field`."""

    kind: Literal["member"] = "member"
    value: Expression
    field: str
    is_http_status: bool = False
    """See `Reference`."""
    is_returned_value: bool = False
    """Whether it is `r.value` after `let r = call`, which is `r` unless that has such a field."""


class Element(TypedExpression):
    """`value[index]`."""

    kind: Literal["element"] = "element"
    value: Expression
    index: Expression


class Apply(TypedExpression):
    """A builtin function or a selector of nodes.

    The selectors are any_of, each, all_of, zone, others, group, joined (`+`) and leaving_out (`-`).
    """

    kind: Literal["apply"] = "apply"
    function: str
    """It may also be `.NAME` for a method, whose first argument is its owner, or else
    `slice`, `set_of`, `merged` (`**`), `formatted` (`{x:03}`) or `replaced` (`set x[k]`).
    """
    arguments: tuple[Expression, ...] = ()
    by: str | None = None
    written: str = ""
    """`ON_CLUSTER` or `ON_NODES` for the `url` made of the `on` of a request with a path, and
    `AS_FIELD` for `n1.memory`. The `list` around the record in `sorted(prices)` is `IMPLIED`.
    """
    keywords: tuple[str | None, ...] = ()
    """If an argument is named, the name of each. It is "" for none, and None for a gap."""

    @property
    def population(self) -> Expression | None:
        """The argument from whose nodes a selector chooses."""
        if not self.arguments:
            return None
        return self.arguments[0 if self.function in _NODES_FIRST else -1]

    @property
    def item_condition(self) -> Operator | None:
        """The condition in `all(rows.id > 0)`, which applies to each item of a list."""
        match self.arguments:
            case (Operator(type="bool") as condition,) if self.function in ITEM_FUNCTIONS:
                return condition
        return None

    @property
    def quantified(self) -> Comprehension | None:
        """The conditions in `all(row.id > 0 for row in rows)`, or in the same with `any`."""
        match self.function, self.arguments:
            case "all" | "any", (Comprehension(field_name=None) as conditions,):
                return conditions
        return None


class Operator(TypedExpression):
    """`op` is a binary operator as it is written, or else not, negate, or_none, or_else or chain.

    The operands of `chain` have the operators between them, as strings. It is used only if
    evaluating a middle operand twice could give two values.
    """

    kind: Literal["operator"] = "operator"
    op: str
    operands: tuple[Expression, ...]
    is_short: bool = False
    """Whether a `not` is written inside its comparison, or an `and` as a chain of comparisons."""


class Template(TypedExpression):
    """A string with interpolations. Two literal parts are never adjacent."""

    kind: Literal["template"] = "template"
    parts: tuple[str | Expression, ...]


class PeersTemplate(TypedExpression):
    """`{peers "TEXT" join ","}`: TEXT once for each node of the cluster."""

    kind: Literal["peers"] = "peers"
    template: Expression
    separator: str
    split: bool = False
    """Whether a command gets one argument per node if the separator is a space."""
    when: Expression | None = None


class ListOf(TypedExpression):
    kind: Literal["list"] = "list"
    items: tuple[Expression, ...]


class RecordOf(TypedExpression):
    kind: Literal["record"] = "record"
    fields: tuple[tuple[str | Expression, Expression], ...]
    """A name is an expression if it is computed when the scenario runs."""

    def named_fields(self) -> dict[str, Expression]:
        """Return the fields whose names are known at compile time."""
        return {name: value for name, value in self.fields if isinstance(name, str)}

    def computed_names(self) -> list[Expression]:
        return [name for name, _ in self.fields if not isinstance(name, str)]


class Interval(TypedExpression):
    """`3s..6s`: a range that is sampled at each use, from the scenario's seed."""

    kind: Literal["interval"] = "interval"
    low: Expression
    high: Expression


class Spread(TypedExpression):
    """`80ms +/- 20ms`."""

    kind: Literal["spread"] = "spread"
    center: Expression
    spread: Expression


class Conditional(TypedExpression):
    kind: Literal["conditional"] = "conditional"
    condition: Expression
    then: Expression
    otherwise: Expression
    is_trailing: bool = False
    """Whether it is written as `A if C else B`."""


class ItemLoop(Item):
    """`for NAME in VALUES if CONDITION`, in a comprehension."""

    name: str
    values: Expression
    conditions: tuple[Expression, ...] = ()


class Comprehension(TypedExpression):
    kind: Literal["comprehension"] = "comprehension"
    loops: tuple[ItemLoop, ...]
    item: Expression
    field_name: Expression | None = None
    """The name of each item's field, if it builds a record."""


class Unpacked(TypedExpression):
    """One of several names after `for` or `let`. `value` is the whole, with `count` parts."""

    kind: Literal["unpacked"] = "unpacked"
    value: Expression
    position: int
    count: int
    written: str


class PythonCall(Item):
    """A call of user code. It is resolved at run time; the compiler imports nothing."""

    kind: Literal["python"] = "python"
    reference: str
    arguments: tuple[Expression, ...] = ()


class PythonValue(TypedExpression):
    """The result of user code, inside an expression."""

    kind: Literal["python value"] = "python value"
    call: PythonCall


class Window(Item):
    """The part of a run over which a measure or condition is evaluated."""

    form: str
    """"during faults", "outside faults", "before faults", "after heal" or "between"."""
    start: str | None = None
    """The mark at which it begins. `end` is the mark at which it ends."""
    end: str | None = None
    since: Expression | str | None = None
    """In place of `start`, a time or the edge "faults" or "heal". `until` replaces `end`."""
    until: Expression | str | None = None


class Measure(TypedExpression):
    """A statistic of the run, such as `p99 latency of write on registers outside faults`."""

    kind: Literal["measure"] = "measure"
    name: str
    stat: str | None = None
    of: str | None = None
    operation: Expression | None = None
    """In place of `of`, the name of an operation that only the run knows."""
    workload: Reference | None = None
    target: Expression | None = None
    metric: Expression | None = None
    """The name of a Prometheus metric. `stat` is then increase, rate, max, min or mean."""
    labels: Expression | None = None
    window: Window | None = None
    nodes: Expression | None = None
    """The nodes whose operations count."""
    is_watched: bool = False
    """Whether it is in a condition that is evaluated again and again."""


Expression = (
    Constant
    | Reference
    | NodeReference
    | Member
    | Element
    | Apply
    | Operator
    | Template
    | PeersTemplate
    | ListOf
    | RecordOf
    | Interval
    | Spread
    | Conditional
    | Comprehension
    | Unpacked
    | PythonValue
    | Measure
)
