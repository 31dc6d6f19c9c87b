"""Data types and builders for expectations on a whole run, such as consistency or latency."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from random import Random
from typing import Any, Literal, Protocol, SupportsFloat, cast

from planc_runtime.history.windows import (
    Edge,
    Moment,
    Time,
    Window,
    WindowKind,
    moment_text,
    period_text,
)
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.expressions.expr import (
    AsyncExpr,
    Expr,
    NamedValue,
    describe,
    only_expressions,
    prefetch,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.type_errors import Source, source_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.measures import MEASURES_BY_LABEL
lazy from planc_runtime.plan.expressions.sent_requests import RequestCollector
lazy from planc_runtime.plan.schemas.schema import mismatches
lazy from planc_runtime.plan.values.instants import Instant

WORKLOADS = "workloads of the runs"
"""The hidden name under which a scope holds the workloads, with the settings of each `run`."""
AWAITS_PROGRESS = "awaits progress"
"""A hidden name that says that the requests only time a step, so that any load will do."""
COLLECTORS = "collectors of requests"
"""The hidden name under which a scope holds the `RequestCollector` of each workload."""
LINE_WINDOW = "window of the line"
"""The hidden name under which a scope holds the window for the measures that have none."""
LAST_LOOK = "last look"
"""The hidden name that makes a watched measure fresh, because no later look will follow.

