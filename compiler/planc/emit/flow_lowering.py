"""Code generation that turns the statements of a flow into the steps that a client runs."""

from collections.abc import Iterator

from planc import model as m
from planc.emit.action_lowering import expectation
from planc.emit.call_lowering import marked
from planc.emit.expression_lowering import Expressions
from planc.emit.python_tree import Argument, Call, Constant, List, keyword, planc, positional
from planc.emit.source_line_comments import SourceMarks


def flow(exprs: Expressions, marks: SourceMarks, node: m.Flow) -> Call:
    return planc("flow", *_FlowSteps(exprs, marks).of(node.steps))


class _FlowSteps:
    def __init__(self, exprs: Expressions, marks: SourceMarks) -> None:
        self.exprs = exprs
        self.marks = marks

    def of(self, body: tuple[m.Statement, ...]) -> list[Argument]:
        return [self._on_line(step, each) for each in body for step in self._steps(each)]

    def _on_line(self, step: Call, statement: m.Statement) -> Argument:
        return Argument(step, comment=self.marks.comment(statement))

    def _steps(self, node: m.Statement) -> Iterator[Call]:
        exprs = self.exprs
        match node:
            case m.Bind(poll=m.WaitUntil() as wait):
                yield self._poll(wait, node.name)
            case m.Bind(call=m.FlowCall() as call):
                yield self._call(call, node.name)
            case m.Bind():
                yield planc("flow_let", Constant(node.name), exprs.maybe(node.value))
            case m.Invoke(call=call):
                yield self._call(call, None)
            case m.Wait():
                yield planc("flow_wait", exprs.number(node.duration))
            case m.WaitUntil():
                yield self._poll(node, None)
            case m.Eventually():
                # The `expect` gives the line a result also if no flow misses its deadline.
                yield marked(self._poll(node, None), node)
                yield self._expect(node.condition, node)
            case m.Expect(expectation=m.ExpectCondition(condition=condition)):
                yield from self._asking(condition)
                yield self._expect(condition, node)
            case m.Expect():
                yield marked(planc("flow_expect", expectation(exprs, node.expectation)), node)
            case m.Stays(condition=condition):
                steps = (*self._asking(condition), self._expect(condition, node))
                body = List([self._on_line(each, node) for each in steps])
                yield planc("flow_during", exprs.number(node.duration), body)
            case m.RepeatUntil(condition=condition):
                yield from self._asking(condition)
                again = (self._on_line(each, node) for each in self._asking(condition))
                body = List([*self.of(node.body), *again])
                within = keyword("within", exprs.number(node.within))
                yield planc("flow_repeat_until", exprs.maybe(_test(condition)), body, within)
            case _:
                yield self._block(node)

    def _block(self, node: m.Statement) -> Call:
        exprs = self.exprs
        match node:
            case m.When():
                bodies = (node.body, node.otherwise) if node.otherwise else (node.body,)
                lists = (List(self.of(each)) for each in bodies)
                return planc("flow_when", exprs.lower(node.condition), *lists)
            case m.For():
                values = exprs.lower(node.values)
                return planc("flow_for", Constant(node.name), values, List(self.of(node.body)))
            case m.RepeatTimes():
                return planc("flow_repeat", exprs.lower(node.times), List(self.of(node.body)))
            case m.Within():
                return planc("flow_within", exprs.number(node.within), List(self.of(node.body)))
            case m.Pick():
                count = exprs.number(node.count) if node.count else Constant(1)
                weights = List(positional(*(exprs.number(each.weight) for each in node.choices)))
                lists = (List(self.of(each.body)) for each in node.choices)
                return planc("flow_pick", count, weights, *lists)
        raise TypeError(f"a flow cannot have {node.kind}")

    def _expect(self, condition: m.Condition, statement: m.Statement) -> Call:
        return marked(planc("flow_expect", self.exprs.maybe(_test(condition))), statement)

    def _asking(self, condition: m.Condition) -> Iterator[Call]:
        """Yield the call whose response a condition reads, if it has one."""
        if isinstance(condition, m.CallOutcome):
            yield self._call(condition.call, condition.result_name, is_checked=True)

    def _poll(self, wait: m.WaitUntil | m.Eventually, name: str | None) -> Call:
        outcome = wait.condition
        assert isinstance(outcome, m.CallOutcome)
        times = {"every": outcome.interval, "within": wait.within}
        return self._call(
            outcome.call,
            name or outcome.result_name,
            *self.exprs.options(until=outcome.has),
            *(keyword(word, self.exprs.number(each)) for word, each in times.items() if each),
            is_checked=not outcome.is_poll,
        )

    def _call(
        self, call: m.Call, name: str | None, *poll: Argument, is_checked: bool = False
    ) -> Call:
        assert isinstance(call, m.FlowCall)
        options = [*poll, *([keyword("name", Constant(name))] if name else [])]
        if call.response_fields:
            fields = positional(*map(Constant, call.response_fields))
            options.append(keyword("fields", List(fields)))
        if call.accepts != "none":
            options.append(keyword("accepts", Constant(call.accepts)))
        if is_checked:
            options.append(keyword("is_checked", Constant(True)))
        arguments = map(self.exprs.lower, call.arguments)
        return planc("flow_call", Constant(call.operation), *arguments, *options)


def _test(condition: m.Condition) -> m.Expression | None:
    return condition.has if isinstance(condition, m.CallOutcome) else condition
