"""Canonical forms of Python statements, without comments, type hints and the names of variables."""

import ast
from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import count
from typing import Any, NamedTuple

from planc.tools.diff.check_code.python_modules import (
    CACHED_STATEMENTS,
    Comprehension,
    Function,
    Import,
    Module,
    bound_names,
    imports_of,
    is_inert,
    literal_text,
)
from planc.tools.diff.digests import digest

Form = Any
Locals = Mapping[str, tuple[int | Import, ...]]

_IGNORED_FIELDS = ("ctx", "kind", "type_comment", "type_params")
_IMPORTERS = ("import_module", "__import__", "importorskip")

Use = Import | tuple[str, ...] | str
"""What a function imports itself, a dotted name of the module, or the text of a literal."""


class Summary(NamedTuple):
    """What a slice needs to know about one statement of a module's top level."""

    digest: str
    """That of its form, which has a gap for each of `uses`."""
    uses: list[Use]
    imports: list[Import]
    parameters: list[str]
    keywords: set[str | None]
    """Those of its calls. None stands for `**`."""
    patched: set[str]
    """The names that it may assign in any module, as attributes or by their text."""


@lru_cache(maxsize=CACHED_STATEMENTS)
def summary_of(module: Module, statement: ast.stmt, *, reads_output: bool) -> Summary:
    builder = _FormBuilder(module, reads_output=reads_output)
    form = builder.of(statement, {})
    nodes = list(ast.walk(statement))
    return Summary(
        digest(form),
        [*builder.uses, *filter(None, map(_imported_by_call, nodes))],
        [*imports_of(node) for node in nodes],
        [each.arg for each in nodes if isinstance(each, ast.arg)],
        {each.arg for each in nodes if isinstance(each, ast.keyword)},
        set(filter(None, map(_patched_name, nodes))),
    )


class _FormBuilder:
    def __init__(self, module: Module, *, reads_output: bool) -> None:
        self._module = module
        self.uses: list[Use] = []
        self._reads_output = reads_output
        self._numbers = count()

    def of(self, node: Any, local: Locals) -> Form:
        match node:
            case list():
                return [self.of(e, local) for e in node if not self._is_left_out(e)]
            case ast.Name() | ast.Attribute() if parts := _dotted(node):
                return self._name(parts, local)
            case ast.expr() if literal := literal_text(node):
                self.uses.append(literal)
                return ["use"]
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
            self.uses.append(parts)
            return ["use"]
        imported = (each for each in local[parts[0]] if isinstance(each, Import))
        self.uses += [Import(each.level, each.parts + parts[1:]) for each in imported]
        return ["use" if isinstance(e, Import) else (e, parts[1:]) for e in local[parts[0]]]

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
            shared = {*each.names for each in declared}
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


def _patched_name(node: ast.AST) -> str:
    match node:
        case ast.Attribute(ctx=ast.Store() | ast.Del()):
            return node.attr
        case ast.Constant(value=str(text)) | ast.keyword(arg=str(text)):
            return text.rpartition(".")[2]
    return ""


def _imported_by_call(node: ast.AST) -> Import | None:
    match node:
        case ast.Call(
            func=ast.Name(id=function) | ast.Attribute(attr=function),
            args=[ast.Constant(value=str() as name), *_],
        ) if function in _IMPORTERS:
            absolute = name.lstrip(".")
            return Import(len(name) - len(absolute), tuple(absolute.split(".")))
    return None
