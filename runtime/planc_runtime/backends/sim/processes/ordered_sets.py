"""Sets with a deterministic iteration order, and the AST rewrite that makes simulated code use
them.

A set iterates in hash order. String hashes differ between interpreters (PYTHONHASHSEED), and plain
objects hash by address, so a node that iterates over a set would be nondeterministic. Node modules
are therefore compiled to construct these subclasses instead of `set` and `frozenset`.
"""

import ast
from collections.abc import Iterable, Iterator
from typing import Any


class OrderedSet[T](set[T]):
    """A set that iterates in insertion order."""

    __slots__ = ("_order",)

    def __init__(self, members: Iterable[T] = ()) -> None:
        self._order = dict.fromkeys(members)
        set.__init__(self, self._order)

    def _replace_members(self, members: Iterable[T]) -> None:
        OrderedSet.__init__(self, list(members))

    def __iter__(self) -> Iterator[T]:
        return iter(self._order)

    def __reversed__(self) -> Iterator[T]:
        return reversed(self._order)

    def add(self, member: T) -> None:
        set.add(self, member)
        self._order[member] = None

    def discard(self, member: Any) -> None:
        set.discard(self, member)
        self._order.pop(member, None)

    def remove(self, member: T) -> None:
        super().remove(member)
        del self._order[member]

    def pop(self) -> T:
        """Remove the oldest member. The contract of `set.pop` allows any member."""
        for member in self._order:
            self.remove(member)
            return member
        raise KeyError("pop from an empty set")

    def clear(self) -> None:
        super().clear()
        self._order.clear()

    def copy(self) -> OrderedSet[T]:
        return OrderedSet(self._order)

    def update(self, *others: Iterable[T]) -> None:
        for other in others:
            for member in other:
                self.add(member)

    def union(self, *others: Iterable[Any]) -> OrderedSet[Any]:
        result: OrderedSet[Any] = self.copy()
        result.update(*others)
        return result

    def difference(self, *others: Iterable[Any]) -> OrderedSet[T]:
        left = set(self._order).difference(*others)
        return OrderedSet(filter(left.__contains__, self._order))

    def intersection(self, *others: Iterable[Any]) -> OrderedSet[T]:
        left = set(self._order).intersection(*others)
        return OrderedSet(filter(left.__contains__, self._order))

    def symmetric_difference(self, other: Iterable[Any]) -> OrderedSet[Any]:
        others = dict.fromkeys(other)
        only_here = [member for member in self._order if member not in others]
        return OrderedSet(only_here + [member for member in others if member not in self._order])

    def difference_update(self, *others: Iterable[Any]) -> None:
        self._replace_members(self.difference(*others))

    def intersection_update(self, *others: Iterable[Any]) -> None:
        self._replace_members(self.intersection(*others))

    def symmetric_difference_update(self, other: Iterable[Any]) -> None:
        self._replace_members(self.symmetric_difference(other))

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self._order))}}}" if self._order else "set()"

    def __reduce__(self) -> Any:
        return type(self), (list(self._order),)


class OrderedFrozenSet[T](frozenset[T]):
    """A frozenset that iterates in insertion order."""

    __slots__ = ("_order",)
    _order: dict[T, None]

    def __new__(cls, members: Iterable[T] = ()) -> OrderedFrozenSet[T]:
        order = dict.fromkeys(members)
        result = frozenset.__new__(cls, order)
        result._order = order
        return result

    def __iter__(self) -> Iterator[T]:
        return iter(self._order)

    def copy(self) -> OrderedFrozenSet[T]:
        return self

    def union(self, *others: Iterable[Any]) -> OrderedFrozenSet[Any]:
        return OrderedFrozenSet(OrderedSet(self._order).union(*others))

    def difference(self, *others: Iterable[Any]) -> OrderedFrozenSet[T]:
        left = set(self._order).difference(*others)
        return OrderedFrozenSet(filter(left.__contains__, self._order))

    def intersection(self, *others: Iterable[Any]) -> OrderedFrozenSet[T]:
        left = set(self._order).intersection(*others)
        return OrderedFrozenSet(filter(left.__contains__, self._order))

    def symmetric_difference(self, other: Iterable[Any]) -> OrderedFrozenSet[Any]:
        return OrderedFrozenSet(OrderedSet(self._order).symmetric_difference(other))

    def __repr__(self) -> str:
        return f"frozenset({{{', '.join(map(repr, self._order))}}})" if self._order else _EMPTY

    def __reduce__(self) -> Any:
        return type(self), (list(self._order),)


_EMPTY = "frozenset()"
_OPERATORS = {
    "or": "union",
    "and": "intersection",
    "sub": "difference",
    "xor": "symmetric_difference",
}


