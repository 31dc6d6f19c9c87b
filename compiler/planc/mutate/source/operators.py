"""Mutation operators: small changes to Python source that resemble programming errors.

A mutant replaces part of one line, so all line numbers stay valid. This module runs no code.
"""

import ast
import io
import re
import tokenize
from collections.abc import Container, Iterator
from dataclasses import dataclass
from itertools import pairwise
from random import Random

_OPERATORS: dict[type[ast.AST], tuple[str, str]] = {
    ast.Lt: ("<", "<="),
    ast.LtE: ("<=", "<"),
    ast.Gt: (">", ">="),
    ast.GtE: (">=", ">"),
    ast.Eq: ("==", "!="),
    ast.NotEq: ("!=", "=="),
    ast.In: ("in", "not in"),
    ast.NotIn: ("not in", "in"),
    ast.Is: ("is", "is not"),
    ast.IsNot: ("is not", "is"),
    ast.And: ("and", "or"),
    ast.Or: ("or", "and"),
    ast.Add: ("+", "-"),
    ast.Sub: ("-", "+"),
}
_LOGGING_CALL = re.compile(
    r"print|log|(logging|warnings)\..*"
    r"|(.*[._])?(log|logger)\.(debug|info|warn|warning|error|exception|critical)",
    re.IGNORECASE,
)
"""Calls that only log. Removing one does not make a service incorrect."""


@dataclass(frozen=True)
class Mutant:
    path: str
    """Relative to the project root."""
    line: int
    before: str
    """The original line, without indentation."""
    after: str
    first: int
    last: int
    """The range of columns to replace, in UTF-8 bytes."""
    replacement: str
    statement: int
    """The first line of the enclosing statement, which is the line that coverage records."""

    def apply(self, source: bytes) -> bytes:
        encoding, lines = _in_utf8(source)
        old = lines[self.line - 1]
        lines[self.line - 1] = old[: self.first] + self.replacement.encode() + old[self.last :]
        return b"".join(lines).decode().encode(encoding)


def generate_mutants(path: str, source: bytes, ran: Container[int]) -> list[Mutant]:
    """Return all mutants of the executed lines, or none if the file does not parse."""
    try:
        _, lines = _in_utf8(source)
        tree = ast.parse(source)
    except SyntaxError, ValueError, RecursionError:
        return []
    found = []
    for statement, node in _mutable_nodes(tree, 0):
        if statement in ran:
            for line, first, last, new_text in _replacements(node, lines):
                text = lines[line - 1]
                after = text[:first] + new_text.encode() + text[last:]
                before, mutated_line = (
                    each.decode("utf-8", "replace").strip() for each in (text, after)
                )
                found.append(
                    Mutant(path, line, before, mutated_line, first, last, new_text, statement)
                )
    return found


def _in_utf8(source: bytes) -> tuple[str, list[bytes]]:
    """Return the file's encoding and its lines in UTF-8, in which `ast` counts columns."""
    encoding, _ = tokenize.detect_encoding(io.BytesIO(source).readline)
    return encoding, source.decode(encoding).encode().splitlines(keepends=True)


def _mutable_nodes(node: ast.AST, statement: int) -> Iterator[tuple[int, ast.AST]]:
    """Yield the nodes that are worth mutating, each with the first line of its statement."""
    # An f-string mostly builds a message, whose mutants would survive without showing a gap.
    if isinstance(node, ast.JoinedStr) or (isinstance(node, ast.Expr) and _is_logging(node.value)):
        return
    if isinstance(node, ast.stmt):
        statement = node.lineno
    yield statement, node
    for field, inner in ast.iter_fields(node):
        if field not in ("annotation", "returns"):
            for each in inner if isinstance(inner, list) else [inner]:
                yield from _mutable_nodes(each, statement) if isinstance(each, ast.AST) else ()


