"""Canonical forms of Python statements, without comments, type hints and the names of variables."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Mapping
from itertools import count
from typing import Any, Protocol

from planc.tools.diff.check_code.python_modules import (
    Comprehension,
    Function,
    Import,
    Module,
    bound_names,
    imports_of,
    is_inert,
)

Form = Any
Locals = Mapping[str, tuple[int | Import, ...]]

_IGNORED_FIELDS = ("ctx", "kind", "type_comment", "type_params")


class Names(Protocol):
    """Gives a form to each name that a statement does not define itself."""

    def of_module(self, module: Module, parts: tuple[str, ...]) -> Form: ...

    def of_import(self, importer: str, name: Import) -> Form: ...


class FormBuilder:
    """Converts one statement of a module's top level."""

    def __init__(self, module: Module, names: Names, *, reads_output: bool) -> None:
        self._module = module
        self._names = names
        self._reads_output = reads_output
        self._numbers = count()

    def of(self, node: Any, local: Locals) -> Form:
        match node:
            case list():
                return [self.of(e, local) for e in node if not self._is_left_out(e)]
            case ast.Name() | ast.Attribute() if parts := _dotted(node):
                return self._name(parts, local)
            case ast.Constant():
                return ascii(node.value)
            case ast.AnnAssign(value=ast.expr() as value):
                return self.of(ast.Assign([node.target], value), local)
            case ast.Assert():
                return "assert", self.of(node.test, local)
            case ast.Raise(exc=ast.Call(func=ast.Name(id="AssertionError"))):
                return "assert", "False"
            case ast.ClassDef():
                return self._class(node, local)
        if isinstance(node, Function | ast.Lambda):
            return self._function(node, local)
        if isinstance(node, Comprehension):
            inner = self._scope(local, bound_names(each.target for each in node.generators))
            return self.of(node.generators[0].iter, local), self._fields(node, inner)
        return self._fields(node, local) if isinstance(node, ast.AST) else node

    def _is_left_out(self, node: Any) -> bool:
        """An import counts where its name is used, and output only if a script writes it."""
        match node:
            case ast.Expr(value=ast.Call(func=ast.Name(id="print"), keywords=[])):
                calls = (e for e in ast.walk(node) if isinstance(e, ast.Call))
                is_plain = all(ast.unparse(each.func) in ("print", "len") for each in calls)
                return is_plain and not self._reads_output
        return is_inert(node) or bool(imports_of(node))

    def _fields(self, node: ast.AST, local: Locals) -> Form:
        """Empty fields are left out, because each version of Python has other ones."""
        fields = (each for each in ast.iter_fields(node) if each[0] not in _IGNORED_FIELDS)
        forms = [(name, self.of(value, local)) for name, value in fields if value]
        return type(node).__name__, forms

    def _name(self, parts: tuple[str, ...], local: Locals) -> Form:
        if parts[0] not in local:
            return self._names.of_module(self._module, parts)
        forms = [
            self._names.of_import(self._module.path, Import(each.level, each.parts + parts[1:]))
            if isinstance(each, Import)
            else ("local", each, parts[1:])
            for each in local[parts[0]]
        ]
        return forms[0] if len(forms) == 1 else forms

    def _scope(self, outer: Locals, bound: Iterable[tuple[str, Import | None]]) -> Locals:
        own: dict[str, tuple[int | Import, ...]] = {}
        for name, imported in dict.fromkeys(bound):
            own[name] = (*own.get(name, ()), imported or next(self._numbers))
        return {**outer, **own}

    def _function(self, node: Function | ast.Lambda, local: Locals) -> Form:
        given = node.args
        kinds = (given.posonlyargs, given.args, [given.vararg], given.kwonlyargs, [given.kwarg])
        parameters = [each for kind in kinds for each in kind if each]
        outside: list[Any] = [given.defaults, given.kw_defaults]
        bound: list[tuple[str, Import | None]] = [(each.arg, None) for each in parameters]
        if isinstance(node, Function):
            declared = (e for e in ast.walk(node) if isinstance(e, ast.Global | ast.Nonlocal))
            shared = {name for each in declared for name in each.names}
            bound += [each for each in bound_names(node.body) if each[0] not in shared]
            outside += [node.decorator_list, local.get(node.name)]
            if self._module.is_registered(node):
                # A decorator may read the name, and may validate by the type hints.
                outside += [node.name, node.returns, [each.annotation for each in parameters]]
        shape = [sum(map(bool, kind)) for kind in kinds]
        body = self.of(node.body, self._scope(local, bound))
        return type(node).__name__, shape, self.of(outside, local), body

    def _class(self, node: ast.ClassDef, local: Locals) -> Form:
        """The type hints of its fields count, because a model may validate by them."""
        members = [name for name, _ in bound_names(node.body)]
        hints = [each.annotation for each in node.body if isinstance(each, ast.AnnAssign)]
        is_plain = not node.bases and not self._module.is_registered(node)
        return self._fields(node, local), members, None if is_plain else self.of(hints, local)


def _dotted(node: ast.expr) -> tuple[str, ...]:
    if isinstance(node, ast.Attribute):
        owner = _dotted(node.value)
        return owner and (*owner, node.attr)
    return (node.id,) if isinstance(node, ast.Name) else ()
