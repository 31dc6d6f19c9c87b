"""Prose description of individual statements, for `planc explain`."""

from collections.abc import Callable, Iterable, Iterator
from itertools import groupby
from typing import Any

from planc import model as m
from planc.tools.show.text_formatting import SourceText
from planc_vocabulary.limits import LOOP_EXTENSION
from planc_vocabulary.multiplicities import NEVER
from planc_vocabulary.phrases import join_words

_AT_ONCE = " at the same time"


class StatementDescriber:
    """Describes the statements of one plan."""

    def __init__(self, plan: m.Plan, source_text: SourceText) -> None:
        self.plan = plan
        self.source_text = source_text
        self.declared = {each.key: each for each in plan.declarations}

    def statements(self, body: Iterable[m.Statement]) -> list[str]:
        """Describe statements as sentences. Consecutive expectations share one sentence."""
        description: list[str] = []
        expected: list[str] = []
        for each in _as_written(body):
            if isinstance(each, m.Expect):
                expected.append(self.expected(each) + _scope(each))
                continue
            description += self.expectations(expected)
            expected = []
            description.append(_sentence(self.statement(each)))
        return [*description, *self.expectations(expected)]

    def expectations(self, expected: list[str]) -> list[str]:
        if not expected:
            return []
        if len(expected) == 1:
            return [f"Then we expect that {expected[0]}."]
        return [f"Then we expect that {'; that '.join(expected[:-1])}; and that {expected[-1]}."]

    def statement(self, part: m.Statement) -> str:
        describe = _DESCRIBERS.get(type(part))
        if describe is None:
            return f"do `{self.source_text.of(part.span)}`"
        return describe(self, part) + _scope(part)

    def block(self, body: Iterable[m.Statement]) -> str:
        return join_words([*map(self.statement, _as_written(body))], "and then") or "do nothing"

    def text(self, part: m.Item) -> str:
        """Return the source of an expression. For a named constant, add its value."""
        source_text = self.source_text.of(part.span)
        if isinstance(part, m.Reference) and part.known and part.means == "let":
            let = self.declared.get(part.key)
            value = self.source_text.of(let.value.span) if isinstance(let, m.Let) else ""
            return f"{source_text} ({value})" if value else source_text
        return source_text

    def code(self, part: m.Item) -> str:
        return f"`{self.source_text.of(part.span, 120)}`"

    # --- load and time --------------------------------------------------------------------------

    def run(self, part: m.Run) -> str:
        loads = join_words([f"`{each.name}`" for each in part.workloads])
        duration_clause = (
            f" for {self.text(part.duration)}" if part.duration else " until it is done"
        )
        if part.until is not None:
            within = self.text(part.duration) if part.duration else ""
            duration_clause = f" until {self.code(part.until)}, which must hold within {within}"
        rate = f" at {self.text(part.rate)}" if part.rate else ""
        return f"run {loads}{duration_clause}{rate}{self.meanwhile(part.body)}"

    def over(self, part: m.Over) -> str:
        return f"without any load, for {self.text(part.duration)}{self.meanwhile(part.body)}"

    def meanwhile(self, body: tuple[m.Statement, ...]) -> str:
        if not body:
            return ""
        events = [each for each in body if not isinstance(each, m.Always | m.Never)]
        rules = [each for each in body if isinstance(each, m.Always | m.Never)]
        description = f"; meanwhile {'; '.join(map(self.statement, events))}" if events else ""
        if rules:
            description += f"; throughout, {join_words([self.statement(each) for each in rules])}"
        return description

    def at(self, part: m.At) -> str:
        return f"at {self.text(part.when)} {self.block(part.body)}"

    def times(self, part: m.RepeatTimes) -> str:
        pace = _AT_ONCE if part.together else ""
        return f"{self.text(part.times)} times{pace}, {self.block(part.body)}"

    def rounds(self, part: m.RepeatUntil) -> str:
        goal = f"until {self.code(part.condition)}, which must hold within {self.text(part.within)}"
        return f"{goal}, repeatedly {self.block(part.body)}"

    def within(self, part: m.Within) -> str:
        return f"in at most {self.text(part.within)}, {self.block(part.body)}"

    def every(self, part: m.RepeatEvery) -> str:
        return f"every {self.text(part.every)} {self.block(part.body)}"

    def pick(self, part: m.Pick) -> str:
        count = self.text(part.count) if part.count else "one"
        choices = [f"{self.block(each.body)} (weight {self.text(each.weight)})"
                   for each in part.choices]  # fmt: skip
        return f"randomly pick {count} of: {'; '.join(choices)}"

    def generated(self, form: str, described: m.Expression) -> str:
        template = "that {} describes" if form == "python" else f"{form} {{}}"
        return f"generated values {template.format(self.text(described))}"

    def loop(self, part: m.For) -> str:
        if part.generated:
            count, body_text = self.text(part.generated.count), self.block(part.body)
            values = self.generated(part.generated.form, part.values)
            return f"for each `{part.name}` of {count} {values} {body_text}"
        if part.largest:
            values, body_text = self.text(part.values), self.block(part.body)
            return f"find the largest `{part.name}` of {values} for which this holds: {body_text}"
        pace = _AT_ONCE if part.together else ""
        if isinstance(part.values, m.Interval):
            ends = f"from {self.text(part.values.low)} to {self.text(part.values.high)}"
            return f"for each `{part.name}` {ends}{pace}, {self.block(part.body)}"
        return f"for each `{part.name}` of {self.text(part.values)}{pace} {self.block(part.body)}"

    def when(self, part: m.When) -> str:
        description = f"if {self.code(part.condition)}, {self.block(part.body)}"
        return (
            f"{description}, otherwise {self.block(part.otherwise)}"
            if part.otherwise
            else description
        )

    def together(self, part: m.Together) -> str:
        return f"at the same time {join_words([self.statement(each) for each in part.body])}"

    def clean_up(self, part: m.AfterScenario) -> str:
        return f"however the scenario ends, {self.block(part.body)}"

    def wait(self, part: m.Wait) -> str:
        return f"wait {self.text(part.duration)}"

    # --- actions ---

    def fault_statement(self, part: m.FaultInjection) -> str:
        return self.source_text.of(part.span, 120)

    def fault(self, part: m.FaultUse) -> str:
        arguments = join_words([self.text(each) for each in part.arguments])
        name = part.name.replace("_", " ")
        if part.place == "scenario":
            return f"do *{name}* with {arguments}" if arguments else f"do *{name}*"
        return f"inject *{name}* on {arguments}" if arguments else f"inject *{name}*"

    def bind(self, part: m.Bind) -> str:
        if isinstance(part.value, m.Apply) and part.value.function == "replaced":
            part = part.changed(value=part.value.arguments[-1])
        start = f"set `{self.place_of_set(part)}` to" if part.is_update else f"let `{part.name}` be"
        if part.poll is not None:
            return f"{self.until(part.poll)}, and {start} the last result"
        if part.call is not None:
            return f"{start} the result of {self.call(part.call)}"
        value = self.text(part.value) if part.value else ""
        return f"{start} {value}"

    def place_of_set(self, update: m.Bind) -> str:
        """Return the names, or the place in a variable, that a `set` has before its `=`."""
        source = update.value or update.call or update.poll
        assert source is not None
        head = self.source_text.of(update.span._replace(end=source.span.start))
        return head.removeprefix("set").rpartition("=")[0].strip() or update.name

    def invoke(self, part: m.Invoke) -> str:
        verb = {"exec": "run", "http": "make"}.get(part.call.kind, "call")
        return f"{verb} {self.call(part.call)}"

    def call(self, call: m.Call) -> str:
        timeout = None if isinstance(call, m.PythonCall | m.FlowCall) else call.timeout
        return self.request(call) + (f" with a timeout of {self.text(timeout)}" if timeout else "")

    def request(self, call: m.Call) -> str:
        match call:
            case m.ClientCall():
                values = f" of {join_words([self.text(e) for e in call.arguments])}" if (
                    call.arguments) else ""  # fmt: skip
                target_clause = f" on {self.text(call.on)}" if call.on else ""
                return (
                    f"`{call.client.name}.{call.operation}`{values}"
                    f"{target_clause}{self.origin(call)}"
                )
            case m.FlowCall():
                return f"`{call.operation}`"
            case m.HttpCall():
                method = call.method
                verb = "request"
                if isinstance(method, m.Constant):
                    verb = str(method.value)
                elif isinstance(method, m.Reference):
                    verb = f"`{method.name}`"
                return f"an HTTP {verb} of {self.text(call.url)}{self.origin(call)}"
            case m.ExecCall():
                target_clause = f" on {self.text(call.on)}" if call.on else ""
                return f"the command {self.text(call.command)}{target_clause}"
            case m.PythonCall():
                return f"the Python function `{call.reference}`"

    def origin(self, call: m.ClientCall | m.HttpCall) -> str:
        return f" from {self.text(call.origin)}" if call.origin else ""

    def explore(self, part: m.Explore) -> str:
        name, steps = part.machine.name, self.text(part.steps)
        return (
            f"walk the state machine `{name}` at random for {steps} steps, including illegal "
            "transitions"
        )

    def explore_together(self, part: m.ExploreTogether) -> str:
        known = "".join(
            f" ({'a known bug is accepted: ' if each.xfail else ''}{self.code(each)})"
            for each in part.known
        )
        faults = ", ".join(self.code(fault) for fault in part.incidents)
        incidents = f", and let each write meet {faults}" if faults else ""
        return (
            f"{self.block(part.body)}; for up to {part.limit:g}s, make these calls overlap and "
            f"stop half-way{incidents}, which must do no harm{known}"
        )

    def play(self, part: m.Play) -> str:
        level = f" at {self.text(part.level)}" if part.level else ""
        shown = f"only {self.text(part.showing)}" if part.showing else "no anomaly"
        return f"play `{part.schedule.name}` over `{part.client.name}`{level}, which shows {shown}"

    def heal(self, part: m.Heal) -> str:
        return f"heal {self.text(part.target)}" if part.target else "heal everything"

    def mark(self, part: m.Mark) -> str:
        return f"mark this time as {self.text(part.name)}"

    # --- checks ---

    def invariant(self, part: m.Always | m.Never) -> str:
        if isinstance(part, m.Always):
            return f"{self.code(part.condition)} must always hold"
        return f"{self.code(part.condition)} must never hold"

    def abort(self, part: m.Abort) -> str:
        return f"from now on, stop the load and heal everything if {self.code(part.condition)}"

    def eventually(self, part: m.Eventually) -> str:
        return f"within {self.text(part.within)}, {self.code(part.condition)} must hold"

    def until(self, part: m.WaitUntil) -> str:
        if isinstance(poll := part.condition, m.CallOutcome) and poll.is_poll and poll.has:
            goal = f"{self.code(poll.has)}, which must hold within {self.text(part.within)}"
            return f"repeat {self.call(poll.call)} until {goal}"
        return (f"wait until {self.code(part.condition)}, which must hold within "
        f"{self.text(part.within)}")  # fmt: skip

    def stays(self, part: m.Stays) -> str:
        return f"for {self.text(part.duration)}, {self.code(part.condition)} must keep holding"

    def expected(self, part: m.Expect) -> str:
        expectation = part.expectation
        match expectation:
            case m.ExpectTransitions():
                return "every illegal transition is refused"
            case m.ExpectHistory(property="no-lost-writes", negated=negated):
                return "some acknowledged write is lost" if negated else (
                    "no acknowledged write is lost")  # fmt: skip
            case m.ExpectHistory():
                return f"the {self.source_text.of(expectation.span)}"
            case m.ExpectMeasure():
                return self.measured(expectation)
            case m.ExpectNoLogLine():
                return self.source_text.of(expectation.span)
            case m.ExpectLevelsOff(value=value):
                return (
                    f"{self.code(value)} stops growing with the repetitions, of which planc runs "
                    f"up to {LOOP_EXTENSION} times as many while it grows"
                )
            case m.ExpectReached():
                return f"a node has {self.source_text.of(expectation.span)}"
            case m.ExpectAppears():
                return self.appears(expectation)
            case m.ExpectAgrees():
                return self.agrees(expectation)
            case m.ExpectPython():
                return f"the check `{expectation.call.reference}` passes"
        return self.code(expectation)

    def appears(self, part: m.ExpectAppears) -> str:
        name = (
            part.id.name if isinstance(part.id, m.Reference) else self.source_text.of(part.id.span)
        )
        identity = f"{'counted per' if part.shared_ids else 'identified by'} `{name}`"
        query = part.query
        rows = (
            f"the result of {self.call(query)}" if isinstance(query, m.Call) else self.code(query)
        )
        if part.times == NEVER:
            return (
                f"after {self.text(part.within)}, no {self.selection(part.selection)}, {identity}, "
                f"appears in {rows}"
            )
        others = "nothing else does" if part.nothing_else else "no refused one does"
        return (
            f"within {self.text(part.within)}, every {self.selection(part.selection)}, {identity}, "
            f"appears {part.times} in {rows}, and {others}"
        )

    def agrees(self, part: m.ExpectAgrees) -> str:
        each = f" for each {self.selection(part.selection)}" if part.selection else ""
        each += f" for each `{part.variable}` of {self.text(part.values)}" if part.values else ""
        calls = f"{self.call(part.first)} agrees with {self.call(part.second)}"
        return f"within {self.text(part.within)}, {calls}{each}"

    def selection(self, part: m.OperationSelection) -> str:
        workload = f" of `{part.workload.name}`" if part.workload else ""
        return (
            f"{'acknowledged ' * part.acknowledged}`{part.client.name}.{part.operation}`{workload}"
        )

    def measured(self, part: m.ExpectMeasure) -> str:
        measure = self.source_text.of(part.measure.span)
        window = f" {self.source_text.of(part.measure.window.span)}" if part.measure.window else ""
        value = self.text(part.value) if part.value else ""
        amount = self.text(part.amount) if part.amount else ""
        if window and window.strip() in measure:
            window = ""
        if part.form == "within":
            return f"the {measure}{window} is within {amount} of {value}"
        if part.form == "baseline":
            return f"the {measure}{window} is not slower than the baseline by {amount}"
        return f"the {measure}{window} {_COMPARISON_PHRASES[part.form]} {value}"


