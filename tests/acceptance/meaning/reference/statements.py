"""The page's sections "Names", "Order", "Time", "Blocks" and "Parts and the clean-up".

A running statement is a generator, and each `yield` lets one tick pass.
"""

import itertools
from dataclasses import dataclass, field

from planc.syntax import nodes as n
from planc.syntax.traversal import fields, with_fields

from .expressions import (
    FUNCTIONS,
    MEASURES,
    FileName,
    Variable,
    bound,
    decide,
    evaluate,
    send,
    variable,
    variables,
)
from .flows import Flows
from .histories import History
from .ideal_system import TICK, Mock, Node, Undecided, Unspecified, clusters
from .invariants import Invariant
from .loads import Fault, Loads, Run
from .measures import Measures
from .truth import Invalid, Partial, is_true

ENDLESS = 50
"""Rounds without any delay, after which a `repeat until` counts as timed out."""


class StepFailed(Exception):
    """The scenario ends."""


@dataclass
class Timeline:
    start: int
    tasks: list = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)


def advance(tasks):
    """Run each task up to its next tick, including those that they add, and drop finished ones."""
    tasks[:] = [task for task in tasks if next(task, "finished") != "finished"]


def all_of(tasks):
    advance(tasks)
    while tasks:
        yield
        advance(tasks)


def final_reads_first(body):
    """Return a block's lines. Adjacent expectations all see the final reads of one of them."""
    lines = []
    for is_expect, group in itertools.groupby(body, lambda each: isinstance(each, n.Expect)):
        lines += sorted(group, key=lambda each: not (is_expect and takes_final_reads(each)))
    return lines


def takes_final_reads(statement):
    return getattr(statement.expectation, "property", None) == "no-lost-writes"