Its value is the start and the end of a load that has just ended, or else None.
"""


class MeasureValue:
    """The base of `Estimate`, which only a scenario with measures has to import."""

    __slots__ = ()


def settled(value: Any) -> Any:
    """Return a value with a plain number for each measure in it, for a use outside the plan.

    Raises Undecided if a measure is known only as an interval.
    """
    if isinstance(value, MeasureValue):
        return float(cast("SupportsFloat", value))
    if type(value) is dict:
        return {key: settled(each) for key, each in value.items()}
    return [settled(each) for each in value] if type(value) is list else value


def drawn(amount: Any, rng: Random) -> Any:
    """Return a parameter, drawing it at random if it is a range."""
    if isinstance(amount, Range):
        return rng.uniform(settled(amount.low), settled(amount.high))
    return settled(amount)


class RunExpectation(Expr):
    """An expectation without a value of its own. The engine checks it after the run."""

    __slots__ = ()

    def value(self, scope: Scope) -> Any:
        raise Missing(f"`{self.describe()}` is an expectation and has no value")


@dataclass(frozen=True, eq=False, slots=True)
class HistoryOf(Expr):
    """`history`, `history of W`: the operations that were recorded."""

    workload: Workload | None = None

    def value(self, scope: Scope) -> Any:
        found = scope.names.get("history")
        if found is None:
            raise Missing("there is no history here")
        own = found if self.workload is None else found.of_workload(self.workload.name)
        return own.without_probes()

    def describe(self) -> str:
        return "history" if self.workload is None else f"history of {self.workload.name}"

    def is_(self, prop: str, model: str | None = None) -> Expr:
        """Expect the history to have a property."""
        return HistoryIs(self.workload, prop, model, True)

    def is_not(self, prop: str, model: str | None = None) -> Expr:
        """Expect the checker to find a violation of a property."""
        return HistoryIs(self.workload, prop, model, False)


@dataclass(frozen=True, eq=False, slots=True)
class RequestsOf(Expr):
    """`W.requests`: the requests that a workload has sent so far."""

    workload: Workload

    def value(self, scope: Scope) -> Any:
        if AWAITS_PROGRESS not in scope.names:
            scope.system().require_declared_load()
        name, runs, history = self.workload.name, scope.names[WORKLOADS], scope.names["history"]
        collector = scope.names[COLLECTORS].setdefault(name, RequestCollector(name))
        return collector.requests(runs, history.operations, scope.origin())

    def describe(self) -> str:
        return f"{self.workload.name}.requests"


@dataclass(frozen=True, eq=False, slots=True)
class Period(Window):
    """A window whose moments may be times. `placed` gives it its place in a run."""

    moments: tuple[Any, Any] = (None, None)

    def __str__(self) -> str:
        return period_text(*map(_moment_text, self.moments))


def _moment_text(moment: Any) -> str:
    if moment is None or isinstance(moment, Expr):
        return "" if moment is None else f"({moment.describe()})"
    return moment_text(moment if isinstance(moment, str | Edge) else Time(moment))


def placed(window: Window | None, scope: Scope, origin: float) -> Window | None:
    """Return a window whose times count from `origin`. Raises Missing if one has no value."""
    if not isinstance(window, Period):
        return window

    def place(moment: Any) -> Moment | None:
        if moment is None or isinstance(moment, str | Edge):
            return moment
        time = value_of(moment, scope)
        return Time(float(time), time.origin if isinstance(time, Instant) else origin)

    return Window(WindowKind.BETWEEN, *map(place, window.moments))


@dataclass(frozen=True, eq=False, slots=True)
class HistoryIs(RunExpectation):
    workload: Workload | None
    prop: str
    model: str | None = None
    holds: bool = True

    def describe(self) -> str:
        words = ["history"]
        words += [f"of {self.workload.name}"] if self.workload else []
        words += ["is" if self.holds else "is not", self.prop]
        words += [f"as {self.model}"] if self.model else []
        return " ".join(words)


@dataclass(frozen=True, eq=False, slots=True)
class AcknowledgedWrites(RunExpectation):
    """`no acknowledged write is lost`, or the known weakness that some write is lost."""

    lost: bool = False

    def describe(self) -> str:
        return f"{'some' if self.lost else 'no'} acknowledged write is lost"


@dataclass(frozen=True, eq=False, slots=True)
class Measure(AsyncExpr, RunExpectation):
    """A number that is computed from the history. Its value is an `Estimate`."""

    name: str
    """The name that the checkers use, such as "latency" or "error rate"."""
    stat: str | None = None
    of: Any = None
    """An operation's name."""
    on: Workload | None = None
    window: Window | None = None
    target: Expr | None = None
    """The nodes that are probed, for memory, files and metrics."""
    metric: Any = None
    """The name of a Prometheus metric, where `name` is "metric"."""
    labels: Any = None
    nodes: Expr | None = None
    """The nodes whose operations count. None means all."""
    is_watched: bool = False
    """Whether a condition reads it again and again. Without a window, it is of the present."""

    @property
    def query(self) -> tuple[str, tuple[Any, ...]]:
        return "measure", ()

    async def fetch_nodes(self, scope: Scope) -> None:
        """Fetch what its nodes depend on, such as the owners of a key."""
        for nodes in (self.target, self.nodes):
            await prefetch(nodes, scope)

    async def read(self, scope: Scope) -> Any:
        try:
            return await scope.system().read("measure", (self, scope))
        except Missing as missing:
            return missing

    def describe(self) -> str:
        words = [*([self.stat] if self.stat else []), self.name]
        if self.metric is not None:
            words = [f"{self.stat} of metric {describe(self.metric)}"]
            words += [f"with {describe(self.labels)}"] if self.labels is not None else []
        words += [f"of {describe(self.of).strip(chr(34))}"] if self.of is not None else []
        words += [f"of {describe(self.target)}"] if self.target is not None else []
        words += [f"on {self.on.name}"] if self.on is not None else []
        words += [f"on {describe(self.nodes)}"] if self.nodes is not None else []
        words += [str(self.window)] if self.window is not None else []
        return " ".join(words)


@dataclass(frozen=True, eq=False, slots=True)
class Near(RunExpectation):
    """`MEASURE within P% of EXPR`."""

    measure: Expr
    target: Any
    share: Any

    def describe(self) -> str:
        share, target = describe(self.share), describe(self.target)
        return f"{self.measure.describe()} within {share} of {target}"


@dataclass(frozen=True, eq=False, slots=True)
class NotSlower(RunExpectation):
    """`MEASURE not slower than baseline by P%`: compared with the time before the first fault."""

    measure: Expr
    by: Any = 0.1

    def describe(self) -> str:
        return f"{self.measure.describe()} not slower than baseline by {describe(self.by)}"


@dataclass(frozen=True, eq=False, slots=True)
class NoLogLine(RunExpectation):
    """`no log line of T matches S ignoring case`."""

    pattern: Any
    target: Any = None
    """None means all nodes."""
    ignoring_case: bool = False
    window: Window | None = None
    excepted: tuple[Window, ...] = ()
    search: str = "matches"
    """The operator. With `contains`, `starts with` or `ends with`, `pattern` is plain text."""

    def describe(self) -> str:
        whose = f" of {describe(self.target)}" if self.target is not None else ""
        words = [f"no log line{whose} {self.search} {describe(self.pattern)}"]
        words += ["ignoring case"] if self.ignoring_case else []
        words += [str(self.window)] if self.window is not None else []
        return " ".join([*words, *(f"except {each}" for each in self.excepted)])


