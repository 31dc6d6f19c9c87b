"""Static estimate of when one test of a scenario runs its loads, faults and requests.

Nothing is executed. Values are canonical forms, so they are comparable between revisions. Where a
time is random, faults are as late and blocks as short as the plan allows.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from math import ceil, inf

from planc import model as m
from planc.analysis.constant_folding import fold
from planc.model.blocks import definitions
from planc.source.span import Span
from planc.tools.diff import strictness
from planc.tools.diff.boundary_values import items
from planc.tools.diff.canonical_form import Canonicalizer, Env, Form, contains
from planc.tools.diff.fault_comparison import ends
from planc.tools.diff.recovery.accepted_errors import accepts_error
from planc.tools.diff.revision_snapshot import Revision
from planc_vocabulary.faults import FAULTS, HEALED_BY, HEALING_FAULTS, SELF_HEALING

_TICK = 1e-6
"""The seconds that a statement takes, which only keeps statements in order."""
_UNKNOWN_LENGTH = 1e6
_MOST_STATEMENTS = 20_000
"""The limit on the expansion of loops and declared faults, which can be exponential."""

Lines = tuple[Span, ...]
"""A statement, preceded by the uses of the declared faults that lead to it."""


@dataclass
class Fault:
    """A fault on one of its targets."""

    kind: str
    target: Form
    all_targets: frozenset[Form]
    start: float
    end: float
    lines: Lines
    branch: tuple[int, ...]
    """The choices of `pick` and `when` on which it depends."""


@dataclass
class Request:
    operation: Form
    lines: Lines
    time: float
    accepts_error: bool
    reply: Form = None
    """The form of the local name that holds the response."""


@dataclass(frozen=True)
class Bound:
    """An expectation on a measure."""

    expectation: m.ExpectMeasure
    measure: Form
    limit: tuple[float, float] | None
    lines: Lines
    time: float


@dataclass(frozen=True)
class Load:
    workloads: tuple[m.Workload | m.Suite, ...]
    start: float
    end: float
    is_open_ended: bool
    """Whether the plan does not say when it ends, so that `end` is only an upper bound."""


@dataclass
class Trace:
    loads: list[Load] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    bounds: list[Bound] = field(default_factory=list)


@dataclass(frozen=True)
class _Context:
    env: Env
    block: tuple[float, float] | None = None
    """The start and the end of the enclosing `run` or `over`."""
    uses: Lines = ()
    branch: tuple[int, ...] = ()

    def binding(self, name: str, form: Form) -> _Context:
        return replace(self, env={**self.env, name: form})


def trace(side: Revision, scenario: m.Scenario, row: Env) -> Trace:
    """Return the trace of the test that has these values of the scenario's table and loops."""
    tracer = _Tracer(side)
    tracer.sequence(scenario.body, _Context(row), 0.0)
    tracer.apply_heals()
    return tracer.trace


def bounds_of(form: Form) -> tuple[float, float] | None:
    """Return the lowest and the highest value of a number, if the plan shows them."""
    match form:
        case ("+" | "-" | "*" | "/" as symbol, left, right):
            pairs = [(a, b) for a in bounds_of(left) or () for b in bounds_of(right) or ()]
            results = (fold(symbol, a, b) for a, b in pairs if b or symbol != "/")
            values = [each for each in results if isinstance(each, int | float)]
            return (min(values), max(values)) if values else None
    known = strictness.numbers(form)
    return (known[0] - known[2], known[1] + known[2]) if known else None


