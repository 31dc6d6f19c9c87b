"""The flows of http.md: their steps, and the results of their `expect` and `within`."""

from dataclasses import dataclass, field

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from .expressions import Variable, decide, evaluate, variables
from .ideal_system import Unspecified
from .loads import LoadRequest
from .measures import AFTERMATH
from .truth import is_true

POLL = 100


class Stopped(Exception):
    """The flow ends before its last step."""


@dataclass
class Execution:
    """One flow of a load."""

    request: LoadRequest
    checks: dict[int, bool] = field(default_factory=dict)
    """For the line of each `expect` and `within` that it has reached, whether that held."""


class Flows:
    def __init__(self, loads, names):
        self.loads, self.names, self.clock = loads, names, loads.clock
        self.executions = {}
        """The flows of each workload."""

    def perform(self, workload, operation, arguments):
        execution = Execution(self.loads.begin(workload, operation, arguments))
        self.executions.setdefault(workload.name, []).append(execution)
        parameters = (each.id for each in workload.operation.parameters)
        names = self.names | variables(dict(zip(parameters, arguments, strict=True)))
        steps = _Steps(self.loads, workload, execution)
        try:
            yield from steps.block(workload.operation.action.body, names)
            execution.request.code = 200
        except Stopped:
            pass
        execution.request.ended = self.clock()

    def results(self):
        """Yield each check's step, its result and its run."""
        for name, executions in self.executions.items():
            runs = [run for run in self.loads.runs if any(e.workload == name for e in run.requests)]
            if len(runs) > 1:
                raise Unspecified
            later_faults = (e for e in self.loads.faults if e.start >= runs[0].end)
            if any(each.node.process.defects for each in later_faults):
                raise Unspecified  # planc's probes of the recovery may meet the defect.
            for step in walk(self.loads.workload(name).operation.action):
                line = step.span.line
                if isinstance(step, n.Eventually) and (late := _missed(line, executions)):
                    if (result := self._within(late, executions)) == "passed":
                        raise Unspecified  # A late flow has also stopped before the check.
                    yield step, result, runs[0]
                elif isinstance(step, n.Expect | n.Eventually | n.Stays):
                    yield step, self._expect(line, executions), runs[0]
                elif getattr(step, "within", None) and (late := _missed(line, executions)):
                    yield step, self._within(late, executions), runs[0]

    def _expect(self, line, executions):
        if _missed(line, executions):
            return "failed"
        reached = [each for each in executions if line in each.checks]
        stopped = [e for e in executions if line not in e.checks and e.request.code != 200]
        if any(each.request.code == "violated" for each in stopped):
            raise Unspecified
        errors = [each for each in stopped if not self.loads.is_served(each.request)]
        is_excused = self._are_excused(errors, reached)
        return "passed" if reached and is_excused else "inconclusive"

    def _within(self, late, executions):
        completed = [each for each in executions if each.request.code == 200]
        if self._are_excused(late, completed):
            return "passed"
        began_early = {all(e.request.sent < f.start for f in self.loads.faults) for e in late}
        if len(began_early) > 1:
            raise Unspecified  # The first miss decides, and an earlier one may have an excuse.
        return "failed" if True in began_early else "inconclusive"

    def _are_excused(self, stopped, successes):
        return all(self._met_a_fault(each, successes) for each in stopped)

    def _met_a_fault(self, execution, successes):
        """Return whether a flow ran between a fault's start and the first success after it."""
        request = execution.request
        (run,) = (each for each in self.loads.runs if request in each.requests)
        for fault in self.loads.faults:
            settled = fault.end + AFTERMATH
            later = [each.request.sent for each in successes if each.request.sent >= settled]
            if request.ended <= fault.start or (later and request.sent > min(later)):
                continue
            # With a defect, planc looks for lost work with requests of its own.
            is_open = not later and request.sent > settled
            if is_open or fault not in run.faults or fault.node.process.defects:
                raise Unspecified
            return True
        return False


def _response(request):
    return {"code": request.code, "json": request.body, "value": request.body}


def _missed(line, executions):
    return [each for each in executions if each.checks.get(line) is False]


