"""Compiler from expression trees to closures, for expressions that run with every operation.

A closure handles common forms on plain data and is correct whenever it returns. In any other case,
such as a missing field or an unexpected type, it raises. The caller then evaluates the tree, which
returns the value or a precise error. Evaluating twice is safe because expressions have no side
effects.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from json.encoder import encode_basestring_ascii as quoted
from typing import Any

from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.expressions.compound_expr import (
    Both,
    Call,
    Either,
    IfElse,
    Items,
    Negate,
    Record,
    Text,
)
from planc_runtime.plan.expressions.expr import (
    BINARY,
    Binary,
    CallResult,
    Expr,
    Field,
    NamedValue,
    Var,
    value_of,
)
from planc_runtime.plan.values.cell_texts import CELL_TEXTS
from planc_runtime.plan.values.scope import Scope, SystemView
from planc_runtime.plan.values.value_formatting import as_text
from planc_vocabulary.scenario_facts import LATENCY_FIELD
lazy from planc_vocabulary.repeated_messages import Repeated

Names = Any
"""A mapping from names to values, or a tuple of values; see `ExprCompiler.positions`."""
Function = Callable[[Names], Any]

_LEAF = "\ue000-{}-\ue000"
_LEAVES = re.compile(r'"\\ue000-\d+-\\ue000"')


class NotCompilable(Exception):
    """The expression has a form that only tree evaluation supports."""


@dataclass(slots=True)
class ExprCompiler:
    """Compiles expressions to closures, and collects the names that they use."""

    used_names: set[str] = field(default_factory=set)
    positions: Mapping[str, int] | None = None
    """The index of each name, if the closures take a tuple instead of a mapping."""

    @classmethod
    def of_arguments(cls, parameters: Sequence[str]) -> ExprCompiler:
        """Return a compiler for closures that take an operation's arguments as a tuple."""
        return cls(positions={name: place for place, name in enumerate(parameters)})

    def function(self, thing: Any) -> Function:
        """Compile an expression. Raises NotCompilable for an unsupported form."""
        if not isinstance(thing, Expr):
            return lambda names: thing
        # Dispatch on the exact type, because a subclass may have different semantics.
        make = _COMPILERS.get(type(thing))
        if make is None:
            raise NotCompilable
        return make(self, thing)

    def json(self, literal: Any) -> Callable[[Names], bytes]:
        """Compile a literal that contains expressions into a function that encodes it as JSON."""
        leaves: list[Function] = []
        pieces = _LEAVES.split(json_text(self._marked(literal, leaves)))
        first, *others = pieces
        if not leaves:
            whole = first.encode()
            return lambda names: whole
        parts = list(zip(leaves, others, strict=True))
        if len(parts) == 1:
            return _single_leaf_encoder(first, *parts[0])

        def write(names: Names) -> bytes:
            output = first
            for leaf, after in parts:
                value = leaf(names)
                output += (quoted(value) if type(value) is str else json_text(value)) + after
            return output.encode()

        return write

    def _marked(self, literal: Any, leaves: list[Function]) -> Any:
        match literal:
            case Record():
                return self._marked(literal.fields, leaves)
            case Items():
                return self._marked(literal.members, leaves)
            case Expr():
                leaves.append(self.function(literal))
                return _LEAF.format(len(leaves))
            case Mapping():
                return {key: self._marked(item, leaves) for key, item in literal.items()}
            case list() | tuple():
                return [self._marked(item, leaves) for item in literal]
        return literal

    # One method per supported expression type follows.

    def _known(self, expr: NamedValue) -> Function:
        return self.function(expr.known)

    def _var(self, expr: Var) -> Function:
        place = self._position(expr.name)

        def get(names: Names) -> Any:
            value = names[place]
            if type(value) is not str and isinstance(value, Expr):
                return _plain(value)
            return value

        return get

    def _position(self, name: str) -> Any:
        """Return the key or index under which a name's value is found."""
        self.used_names.add(name)
        if self.positions is None:
            return name
        if name not in self.positions:
            raise NotCompilable
        return self.positions[name]

    def _field(self, expr: Field) -> Function:
        owner = self.function(expr.owner)
        key: Any = expr.key
        kind: Any = dict if isinstance(key, str) else list
        if isinstance(key, Expr) or not isinstance(key, str | int):
            raise NotCompilable

        if isinstance(key, str) and type(expr.owner) is Var:
            if key == LATENCY_FIELD:
                raise NotCompilable  # After `let r = call` in a flow, it is no field of the value.
            return self._field_of_name(expr.owner.name, key)

        def get(names: Names) -> Any:
            value: Any = owner(names)
            if type(value) is not kind and type(value) is not Repeated:
                raise TypeError
            return value[key]

        return get

    def _field_of_name(self, name: str, key: str) -> Function:
        """Compile `name.field`, the most common form, into a single closure."""
        place = self._position(name)

        def get(names: Names) -> Any:
            value = names[place]
            if type(value) is not dict and type(value) is not Headers:
                value = _plain(value)
                if type(value) is not dict:
                    raise TypeError
            return value[key]

        return get

    def _binary(self, expr: Binary) -> Function:
        left, right = self.function(expr.left), self.function(expr.right)
        apply = BINARY[expr.symbol]
        return lambda names: apply(left(names), right(names))

    def _text(self, expr: Text) -> Function:
        pieces = [self.function(piece) for piece in expr.pieces]
        return lambda names: "".join([as_text(piece(names)) for piece in pieces])

    def _both(self, expr: Both) -> Function:
        left, right = self.function(expr.left), self.function(expr.right)
        return lambda names: bool(left(names)) and bool(right(names))

    def _either(self, expr: Either) -> Function:
        left, right = self.function(expr.left), self.function(expr.right)
        return lambda names: bool(left(names)) or bool(right(names))

    def _negate(self, expr: Negate) -> Function:
        inner = self.function(expr.inner)
        return lambda names: not inner(names)

    def _if_else(self, expr: IfElse) -> Function:
        holds = self.function(expr.condition)
        then, otherwise = self.function(expr.then), self.function(expr.otherwise)
        return lambda names: then(names) if holds(names) else otherwise(names)

    def _call(self, expr: Call) -> Function:
        if expr.wants_scope:
            raise NotCompilable
        arguments, function = (
            [self.function(argument) for argument in expr.arguments],
            expr.function,
        )
        return lambda names: function(*[argument(names) for argument in arguments])


