"""Semantic analysis of the statements in scenarios and fault declarations."""

from functools import partial

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.expressions.type_compatibility import COMPUTABLE, describe_type, fits
from planc.analysis.faults.fault_resolver import FaultResolver
from planc.analysis.names.hidden_measure_checks import check_hidden_measure
from planc.analysis.names.scope import Local, Scope
from planc.analysis.statements.expectation_resolver import ExpectationResolver
from planc.analysis.statements.known_bug_resolver import with_mark
from planc.analysis.statements.statement_placement_rules import (
    ENDLESS,
    SCENARIO,
    StatementContext,
    misplaced,
    misplaced_use,
    timeline_context,
)
from planc.analysis.statements.variable_resolver import VariableResolver, spelled_out
from planc.syntax import nodes as n
from planc.syntax.fault_patterns import as_repetition
from planc.syntax.traversal import walk
lazy from planc.analysis.calls.call_outcome_resolver import resolve_condition, response_scope
lazy from planc.analysis.clients.sql_interleaving_resolver import play
lazy from planc.analysis.expressions.loop_resolver import (
    check_unpacking,
    element_type,
    item_of,
    loop_names,
    loop_values,
)
lazy from planc.analysis.statements.overlap_resolver import explore_together
lazy from planc.analysis.statements.run_settings import adjusted_by_run, with_measures_named
lazy from planc.analysis.workloads.generator_source_resolver import resolve_value_source
lazy from planc.syntax.fault_loops import is_fault_loop, passes

Body = tuple[m.Statement, ...]


