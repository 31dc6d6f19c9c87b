"""Minimal syntax tree for the Python expressions that the code generator builds and prints.

The tree has only the node types that a generated module may contain. No node holds arbitrary source
text, so the emitter, and never a plan, determines what is printed. Each node computes its
single-line form, `flat`, on construction, because all of its ancestors need it.
"""

from collections.abc import Iterable, Sequence

from planc.emit import literals

Value = str | int | float | bool | None


class Code:
    """An expression."""

    __slots__ = ("flat", "must_break")

    def __init__(self, flat: str, must_break: bool = False) -> None:
        self.flat = flat
        """The single-line form."""
        self.must_break = must_break
        """Whether a nested comment prevents the single-line form."""

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.flat!r})"


class Constant(Code):
    __slots__ = ("value",)

    def __init__(self, value: Value) -> None:
        super().__init__(literals.constant(value))
        self.value = value


class Quantity(Constant):
    """A number that is printed with its unit. The call evaluates to exactly `value`."""

    __slots__ = ()

    def __init__(self, value: int | float, written: str) -> None:
        super().__init__(value)
        self.flat = f"planc.quantity({literals.string(written)})"


class Variable(Code):
    """A Python name, or an attribute of `planc`, `s` or `run`, from the emitter's name tables."""

    __slots__ = ()

    def __init__(self, name: str) -> None:
        super().__init__(name)


class Argument:
    """An element of a call, list or dict, with its key or keyword and its source mark."""

    __slots__ = ("before", "comment", "flat", "must_break", "value")

    def __init__(self, value: Code, before: str = "", comment: str | None = None) -> None:
        self.value = value
        self.before = before
        self.comment = comment
        self.flat = before + value.flat
        self.must_break = comment is not None or value.must_break


class Bracketed(Code):
    """A call, list, tuple or dict, which can be laid out with one element per line."""

    __slots__ = ("arguments", "closing", "opening")

    def __init__(self, opening: str, arguments: Iterable[Argument], closing: str) -> None:
        self.arguments = tuple(arguments)
        self.opening = opening
        self.closing = closing
        inner = ", ".join(argument.flat for argument in self.arguments)
        broken = any(argument.must_break for argument in self.arguments)
        super().__init__(f"{opening}{inner}{closing}", broken)


class Call(Bracketed):
    __slots__ = ("function",)

    def __init__(self, function: Code, arguments: Iterable[Argument]) -> None:
        super().__init__(f"{function.flat}(", arguments, ")")
        self.function = function

    def method(self, name: str, *arguments: Argument) -> Call:
        return Call(Method(self, name), arguments)


class Method(Code):
    __slots__ = ("name", "value")

    def __init__(self, value: Code, name: str) -> None:
        super().__init__(f"{value.flat}.{name}", value.must_break)
        self.value = value
        self.name = name


class List(Bracketed):
    __slots__ = ()

    def __init__(self, arguments: Iterable[Argument] = ()) -> None:
        super().__init__("[", arguments, "]")


class Tuple(Bracketed):
    __slots__ = ()

    def __init__(self, arguments: Sequence[Argument]) -> None:
        super().__init__("(", arguments, ",)" if len(arguments) == 1 else ")")


class Dict(Bracketed):
    __slots__ = ()

    def __init__(self, arguments: Iterable[Argument] = ()) -> None:
        super().__init__("{", arguments, "}")


class Lambda(Code):
    __slots__ = ("body", "head")

    def __init__(self, parameters: str, body: Code) -> None:
        self.head = f"lambda {parameters}: " if parameters else "lambda: "
        super().__init__(self.head + body.flat, body.must_break)
        self.body = body


class Generator(Code):
    """`function(item for ... if ...)`. Each clause is an argument with its keywords before it."""

    __slots__ = ("clauses", "opening")

    def __init__(self, function: str, item: Code, clauses: Iterable[Argument]) -> None:
        self.opening = f"{function}("
        self.clauses = (Argument(item), *clauses)
        flat = f"{self.opening}{' '.join(each.flat for each in self.clauses)})"
        super().__init__(flat, any(each.must_break for each in self.clauses))


class Subscript(Code):
    __slots__ = ("index", "value")

    def __init__(self, value: Code, index: Code) -> None:
        needs_parens = isinstance(value, Operation | Negative)
        owner = f"({value.flat})" if needs_parens else value.flat
        super().__init__(f"{owner}[{index.flat}]", value.must_break)
        self.value = value
        self.index = index


_PRECEDENCE = {"*": 3, "/": 3, "//": 3, "%": 3, "+": 2, "-": 2}
_COMPARISON = 1


class Operation(Code):
    """`left operator right`; comparisons never chain."""

    __slots__ = ("binding", "left", "operator", "right")

    def __init__(self, operator: str, left: Code, right: Code) -> None:
        self.operator = operator
        self.left = left
        self.right = right
        self.binding = _PRECEDENCE.get(operator, _COMPARISON)
        sides = self._operand(left, False), self._operand(right, True)
        super().__init__(f" {operator} ".join(sides), left.must_break or right.must_break)

    @property
    def simple(self) -> bool:
        return not isinstance(self.left, Operation) and not isinstance(self.right, Operation)

    def _operand(self, operand: Code, right: bool) -> str:
        """Print an operand, with parentheses if precedence requires them."""
        if isinstance(operand, Operation):
            needs_parens = (
                operand.binding <= self.binding if right else operand.binding < self.binding
            )
            if needs_parens or operand.binding == _COMPARISON:
                return f"({operand.flat})"
        return operand.flat


class Negative(Code):
    __slots__ = ("value",)

    def __init__(self, value: Code) -> None:
        needs_parens = isinstance(value, Operation | Negative)
        super().__init__(f"-({value.flat})" if needs_parens else f"-{value.flat}", value.must_break)
        self.value = value


def positional(*values: Code) -> tuple[Argument, ...]:
    return tuple(Argument(value) for value in values)


def keyword(name: str, value: Code) -> Argument:
    return Argument(value, f"{name}=")


def entry(key: str | Code, value: Code) -> Argument:
    return Argument(value, f"{literals.string(key) if isinstance(key, str) else key.flat}: ")


def planc(function: str, *arguments: Argument | Code) -> Call:
    """Call a function of `planc_runtime.api`."""
    return call(f"planc.{function}", *arguments)


def call(function: str, *arguments: Argument | Code) -> Call:
    code = (each if isinstance(each, Argument) else Argument(each) for each in arguments)
    return Call(Variable(function), code)


def strings(values: Sequence[str]) -> List:
    return List(positional(*(Constant(value) for value in values)))