def _plain(named: Any) -> Any:
    """Return the value of a flow's name, unless only the tree can tell it."""
    if type(named) not in (NamedValue, CallResult):
        raise TypeError
    if named.known is None or isinstance(named.known, Expr):
        raise TypeError
    return named.known


def _single_leaf_encoder(first: str, leaf: Function, after: str) -> Callable[[Names], bytes]:
    """Return a JSON encoder for the common case of exactly one embedded expression."""

    def write(names: Names) -> bytes:
        value = leaf(names)
        return (
            first + (quoted(value) if type(value) is str else json_text(value)) + after
        ).encode()

    return write


_COMPILERS: dict[type, Callable[[ExprCompiler, Any], Function]] = {
    NamedValue: ExprCompiler._known,
    Var: ExprCompiler._var,
    Field: ExprCompiler._field,
    Binary: ExprCompiler._binary,
    Text: ExprCompiler._text,
    Both: ExprCompiler._both,
    Either: ExprCompiler._either,
    Negate: ExprCompiler._negate,
    IfElse: ExprCompiler._if_else,
    Call: ExprCompiler._call,
}


def compile_unguarded(expression: Any) -> Function | None:
    """Compile an expression without the fallback to the tree. Returns None if it is unsupported."""
    try:
        return ExprCompiler().function(expression)
    except NotCompilable:
        return None


def compile_expr(
    expression: Any, view: SystemView | None
) -> tuple[Function, frozenset[str] | None]:
    """Compile an expression with a fallback to the tree, and return the names that it uses.

    The set of names is None if the expression cannot be compiled.
    """

    def slow(names: Names) -> Any:
        return value_of(expression, Scope(names, view))

    expr_compiler = ExprCompiler()
    try:
        compiled = expr_compiler.function(expression)
    except NotCompilable:
        return slow, None

    def value(names: Names) -> Any:
        if CELL_TEXTS in names:
            return slow(names)
        try:
            return compiled(names)
        except Exception:
            return slow(names)

    return value, frozenset(expr_compiler.used_names)