_COMPARISON_PHRASES = {
    "<": "stays below",
    "<=": "is at most",
    ">": "is above",
    ">=": "is at least",
    "==": "is",
    "!=": "is not",
}

_DESCRIBERS: dict[type[m.Statement], Callable[[StatementDescriber, Any], str]] = {
    m.Run: StatementDescriber.run,
    m.Over: StatementDescriber.over,
    m.At: StatementDescriber.at,
    m.RepeatTimes: StatementDescriber.times,
    m.RepeatUntil: StatementDescriber.rounds,
    m.Within: StatementDescriber.within,
    m.RepeatEvery: StatementDescriber.every,
    m.Pick: StatementDescriber.pick,
    m.For: StatementDescriber.loop,
    m.When: StatementDescriber.when,
    m.AfterScenario: StatementDescriber.clean_up,
    m.Together: StatementDescriber.together,
    m.Wait: StatementDescriber.wait,
    m.WaitUntil: StatementDescriber.until,
    m.FaultInjection: StatementDescriber.fault_statement,
    m.FaultUse: StatementDescriber.fault,
    m.Bind: StatementDescriber.bind,
    m.Invoke: StatementDescriber.invoke,
    m.Explore: StatementDescriber.explore,
    m.ExploreTogether: StatementDescriber.explore_together,
    m.Play: StatementDescriber.play,
    m.Heal: StatementDescriber.heal,
    m.Mark: StatementDescriber.mark,
    m.Always: StatementDescriber.invariant,
    m.Never: StatementDescriber.invariant,
    m.Abort: StatementDescriber.abort,
    m.Eventually: StatementDescriber.eventually,
    m.Expect: lambda describer, part: f"expect that {describer.expected(part)}",
    m.Stays: StatementDescriber.stays,
}


def _as_written(body: Iterable[m.Statement]) -> Iterator[m.Statement]:
    """Yield one statement for a `set` that the analysis has made a `let` and plain `set`s."""
    for _, group in groupby(body, lambda each: each.span):
        first, *rest = group
        if rest and all(isinstance(each, m.Bind) and each.is_update for each in rest):
            yield first.changed(is_update=True)
        else:
            yield from (first, *rest)


def _scope(part: m.Statement) -> str:
    scope = " (under all tolerated faults)" if getattr(part, "invariant", False) else ""
    reason = part.xfail if isinstance(part, m.Markable) else ""
    return f"{scope} (this fails because of a known bug: {reason})" if reason else scope


def _sentence(text: str) -> str:
    return f"{text[:1].upper()}{text[1:]}."