@dataclass(frozen=True, eq=False, slots=True)
class Reached(RunExpectation):
    """`reached S of T`: a node must have logged that it reached a state."""

    name: Any
    target: Any = None
    """None means any node."""
    window: Window | None = None

    def describe(self) -> str:
        whose = f" of {describe(self.target)}" if self.target is not None else ""
        when = f" {self.window}" if self.window is not None else ""
        return f"reached {describe(self.name)}{whose}{when}"


@dataclass(frozen=True, eq=False, slots=True)
class LevelsOff(RunExpectation):
    """`X levels off`: a number must not keep growing from one execution to the next."""

    sampled: Any

    def describe(self) -> str:
        return f"{describe(self.sampled)} levels off"


@dataclass(frozen=True, eq=False, slots=True)
class IllegalRefused(RunExpectation):
    """`every illegal transition is refused`."""

    def describe(self) -> str:
        return "every illegal transition is refused"


@dataclass(frozen=True, eq=False, slots=True)
class MatchesSchema(Expr):
    """`EXPR matches schema EXPR`: validation against a JSON Schema."""

    subject: Any
    schema: Any

    def value(self, scope: Scope) -> bool:
        return not self.problems(scope)

    def problems(self, scope: Scope) -> list[str]:
        return list(mismatches(value_of(self.subject, scope), value_of(self.schema, scope)))

    def describe(self) -> str:
        return f"{describe(self.subject)} matches schema"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.subject, self.schema)

    def witness(self, scope: Scope) -> Any:
        yield from self.problems(scope)


def has_measure(thing: Any) -> bool:
    """Return whether an expression has a measure, or a name that holds the value of one."""
    if isinstance(thing, NamedValue) and isinstance(thing.known, MeasureValue):
        return True
    return isinstance(thing, Measure | Near | NotSlower) or (
        isinstance(thing, Expr) and any(map(has_measure, thing.parts()))
    )


def judges_load(thing: Any) -> bool:
    """Return whether a check is about the declared load, and means nothing under another one."""
    return has_measure(thing) or any(isinstance(e, RequestsOf) for e in subexpressions(thing))


def history(workload: Workload | None = None) -> HistoryOf:
    """Refer to the history of one workload, or of all workloads."""
    return HistoryOf(workload)


def no_acknowledged_write_is_lost() -> Expr:
    """Expect every acknowledged write to be present at the end."""
    return AcknowledgedWrites()


def some_acknowledged_write_is_lost() -> Expr:
    """Expect at least one acknowledged write to be lost, as a known weakness."""
    return AcknowledgedWrites(lost=True)


def measure(
    name: str,
    stat: str | None = None,
    *,
    t: Expr | None = None,
    of: Any = None,
    on: Workload | None = None,
    window: Window | None = None,
) -> Expr:
    """Measure any row of `planc_vocabulary.measures`. `t` gives the nodes, if the row has some."""
    return Measure(name, stat, of, on, window, t)


class OperationMeasure(Protocol):
    def __call__(
        self, of: Any = None, on: Workload | None = None, window: Window | None = None
    ) -> Expr: ...


class StatisticMeasure(Protocol):
    def __call__(
        self, stat: str, of: Any = None, on: Workload | None = None, window: Window | None = None
    ) -> Expr: ...


def operation_measure(name: str) -> OperationMeasure:
    """Return the API function of a measure over operations."""

    def function(of: Any = None, on: Workload | None = None, window: Window | None = None) -> Expr:
        return Measure(name, None, of, on, window)

    _document(function, name)
    return function


def statistic_measure(name: str) -> StatisticMeasure:
    """Return the API function of a measure that takes a statistic such as "p99" or "max"."""

    def function(
        stat: str, of: Any = None, on: Workload | None = None, window: Window | None = None
    ) -> Expr:
        return Measure(name, stat, of, on, window)

    _document(function, name)
    return function


def _document(function: Any, name: str) -> None:
    row = MEASURES_BY_LABEL[name]
    function.__name__ = function.__qualname__ = row.function
    function.__doc__ = f"Measure {row.meaning}."