class _Steps:
    def __init__(self, loads, workload, execution):
        self.loads, self.workload, self.execution = loads, workload, execution
        self.clock = loads.clock

    def block(self, steps, outer_names):
        names = dict(outer_names)
        for step in steps:
            yield from self.execute(step, names)

    def execute(self, step, names):
        match step:
            case n.CallStatement(call=call):
                yield from self.call(step, call, names)
            case n.Let(value=n.ClientCall() as call) | n.Assign(value=n.ClientCall() as call):
                response = _response((yield from self.call(step, call, names)))
                self.define(step, Variable(response["value"], response), names)
            case n.Let(value=value) | n.Assign(value=value):
                self.define(step, Variable(evaluate(value, names)), names)
            case n.Expect(expectation=n.ExpectCondition(condition=n.CallOutcome() as outcome)):
                yield from self.expect_call(step, outcome, names)
            case n.Eventually(condition=outcome) | n.WaitUntil(condition=outcome):
                poll = n.Poll(step.span, outcome.has, None, step.within)
                yield from self.poll(outcome.call, poll, names)
            case n.Stays(condition=outcome, duration=duration):
                end = self.clock() + evaluate(duration, names)
                yield from self.expect_call(step, outcome, names)
                while self.clock() < end:
                    yield from self.wait(POLL)
                    yield from self.expect_call(step, outcome, names)
            case n.Within(within=within, body=body):
                deadline = self.clock() + evaluate(within, names)
                yield from self.block(body, names)
                if self.clock() > deadline:
                    raise Unspecified  # The flow stops after whichever request is late.
            case n.Pick(choices=[only]):
                yield from self.block(only.body, names)
            case n.Expect(expectation=n.ExpectCondition(condition=condition)):
                self.check(step, decide(condition, names) is True, "violated")
            case n.Wait(duration=duration):
                yield from self.wait(evaluate(duration, names))
            case n.When(condition=condition, body=body, otherwise=otherwise):
                holds = is_true(evaluate(condition, names))
                yield from self.block(body if holds else otherwise or (), names)
            case n.For(name=name, values=values, body=body):
                for value in evaluate(values, names):
                    yield from self.block(body, names | {name.id: Variable(value)})
            case n.RepeatTimes(times=times, body=body):
                for _ in range(evaluate(times, names)):
                    yield from self.block(body, names)
            case n.RepeatUntil(condition=condition, within=within, body=body):
                deadline = self.clock() + evaluate(within, names)
                while not (holds := decide(condition, names) is True) and self.clock() < deadline:
                    yield from self.block(body, names)
                self.check(step, holds, "late")
            case _:
                raise NotImplementedError(step)

    def expect_call(self, step, outcome, names):
        request = yield from self.send(outcome.call, names)
        self.stop_unless(isinstance(request.code, int), request)
        holds = decide(outcome.has, names | variables(_response(request)))
        self.check(step, holds is True, "violated")

    def define(self, step, variable, names):
        if isinstance(step, n.Assign):
            vars(names[step.name.id]).update(vars(variable))
        else:
            names[step.name.id] = variable

    def check(self, step, holds, reason):
        self.execution.checks[step.span.line] = holds
        if not holds:
            self.execution.request.code = reason
            raise Stopped

    def wait(self, duration):
        due = self.clock() + duration
        while self.clock() < due:
            yield

    def send(self, step, names):
        arguments = [evaluate(each, names) for each in step.arguments]
        return self.loads.send(self.workload, step.operation.id, arguments, is_step=True)

    def call(self, step, call, names):
        if step.poll is not None:
            return (yield from self.poll(call, step.poll, names))
        request = yield from self.send(call, names)
        tests_code = not isinstance(step, n.CallStatement) and any(
            isinstance(each, n.Attribute) and (each.value, each.name) == (step.name, "code")
            for each in walk(self.workload.operation.action)
        )
        is_answered = isinstance(request.code, int)
        self.stop_unless(request.code == 200 or (tests_code and is_answered), request)
        return request

    def stop_unless(self, may_go_on, request):
        if not may_go_on:
            self.execution.request.code, self.execution.request.last_step = request.code, request
            raise Stopped

    def poll(self, call, step, names):
        deadline = self.clock() + evaluate(step.within, names)
        while True:
            request = yield from self.send(call, names)
            if request.ended > request.sent:
                raise Unspecified  # The next poll is due after the request's start, or its end.
            holds = decide(step.until, names | variables(_response(request))) is True
            if not holds:
                pause = evaluate(step.every, names) if step.every else POLL
                yield from self.wait(min(pause, deadline - self.clock()))
            if holds or self.clock() >= deadline:
                self.check(step, holds, "late")
                return request
