"""Code generation that turns a plan's fault injections, expectations and timeline statements into
runtime API calls.
"""

from collections.abc import Sequence

from planc import model as m
from planc.emit.call_lowering import condition as observed
from planc.emit.call_lowering import in_action, marked, python
from planc.emit.expression_lowering import Expressions, is_expression
from planc.emit.python_names import Names, identifier
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    Dict,
    Generator,
    Lambda,
    List,
    Operation,
    Variable,
    call,
    entry,
    keyword,
    planc,
    positional,
    strings,
)
from planc.emit.source_line_comments import SourceMarks
from planc.model.blocks import checks_filtered_items, definitions
from planc.vocabulary import FAULTS
lazy from planc.emit.cross_service_lowering import agrees, appears


class Actions:
    """Lowers actions. A nested action gets a source mark if its line differs from its parent's."""

    def __init__(self, exprs: Expressions, marks: SourceMarks) -> None:
        self.exprs = exprs
        self.marks = marks

    @property
    def local(self) -> Names:
        assert self.exprs.local is not None, "statements are always inside a function"
        return self.exprs.local

    def inner(self) -> Actions:
        """Return the lowering for a nested block, which has its own names."""
        exprs = Expressions(self.exprs.module, self.local.block(), self.exprs.enclosing)
        return Actions(exprs, self.marks)

    def arguments(self, body: Sequence[m.Statement], line: m.Item | None) -> list[Argument]:
        """Lower the statements of a block whose parent statement is `line`."""
        variables = list(definitions(body))
        if not variables:
            return [self.argument(each, line) for each in body]
        inner, actions = self.inner(), []
        parameters = ", ".join(map(inner.local.reserve, variables))
        for statement in body:
            actions.append(inner.argument(statement, line))
            inner.local.reveal(definitions((statement,)))
        names = strings([each.name for each in variables])
        return [Argument(planc("block", names, Lambda(parameters, planc("sequence", *actions))))]

    def argument(self, node: m.Statement, parent: m.Item | None) -> Argument:
        same = parent and (node.span.line, node.span.path) == (parent.span.line, parent.span.path)
        return Argument(self.lower(node), comment=None if same else self.marks.comment(node))

    def lower(self, node: m.Statement) -> Code:
        match node:
            case m.FaultInjection():
                return self.inject(node)
            case m.FaultUse(taken=()):
                return call(self.function_of(node), *self.given(node))
            case m.FaultUse():
                return planc("invoke", Variable(self.function_of(node)), *self.given(node))
            case m.Bind():
                return self.assignment(node)
            case m.At(when=when, body=body):
                return planc("do_at", self.exprs.number(when), *self.arguments(body, node))
            case m.RepeatUntil(condition=goal, within=within, body=body):
                bound = (observed(self.exprs, goal), self.exprs.number(within))
                return planc("repeat_until", *bound, *self.arguments(body, node))
            case m.Within(within=within, body=body):
                return planc("within", self.exprs.number(within), *self.arguments(body, node))
            case m.Heal(target=target):
                return planc("heal", *([self.exprs.lower(target)] if target else []))
            case m.Invoke(call=code):
                return in_action(self.exprs, code)
            case m.Expect(expectation=expectation):
                return marked(
                    planc("do_expect", *expectation_arguments(self.exprs, expectation)), node
                )
            case m.Together(body=body):
                return planc("together", *(self.argument(each, node) for each in body))
            case m.RepeatTimes(times=times, body=body):
                actions = self.arguments(body, node)
                return planc("repeat", self.exprs.number(times), *actions, *_together(node))
            case m.RepeatEvery(every=every, body=body):
                return planc("repeat_every", self.exprs.number(every), *self.arguments(body, node))
            case m.Pick():
                return self.pick(node)
            case m.For():
                return self.loop(node)
            case m.When(condition=condition, body=body, otherwise=otherwise):
                lists = [List(tuple(self.arguments(body, node)))]
                lists += [List(tuple(self.arguments(otherwise, node)))] if otherwise else []
                return planc("when", self.exprs.lower(condition), *lists)
        return marked(self.step(node), node)

    def step(self, node: m.Statement) -> Call:
        """Lower a statement that can also be a step of a scenario."""
        exprs = self.exprs
        match node:
            case m.Wait(duration=duration):
                return planc("do_wait", exprs.number(duration))
            case m.WaitUntil(condition=condition, within=within):
                limit = keyword("within", exprs.number(within))
                return planc("do_wait_until", observed(exprs, condition), limit)
            case m.Mark(name=name):
                return planc("do_mark", exprs.lower(name))
            case m.Eventually(condition=condition, within=within):
                limit = keyword("within", exprs.number(within))
                return planc("do_eventually", observed(exprs, condition), limit)
            case m.Stays(condition=condition, duration=duration):
                limit = keyword("seconds", exprs.number(duration))
                return planc("do_stays", observed(exprs, condition), limit)
            case m.Always(condition=condition):
                return planc("do_always", observed(exprs, condition))
            case m.Never(condition=condition):
                return planc("do_never", observed(exprs, condition))
            case m.Abort(condition=limit_or_condition):
                return planc("do_abort_when", expectation(exprs, limit_or_condition))
        raise TypeError(f"{node.kind} is not an action")

    def assignment(self, node: m.Bind) -> Call:
        value = in_action(self.exprs, node.call) if node.call else self.exprs.maybe(node.value)
        value = self.step(node.poll) if node.poll else value
        name = self.local.find(node.name) if node.is_update else self.local.reserve(node)
        assert name is not None
        return planc("do_set" if node.is_update else "do_let", Variable(name), value)

    def function_of(self, use: m.FaultUse) -> str:
        return self.exprs.module.allocate(use.key, identifier(use.name))

    def given(self, use: m.FaultUse) -> list[Code]:
        """Lower the arguments of a declared fault. A literal is wrapped in a named expression."""
        found = []
        for name, value in zip(use.parameters, use.arguments, strict=True):
            code = self.exprs.lower(value)
            if name in use.taken:
                code = planc("argument", Constant(name), code)
            elif not is_expression(value):
                code = planc("let", Constant(name), code)
            found.append(code)
        return found

    # --- composites -----------------------------------------------------------------------------

    def pick(self, node: m.Pick) -> Code:
        count = self.exprs.number(node.count) if node.count else Constant(1)
        choices = [
            Argument(
                planc(
                    "weight", self.exprs.number(choice.weight), *self.arguments(choice.body, choice)
                ),
                comment=self.marks.comment(choice),
            )
            for choice in node.choices
        ]
        return planc("pick", count, *choices)

    def loop(self, node: m.For) -> Code:
        inner = self.inner()
        name = inner.local.bind(node.name, identifier(node.name))
        target = inner.local.bind_parts(name, node.name) if "," in node.name else name
        actions = inner.arguments(node.body, node)
        values = self.exprs.lower(node.values)
        options = _together(node)
        options += [keyword("only_checks", Constant(True))] if checks_filtered_items(node) else []
        rounds = planc("rounds_of", Constant(node.name), values, *options)
        header = Argument(rounds, f"for {target} in ")
        if len(actions) == 1 and not actions[0].must_break:
            return Generator("planc.do_for", actions[0].value, [header])
        # A longer body follows its header, as in the plan.
        each = inner.local.bind("an action", "action")
        body = Argument(List(actions), f"for {each} in ")
        return Generator("planc.do_for", Variable(each), [header, body])

    def after_ready(self, node: m.AfterReady | None, cluster: str = "") -> list[Argument]:
        """Return the `after_ready` argument, which is a function of the first node.

        `cluster` is the key of the cluster that declares the steps.
        """
        if node is None:
            return []
        local = (
            self.exprs.local.block()
            if self.exprs.local
            else self.exprs.module.inside(m.references(node))
        )
        name = local.bind("node", "node")
        inner = Actions(Expressions(self.exprs.module, local, cluster), self.marks)
        steps = inner.arguments(node.body, None)
        return [keyword("after_ready", Lambda(name, planc("sequence", *steps)))]

    # --- faults -----------------------------------------------------------------------------------

    def inject(self, node: m.FaultInjection) -> Call:
        if (step := node.trigger) is not None:
            words = (Argument(Constant(each)) for each in (step.moment, step.verb))
            return planc(
                "at_step",
                Argument(self.inject(node.changed(trigger=None))),
                *words,
                Argument(self.exprs.lower(step.label)),
                *self.exprs.options(by=step.subject, to=step.peer, occurrence=step.occurrence),
            )
        if node.port is not None:
            return planc("on_port", Constant(node.port), self.inject(node.changed(port=None)))
        if node.every is not None and FAULTS[node.name].category not in ("node", "pod"):
            once = self.inject(node.changed(every=None))
            return planc("in_turns", self.exprs.number(node.every), once)
        arguments = self.fault_arguments(node)
        if FAULTS[node.name].function:
            return planc(node.name, *arguments)
        return planc("inject", Constant(node.name), *arguments)

    def fault_arguments(self, node: m.FaultInjection) -> list[Argument]:
        found: list[Argument] = []
        is_option = FAULTS[node.name].has_optional_pattern
        if node.pattern is not None and not is_option:
            found += [Argument(self.exprs.lower(node.pattern))]
        if node.links is not None:
            found += [Argument(self.links(node.links))]
        found += [Argument(self.exprs.lower(target)) for target in node.targets]
        found += self.exprs.options(pattern=node.pattern) if is_option else []
        if node.amount is not None:
            found += self.amount(node)
        if node.version is not None:
            found.append(Argument(self.version(node.version)))
        if node.at_once:
            found.append(keyword("at_once", Constant(True)))
        if node.duration is not None:
            found.append(keyword("seconds", self.exprs.number(node.duration)))
        if node.every is not None:
            found.append(keyword("every", self.exprs.number(node.every)))
        return found

    def version(self, node: m.Version) -> Call:
        found = [Argument(self.exprs.lower(node.service))] if node.service else []
        found += self.exprs.options(image=node.image)
        found += [keyword("build", Constant(node.build))] if node.build is not None else []
        for name, pairs in (("env", node.env), ("params", node.params), ("args", node.args)):
            entries = tuple(entry(key, self.exprs.lower(value)) for key, value in pairs)
            found += [keyword(name, Dict(entries))] if entries else []
        return planc("version", *found, *self.exprs.options(name=node.name))

    def amount(self, node: m.FaultInjection) -> list[Argument]:
        if FAULTS[node.name].amount == "outcome":
            return self.exprs.options(outcome=node.amount)
        match node.amount:
            case m.Spread(center=center, spread=spread):
                jitter = keyword("jitter", self.exprs.number(spread))
                return [Argument(self.exprs.number(center)), jitter]
            case None:
                return []
            case m.Constant(type="text"):
                return [Argument(self.exprs.lower(node.amount))]
        amount = self.exprs.number(node.amount)
        return [keyword("count", amount) if node.name == "flip_bits" else Argument(amount)]

    def links(self, node: m.Links) -> Call:
        sides = [self.exprs.lower(node.a)] + ([self.exprs.lower(node.b)] if node.b else [])
        return planc(f"links_{node.form}", *sides)