def _define_operators(type_: Any) -> None:
    """Define `|`, `&`, `-` and `^`, with their reflected and in-place forms, from the methods."""

    def of(method: str, *, reflected: bool, in_place: bool) -> Any:
        def operate(self: Any, other: Any) -> Any:
            if not isinstance(other, (set, frozenset)):
                return NotImplemented
            if reflected:
                return getattr(type_(other), method)(self)
            if in_place:
                self._replace_members(getattr(self, method)(other))
                return self
            return getattr(self, method)(other)

        return operate

    for name, method in _OPERATORS.items():
        setattr(type_, f"__{name}__", of(method, reflected=False, in_place=False))
        setattr(type_, f"__r{name}__", of(method, reflected=True, in_place=False))
        if type_ is OrderedSet:
            setattr(type_, f"__i{name}__", of(method, reflected=False, in_place=True))


_define_operators(OrderedSet)
_define_operators(OrderedFrozenSet)


# The rest of this module rewrites source code to use the ordered sets.

_REPLACEMENTS = {"set": "__planc_set__", "frozenset": "__planc_frozenset__"}
GLOBALS = {"__planc_set__": OrderedSet, "__planc_frozenset__": OrderedFrozenSet}
"""The globals that a module compiled by `compile_ordered` requires."""
_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_SET_DISPLAYS = (ast.Set, ast.SetComp)
_TYPING_CALLS = frozenset({"isinstance", "issubclass", "cast", "TypeVar", "NewType"})


def compile_ordered(source: bytes | str, path: str) -> Any:
    """Compile a module so that the sets it creates are ordered. Line numbers are preserved."""
    tree = ast.parse(source, path)
    nodes = list(ast.walk(tree))
    if any(isinstance(node, _SET_DISPLAYS) or _names_a_set(node) for node in nodes):
        tree = ast.fix_missing_locations(_Ordering(_bound_names(nodes)).visit(tree))
    return compile(tree, path, "exec", dont_inherit=True)


def _names_a_set(node: ast.AST) -> bool:
    return isinstance(node, ast.Name) and node.id in _REPLACEMENTS


def _bound_names(nodes: list[ast.AST]) -> set[str]:
    """Return the names that a module binds itself, except for method names."""
    bound: set[str] = set()
    methods: set[int] = set()
    for node in nodes:
        if isinstance(node, ast.ClassDef):
            methods.update(map(id, node.body))
        if isinstance(node, ast.Name):
            if isinstance(node.ctx, ast.Store):
                bound.add(node.id)
        elif isinstance(node, _DEFINITIONS):
            if id(node) not in methods:
                bound.add(node.name)
        elif isinstance(node, ast.arg):
            bound.add(node.arg)
        elif isinstance(node, ast.alias):
            bound.add(node.asname or node.name)
    return bound


class _Ordering(ast.NodeTransformer):
    """Rewrites set construction. Annotations, type checks and `in {...}` stay unchanged."""

    def __init__(self, own: set[str]) -> None:
        self._own = own

    def visit_Set(self, node: ast.Set) -> ast.AST:
        self.generic_visit(node)
        return _ordered_set_call(node, ast.List(node.elts, ast.Load()))

    def visit_SetComp(self, node: ast.SetComp) -> ast.AST:
        self.generic_visit(node)
        return _ordered_set_call(node, ast.ListComp(node.elt, node.generators))

    def visit_Compare(self, node: ast.Compare) -> ast.AST:
        node.left = self.visit(node.left)
        node.comparators = [
            right if _only_looks_up(operator, right) else self.visit(right)
            for operator, right in zip(node.ops, node.comparators, strict=True)
        ]
        return node

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        callee = node.func
        name = getattr(callee, "id", getattr(callee, "attr", ""))
        node.func = self._replace_name(node.func)
        if name not in _TYPING_CALLS:
            node.args = [self._replace_name(each) for each in node.args]
            for keyword in node.keywords:
                keyword.value = self._replace_name(keyword.value)
        return node

    def _replace_name(self, node: ast.expr) -> ast.expr:
        if isinstance(node, ast.Name) and node.id in _REPLACEMENTS and node.id not in self._own:
            return ast.copy_location(ast.Name(_REPLACEMENTS[node.id], ast.Load()), node)
        return node


def _only_looks_up(operator: ast.cmpop, right: ast.expr) -> bool:
    """Return whether this is `x in {...}`, where order is invisible and the set is a constant."""
    return isinstance(operator, (ast.In, ast.NotIn)) and isinstance(right, ast.Set)


def _ordered_set_call(node: ast.AST, members: ast.expr) -> ast.AST:
    call = ast.Call(ast.Name(_REPLACEMENTS["set"], ast.Load()), [members], [])
    return ast.copy_location(call, node)
