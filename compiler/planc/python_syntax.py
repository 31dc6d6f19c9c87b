"""Thread-safe parser of Python source."""

from __future__ import annotations

import ast
import threading

_PARSING = threading.RLock()
"""Some releases of Python 3.11 and 3.12 count the depth of a tree in one variable for all threads.
If a finalizer lets another thread parse meanwhile, `ast.parse` raises SystemError. Compiling text
to bytecode builds no such tree, and needs no lock.
"""


def syntax_tree(source: str | bytes) -> ast.Module:
    """Return the syntax tree of a module, as `ast.parse` does."""
    with _PARSING:
        return ast.parse(source)  # noqa: TID251