def _together(loop: m.RepeatTimes | m.For) -> list[Argument]:
    return [keyword("together", Constant(True))] if loop.together else []


def expectation_arguments(exprs: Expressions, node: m.Expectation) -> list[Argument]:
    """Return the expectation and, for a condition or a history, its window."""
    found = [Argument(expectation(exprs, node))]
    if isinstance(node, m.ExpectCondition | m.ExpectHistory) and node.window is not None:
        found.append(keyword("window", exprs.window(node.window)))
    return found


def expectation(exprs: Expressions, node: m.Expectation) -> Code:
    match node:
        case m.ExpectCondition(condition=condition):
            return observed(exprs, condition)
        case m.ExpectHistory():
            return history(exprs, node)
        case m.ExpectMeasure():
            return measure_expectation(exprs, node)
        case m.ExpectTransitions():
            return planc("every_illegal_transition_is_refused")
        case m.ExpectSchema(value=value, json_schema=schema):
            return planc("matches_schema", exprs.lower(value), exprs.lower(schema))
        case m.ExpectLevelsOff(value=value):
            return planc("levels_off", exprs.lower(value))
        case m.ExpectNoLogLine():
            return log(exprs, node)
        case m.ExpectReached():
            return reached(exprs, node)
        case m.ExpectAppears():
            return appears(exprs, node)
        case m.ExpectAgrees():
            return agrees(exprs, node)
        case m.ExpectPython(call=code):
            return python(exprs, code)


