"""Pretty-printer that breaks generated Python expressions into lines as `ruff format` would.

The rule is Black's: use one line if it fits, and otherwise one element per line with a magic
trailing comma, recursively. The trailing comma makes the result independent of the formatter's line
length: a call that is split at 88 columns stays split at 100. If no bracket can take such a comma,
as in a long comparison of names, the statement is marked `# fmt: skip`.
"""

from dataclasses import dataclass
from itertools import chain

from planc.emit.python_tree import (
    Argument,
    Bracketed,
    Call,
    Code,
    Dict,
    Generator,
    Lambda,
    Method,
    Negative,
    Operation,
    Quantity,
    Subscript,
)

WIDTH = 88
INDENT = "    "


@dataclass(frozen=True, slots=True)
class Statement:
    """`before expression after` below a comment. `before` may be `x = await ` and `after` `:`."""

    expression: Code
    before: str = ""
    after: str = ""
    comment: str | None = None


def lay_out(statement: Statement, depth: int = 0) -> list[str]:
    """Return the lines of a statement, indented by `depth` levels."""
    printer = _Printer()
    lines = printer.print_with_comment(
        statement.expression, INDENT * depth, statement.before, statement.after, statement.comment
    )
    if printer.unstable:
        lines[-1] += "  # fmt: skip"
    return lines


def fits(line: str) -> bool:
    """Return whether a line is short enough. Every non-ASCII character counts as wide.

    An overestimate is safe: it causes an unnecessary line break, which the formatter keeps.
    """
    return len(line) <= WIDTH and (line.isascii() or len(line) + _count_wide(line) <= WIDTH)


def _count_wide(line: str) -> int:
    return sum(not character.isascii() for character in line)


def spread(code: Code) -> Code:
    """Put each argument, and each entry of a dict among them, on its own line even if they fit.

    They are separate lines in the plan, so edits to two of them must merge in the module too.
    """
    if isinstance(code, Bracketed) and code.arguments:
        code.must_break = True
        for argument in code.arguments:
            if isinstance(argument.value, Dict) and len(argument.value.arguments) > 1:
                argument.value.must_break = True
    return code


class _Printer:
    def __init__(self) -> None:
        self.unstable = False

    def print_with_comment(
        self, code: Code, indent: str, before: str, after: str, comment: str | None
    ) -> list[str]:
        above = [] if comment is None else [f"{indent}# {comment}"]
        return above + self.print(code, indent, before, after)

    def print(self, code: Code, indent: str, before: str, after: str) -> list[str]:
        if not code.must_break:
            line = indent + before + code.flat + after
            if fits(line):
                return [line]
        return self.broken(code, indent, before, after)

    def broken(self, code: Code, indent: str, before: str, after: str) -> list[str]:
        """Print on several lines, even if one line would fit."""
        match code:
            case Call(function=Method(value=Bracketed() as inner, name=name)) if not code.arguments:
                return self.broken(inner, indent, before, f".{name}(){after}")
            case Lambda(head=head, body=body):
                return self.print(body, indent, before + head, after)
            case Generator():
                return self.generator(code, indent, before, after)
            case Bracketed() if code.arguments:
                return self.bracketed(code, indent, before, after)
            case Subscript(value=Bracketed() | Subscript() as value, index=index):
                return self.broken(value, indent, before, f"[{index.flat}]{after}")
            case Negative(value=Bracketed() | Subscript() as value):
                return self.broken(value, indent, before + "-", after)
            case Operation() if code.simple and (can_break(code.left) or can_break(code.right)):
                return self.operation(code, indent, before, after)
        self.unstable = self.unstable or _could_be_split(code)
        return [indent + before + code.flat + after]

    def bracketed(self, code: Bracketed, indent: str, before: str, after: str) -> list[str]:
        # The comma of a one-element tuple is not a magic trailing comma.
        self.unstable = self.unstable or code.closing == ",)"
        lines = [indent + before + code.opening]
        self.unstable = self.unstable or not fits(lines[0])
        for argument in code.arguments:
            lines += self.argument(argument, indent + INDENT)
        closing = code.closing.removeprefix(",")
        return [*lines, indent + closing + after]

    def generator(self, code: Generator, indent: str, before: str, after: str) -> list[str]:
        """Print one clause on each line. They can have no magic trailing comma."""
        self.unstable = True
        clauses = (self.print(e.value, indent + INDENT, e.before, "") for e in code.clauses)
        return [indent + before + code.opening, *chain(*clauses), f"{indent}){after}"]

    def argument(self, argument: Argument, indent: str) -> list[str]:
        return self.print_with_comment(
            argument.value, indent, argument.before, ",", argument.comment
        )

    def operation(self, code: Operation, indent: str, before: str, after: str) -> list[str]:
        """Break the line before the operator.

        At least one operand must contain a magic trailing comma. Otherwise a formatter with a wider
        limit would join the lines again.
        """
        force_left = can_break(code.left)
        left = self.broken if force_left else self.print
        right = self.print if force_left else self.broken
        first = left(code.left, indent, before, "")
        return first + right(code.right, indent, f"{code.operator} ", after)


def can_break(code: Code) -> bool:
    """Return whether `code` has a bracket that can take a trailing comma."""
    match code:
        case Call(function=Method(value=Bracketed() as inner)) if not code.arguments:
            return can_break(inner)
        case Bracketed():
            return bool(code.arguments)
        case Generator():
            return True
        case Subscript(value=Bracketed() | Subscript() as value):
            return can_break(value)
    return False


def _could_be_split(code: Code) -> bool:
    return isinstance(code, Operation | Subscript | Negative | Call | Quantity)