def recovery(on: Workload | None = None, window: Window | None = None, of: Any = None) -> Expr:
    """Measure the longest time without service that a fault caused, in seconds."""
    return Measure("recovery", None, of, on, window)


def share_of_requests(on: Workload | None = None, window: Window | None = None) -> Expr:
    """Measure the largest share of the requests that one node got."""
    return Measure("share of requests", None, None, on, window)


def memory_growth(t: Expr, window: Window | None = None) -> Expr:
    """Measure how much the memory of nodes grows over a window, in bytes."""
    return Measure("memory growth", None, None, None, window, t)


def open_files_of(t: Expr, window: Window | None = None) -> Expr:
    """Measure the peak number of open files of a node."""
    return Measure("open files", None, None, None, window, t)


def open_files_growth(t: Expr, window: Window | None = None) -> Expr:
    """Measure how much the number of a node's open files grows over a window."""
    return Measure("open files growth", None, None, None, window, t)


def of_metric(
    stat: str, name: Any, t: Expr, labels: Any = None, window: Window | None = None
) -> Expr:
    """Measure "increase", "rate", "max", "min" or "mean" of a Prometheus metric of nodes."""
    return Measure("metric", stat, window=window, target=t, metric=name, labels=labels)


def on_nodes(measure: Expr, nodes: Expr) -> Expr:
    """Restrict a measure to the operations that were sent to some nodes."""
    assert isinstance(measure, Measure)
    return replace(measure, nodes=nodes)


def watched(measure: Expr) -> Expr:
    """Mark a measure of a condition that is watched, so that it covers the last seconds."""
    assert isinstance(measure, Measure)
    return replace(measure, is_watched=True)


def requests_of(workload: Workload) -> Expr:
    """Return the requests that a workload has sent, as a list of records."""
    return RequestsOf(workload)


def no_log_line_matches(
    pattern: Any,
    of: Any = None,
    ignoring_case: bool = False,
    window: Window | None = None,
    excepting: Sequence[Window] = (),
    search: str = "matches",
) -> Expr:
    """Expect that a search finds no log line of the given nodes (default: all)."""
    return NoLogLine(pattern, of, ignoring_case, window, tuple(excepting), search)


def reached(name: Any, of: Any = None, window: Window | None = None) -> Expr:
    """Expect that one of the given nodes (default: all) has logged `reached "name"`."""
    return Reached(name, of, window)


def levels_off(value: Any) -> Expr:
    """Take a sample of a number, and expect that the samples do not keep growing."""
    return LevelsOff(value)


def near(measure: Expr, value: Any, share: Any) -> Expr:
    """Expect a measure to be within a relative tolerance of a value."""
    return Near(measure, value, share)


def not_slower_than_baseline(measure: Expr, by: Any = 0.1) -> Expr:
    """Expect a measure to be at most `by` (a ratio) worse than before the faults."""
    return NotSlower(measure, by)


def every_illegal_transition_is_refused() -> Expr:
    """Expect that the exploration of a state machine found no accepted illegal transition."""
    return IllegalRefused()


def matches_schema(value: Any, schema: Any) -> Expr:
    """Expect a value to match a JSON Schema."""
    return MatchesSchema(value, schema)


def during_faults() -> Window:
    """Select the operations that overlapped a fault."""
    return Window(WindowKind.DURING_FAULTS)


def outside_faults() -> Window:
    """Select the operations that overlapped no fault."""
    return Window(WindowKind.OUTSIDE_FAULTS)


def before_faults() -> Window:
    """Select the operations that completed before the first fault."""
    return Window(WindowKind.BEFORE_FAULTS)


def after_heal() -> Window:
    """Select the operations that were due after the last fault was healed."""
    return Window(WindowKind.AFTER_HEAL)


def between_marks(a: str, b: str) -> Window:
    """Select the operations that were due between two marks."""
    return Window(WindowKind.BETWEEN, a, b)


def period(first: Any, last: Any) -> Window:
    """Select the operations that were due between two marks, times or edges. None is open."""
    return Period(WindowKind.BETWEEN, moments=(first, last))


def edge(name: Literal["faults", "heal"]) -> Edge:
    """Return the moment at which the first fault began, or at which the last one ended."""
    return Edge(name)


source_of.register(RequestsOf, lambda *_: Source.EXCHANGE)