class Interpreter:
    def __init__(self, file, libraries, defects, functions=FUNCTIONS):
        """`libraries` has the declarations of the files that a plan may use."""
        system = clusters(defects, lambda: self.now)
        nodes = {node.name: node for node in itertools.chain(*system.values())}
        self.file_names = variables(system | nodes | {MEASURES: self.value_of_measure})
        self.file_names |= variables({f"{name}()": each for name, each in functions.items()})
        self.file, self.steps = file, {}
        self.now, self.timeline, self.invariants = 0, None, []
        self.loads = Loads([*libraries, *file.declarations], self.file_names, lambda: self.now)
        self.flows, self.history = Flows(self.loads, self.file_names), History(self.loads)
        self.measures = Measures(self.loads)
        self.results, self.invalid_lines = set(), set()
        self.part, self.parts, self.part_of = None, {}, {}
        self.clean_up = []

    def run(self):
        """Fill `results` with pairs of a line and its result. Raises StepFailed."""
        # The names of a file are visible above their lines too.
        for declaration in sorted(self.file.declarations, key=lambda e: isinstance(e, n.Scenario)):
            match declaration:
                case n.FaultDeclaration(name=name):
                    self.steps[name.id] = declaration
                case n.Let(name=name, value=value):
                    self.file_names[name.id] = FileName(value, self.file_names)
                case n.Cluster(name=name):
                    self.file_names[name.id] = Variable([])
                    self.file_names["web"].value.request("pay")  # Its worker starts.
                case n.Mock(name=name):
                    self.file_names[name.id] = Variable(Node(name.id, Mock()))
                case n.Scenario():
                    self.scenario(declaration, dict(self.file_names))

    def scenario(self, scenario, names):
        body = scenario.body
        self.parts = {e.title.parts[0]: None for e in body if isinstance(e, n.TitledPart)}
        try:
            for statement in final_reads_first(body):
                self.finish(self.line(statement, names))
            self.conclude(self.invariants)
            self.final_checks(scenario)
        finally:
            self.part, self.timeline, self.invariants = None, None, []
            self.heal()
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
        for statement in final_reads_first(body):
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
            case n.CallStatement(call=call, poll=n.Poll() as poll):
                yield from self.poll(statement, call, poll, names)
            case n.Let(name=name, value=call, poll=n.Poll() as poll):
                names[name.id] = yield from self.poll(statement, call, poll, names)
            case n.Within():
                yield from self.within(statement, names)
            case n.Let(name=name, value=value):
                names[name.id] = variable(value, names)
            case n.Assign(name=name, value=value):
                vars(names[name.id]).update(vars(variable(value, names)))
            case n.FaultCall(name=name, arguments=arguments):
                steps = self.steps[name.id]
                pairs = zip(steps.parameters, arguments, strict=True)
                given = {name.id: evaluate(argument, names) for name, argument in pairs}
                yield from self.block(steps.body, self.file_names | variables(given))
            case n.When(condition=condition, body=body, otherwise=otherwise):
                holds = is_true(evaluate(condition, names))
                yield from self.block(body if holds else otherwise or (), names)
            case n.For(name=name, values=values):
                rounds = [names | bound(name, each) for each in evaluate(values, names)]
                yield from self.loop(statement, rounds)
            case n.RepeatTimes(times=times):
                yield from self.loop(statement, [names] * evaluate(times, names))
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
            case n.Workload() | n.Client():
                self.loads.adjust(statement)
            case n.Fault(every=period) if period and not isinstance(statement.targets[0], n.EachOf):
                once = with_fields(statement, every=None)
                yield from self.line(n.RepeatEvery(statement.span, period, (once,)), names)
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
            case n.Expect(expectation=n.ExpectMeasure() as it):
                self.record(statement, self.measure(it, names), self.part)
            case n.Expect(expectation=n.ExpectHistory(property="no-lost-writes")):
                result = yield from self.history.no_write_is_lost(names["web"].value)
                self.record(statement, result, self.part)
            case n.Expect(expectation=n.ExpectHistory(property="linearizable")):
                self.record(statement, self.history.is_linearizable(), self.part)
            case n.Cluster(name=name, body=[n.Setting(word="set", arguments=[_, first])]):
                for node in names[name.id].value:
                    node.process = node.process.restarted(evaluate(first, names))
            case n.Mark(name=name):
                self.loads.marks[name.parts[0]] = self.now
            case n.Heal():
                self.heal()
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
        result = {True: "passed", Invalid: "inconclusive"}.get(holds, "failed")
        self.record(statement, result, self.part)
        if holds in (Invalid, Partial):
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
        while (holds := decide(statement.condition, names)) not in (True, Invalid):
            if self.now >= deadline:
                break
            yield
        return holds

    def poll(self, statement, call, poll, names):
        deadline = self.now + evaluate(poll.within, names)
        while True:
            response = send(call, names)
            holds = response["code"] == 200 and decide(poll.until, names | variables(response))
            if holds in (True, Invalid) or self.now >= deadline:
                self.require(statement, holds)
                return Variable(response["value"], response)
            yield from self.later(self.now + (evaluate(poll.every, names) if poll.every else TICK))

    def within(self, block, names):
        deadline = self.now + evaluate(block.within, names)
        for _ in self.block(block.body, names):
            self.require(block, self.now + TICK <= deadline)
            yield

    def loop(self, statement, names_of_rounds):
        rounds = [self.block(statement.body, names) for names in names_of_rounds]
        yield from all_of(rounds) if statement.together else itertools.chain(*rounds)

    def repeat_until(self, loop, names):
        deadline, rounds = self.now + evaluate(loop.within, names), 0
        while (holds := decide(loop.condition, names)) is not True:
            if self.now >= deadline or rounds == ENDLESS or holds is Invalid:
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
        yield from all_of([self.line(*branch) for branch in branches])
        for statement, own_names in branches:
            if isinstance(statement, n.Let):
                names[statement.name.id] = own_names[statement.name.id]

    def run_timeline(self, block, names):
        end = self.now + evaluate(block.duration, names)
        self.timeline, outer_invariants = Timeline(self.now), len(self.invariants)
        for statement in block.body:
            if isinstance(statement, n.Let):
                yield from self.line(statement, names)
                continue
            self.timeline.tasks.append(self.line(statement, dict(names)))
        requests = self.start_loads(block, end, names) if isinstance(block, n.Run) else []
        while self.now < end:
            advance(self.timeline.tasks)
            advance(requests)
            yield
        self.conclude(self.invariants[outer_invariants:])
        for fault in self.timeline.faults:
            self.heal(fault.node)
        yield from all_of(requests)
        if isinstance(block, n.Run):
            self.loads.runs[-1].faults = self.timeline.faults
        self.timeline = None

    def start_loads(self, block, end, names):
        self.loads.runs.append(Run(self.now, end, self.part))
        tasks = []
        for name in block.workloads:
            workload = self.loads.workload(name.id, block.settings, names)
            is_flow = isinstance(workload.operation.action, n.Flow)
            perform = self.flows.perform if is_flow else self.loads.send
            rate = evaluate(block.rate, names) if block.rate else workload.rate
            tasks.append(self.loads.drive(workload, rate, tasks, perform))
        return tasks

    def fault(self, statement, names):
        target = evaluate(statement.targets[0], names)
        (node,) = target if isinstance(target, list) else [target]
        if statement.kind == "start":
            self.heal(node)
            return
        fault = Fault(statement.kind, node, self.now)
        self.loads.faults.append(fault)
        if self.timeline:
            self.timeline.faults.append(fault)
        node.running = statement.kind not in ("crash", "stop", "restart")
        node.is_paused = statement.kind == "pause"
        node.loses_answers = statement.kind == "partition_one_way"
        self.observe(is_certain=True)
        if statement.duration is not None:
            outage = self.outage(node, self.now + evaluate(statement.duration, names))
            if self.timeline:
                self.timeline.tasks.append(outage)
            else:
                yield from outage
        elif statement.kind == "restart":
            self.heal(node)

    def outage(self, node, end):
        yield from self.later(end)
        self.heal(node)

    def heal(self, node=None):
        for fault in self.loads.faults:
            if fault.end > self.now and node in (None, fault.node):
                fault.end = self.now
                fault.node.heal()

    def measure(self, expectation, names):
        measured = self.measures.take(expectation.measure, expectation.window, self.part)
        limit = evaluate(expectation.value, names)
        return measured.result(expectation.measure.name, expectation.form, limit)

    def value_of_measure(self, measure):
        """A measure in an expression. Only an exact one has a value that the manual specifies."""
        measured = self.measures.take(measure, measure.window, self.part)
        if measured.low != measured.high or measured.is_lower_bound or measured.lacks_service:
            raise Unspecified
        return measured.low

    def final_checks(self, scenario):
        for step, result, run in self.flows.results():
            self.record(step, result, run.part)
        if not self.loads.has_recovered():
            if any(result == "failed" for _, result in self.results):
                raise Unspecified
            self.record(scenario, "failed", None)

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
            if {Invalid, Partial} & invariant.seen:
                self.invalid_lines.add(invariant.statement.span.line)
