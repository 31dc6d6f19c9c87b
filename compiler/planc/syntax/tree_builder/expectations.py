"""Parser callbacks that build the syntax tree nodes of `expect` assertions."""

from collections.abc import Callable
from typing import Any

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children
from planc.syntax.tree_builder.faults import Faults
from planc.syntax.tree_builder.plain_rules import constant, node
from planc.vocabulary.expectations import HISTORY_PROPERTIES, MODELS, NO_LOST_WRITES
from planc_vocabulary.measures import (
    GENERATED_RULES,
    METRIC,
    OPPOSITE_SYMBOLS,
    PERCENTILE,
    STATISTICS,
    TARGET,
)
from planc_vocabulary.multiplicities import NEVER


class Expectations(Faults):
    expect_ending = node(n.ExpectCondition)
    expect_transitions = node(n.ExpectTransitions)
    exactly_once = constant("exactly once")
    at_least_once = constant("at least once")
    at_most_once = constant("at most once")
    expect_levels_off = node(n.ExpectLevelsOff)
    window_between = node(n.Window, "between")
    window_during = node(n.Window, "during faults")
    window_outside = node(n.Window, "outside faults")
    first_fault = constant("faults")
    last_heal = constant("heal")

    def window_before(self, span: Span, children: Children) -> n.Window:
        if children[0] == "faults":
            return n.Window(span, "before faults")
        return n.Window(span, "between", None, children[0])

    def window_after(self, span: Span, children: Children) -> n.Window:
        if children[0] == "faults":
            help = 'write `after heal`, or `between faults and "MARK"` to begin with the first one'
            self.report("PLC0130", span, "`after faults` could mean two moments", help=help)
        if children[0] in ("faults", "heal"):
            return n.Window(span, "after heal")
        return n.Window(span, "between", children[0])

    def expect(self, span: Span, children: Children) -> n.Expect:
        return n.Expect(span, children[0], xfail=children[1])

    def implied_expect(self, span: Span, children: Children) -> n.Expect:
        """`call ... has ...` is short for `expect call ... has ...`."""
        outcome, mark = children
        return n.Expect(span, n.ExpectCondition(outcome.span, outcome), xfail=mark)

    def expect_history(self, span: Span, children: Children) -> n.ExpectHistory:
        workload, negated, name, model, window = children
        self.known_word(name, tuple(HISTORY_PROPERTIES), "history property")
        if isinstance(model, n.PythonCall):
            return n.ExpectHistory(
                span, name.id, negated is not None, None, workload, model, window
            )
        if model is not None:
            self.known_word(model, MODELS, "model")
        return n.ExpectHistory(
            span, name.id, negated is not None, model and model.id, workload, None, window
        )

    def model_python(self, span: Span, children: Children) -> n.PythonCall:
        return n.PythonCall(span, children[0], None)

    def expect_no_lost_write(self, span: Span, children: Children) -> n.ExpectHistory:
        return n.ExpectHistory(span, NO_LOST_WRITES)

    def expect_lost_write(self, span: Span, children: Children) -> n.ExpectHistory:
        return n.ExpectHistory(span, NO_LOST_WRITES, negated=True)

    def expect_measure_within(self, span: Span, children: Children) -> n.ExpectMeasure:
        subject, amount, value, window = children
        return self._bound(span, subject, "within", value, amount, window)

    def expect_measure_baseline(self, span: Span, children: Children) -> n.ExpectMeasure:
        subject, _, amount, window = children
        return self._bound(span, subject, "baseline", None, amount, window)

    def _bound(
        self,
        span: Span,
        subject: n.Expr,
        form: str,
        value: n.Expr | None,
        amount: n.Expr | None,
        last: n.Window | None,
    ) -> n.ExpectMeasure:
        """The window of a measure may come before or after its bound, with the same tree."""
        if not isinstance(subject, n.Measure) or subject.window is None:
            return n.ExpectMeasure(span, subject, form, value, amount, last)
        if last:
            help = "write one `expect` for each window"
            self.report("PLC0141", last.span, "a measure has only one window", help=help)
        words = self.source.text[subject.span.start : subject.window.span.start].rstrip()
        own = self.span(subject.span.start, subject.span.start + len(words))
        measure = with_fields(subject, span=own, window=None)
        return n.ExpectMeasure(span, measure, form, value, amount, subject.window)

    def expect_no_log_line(self, span: Span, children: Children) -> n.ExpectNoLogLine:
        target, search, pattern, ignoring, window, *excepted = children
        search = " ".join(search.split())
        return n.ExpectNoLogLine(
            span, pattern, target, ignoring is not None, window, tuple(excepted), search
        )

    def expect_reached(self, span: Span, children: Children) -> n.ExpectReached:
        name, target, window = children
        return n.ExpectReached(span, name, target, window)

    def expect_appears(self, span: Span, children: Children) -> n.ExpectAppears:
        selection, identity, times, query, within, nothing_else = children
        expression, shared = identity or (None, False)
        selection = with_fields(selection, acknowledged=True)
        return n.ExpectAppears(
            span, selection, expression, shared, times, query, within, nothing_else is not None
        )

    def expect_never_appears(self, span: Span, children: Children) -> n.ExpectAppears:
        selection, identity, query, within = children
        return self.expect_appears(span, [selection, identity, NEVER, query, within, None])

    def expect_agrees(self, span: Span, children: Children) -> n.ExpectAgrees:
        first, second, keys, within = children
        return n.ExpectAgrees(span, first, second, within, *(keys or ()))

    def selection(self, span: Span, children: Children) -> n.OperationSelection:
        path, workload = children
        return n.OperationSelection(span, *self.client_and_operation(path), workload)

    def id_by(self, span: Span, children: Children) -> tuple[n.Expr, bool]:
        return children[0], False

    def id_per(self, span: Span, children: Children) -> tuple[n.Expr, bool]:
        return children[0], True

    def each_operation(self, span: Span, children: Children) -> tuple[n.Node | None, ...]:
        return (children[0],)

    def each_acknowledged(self, span: Span, children: Children) -> tuple[n.Node | None, ...]:
        return (with_fields(children[0], acknowledged=True),)

    def each_value(self, span: Span, children: Children) -> tuple[n.Node | None, ...]:
        return (None, *children)

    def expect_schema(self, span: Span, children: Children) -> n.ExpectSchema:
        return n.ExpectSchema(span, children[0], children[2])

    def expect_condition(self, span: Span, children: Children) -> n.Expectation:
        condition, window = children
        match condition:
            case n.Binary(op=form, left=n.Measure(), right=limit) if form in OPPOSITE_SYMBOLS:
                return self._bound(span, condition.left, form, limit, None, window)
        if isinstance(condition, n.PythonCall) and window is None:
            return n.ExpectPython(span, condition)
        return n.ExpectCondition(span, condition, window)

    def expect_python(self, span: Span, children: Children) -> n.ExpectPython:
        return n.ExpectPython(span, n.PythonCall(span, children[0], None))

    def measure(self, span: Span, children: Children) -> n.Measure:
        (name, stat, target, *metric), of, *on, window = children
        measure = n.Measure(span, name, stat, None, tuple(on), window, target, *metric)
        if isinstance(of, n.Name):
            return with_fields(measure, of=of.id)
        return with_fields(measure, operation=of)

    def measured_metric(self, span: Span, children: Children) -> Any:
        stat, name, labels, target = children
        return METRIC, stat, target, name, labels

    def measured_nodes(self, span: Span, children: Children) -> Any:
        return self.targets(span, children)


def _measured(name: str, words: list[str]) -> Callable[..., Any]:
    """Return the builder of a generated rule, which yields (name, statistic, target)."""
    keyword = words[0] if words[0] in STATISTICS else None
    return lambda self, span, children: (
        name,
        children[0] if words[0] == PERCENTILE else keyword,
        children[-1] if TARGET in words else None,
    )


for _rule, (_row, _words) in GENERATED_RULES.items():
    setattr(Expectations, _rule, _measured(_row.name, _words))