class StatementResolver:
    def __init__(self, resolver: ExpressionResolver) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.calls = CallResolver(resolver)
        self.variables = VariableResolver(resolver, self.calls)
        self.faults = FaultResolver(resolver)
        self.expectations = ExpectationResolver(resolver)

    def block(self, body: tuple[n.Node, ...], scope: Scope, context: StatementContext) -> Body:
        """Resolve the statements of a block in a new scope."""
        return self.statements(body, scope.inner(), context)

    def statements(self, body: tuple[n.Node, ...], inner: Scope, context: StatementContext) -> Body:
        inner.begin(body)
        return tuple(each for node in body for each in self.line(node, inner, context))

    def line(self, node: n.Node, scope: Scope, context: StatementContext) -> Body:
        """Resolve one line of a block, which can stand for several statements."""
        check_hidden_measure(self.problems, node, scope)
        if isinstance(node, n.For) and is_fault_loop(node):
            return self.fault_loop(node, scope, context)
        if isinstance(node, n.Fault) and node.every and not self.faults.takes_turns(node, scope):
            node = self.repeated(node, node.every, context)
        if isinstance(node, n.Assign) and (lines := spelled_out(node, scope)):
            inner = scope.inner()
            body = tuple(filter(None, [self.statement(each, inner, context) for each in lines]))
            return _in_order(node, body) if scope.is_together else body
        measured: Body = ()
        if isinstance(node, n.Run) and node.settings:
            scope = scope.inner()
            node, measured = with_measures_named(self.resolver, node, scope)
        found = self.statement(node, scope, context)
        return () if found is None else (*measured, found)

    def repeated(self, node: n.Fault, period: n.Expr, context: StatementContext) -> n.Node:
        """Return the loop that `every` means after a fault whose nodes do not take turns."""
        if context.ends:
            return as_repetition(node, period)
        self.problems.report(
            "every-without-each",
            period.span,
            "`every` repeats this fault until its `run` or `over` ends, but it is in neither",
            help="put it into `over DURATION { }`, or write `each of` for one node after another",
        )
        return node

    def fault_loop(self, node: n.For, scope: Scope, context: StatementContext) -> Body:
        """Resolve a loop over declared faults as one loop for each of them."""
        if nested := next(filter(is_fault_loop, walk(node.body)), None):
            message = "a loop over faults is not allowed inside another one"
            help = "move the inner loop into a `fault` of its own"
            self.problems.report("misplaced-step", nested.span, message, help=help)
            return ()
        resolved = (self.statement(each, scope, context.same()) for each in passes(node))
        body = tuple(each for each in resolved if each is not None)
        if node.together:
            return (m.Together(span=node.span, body=body),)
        if context == SCENARIO:
            return body
        # The statements of a timeline and of `together` would start at once.
        return _in_order(node, body)

    def statement(
        self, node: n.Node, scope: Scope, context: StatementContext
    ) -> m.Statement | None:
        """Resolve one statement. Return None if it is too invalid to model."""
        if placement_error := misplaced(node, context):
            name, message, help = placement_error
            self.problems.report(name, node.span, message, help=help)
        step = self.unmarked(node, scope, context)
        return None if step is None else with_mark(self.resolver, node, step)

    def unmarked(self, node: n.Node, scope: Scope, context: StatementContext) -> m.Statement | None:
        match node:
            case n.Fault():
                return self.faults.injection(node, scope)
            case n.FaultCall():
                return self.fault_use(node, scope, context)
            case n.Let() | n.Assign():
                return self.bind(node, scope)
            case n.CallStatement(call=call, poll=poll):
                if (resolved := self.calls.call(call, scope)) is None:
                    return None
                if poll is None:
                    return m.Invoke(span=node.span, call=resolved)
                return self.polled(node, resolved, poll, scope)
            case n.Expect(expectation=expectation):
                wanted = self.expectations.expectation(expectation, scope)
                return m.Expect(span=node.span, expectation=wanted, invariant=node.invariant)
            case n.Abort():
                return self.abort(node, scope)
            case n.Run() | n.Over() | n.At():
                return self.timed(node, scope, context)
            case n.Wait() | n.WaitUntil() | n.Eventually() | n.Always() | n.Never() | n.Stays():
                step = self.monitoring(node, scope)
                return step.changed(invariant=True) if getattr(node, "invariant", False) else step
        return self.compound(node, scope, context)

    def fault_use(
        self, node: n.FaultCall, scope: Scope, context: StatementContext
    ) -> m.FaultUse | None:
        resolved = self.faults.use(node, scope, context)
        if resolved is None:
            return None
        is_endless = not context.ends and self.faults.repeats(resolved)
        if error := ENDLESS if is_endless else misplaced_use(resolved, context):
            name, message, help = error
            self.problems.report(name, node.span, message, help=help)
        return resolved

    # --- steps ----------------------------------------------------------------------------------

    def bind(self, node: n.Let | n.Assign, scope: Scope) -> m.Bind | None:
        if isinstance(node, n.Let):
            bind = self.variables.let(node, scope)
        else:
            bind = self.variables.assign(node, scope)
        if bind is None or bind.call is None or node.poll is None:
            return bind
        return bind.changed(poll=self.polled(node, bind.call, node.poll, scope, node.name))

    def polled(
        self, line: n.Node, call: m.Call, poll: n.Poll, scope: Scope, name: n.Name | None = None
    ) -> m.WaitUntil:
        """Resolve a call with `until`, whose condition can already read the name after `let`."""
        within = self.positive_duration(poll.within, scope, "`within`")
        every = self.positive_duration(poll.every, scope, "the interval") if poll.every else None
        if name is not None:
            scope = scope.inner({name.id: Local("word", span=name.span, is_call_result=True)})
        fields = self.poll_scope(call, scope)
        outcome = m.CallOutcome(
            span=line.span,
            call=call,
            form="has",
            has=condition(self.resolver, poll.until, fields, "the condition after `until`"),
            is_poll=True,
            interval=every,
            result_name=name.id if name else None,
        )
        return m.WaitUntil(span=line.span, condition=outcome, within=within)

    def poll_scope(self, call: m.Call, scope: Scope) -> Scope:
        return response_scope(self.calls, call, scope, is_timed=True)

    def monitoring(self, node: n.Node, scope: Scope) -> m.Statement:
        """Resolve a statement that waits or monitors a condition."""
        span = node.span
        match node:
            case n.Wait(duration=duration):
                return m.Wait(
                    span=span,
                    duration=self.drawn_duration(duration, scope, "the duration of `wait`"),
                )
            case n.WaitUntil(condition=test, within=within):
                limit = self.positive_duration(within, scope, "`within`")
                resolved_condition = self.monitored_condition(test, scope)
                return m.WaitUntil(span=span, condition=resolved_condition, within=limit)
            case n.Eventually(within=within, condition=test):
                limit = self.positive_duration(within, scope, "`within`")
                resolved_condition = self.monitored_condition(test, scope)
                return m.Eventually(span=span, within=limit, condition=resolved_condition)
            case n.Always(condition=test):
                return m.Always(span=span, condition=self.monitored_condition(test, scope))
            case n.Never(condition=test):
                return m.Never(span=span, condition=self.monitored_condition(test, scope))
            case n.Stays(duration=duration, condition=test):
                limit = self.positive_duration(duration, scope, "the duration of `stays`")
                return m.Stays(
                    span=span, duration=limit, condition=self.monitored_condition(test, scope)
                )
        raise TypeError(f"not a statement: {type(node).__name__}")

    def abort(self, node: n.Abort, scope: Scope) -> m.Abort | None:
        found = self.expectations.expectation(node.condition, scope.watching())
        if problem := _unwatchable(found):
            help = "write a condition, a call, or a limit such as `error rate > 20%`"
            self.problems.report("bad-abort", node.condition.span, problem, help=help)
            return None
        return m.Abort(span=node.span, condition=found)

    def monitored_condition(self, node: n.Expr | n.CallOutcome, scope: Scope) -> m.Condition:
        return self.repeated_condition(node, scope.watching())

    def repeated_condition(self, node: n.Expr | n.CallOutcome, scope: Scope) -> m.Condition:
        return resolve_condition(self.calls, node, scope, "the condition")

    def positive_duration(self, node: n.Expr, scope: Scope, what: str) -> m.Expression:
        return self.resolver.amount(node, scope, "duration", what, positive=True)

    def drawn_duration(self, node: n.Expr, scope: Scope, what: str) -> m.Expression:
        return self.resolver.amount(node, scope, "duration", what, positive=True, is_drawn=True)

    # --- timelines ------------------------------------------------------------------------------

    def timed(
        self, node: n.Run | n.Over | n.At, scope: Scope, context: StatementContext
    ) -> m.Statement:
        match node:
            case n.Run():
                return self.run(node, scope)
            case n.Over(duration=duration, body=body):
                length = self.positive_duration(duration, scope, "the duration of `over`")
                timeline = timeline_context("over", constant_folding.number_of(length))
                return m.Over(
                    span=node.span, duration=length, body=self.block(body, scope, timeline)
                )
            case n.At(when=when, body=body):
                start = self.resolver.amount(
                    when, scope, "duration", "the time after `at`", least=0
                )
                self.check_time(node, start, context)
                resolved_body = self.block(body, scope, context.action("at"))
                return m.At(span=node.span, when=start, body=resolved_body)

    def run(self, node: n.Run, scope: Scope) -> m.Run:
        workloads = [
            self.resolver.names.declared(name, scope, "workload") for name in node.workloads
        ]
        found = tuple(workload for workload in workloads if workload)
        if node.settings:
            found = tuple(adjusted_by_run(self.resolver, node, each, scope) for each in found)
        length = (
            self.positive_duration(node.duration, scope, "the duration of a run")
            if node.duration
            else None
        )
        rate, until = node.rate, node.until
        timeline = timeline_context("run", constant_folding.number_of(length))
        resolved = m.Run(
            span=node.span,
            workloads=found,
            duration=length,
            rate=self.resolver.amount(rate, scope, "rate", "the rate", positive=True)
            if rate
            else None,
            body=self.block(node.body, scope, timeline),
            until=resolve_condition(
                self.calls, until, scope.watching(), "the condition after `until`"
            )
            if until
            else None,
        )
        if length is None and not self.ends_by_itself(resolved.body):
            self.check_end(node, found)
        return resolved

    def ends_by_itself(self, body: Body) -> bool:
        """Return whether a timeline has a last statement, which can end its run."""
        # A `let` directly in the timeline runs before it.
        statements = self.faults.reached(tuple(e for e in body if not isinstance(e, m.Bind)))
        if any(isinstance(each, m.RepeatEvery) for each in statements):
            return False
        return any(map(_takes_time, statements))

    def check_end(self, node: n.Run, workloads: tuple[m.Reference, ...]) -> None:
        """Check that every workload of a run without a duration has a number of operations."""
        for reference in workloads:
            model = self.resolver.names.model(reference.key)
            if isinstance(model, m.Workload) and model.operations is None:
                self.problems.report(
                    "endless-run",
                    node.span,
                    f"this run never ends: it has no duration, and `{reference.name}` has no "
                    "number of operations",
                    help=f"write `run {reference.name} for 30s`, or add `with operations 1000`",
                )

    def check_time(self, node: n.At, start: m.Expression, context: StatementContext) -> None:
        when = constant_folding.number_of(start)
        if when is not None and context.length is not None and when >= context.length:
            self.problems.report(
                "at-after-end",
                node.when.span,
                f"this is scheduled at {when:g}s, but the {context.block} ends after "
                f"{context.length:g}s",
                help=f"schedule it earlier, or make the {context.block} longer than {when:g}s",
            )

    # --- blocks ---------------------------------------------------------------------------------

    def compound(self, node: n.Node, scope: Scope, context: StatementContext) -> m.Statement | None:
        span = node.span
        match node:
            case n.RepeatTimes(times=times, body=body):
                count = self.resolver.amount(
                    times, scope, "number", "the number of repetitions", least=1
                )
                rounds = self.block(body, scope, context.rounds(together=node.together))
                return m.RepeatTimes(span=span, times=count, body=rounds, together=node.together)
            case n.RepeatUntil(condition=goal, within=within, body=body):
                return m.RepeatUntil(
                    span=span,
                    condition=self.repeated_condition(goal, scope),
                    within=self.positive_duration(within, scope, "`within`"),
                    body=self.block(body, scope, context.same()),
                )
            case n.RepeatEvery(every=every, body=body):
                period = self.drawn_duration(every, scope, "the period")
                resolved_body = self.block(body, scope, context.action("repeat every"))
                return m.RepeatEvery(span=span, every=period, body=resolved_body)
            case n.Pick():
                return self.pick(node, scope, context)
            case n.For(name=name, values=values, body=body):
                return self.loop(node, name, values, body, scope, context)
            case n.When(condition=test, body=body, otherwise=otherwise):
                return m.When(
                    span=span,
                    condition=condition(self.resolver, test, scope, "the condition after `when`"),
                    body=self.block(body, scope, context.same()),
                    otherwise=self.block(otherwise or (), scope, context.same()),
                )
            case n.Together():
                return self.together(node, scope, context)
            case n.Within(within=within, body=body):
                limit = self.positive_duration(within, scope, "`within`")
                return m.Within(
                    span=span, within=limit, body=self.block(body, scope, context.same())
                )
            case n.Mark(name=name):
                return m.Mark(span=span, name=self.resolver.text(name, scope, "the name of a mark"))
            case n.Explore():
                return self.explore(node, scope)
            case n.ExploreTogether():
                in_order = partial(self.block, scope=scope, context=SCENARIO)
                return explore_together(self.resolver, node, scope, in_order)
            case n.Play():
                return play(self.resolver, node, scope)
            case n.Heal(target=target):
                target_nodes = self.faults.nodes_or_mocks(target, scope) if target else None
                return m.Heal(span=span, target=target_nodes)
        return None

    def together(self, node: n.Together, scope: Scope, context: StatementContext) -> m.Together:
        """Resolve concurrent statements, whose names become visible when all have ended."""
        if context.kind == "timeline":
            # The other lines of a timeline do not wait for this one, so they cannot use its names.
            scope = scope.inner()
        inner = scope.inner()
        inner.is_together = True
        body = self.statements(node.body, inner, context.action("together"))
        scope.names |= scope.concurrent
        scope.concurrent.clear()
        return m.Together(span=node.span, body=body)

    def pick(self, node: n.Pick, scope: Scope, context: StatementContext) -> m.Pick:
        count = (
            self.resolver.amount(
                node.count, scope, "number", "the number of choices to pick", least=1
            )
            if node.count
            else None
        )
        wanted = constant_folding.number_of(count)
        if wanted is not None and wanted > len(node.choices):
            self.problems.report(
                "too-many-picked",
                node.span,
                f"cannot pick {wanted:g} of {len(node.choices)} choices",
            )
        choices = tuple(
            m.WeightedChoice(
                span=choice.span,
                weight=self.resolver.amount(
                    choice.weight, scope, "number", "a weight", positive=True
                ),
                body=self.block(choice.body, scope, context.same()),
            )
            for choice in node.choices
        )
        return m.Pick(span=node.span, count=count, choices=choices)

    def loop(
        self,
        node: n.For,
        name: n.Name,
        values: n.Expr,
        body: tuple[n.Statement, ...],
        scope: Scope,
        context: StatementContext,
    ) -> m.For:
        resolved = self.generated(node.generated, scope) if node.generated else None
        if resolved is not None:
            found = resolve_value_source(self.resolver, values, resolved.form, scope)
        elif node.largest:
            found = self.search_values(values, scope)
        else:
            found = loop_values(self.resolver, values, scope)
        self.variables.check_hiding(name, scope)
        if resolved is None:
            check_unpacking(self.resolver, name, found)
        if resolved:
            local = Local("loop", "any", name.span)
        else:
            local = item_of(self.resolver, found, "loop", name, scope)
        inner = scope.inner(loop_names(name, local))
        return m.For(
            span=node.span,
            name=name.id,
            values=found,
            body=self.block(body, inner, context.rounds(together=node.together)),
            together=node.together,
            largest=node.largest,
            generated=resolved,
        )

    def generated(self, node: n.Generated, scope: Scope) -> m.GeneratedValues:
        count = self.resolver.amount(node.count, scope, "number", "the number of values", least=1)
        return m.GeneratedValues(span=node.span, count=count, form=node.form)

    def search_values(self, values: n.Expr, scope: Scope) -> m.Expression:
        """Resolve the values of `find largest`, which must be ordered."""
        found = self.resolver.analyse(values, scope)
        if isinstance(found, m.Interval):
            if found.type not in ("number", "any"):
                message = (
                    "the ends of a search range must be whole numbers, but each is "
                    f"{describe_type(found.type)}"
                )
                help = "list the amounts to try: [100/s, 200/s, 400/s]"
                self.problems.report("wrong-type", values.span, message, help=help)
        elif not fits(found.type, "list"):
            self.resolver.mismatch(values, found.type, "list", "the values to search")
        elif (kind := element_type(found)) not in (*COMPUTABLE, "any"):
            message = (
                "`find largest` compares numbers or amounts, "
                f"but each of these is {describe_type(kind)}"
            )
            help = "for example, `[100/s, 200/s, 400/s]`"
            self.problems.report("wrong-type", values.span, message, help=help)
        return found

    def explore(self, node: n.Explore, scope: Scope) -> m.Explore | None:
        machine = self.resolver.names.declared(node.machine, scope, "machine")
        steps = self.resolver.amount(node.steps, scope, "number", "the number of steps", least=1)
        return m.Explore(span=node.span, machine=machine, steps=steps) if machine else None


def _takes_time(statement: m.Statement) -> bool:
    """Return whether a statement gives a run a length, apart from the statements inside it."""
    if isinstance(statement, m.Bind):
        return statement.call is not None
    watches, blocks = (
        (m.Always, m.Never, m.Abort),
        (m.For, m.When, m.RepeatTimes, m.FaultUse, m.Within),
    )
    return not isinstance(statement, watches + blocks)


def _unwatchable(condition: m.Expectation) -> str:
    """Return why a condition cannot be evaluated while the scenario runs, or ""."""
    is_limit = isinstance(condition, m.ExpectMeasure) and condition.form not in (
        "within",
        "baseline",
    )
    if not is_limit and not isinstance(condition, m.ExpectCondition):
        return "this is checked after the load, so it cannot abort a run"
    if isinstance(condition, m.ExpectCondition) and condition.window is not None:
        return "`abort when` watches the present, so only a measure in it takes a window"
    return ""


def _in_order(line: n.Node, body: Body) -> Body:
    """Return one statement that runs several, one after another."""
    once = m.Constant(span=line.span, type="number", value=1)
    return (m.RepeatTimes(span=line.span, times=once, body=body),)