class _Tracer:
    """Each method that takes the time `now` returns the time of the next statement."""

    def __init__(self, side: Revision) -> None:
        self.side = side
        self.canon = Canonicalizer(side)
        self.trace = Trace()
        self.heals: list[Fault] = []
        self.statements = 0

    def sequence(self, body: tuple[m.Statement, ...], at: _Context, now: float) -> float:
        for part in body:
            self.statements += 1
            if self.statements > _MOST_STATEMENTS and (at.uses or at.branch):
                break
            if isinstance(part, m.Bind):
                at = at.binding(part.name, self.bind(part, at, now))
            now = self.statement(part, at, now + _TICK)
            if isinstance(part, m.Together):
                for each in definitions(part.body):
                    at = at.binding(each.name, self.value(each, at))
        return now

    def statement(self, part: m.Statement, at: _Context, now: float) -> float:
        match part:
            case m.Run() | m.Over():
                return self.block(part, at, now)
            case m.At():
                start = at.block[0] if at.block else now
                self.sequence(part.body, at, start + self.highest(part.when, at))
            case m.RepeatTimes():
                return self.repeat(part.body, at, now, self.highest(part.times, at, 2))
            case m.RepeatUntil():
                now = self.repeat(part.body, at, now, 2)
                self.condition(part.condition, part, at, now)
            case m.RepeatEvery():
                self.repeat_every(part, at, now)
            case m.For():
                return self.loop(part, at, now)
            case m.Pick():
                return self.branches([each.body for each in part.choices], at, now)
            case m.When():
                return self.branches([part.body, part.otherwise], at, now)
            case m.Together():
                return max((self.sequence((each,), at, now) for each in part.body), default=now)
            case m.FaultUse():
                return self.use(part, at, now)
            case m.FaultInjection():
                return self.fault(part, at, now)
            case m.Heal():
                self.heal("heal", [part.target] if part.target else [], at, now)
            case m.AfterScenario():
                pass  # It follows the checks of recovery.
            case m.Wait():
                return now + self.highest(part.duration, at)
            case _:
                return self.check(part, at, now)
        return now

    def highest(self, value: m.Expression | None, at: _Context, unknown: float = 0.0) -> float:
        known = bounds_of(self.canon.of(value, at.env))
        return known[1] if known else unknown

    # --- control flow ---

    def block(self, part: m.Run | m.Over, at: _Context, now: float) -> float:
        length = bounds_of(self.canon.of(part.duration, at.env))
        end = now + (length[0] if length else _UNKNOWN_LENGTH)
        if isinstance(part, m.Run):
            found = (self.side.declarations.get(each.key) for each in part.workloads)
            workloads = tuple(each for each in found if isinstance(each, m.Workload | m.Suite))
            self.trace.loads.append(Load(workloads, now, end, not length or part.until is not None))
        self.sequence(part.body, replace(at, block=(now, end)), now)
        if isinstance(part, m.Run) and part.until is not None:
            self.condition(part.until, part, at, end)
        return end

    def repeat(
        self, body: tuple[m.Statement, ...], at: _Context, now: float, times: float
    ) -> float:
        """Trace the first and the last iteration, since the others add no new situation."""
        after = self.sequence(body, at, now)
        is_affordable = times > 1 and self.statements < _MOST_STATEMENTS
        return (
            self.sequence(body, at, now + (times - 1) * (after - now)) if is_affordable else after
        )

    def repeat_every(self, part: m.RepeatEvery, at: _Context, now: float) -> None:
        elapsed = self.sequence(part.body, at, now) - now
        every = bounds_of(self.canon.of(part.every, at.env))
        left = at.block[1] - now if at.block else 0.0
        if every and every[0] == every[1]:
            period = max(every[0], elapsed, _TICK)
            last = (ceil(left / period) - 1) * period
        else:
            last = left - 1000 * _TICK
        if last > 0 and self.statements < _MOST_STATEMENTS:
            self.sequence(part.body, at, now + last)

    def loop(self, part: m.For, at: _Context, now: float) -> float:
        values = self.canon.of(part.values, at.env)
        listed = items(values) if values[0] == "ListOf" else self.targets(values)
        if part.generated or listed == (values,):
            numbers = None if part.largest else strictness.counted(values)
            rounds = numbers.stop - numbers.start if numbers else 2
            return self.repeat(part.body, at.binding(part.name, ("one of", values)), now, rounds)
        for value in listed:
            if self.statements > _MOST_STATEMENTS:
                break
            now = self.sequence(part.body, at.binding(part.name, value), now)
        return now

    def branches(self, bodies: list[tuple[m.Statement, ...]], at: _Context, now: float) -> float:
        after = now
        for body in bodies:
            inner = replace(at, branch=(*at.branch, self.statements))
            after = max(after, self.sequence(body, inner, now))
        return after

    def use(self, part: m.FaultUse, at: _Context, now: float) -> float:
        declared = self.side.declarations.get(part.key)
        if not isinstance(declared, m.FaultDeclaration) or part.span in at.uses:
            return now
        given = dict(zip(declared.parameters, self.canon.of(part.arguments, at.env), strict=False))
        return self.sequence(declared.body, replace(at, env=given, uses=(*at.uses, part.span)), now)

    # --- faults ---

    def targets(self, form: Form) -> tuple[Form, ...]:
        """Split a target into nodes. A selector such as `leader` remains one target."""
        match form:
            case ("apply", "group" | "each" | "nodes", _, members):
                return tuple(each for member in members for each in self.targets(member))
            case ("ListOf", *_):
                return tuple(each for member in items(form) for each in self.targets(member))
            case ("chosen", _, choice):
                return self.targets(choice)
            case ("ref", _):
                return tuple(self.nodes(form)) or (form,)
        return (form,)

    def nodes(self, cluster: Form) -> Iterator[Form]:
        for key, each in self.side.declarations.items():
            if (
                isinstance(each, m.Cluster)
                and cluster[1] == self.side.identity(key)
                and each.counted
            ):
                for name in each.node_names:
                    yield ("node", cluster, self.side.nodes.get((key, name), name))

    def fault(self, part: m.FaultInjection, at: _Context, now: float) -> float:
        if part.name in HEALING_FAULTS:
            self.heal(part.name, ends(part), at, now)
            return now
        forms = (self.canon.of(each, at.env) for each in ends(part))
        targets = [each for form in forms for each in self.targets(form)]
        every, block_end = self.highest(part.every, at), at.block[1] if at.block else inf
        row, after = FAULTS[part.name], now
        for position, target in enumerate(targets):
            start = now + position * every
            if isinstance(part.duration, m.Apply) and part.duration.function == "for_good":
                end = inf
            elif part.duration is not None:
                end = min(start + self.highest(part.duration, at, _UNKNOWN_LENGTH), block_end)
                after = now if at.block else end
            else:
                lasts = row.lasts and part.name not in SELF_HEALING
                end = block_end if lasts else start
            if start < block_end:
                lines = (*at.uses, part.span)
                self.trace.faults.append(
                    Fault(part.name, target, frozenset(targets), start, end, lines, at.branch)
                )
        return after

    def heal(self, kind: str, targets: list[m.Expression], at: _Context, now: float) -> None:
        forms = self.canon.of(tuple(targets), at.env)
        named = frozenset({*forms, *(each for form in forms for each in self.targets(form))})
        if at.block is None or now < at.block[1]:
            self.heals.append(Fault(kind, None, named, now, now, (), at.branch))

    def apply_heals(self) -> None:
        """End the faults that are healed. An `at` may precede the statements above it."""
        for heal in self.heals:
            for fault in self.trace.faults:
                if fault.start < heal.start < fault.end and _ends(heal, fault):
                    fault.end = heal.start

    # --- requests and expectations ---

    def bind(self, part: m.Bind, at: _Context, now: float) -> Form:
        value = self.value(part, at)
        if part.call is not None:
            self.request(part.call, part, at, now, accepts=True, reply=value)
        return value

    def value(self, part: m.Bind, at: _Context) -> Form:
        if part.call is not None:
            return ("reply", self.canon.of(part.call, at.env))
        # A `set` in a branch or in an earlier round leaves the value unknown.
        return self.canon.new_name(at.env) if part.is_mutable else self.canon.of(part.value, at.env)

    def check(self, part: m.Statement, at: _Context, now: float) -> float:
        match part:
            case m.Invoke():
                self.request(part.call, part, at, now, accepts=False)
            case m.Expect(expectation=m.ExpectCondition() as expectation):
                self.condition(expectation.condition, part, at, now)
            case m.Expect(expectation=m.ExpectMeasure() as bound):
                measure, limit = self.canon.of((bound.measure, bound.value), at.env)
                lines = (*at.uses, part.span)
                self.trace.bounds.append(Bound(bound, measure, bounds_of(limit), lines, now))
            case m.Always() | m.Never():
                self.condition(part.condition, part, at, at.block[1] if at.block else inf)
            case m.Stays():
                now += self.highest(part.duration, at)
                self.condition(part.condition, part, at, now)
            case m.Eventually() | m.WaitUntil():
                self.condition(part.condition, part, at, now)
        return now

    def condition(self, condition: m.Condition, part: m.Item, at: _Context, now: float) -> None:
        is_forbidden = isinstance(part, m.Never)
        if not isinstance(condition, m.CallOutcome):
            form = self.canon.of(condition, at.env)
            self.restrict_replies(("not", form) if is_forbidden else form, at)
            return
        has = self.canon.of(condition.has, at.env)
        if has is None:
            accepts = condition.form != ("fails" if is_forbidden else "ok")
        elif is_forbidden:
            accepts = accepts_error(("not", has)) or not accepts_error(has)
        else:
            accepts = accepts_error(has)
        self.request(condition.call, part, at, now, accepts=accepts)

    def restrict_replies(self, condition: Form, at: _Context) -> None:
        """Record that a condition rules out an error as the value of a local name."""
        for reply in at.env.values():
            if reply[0] == "reply" and contains(condition, reply):
                latest = (each for each in reversed(self.trace.requests) if each.reply == reply)
                if (request := next(latest, None)) and not accepts_error(condition, reply):
                    request.accepts_error = False

    def request(
        self,
        call: m.Call,
        part: m.Item,
        at: _Context,
        now: float,
        *,
        accepts: bool,
        reply: Form = None,
    ) -> None:
        match call:
            case m.ClientCall():
                operation = self.canon.of((call.client, call.operation, call.on), at.env)
            case m.HttpCall():
                operation = self.canon.of((call.method, call.url), at.env)
            case _:
                return
        self.trace.requests.append(Request(operation, (*at.uses, part.span), now, accepts, reply))


def _ends(heal: Fault, fault: Fault) -> bool:
    """Return whether a `heal`, `start` or `resume` certainly ends a fault."""
    kinds = HEALED_BY.get(heal.kind, FAULTS)
    if fault.kind not in kinds or fault.branch[: len(heal.branch)] != heal.branch:
        return False
    # A fault between groups of nodes ends as a whole.
    affected = fault.all_targets if FAULTS[fault.kind].category == "link" else {fault.target}
    return not heal.all_targets or any(contains(a, b) for a in affected for b in heal.all_targets)