def history(exprs: Expressions, node: m.ExpectHistory) -> Code:
    if node.property == "no-lost-writes":
        quantifier = "some" if node.negated else "no"
        return planc(f"{quantifier}_acknowledged_write_is_lost")
    selector = planc("history", *([exprs.lower(node.workload)] if node.workload else []))
    model = [keyword("model", Constant(node.model))] if node.model else []
    method = "is_not" if node.negated else "is_"
    return selector.method(method, Argument(Constant(node.property)), *model)


def log(exprs: Expressions, node: m.ExpectNoLogLine) -> Code:
    found = [Argument(exprs.lower(node.pattern)), *exprs.options(of=node.target)]
    found += [keyword("ignoring_case", Constant(True))] if node.ignoring_case else []
    found += [keyword("window", exprs.window(node.window))] if node.window is not None else []
    excepted = positional(*map(exprs.window, node.excepted))
    found += [keyword("excepting", List(excepted))] if node.excepted else []
    found += [keyword("search", Constant(node.search))] if node.search != "matches" else []
    return planc("no_log_line_matches", *found)


def reached(exprs: Expressions, node: m.ExpectReached) -> Code:
    found = [Argument(exprs.lower(node.name)), *exprs.options(of=node.target)]
    found += [keyword("window", exprs.window(node.window))] if node.window is not None else []
    return planc("reached", *found)


def measure_expectation(exprs: Expressions, node: m.ExpectMeasure) -> Code:
    measure = exprs.measure(node.measure)
    value = exprs.lower(node.value) if node.value is not None else Constant(None)
    if node.measure.type == "bandwidth" and node.value is not None:
        value = _in_bytes(value)
    amount = exprs.number(node.amount) if node.amount is not None else Constant(0.1)
    if node.form == "within":
        return planc("near", measure, value, amount)
    if node.form == "baseline":
        return planc("not_slower_than_baseline", measure, keyword("by", amount))
    return Operation(node.form, measure, value)


def _in_bytes(bandwidth: Code) -> Code:
    """Convert the language's bits per second to the bytes per second that are measured."""
    if isinstance(bandwidth, Constant) and isinstance(bandwidth.value, int | float):
        found = bandwidth.value / 8
        return Constant(int(found) if found == int(found) else found)
    return Operation("/", bandwidth, Constant(8))
