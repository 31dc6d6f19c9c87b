"""The page's sections "Names", "Order", "Time", "Blocks" and "Parts and the clean-up".

A running statement is a generator, and each `yield` lets one tick pass.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from planc.syntax import nodes as n
from planc.syntax.traversal import fields

from .expressions import FUNCTIONS, FileName, Variable, decide, evaluate, send, variables
from .ideal_system import AVAILABILITY, RATE, Node, Undecided
from .invariants import Invariant
from .truth import Invalid, compare, is_true

TICK = 100
"""Milliseconds. Every duration is a multiple of it."""
ENDLESS = 50
"""Rounds without any delay, after which a `repeat until` counts as timed out."""


class StepFailed(Exception):
    """The scenario ends."""


@dataclass
class Timeline:
    start: int
    tasks: list = field(default_factory=list)
    stopped: list[Node] = field(default_factory=list)


def advance(tasks):
    """Run each task up to its next tick, including those that they add, and drop finished ones."""
    tasks[:] = [task for task in tasks if next(task, "finished") != "finished"]


class Interpreter:
    def __init__(self, file, defects, functions=FUNCTIONS):
        n1, n2 = Node(1, defects), Node(2, defects)
        self.file_names = variables({"n1": n1, "n2": n2, "store": [n1, n2]})
        self.file_names |= variables({f"{name}()": each for name, each in functions.items()})
        self.file, self.steps = file, {}
        self.now, self.timeline, self.invariants = 0, None, []
        self.runs, self.are_runs_judged = [], False
        self.results, self.invalid_lines = set(), set()
        self.part, self.parts, self.part_of = None, {}, {}
        self.clean_up = []

    def run(self):
        """Fill `results` with pairs of a line and its result. Raises StepFailed."""
        for declaration in self.file.declarations:
            match declaration:
                case n.FaultDeclaration(name=name):
                    self.steps[name.id] = declaration
                case n.Let(name=name, value=value):
                    self.file_names[name.id] = FileName(value, self.file_names)
                case n.Scenario(body=body):
                    self.scenario(body, dict(self.file_names))

    def scenario(self, body, names):
        self.parts = {e.title.parts[0]: None for e in body if isinstance(e, n.TitledPart)}
        try:
            for statement in body:
                self.finish(self.line(statement, names))
            self.conclude(self.invariants)
        finally:
            self.part, self.timeline, self.invariants = None, None, []
            for node in self.file_names["store"].value:
                if not node.running:
                    node.start()
            for block in (each for each in body if isinstance(each, n.AfterScenario)):
                self.clean_up = [self.try_to_clean(each, names) for each in block.body]

    def finish(self, task):
        for _ in task:
            self.now += TICK
            self.observe(is_certain=True)

    def try_to_clean(self, statement, names):
        results = set(self.results)
        try:
            self.finish(self.line(statement, names))
        except StepFailed:
            return "failed"
        except KeyError:
            return "left out"
        finally:
            self.results = results
        return "done"

    def block(self, body, outer_names):
        names = dict(outer_names)
        for statement in body:
            yield from self.line(statement, names)

    def line(self, statement, names):
        try:
            yield from self.execute(statement, names)
        except (Undecided, Invalid) as error:
            self.require(statement, type(error))
        is_call = any(isinstance(part, n.ClientCall) for part in fields(statement).values())
        self.observe(is_certain=is_call and self.timeline is None)

    def execute(self, statement, names):
        match statement:
            case n.Let(name=name, value=value):
                names[name.id] = Variable(evaluate(value, names))
            case n.Assign(name=name, value=value):
                names[name.id].value = evaluate(value, names)
            case n.FaultCall(name=name, arguments=arguments):
                steps = self.steps[name.id]
                pairs = zip(steps.parameters, arguments, strict=True)
                given = {name.id: evaluate(argument, names) for name, argument in pairs}
                yield from self.block(steps.body, self.file_names | variables(given))
            case n.When(condition=condition, body=body, otherwise=otherwise):
                holds = is_true(evaluate(condition, names))
                yield from self.block(body if holds else otherwise or (), names)
            case n.For(name=name, values=values, body=body):
                for value in evaluate(values, names):
                    yield from self.block(body, names | {name.id: Variable(value)})
            case n.RepeatTimes(times=times, body=body):
                for _ in range(evaluate(times, names)):
                    yield from self.block(body, names)
            case n.RepeatUntil():
                yield from self.repeat_until(statement, names)
            case n.Pick(choices=[only]):
                yield from self.block(only.body, names)
            case n.Together(body=body):
                yield from self.together(body, names)
            case n.Run() | n.Over():
                yield from self.run_timeline(statement, dict(names))
            case n.At(when=time, body=body):
                due = self.timeline.start + evaluate(time, names)
                self.timeline.tasks.append(self.later(due, self.block(body, dict(names))))
            case n.RepeatEvery():
                self.timeline.tasks.append(self.repeat_every(statement, dict(names)))
            case n.CallStatement(call=call):
                self.require(statement, send(call, names)["code"] == 200)
            case n.Fault():
                yield from self.fault(statement, names)
            case n.Wait(duration=duration):
                yield from self.later(self.now + evaluate(duration, names))
            case n.WaitUntil():
                self.require(statement, (yield from self.becomes_true(statement, names)))
            case n.Eventually():
                self.check(statement, (yield from self.becomes_true(statement, names)))
            case n.Expect(expectation=n.ExpectCondition(condition=condition)):
                self.check(statement, decide(condition, names))
            case n.Expect(expectation=n.ExpectMeasure(measure=measure, form=symbol, value=limit)):
                measured = self.measure(measure.name)
                self.check(statement, compare(symbol, measured, evaluate(limit, names)))
            case n.Always() | n.Never():
                self.watch(statement, names)
            case n.Stays(duration=duration):
                invariant = self.watch(statement, names)
                yield from self.later(self.now + evaluate(duration, names))
                self.conclude([invariant])
            case n.TitledPart(title=title, body=body):
                self.part = self.parts[title.parts[0]] = set()
                yield from self.block(body, names)
                self.part = None
            case n.Ids() | n.Allow() | n.AfterScenario():
                pass
            case _:
                raise NotImplementedError(statement)

    def record(self, statement, result, part):
        self.results.add((statement.span.line, result))
        if part is not None:
            part.add(result)

    def check(self, statement, holds):
        self.record(statement, "passed" if holds is True else "failed", self.part)
        if holds is Invalid:
            self.invalid_lines.add(statement.span.line)

    def require(self, statement, holds):
        if holds is not True:
            self.check(statement, holds)
            raise StepFailed

    def later(self, due, task=()):
        while self.now < due:
            yield
        yield from task

    def becomes_true(self, statement, names):
        deadline = self.now + evaluate(statement.within, names)
        while (holds := decide(statement.condition, names)) is not True and self.now < deadline:
            yield
        return holds

    def repeat_until(self, loop, names):
        deadline, rounds = self.now + evaluate(loop.within, names), 0
        while (holds := decide(loop.condition, names)) is not True:
            if self.now >= deadline or rounds == ENDLESS:
                self.require(loop, holds)
            yield from self.block(loop.body, names)
            rounds += 1

    def repeat_every(self, loop, names):
        while True:
            due = self.now + evaluate(loop.every, names)
            yield from self.block(loop.body, names)
            yield from self.later(due)

    def together(self, body, names):
        branches = [(statement, dict(names)) for statement in body]
        tasks = [self.line(*branch) for branch in branches]
        advance(tasks)
        while tasks:
            yield
            advance(tasks)
        for statement, own_names in branches:
            if isinstance(statement, n.Let):
                names[statement.name.id] = own_names[statement.name.id]

    def run_timeline(self, block, names):
        self.timeline, outer_invariants = Timeline(self.now), len(self.invariants)
        length = evaluate(block.duration, names)
        if isinstance(block, n.Run):
            self.add_run(block, length, names)
        for statement in block.body:
            if isinstance(statement, n.Let):
                yield from self.line(statement, names)
            else:
                self.timeline.tasks.append(self.line(statement, dict(names)))
        while self.now < self.timeline.start + length:
            advance(self.timeline.tasks)
            yield
        self.conclude(self.invariants[outer_invariants:])
        for node in self.timeline.stopped:
            node.start()
        self.timeline = None

    def fault(self, fault, names):
        node = evaluate(fault.targets[0], names)
        if fault.kind in ("crash", "stop", "restart"):
            node.running = False
            self.observe(is_certain=True)
            if self.timeline:
                self.timeline.stopped.append(node)
        if fault.duration is not None:
            outage = self.outage(node, self.now + evaluate(fault.duration, names))
            if self.timeline:
                self.timeline.tasks.append(outage)
            else:
                yield from outage
        elif fault.kind in ("start", "restart"):
            node.start()

    def outage(self, node, end):
        yield from self.later(end)
        node.start()

    def watch(self, statement, names):
        invariant = Invariant(statement, dict(names))
        invariant.observe(self.now, is_certain=True)
        self.invariants.append(invariant)
        self.part_of[id(invariant)] = self.part
        return invariant

    def observe(self, is_certain):
        for invariant in self.invariants:
            invariant.observe(self.now, is_certain)

    def conclude(self, invariants):
        for invariant in list(invariants):
            self.invariants.remove(invariant)
            result = invariant.result(self.now, is_on_timeline=self.timeline is not None)
            self.record(invariant.statement, result, self.part_of[id(invariant)])
            if Invalid in invariant.seen:
                self.invalid_lines.add(invariant.statement.span.line)

    def add_run(self, run, length, names):
        if self.are_runs_judged:
            self.runs, self.are_runs_judged = [], False
        sent = (evaluate(run.rate, names) if run.rate else RATE) * length / 1000
        self.runs.append((length / 1000, sent, sent * AVAILABILITY[run.workloads[0].id]))

    def measure(self, name):
        self.are_runs_judged = True
        seconds, sent, served = map(sum, zip(*self.runs, strict=True))
        return {
            "availability": served / sent,
            "error rate": 1 - served / sent,
            "throughput": served / seconds,
        }[name]
