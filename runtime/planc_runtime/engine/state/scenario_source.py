"""The statements of a scenario's function, by which planc sees that two scenarios begin alike."""

import ast
import linecache
from functools import lru_cache
from types import CodeType


def syntax_of(body: CodeType) -> ast.AsyncFunctionDef | None:
    """Return the definition of a scenario's function, or None if its source is not available."""
    return _functions("".join(linecache.getlines(body.co_filename))).get(body.co_qualname)


@lru_cache(maxsize=1)
def _functions(source: str) -> dict[str, ast.AsyncFunctionDef]:
    return {e.name: e for e in ast.parse(source).body if isinstance(e, ast.AsyncFunctionDef)}


def is_invariant(statement: ast.stmt) -> bool:
    """Return whether a statement only begins to watch a condition."""
    match statement:
        case ast.Expr(ast.Await(ast.Call(ast.Attribute(attr="always" | "never")))):
            return True
    return False
