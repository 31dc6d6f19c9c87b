"""Line ranges of the functions in a Python or Go source file. The file is parsed, never run."""

import ast
import re
from collections.abc import Iterator
from dataclasses import dataclass

from planc.tools.diff.files.referenced_code_discovery import parse_python

_GO_FUNCTION = re.compile(r"func\s+(?:\(\s*(?:\w+\s+)?\*?([\w.]+)[^)]*\)\s*)?(\w+)")
_GO_STRING_OR_COMMENT = re.compile(
    r'`[^`]*`|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|//[^\n]*|/\*.*?\*/', re.DOTALL
)
_Function = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Function:
    name: str
    """The qualified name, such as `Store.write`."""
    first: int
    """The first line of its body."""
    last: int
    text: str = ""
    """A representation that differs between two versions of the function."""
    begins: int = 0
    """The function's first line if its body shares the `def` line, which every import executes.
    Otherwise 0.
    """


def find_functions(path: str, source: str | bytes) -> list[Function]:
    """Return the functions of a Python or Go file, outer ones first, or none if it does not
    parse.
    """
    if path.endswith(".go"):
        return list(
            _go_functions(source if isinstance(source, str) else source.decode(errors="replace"))
        )
    tree = parse_python(source)
    lines = (source.encode() if isinstance(source, str) else source).splitlines()
    try:
        return list(_python_functions(tree, "", lines)) if tree else []
    except RecursionError:
        return []


def _python_functions(node: ast.AST, prefix: str, lines: list[bytes]) -> Iterator[Function]:
    for each in ast.iter_child_nodes(node):
        if isinstance(each, _Function) and not _is_stub(each):
            body = each.body[0]
            shared = lines[body.lineno - 1][: body.col_offset].strip()
            begins = min(part.lineno for part in (each, *each.decorator_list)) if shared else 0
            last = each.end_lineno or each.lineno
            yield Function(prefix + each.name, body.lineno, last, ast.dump(each), begins)
        inner = f"{prefix}{each.name}." if isinstance(each, _Function | ast.ClassDef) else prefix
        yield from _python_functions(each, inner, lines)


def _is_stub(function: _Function) -> bool:
    """Return whether a function has no code, like a protocol member, an overload or an abstract
    method.
    """
    names = {ast.unparse(each).rpartition(".")[2] for each in function.decorator_list}
    placeholders = (ast.Pass, ast.Raise) if "abstractmethod" in names else ()
    return all(is_docstring(each) or isinstance(each, placeholders) for each in function.body)


def is_docstring(statement: ast.stmt) -> bool:
    """Return whether a statement is a docstring or `...`."""
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def _go_functions(text: str) -> Iterator[Function]:
    """Yield the functions of gofmt-formatted code, which start and end in the first column."""
    code = _GO_STRING_OR_COMMENT.sub(lambda found: "\n" * found[0].count("\n") + " ", text)
    name, first = "", 0
    for number, line in enumerate(code.split("\n"), 1):
        if found := _GO_FUNCTION.match(line):
            name, first = ".".join(filter(None, found.groups())), number
            if line.rstrip().endswith("}"):
                yield Function(name, number, number)
                name = ""
        elif name and line.rstrip() == "}":
            yield Function(name, first + 1, number - 1)
            name = ""
