"""Comparison of two versions of a Python file, restricted to the code that a run executed.

Statements are compared instead of lines, because coverage records only some lines of a multi-line
statement, and a new comment shifts all later lines. A block that was never entered may change
freely.
"""

import ast
import warnings
from collections.abc import Collection, Iterator, Sequence

from planc.tools.diff.files.referenced_code_discovery import parse_python

_BLOCKS = ("body", "orelse", "finalbody")
_CLAUSES = ("handlers", "cases")
_Function = ast.FunctionDef | ast.AsyncFunctionDef


def first_executed_difference(measured: bytes, other: bytes, ran: Collection[int]) -> int | None:
    """Return the first line of the measured version at which the other version would behave
    differently.

    Return None if both behave the same in a run that executed the lines `ran`.
    """
    old, new = parse_python(measured), parse_python(other)
    if old is None or new is None or not _compiles(other):
        return 1
    first = next(filter(_is_traceable, old.body), None)
    if first is None or first.lineno not in ran:
        return 1  # It was imported before the measurement started.
    try:
        return next(_block_differences(old.body, new.body, frozenset(ran), 1), None)
    except RecursionError:
        return 1


def _compiles(source: bytes) -> bool:
    """Return whether the source compiles. For example, a misplaced `await` breaks every import."""
    try:
        with warnings.catch_warnings(action="ignore"):
            compile(source, "", "exec", dont_inherit=True)
    except SyntaxError, ValueError, RecursionError:
        return False
    return True


def _block_differences(
    old: Sequence[ast.stmt], new: Sequence[ast.stmt], ran: frozenset[int], head: int
) -> Iterator[int]:
    """Yield the lines at which two blocks diverge. `head` is the executed line that owns the
    block.
    """
    index = 0
    while index < min(len(old), len(new)) and _head(old[index]) == _head(new[index]):
        if _has_run(old[index], ran):
            yield from _statement_differences(old[index], new[index], ran)
        index += 1
    if index == len(old) == len(new):
        return
    rest = [each for each in old[index:] if _is_traceable(each)]
    before = [each for each in old[:index] if _is_traceable(each)]
    if not rest and not before:
        yield head
    yield from (each.lineno for each in rest or before[-1:] if _has_run(each, ran))


def _statement_differences(old: ast.AST, new: ast.AST, ran: frozenset[int]) -> Iterator[int]:
    line = old.pattern.lineno if isinstance(old, ast.match_case) else getattr(old, "lineno", 1)
    if isinstance(old, _Function) and isinstance(new, _Function) and _scope_differs(old, new):
        # Calling a generator function executes none of its lines.
        called = any(_has_run(each, ran) for each in old.body)
        if called or _yields(old) != _yields(new):
            yield line
    for name in _BLOCKS:
        yield from _block_differences(getattr(old, name, ()), getattr(new, name, ()), ran, line)
    for name in _CLAUSES:
        for one, other in zip(getattr(old, name, ()), getattr(new, name, ()), strict=True):
            yield from _statement_differences(one, other, ran)


def _head(node: ast.AST) -> list[object]:
    """Return a comparable form of a statement without its nested blocks."""
    found: list[object] = [type(node)]
    for name, value in ast.iter_fields(node):
        parts = value if isinstance(value, list) else [value]
        if name in _CLAUSES:
            found.append([_head(each) for each in parts])
        elif name not in _BLOCKS:
            found.append([ast.dump(e) if isinstance(e, ast.AST) else e for e in parts])
    if isinstance(node, _Function):
        found.append(ast.get_docstring(node, clean=False))
    return found


def _has_run(statement: ast.stmt, ran: frozenset[int]) -> bool:
    return not ran.isdisjoint(range(statement.lineno, (statement.end_lineno or 0) + 1))


def _is_traceable(statement: ast.stmt) -> bool:
    match statement:
        case ast.Global() | ast.Nonlocal() | ast.Pass() | ast.AnnAssign(value=None):
            return False
        case ast.Expr(value=ast.Constant()):
            return False
    return True


def _scope_differs(old: _Function, new: _Function) -> bool:
    """Return whether two functions differ in `yield` or local names, which matter even if never
    executed.
    """
    names = [{node.id for node in ast.walk(each) if isinstance(node, ast.Name)}
             for each in (old, new)]  # fmt: skip
    rebound = (_local_names(old) ^ _local_names(new)) & names[0] & names[1]
    return bool(rebound) or _yields(old) != _yields(new)


def _yields(function: _Function) -> bool:
    return any(isinstance(node, ast.Yield | ast.YieldFrom) for node in _nodes_in_scope(function))


def _local_names(function: _Function) -> set[str]:
    """Return the local names of a function."""
    found, nonlocals = set(), set()
    for node in _nodes_in_scope(function):
        match node:
            case ast.Global(names=names) | ast.Nonlocal(names=names):
                nonlocals.update(names)
            case ast.Name(id=name, ctx=ast.Store() | ast.Del()) | ast.arg(arg=name):
                found.add(name)
            case ast.alias():
                found.add(node.asname or node.name.partition(".")[0])
            case _ if isinstance(bound_name := getattr(node, "name", None), str):
                found.add(bound_name)
    return found - nonlocals


def _nodes_in_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of a function, without the contents of nested scopes."""
    scopes = (_Function, ast.Lambda, ast.ClassDef)
    for each in ast.iter_child_nodes(node):
        yield each
        if isinstance(each, ast.comprehension):
            yield from (inner for part in (each.iter, *each.ifs) for inner in _nodes_in_scope(part))
        elif not isinstance(each, scopes):
            yield from _nodes_in_scope(each)
