"""Checks that an expression has the required type, is in range or is a compile-time constant."""

from abc import ABC, abstractmethod

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.type_compatibility import (
    COMPUTABLE,
    EXAMPLES,
    describe_type,
    fits,
    unit_help,
)
from planc.analysis.names.scope import Scope
from planc.model.changes import reads_system
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.limits import BY_TYPE, TIME_BOUND

_HAS_ONE_TEXT = {"text", "bool", "any", *COMPUTABLE}


class ExpressionChecks(ABC):
    """Resolves an expression and checks it against its context.

    An invalid expression is reported once. It is replaced with a value of type `any`, which is
    valid everywhere and therefore causes no further diagnostics.
    """

    def __init__(self, problems: DiagnosticSink) -> None:
        self.problems = problems
        self.required_types: dict[m.Expression, str] = {}
        """The amounts whose own line does not show their type. `planc.analysis.units` finds it."""

    @abstractmethod
    def analyse(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve an expression and infer its type."""

    @abstractmethod
    def folded(self, value: m.Expression) -> m.Expression:
        """Return the literal that an expression stands for, or else the expression."""

    def placeholder(self, span: Span) -> m.Constant:
        """Return the placeholder for an invalid expression."""
        return m.Constant(span=span, type="any", value=None)

    def typed(self, node: n.Expr, scope: Scope, want: str, what: str) -> m.Expression:
        """Resolve an expression that must have the type `want`. `what` names it in messages."""
        resolved = self.analyse(node, scope)
        if not fits(resolved.type, want):
            self.mismatch(node, resolved.type, want, what)
            return self.placeholder(node.span)
        return self.required(resolved, want)

    def required(self, value: m.Expression, want: str) -> m.Expression:
        """Note the type that an amount must have, if its own is not known yet."""
        if value.type == "any" and want in COMPUTABLE:
            self.required_types[value] = want
        return value

    def scalar(self, node: n.Expr, scope: Scope, want: str, what: str) -> m.Expression:
        """Resolve a string or an amount, which later checks see as a literal if it is known."""
        resolved = self.folded(self.typed(node, scope, want, what))
        # The field of a record has no type before it is folded.
        if not fits(resolved.type, want):
            self.mismatch(node, resolved.type, want, what)
            return self.placeholder(node.span)
        return resolved

    def like(self, node: n.Expr, scope: Scope, model: m.Expression, what: str) -> m.Expression:
        """Resolve an expression that replaces `model` and must therefore have its type."""
        want = "any" if model.type == "none" else model.type
        return self.typed(node, scope, want, what)

    def mismatch(self, node: n.Expr, got: str, want: str, what: str) -> None:
        units = unit_help(node, want)
        if units:
            help = units
            name = "missing-unit"
        else:
            help = f"for example, `{EXAMPLES[want]}`" if want in EXAMPLES else ""
            name = "wrong-type"
        message = f"{what} must be {describe_type(want)}, but this is {describe_type(got)}"
        self.problems.report(name, node.span, message, help=help)

    def constant(self, node: n.Expr, scope: Scope, want: str, what: str) -> m.Scalar:
        """Return the value of an expression that must be constant, or None if it is invalid."""
        resolved = self.scalar(node, scope, want, what)
        if constant_folding.known(resolved):
            return constant_folding.value_of(resolved)
        if _is_range(resolved, scope):
            self._report_range(node, what)
            return None
        self.problems.report(
            "not-constant",
            node.span,
            f"{what} must be known at compile time",
            label="this is known only at run time",
            help="use literals and the `let` names of the file; the manual gives the reason under "
            '"What the compiler must know"',
        )
        return None

    def known_text(self, node: n.Expr, scope: Scope, what: str) -> str:
        """Return a string that must be constant, or "" if it is invalid."""
        value = self.constant(node, scope, "text", what)
        return value if isinstance(value, str) else ""

    def number(
        self,
        node: n.Expr,
        scope: Scope,
        want: str,
        what: str,
        *,
        least: float | None = None,
        positive: bool = False,
        most: float | None = None,
    ) -> float | None:
        """Return a constant number, and check its range."""
        value = self.constant(node, scope, want, what)
        if not isinstance(value, int | float) or isinstance(value, bool):
            return None
        self.in_range(value, node.span, want, what, least=least, positive=positive, most=most)
        if (limit := BY_TYPE.get(want)) and (message := limit.violation(value)):
            self.problems.report("limit-exceeded", node.span, message, help=limit.fix)
        return value

    def seconds(self, node: n.Expr, scope: Scope, what: str) -> float | m.Expression:
        """Resolve a time in a declaration. It is a number unless only the run can compute it."""
        found = self.amount(node, scope, "duration", what, positive=True)
        if (value := constant_folding.number_of(found)) is not None:
            if message := TIME_BOUND.violation(value):
                self.problems.report("limit-exceeded", node.span, message, help=TIME_BOUND.fix)
            return value
        is_of_node = any(isinstance(e, m.Reference) and e.means == "word" for e in m.walk(found))
        if is_of_node or reads_system(found, surely=True):
            message = f"{what} must be known before the nodes start"
            help = "use literals, the `let` names of the file, and `env.NAME`"
            self.problems.report("not-constant", node.span, message, help=help)
        return found

    def amount(
        self,
        node: n.Expr,
        scope: Scope,
        want: str,
        what: str,
        *,
        least: float | None = None,
        positive: bool = False,
        most: float | None = None,
        is_drawn: bool = False,
    ) -> m.Expression:
        """Resolve a number that need not be constant. Check its range if its value is known.

        An amount that `is_drawn` can be a range, from which each use draws a value.
        """
        resolved = self.scalar(node, scope, want, what)
        if not is_drawn and _is_range(resolved, scope):
            self._report_range(node, what)
            return self.placeholder(node.span)
        for end in _range_bounds(resolved):
            value = constant_folding.number_of(end)
            if value is not None:
                self.in_range(
                    value, node.span, want, what, least=least, positive=positive, most=most
                )
        return resolved

    def _report_range(self, node: n.Expr, what: str) -> None:
        message = f"{what} must be a single value, but this is a range"
        self.problems.report("wrong-type", node.span, message, help="write one of its values")

    def in_range(
        self,
        value: float,
        span: Span,
        want: str,
        what: str,
        *,
        least: float | None,
        positive: bool,
        most: float | None,
    ) -> None:
        if want == "percent":
            least, most = (0 if least is None else least), (1 if most is None else most)
            if not least <= value <= most:
                limits = f"{least:.0%} and {most:.0%}"
                self.problems.report(
                    "percent-out-of-range", span, f"{what} must be between {limits}"
                )
        elif positive and value <= 0:
            self.problems.report("not-positive", span, f"{what} must be greater than zero")
        elif least is not None and value < least:
            self.problems.report("out-of-range", span, f"{what} must be at least {least:g}")
        elif most is not None and value > most:
            self.problems.report("out-of-range", span, f"{what} must be at most {most:g}")

    def text(self, node: n.Expr, scope: Scope, what: str) -> m.Expression:
        # A quoted string keeps its parts: a command, a URL and a query treat inserted values apart.
        if isinstance(node, n.Text):
            return self.analyse(node, scope)
        value = self.scalar(node, scope, "text", what)
        if isinstance(value, m.Reference) and value.known:
            return m.Constant(span=node.span, type="text", value=value.value)
        return value

    def inserted(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a value that is sent or stored as text. `x` means the same as `"{x}"`."""
        value = self.analyse(node, scope)
        if isinstance(node, n.Text):
            return value
        if value.type in _HAS_ONE_TEXT and not _is_range(self.folded(value), scope):
            return m.Template(span=node.span, type="text", parts=(value,))
        kind = "range" if value.type in COMPUTABLE else value.type
        self.problems.report(
            "wrong-type",
            node.span,
            f"a string, a number or a condition is needed here, but this is {describe_type(kind)}",
            help='`"{value}"` inserts any value into a string, and `json` sends a body as JSON',
        )
        return self.placeholder(node.span)

    def json(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a value that is sent as JSON, which has no form for nodes or for a range."""
        value = self.analyse(node, scope)
        pending = [value]
        while pending:
            part = pending.pop()
            known = self.folded(part) if isinstance(part, m.Reference) and part.key else part
            if isinstance(known, m.ListOf):
                pending += known.items
            elif isinstance(known, m.RecordOf):
                pending += [each for _, each in known.fields]
            elif isinstance(known, m.Apply) and known.function == "merged":
                pending += known.arguments
            elif isinstance(known, m.Apply) and known.function == "set_of":
                message = "this is a set, which cannot be sent as JSON"
                help = "write a record as `{ name: name }`, or a list as `[name]`"
                self.problems.report("wrong-type", part.span, message, help=help)
            elif known.type in ("nodes", "cluster") or _is_range(known, scope):
                message = "nodes and ranges cannot be sent as JSON"
                help = "send a field such as `n1.name`, or a list of numbers"
                self.problems.report("wrong-type", part.span, message, help=help)
        return value

    def plain(self, node: n.Expr, what: str) -> str:
        """Return a string literal that must not contain interpolations."""
        if isinstance(node, n.Text):
            if all(isinstance(part, str) for part in node.parts):
                return "".join(part for part in node.parts if isinstance(part, str))
            self.problems.report(
                "interpolation-not-allowed",
                node.span,
                f"{what} cannot contain interpolations",
                help="write `{{` and `}}` for braces",
            )
            return ""
        self.problems.report("wrong-type", node.span, f"{what} must be a quoted string")
        return ""


def _is_range(value: m.Expression, scope: Scope) -> bool:
    match value:
        case m.Conditional():
            return _is_range(value.then, scope) or _is_range(value.otherwise, scope)
        case m.Reference(key="") if local := scope.find(value.name):
            return local.is_range or isinstance(local.value, m.Spread)
    return isinstance(value, m.Interval | m.Spread)


def _range_bounds(expression: m.Expression) -> tuple[m.Expression, ...]:
    """Return the values of an amount that are checked against its range."""
    match expression:
        case m.Interval(low=low, high=high):
            return (low, high)
        case m.Spread(center=center):
            return (center,)
    return (expression,)