def sample_mutants(found: list[Mutant], limit: int, seed: int) -> list[Mutant]:
    """Return a deterministic sample of mutants, spread over as many lines as possible."""
    random, lines = Random(seed), dict[tuple[str, int], list[Mutant]]()
    for each in found:
        lines.setdefault((each.path, each.line), []).append(each)
    rows = list(lines.values())
    random.shuffle(rows)
    for row in rows:
        random.shuffle(row)
    chosen: list[Mutant] = []
    while rows and len(chosen) < limit:
        chosen += [row.pop() for row in rows[: limit - len(chosen)]]
        rows = [row for row in rows if row]
    return sorted(chosen, key=lambda each: (each.path, each.line, each.first))


Replacement = tuple[int, int, int, str]
"""A line number, the range of columns to replace, and the new text."""


def _replacements(node: ast.AST, lines: list[bytes]) -> Iterator[Replacement]:
    match node:
        case ast.Compare(left=left, ops=ops, comparators=others):
            operands = [left, *others]
            for operator, left_operand, right_operand in zip(ops, operands, others, strict=False):
                yield from _replace_operator(operator, left_operand, right_operand, lines)
        case ast.BoolOp(op=operator, values=values):
            for left_operand, right_operand in pairwise(values):
                yield from _replace_operator(operator, left_operand, right_operand, lines)
        case ast.BinOp(op=ast.Add() | ast.Sub() as operator, left=left, right=right):
            if not _is_string(left) and not _is_string(right):
                yield from _replace_operator(operator, left, right, lines)
        case ast.Constant(value=bool() as value):
            yield from _replace_node(node, str(not value), lines)
        case ast.Constant(value=int() as value):
            yield from _replace_node(node, str(value + 1), lines)
        case ast.Expr(value=ast.Call() | ast.Await()):
            yield from _replace_node(node, "pass", lines)
        case ast.Return(value=ast.expr() as value) if not _is_none(value):
            yield from _replace_node(value, "None", lines)
        case ast.If(test=test) | ast.While(test=test):
            text = lines[test.lineno - 1][test.col_offset : test.end_col_offset]
            yield from _replace_node(test, f"not ({text.decode('utf-8', 'replace')})", lines)


def _replace_operator(
    operator: ast.AST, left_operand: ast.expr, right_operand: ast.expr, lines: list[bytes]
) -> Iterator[Replacement]:
    substitution = _OPERATORS.get(type(operator))
    if (
        substitution is None
        or left_operand.end_lineno != right_operand.lineno
        or left_operand.end_col_offset is None
    ):
        return
    old, new = substitution
    text = lines[right_operand.lineno - 1][left_operand.end_col_offset : right_operand.col_offset]
    if found := re.search(rb"\s+".join(map(re.escape, old.encode().split())), text):
        yield (
            right_operand.lineno,
            left_operand.end_col_offset + found.start(),
            left_operand.end_col_offset + found.end(),
            new,
        )


def _replace_node(
    node: ast.expr | ast.stmt, new_text: str, lines: list[bytes]
) -> Iterator[Replacement]:
    if node.end_lineno == node.lineno and node.end_col_offset is not None:
        # `if(x):` and `return[x]` have no space after the keyword.
        needs_space = lines[node.lineno - 1][: node.col_offset][-1:].isalpha()
        yield node.lineno, node.col_offset, node.end_col_offset, " " * needs_space + new_text


def _is_logging(called: ast.expr) -> bool:
    call = called.value if isinstance(called, ast.Await) else called
    return (
        isinstance(call, ast.Call) and _LOGGING_CALL.fullmatch(ast.unparse(call.func)) is not None
    )


def _is_string(value: ast.expr) -> bool:
    return isinstance(value, ast.JoinedStr) or (
        isinstance(value, ast.Constant) and isinstance(value.value, str | bytes)
    )


def _is_none(value: ast.expr) -> bool:
    return isinstance(value, ast.Constant) and value.value is None
