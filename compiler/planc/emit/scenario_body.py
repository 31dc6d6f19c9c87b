"""Code generation that turns a scenario's statements into the body of a pytest function."""

import re
from collections.abc import Iterable

from planc import model as m
from planc.emit.action_lowering import Actions, expectation_arguments
from planc.emit.call_lowering import condition as observed
from planc.emit.call_lowering import in_scenario, marked
from planc.emit.declaration_lowering import Declarations
from planc.emit.expression_lowering import Expressions
from planc.emit.pretty_printer import INDENT, Statement, lay_out, spread
from planc.emit.python_names import Names, identifier
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    List,
    Operation,
    Variable,
    call,
    keyword,
    planc,
    positional,
)
from planc.emit.source_line_comments import SourceMarks
from planc.emit.unit_literals import unit_of
from planc.model.blocks import checks_filtered_items, definitions, places_of
from planc.model.changes import is_fetched, reads_system
from planc.model.titled_parts import sections
lazy from planc.emit.overlap_lowering import explore_together


class ScenarioBodyWriter:
    """Writes the body of one scenario's test."""

    def __init__(self, module: Names, local: Names, marks: SourceMarks) -> None:
        self.module = module
        self.marks = marks
        self.lines: list[str] = []
        self._kept: dict[int, str] = {}
        """The clean-up's variable for each `let` that it needs, by the offset of that `let`."""
        self.enter(local)

    def enter(self, local: Names) -> None:
        """Resolve names with `local` from now on."""
        self.local = local
        self.exprs = Expressions(self.module, local)
        self.actions = Actions(self.exprs, self.marks)

    def body(self, scenario: m.Scenario, unpacked_lets: Iterable[m.Let]) -> list[str]:
        """Return the lines of the test's body."""
        clusters = [
            (self.local.allocate(each.key, identifier(each.name)), each)
            for each in scenario.own_clusters
        ]
        # The clean-up comes first, because it must be known before a step can fail.
        if scenario.body and isinstance(last := scenario.body[-1], m.AfterScenario):
            scenario = scenario.changed(body=scenario.body[:-1])
            self.clean_up(last, scenario)
        for let in unpacked_lets:
            whole = Variable(self.module.allocate(let.key, let.name))
            self.write(call("s.require_parts", Constant(let.name), whole), 1, let, before="")
        for part, statements in sections(scenario):
            if part is None:
                self.statements(statements, 1)
            else:
                code = call("s.part", Constant(part.title))
                self.write(code, 1, part, before="async with ", after=":")
                self.block(statements, 2)
        # Go backwards, because a cluster is assigned to a variable only if later code uses it.
        for name, cluster in reversed(clusters):
            later, self.lines = self.lines, []
            named = any(re.search(rf"\b{name}\b", line.partition("  # ")[0]) for line in later)
            code = call("s.cluster", *Declarations(self.exprs, self.marks).cluster(cluster))
            self.write(spread(code), 1, cluster, before=f"{name} = await " if named else "await ")
            self.lines += later
        return self.lines

    def write(
        self, code: Code, depth: int, node: m.Item | None, before: str = "await ", after: str = ""
    ) -> None:
        comment = None if node is None else self.marks.comment(node)
        # Git merges two edits only if an unchanged line is between them. A formatter would remove
        # that line at the start of a block.
        if not self.lines or not self.lines[-1].endswith(":"):
            self.lines.append("")
        self.lines += lay_out(Statement(code, before, after, comment), depth)

    def block(self, body: tuple[m.Statement, ...], depth: int) -> None:
        """Write a block in a new scope."""
        outer = self.local
        self.enter(outer.block())
        self.statements(body, depth)
        self.enter(outer)

    def statements(self, body: tuple[m.Statement, ...], depth: int) -> None:
        for node in body:
            self.step(node, depth)
        if not body:
            self.lines.append(INDENT * depth + "pass")

    # --- the clean-up ---------------------------------------------------------------------------

    def clean_up(self, node: m.AfterScenario, scenario: m.Scenario) -> None:
        """Register each statement of the clean-up, with the variables that it needs."""
        used = _variables_in(node)
        own = (each for part, body in sections(scenario) if part is None for each in body)
        kept = [each for each in definitions(own) if each.name in used]
        variables = {}
        for each in (*kept, *definitions(node.body)):
            name = self.local.bind("the clean-up", identifier(f"clean_up_{each.name}"))
            self.write(planc("variable", Constant(each.name)), 1, None, before=f"{name} = ")
            variables[each.span.start] = name
        self._kept = {each.span.start: variables[each.span.start] for each in kept}
        actions = self.actions.inner()
        for each in (*kept, *definitions(node.body)):
            actions.local.reserve_as(each, variables[each.span.start])
        actions.local.reveal(kept)
        for statement in node.body:
            names = map(actions.local.find, _variables_in(statement))
            needed = [Variable(name) for name in names if name and name in variables.values()]
            needs = [keyword("needs", List(positional(*needed)))] if needed else []
            code = call("s.after_scenario", actions.lower(statement), *needs)
            self.write(code, 1, statement, before="")
            actions.local.reveal(definitions((statement,)))

    def keep(self, node: m.Bind, name: str, depth: int) -> None:
        """Pass the value of a `let` to the clean-up, if that needs it."""
        if kept := self._kept.get(node.span.start):
            self.write(call("s.keep", Variable(kept), Variable(name)), depth, None, before="")

    # --- one statement --------------------------------------------------------------------------

    def step(self, node: m.Statement, depth: int) -> None:
        """Write one statement of the scenario."""
        match node:
            case m.Bind(is_mutable=True) | m.Bind(poll=m.WaitUntil()) | m.Together():
                self.with_variables(node, depth)
            case m.Pick() if places_of((node,)):
                self.pick(node, depth)
            case m.Bind():
                self.bind(node, depth)
            case m.Invoke(call=sent):
                self.write(in_scenario(self.exprs, sent), depth, node)
            case m.Run() | m.Over():
                self.timeline(node, depth)
            case m.RepeatTimes(together=False) | m.For(together=False) | m.RepeatUntil() | m.When():
                self.branch(node, depth)
            case m.Within():
                code = call("s.within", self.exprs.number(node.within))
                self.write(code, depth, node, before="async with ", after=":")
                self.block(node.body, depth + 1)
            case m.Mark(name=name):
                text = self.at_once(name, self.exprs.lower(name), depth, node)
                self.write(call("s.mark", text), depth, node, before="")
            case _:
                self.write(marked(self.awaited(node), node), depth, node)

    def with_variables(self, node: m.Bind | m.Together, depth: int) -> None:
        """Write a statement that stores its values in variables, which later lines can use."""
        variables = list(definitions((node,)))
        for each in variables:
            code = planc("variable", Constant(each.name))
            self.write(code, depth, node, before=f"{self.local.reserve(each)} = ")
            self.keep(each, self.local.reserve(each), depth)
        self.write(call("s.do", self.actions.lower(node)), depth, node)
        self.local.reveal(variables)

    def bind(self, node: m.Bind, depth: int) -> None:
        if node.call is not None:
            code, prefix = in_scenario(self.exprs, node.call, is_bound=True), "await "
        else:
            is_awaited = node.value is not None and reads_system(node.value)
            method, prefix = ("s.fetch", "await ") if is_awaited else ("s.let", "")
            code = call(method, Constant(node.name), self.exprs.maybe(node.value))
        name = self.local.bind(node.name, identifier(node.name))
        self.write(code, depth, node, before=f"{name} = {prefix}")
        self.keep(node, name, depth)
        self.take_apart(node, name, self.local, depth)

    def take_apart(self, node: m.Bind | m.For, whole: str, local: Names, depth: int) -> None:
        """Give each of several names after `let` or `for` a variable of its own."""
        if "," in node.name:
            code = planc("parts", Constant(node.name), Variable(whole))
            self.write(code, depth, node, before=f"{local.bind_parts(whole, node.name)} = ")

    def at_once(self, value: m.Expression, code: Code, depth: int, node: m.Statement) -> Code:
        """Return the operand of a statement that is not awaited, after any poll that it needs."""
        if is_fetched(value):
            return call("await s.fetch", Constant("the value"), code)
        if reads_system(value):
            self.write(call("s.refresh", self.exprs.lower(value)), depth, node)
        return code

    def awaited(self, node: m.Statement) -> Call:
        exprs = self.exprs
        match node:
            case m.Always(condition=condition):
                return call("s.always", observed(exprs, condition))
            case m.Never(condition=condition):
                return call("s.never", observed(exprs, condition))
            case m.Wait(duration=duration):
                return call("s.wait", exprs.number(duration))
            case m.WaitUntil(condition=condition, within=within):
                limit = keyword("within", exprs.number(within))
                return call("s.wait_until", observed(exprs, condition), limit)
            case m.Eventually(condition=condition, within=within):
                limit = keyword("within", exprs.number(within))
                return call("s.eventually", observed(exprs, condition), limit)
            case m.Stays(condition=condition, duration=duration):
                limit = keyword("seconds", exprs.number(duration))
                return call("s.stays", observed(exprs, condition), limit)
            case m.Expect(expectation=expectation):
                return call("s.expect", *expectation_arguments(exprs, expectation))
            case m.Abort(condition=condition):
                return call("s.abort_when", *expectation_arguments(exprs, condition))
            case m.Explore(machine=machine, steps=steps):
                return call(
                    "s.explore", exprs.lower(machine), keyword("steps", exprs.number(steps))
                )
            case m.FaultUse(place="scenario"):
                function = Variable(self.actions.function_of(node))
                return call("s.steps", function, *self.actions.given(node))
            case m.ExploreTogether():
                return explore_together(self.module, self.local.block(), self.marks, node)
            case m.Play(schedule=schedule, client=client):
                options = exprs.options(at=node.level, showing=node.showing)
                return call("s.play", exprs.lower(schedule), exprs.lower(client), *options)
        return call("s.do", self.actions.lower(node))

    # --- blocks ---------------------------------------------------------------------------------

    def timeline(self, node: m.Run | m.Over, depth: int) -> None:
        if isinstance(node, m.Run):
            arguments = [Argument(self.workload(each)) for each in node.workloads]
            if node.until is not None:
                arguments.append(keyword("until", observed(self.exprs, node.until)))
            arguments += self.given(seconds=node.duration) + self.given(rate=node.rate)
            code = marked(call("s.run", *arguments), node)
        else:
            code = call("s.over", self.exprs.number(node.duration))
        after = ":" if all(isinstance(each, m.Bind) for each in node.body) else " as run:"
        self.write(code, depth, node, before="async with ", after=after)
        outer = self.local
        self.enter(outer.block())
        for each in node.body:
            if isinstance(each, m.Bind):
                # The timeline starts when the `with` block ends, so this value is taken before it.
                self.step(each, depth + 1)
            else:
                self.write(self.timeline_entry(each, depth + 1), depth + 1, each, before="")
        self.enter(outer)
        if not node.body:
            self.lines.append(INDENT * (depth + 1) + "pass")

    def workload(self, reference: m.Reference) -> Code:
        if (inline := self.module.inline.get(reference.key)) is not None:
            return Declarations(self.exprs, self.marks).lower(inline)
        return self.exprs.lower(reference)

    def given(self, **values: m.Expression | None) -> list[Argument]:
        return [keyword(name, self.exprs.number(value)) for name, value in values.items() if value]

    def timeline_entry(self, node: m.Statement, depth: int) -> Call:
        """Lower a statement of a timeline."""
        match node:
            case m.At(when=when, body=body):
                actions = self.actions.arguments(body, node)
                time = self.at_once(when, self.exprs.number(when), depth, node)
                return call("run.at", time, *actions)
            case m.Always(condition=condition):
                return marked(call("run.always", observed(self.exprs, condition)), node)
            case m.Never(condition=condition):
                return marked(call("run.never", observed(self.exprs, condition)), node)
        return call("run.do", *self.actions.arguments((node,), node))

    def branch(self, node: m.RepeatTimes | m.RepeatUntil | m.For | m.When, depth: int) -> None:
        match node:
            case m.RepeatTimes(times=times):
                code = call("s.times", self.at_once(times, self.exprs.number(times), depth, node))
                self.write(code, depth, node, before="for _ in ", after=":")
            case m.RepeatUntil(condition=goal, within=within):
                limit = keyword("within", self.exprs.number(within))
                code = call("s.repeat_until", observed(self.exprs, goal), limit)
                self.write(code, depth, node, before="async for _ in ", after=":")
            case m.For():
                self.loop(node, depth)
                return
            case m.When(condition=condition):
                code = call("s.when", observed(self.exprs, condition))
                self.write(code, depth, node, before="if await ", after=":")
        self.block(node.body, depth + 1)
        if isinstance(node, m.When) and node.otherwise:
            self.lines.append(INDENT * depth + "else:")
            self.block(node.otherwise, depth + 1)

    def pick(self, node: m.Pick, depth: int) -> None:
        """Write a choice among blocks with statements that are no actions, such as `run`."""
        count = self.exprs.number(node.count) if node.count else Constant(1)
        weights = (self.exprs.number(choice.weight) for choice in node.choices)
        name = self.local.bind("a choice", "choice")
        code = call("s.pick", count, *weights)
        self.write(code, depth, node, before=f"for {name} in await ", after=":")
        for position, choice in enumerate(node.choices):
            test = Operation("==", Variable(name), Constant(position))
            self.write(test, depth + 1, choice, before="if ", after=":")
            self.block(choice.body, depth + 2)

    def loop(self, node: m.For, depth: int) -> None:
        values = self.exprs.lower(node.values)
        outer = self.local
        inner = outer.block()
        name = inner.bind(node.name, identifier(node.name))
        if node.generated:
            count = self.exprs.number(node.generated.count)
            described = keyword(node.generated.form, values)
            code = call("s.generated", Constant(node.name), count, described)
            trial = inner.allocate("a trial", "trial")
            self.write(code, depth, node, before=f"async for {trial} in ", after=":")
            depth += 1
            self.lines.append(f"{INDENT * depth}async with {trial} as {name}:")
        elif node.largest:
            unit = unit_of(node.values.items) if isinstance(node.values, m.ListOf) else ""
            given = [keyword("unit", Constant(unit))] if unit else []
            code = call("s.find_largest", Constant(node.name), values, *given)
            self.write(code, depth, node, before=f"async for {name} in ", after=":")
        else:
            given = [keyword("only_checks", Constant(True))] if checks_filtered_items(node) else []
            code = call("s.each", values, *given)
            self.write(code, depth, node, before=f"for {name} in await ", after=":")
        self.take_apart(node, name, inner, depth + 1)
        self.enter(inner)
        self.block(node.body, depth + 1)
        self.enter(outer)


def _variables_in(statement: m.Statement) -> list[str]:
    """Return the names of the variables that a statement reads or sets."""
    names = (
        each.name
        for each in m.walk(statement)
        if (isinstance(each, m.Reference) and each.means == "variable")
        or (isinstance(each, m.Bind) and each.is_update)
    )
    return list(dict.fromkeys(names))
