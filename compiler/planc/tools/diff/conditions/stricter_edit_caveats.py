"""Rules that detect when a seemingly stricter plan edit, such as a longer run, can make an
expectation easier to pass.

A longer run finds more bugs, but it also dilutes an outage in `availability >= 95%`. Such an edit
is reported as *different*, with the reason, if the scenario has an expectation that the edit can
make easier. The opposite edit remains *weaker*, so that the gate does not miss it.
"""

from collections.abc import Callable, Iterator, Sequence

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc_vocabulary.measures import MEASURES

Parts = Sequence[m.Part]
"""All parts of a scenario and of its declared faults, and the test commands that are its load."""
Caveat = Callable[[Parts], str]
"""Returns how an edit can make a scenario easier to pass, or "" if it cannot."""

_RATIO_MEASURES = [row.name for row in MEASURES.values() if row.type == "percent"]
_RATE_MEASURES = [row.name for row in MEASURES.values() if row.type in ("rate", "bandwidth")]
WAITING = (m.Eventually, m.WaitUntil, m.Stays, m.RepeatUntil)
_EXTREMES = ("max", "min", "p100", "increase")
_FIXED_WINDOWS = ("during faults", "before faults", "between")


def is_average(measure: m.Measure) -> bool:
    """Return whether good operations can compensate for bad ones in a measure."""
    summarised = measure.stat is not None and measure.stat not in _EXTREMES
    return summarised or measure.name in (*_RATIO_MEASURES, *_RATE_MEASURES)


def always(reason: str) -> Caveat:
    return lambda parts: reason


def either(*caveats: Caveat) -> Caveat:
    return lambda parts: next(filter(None, (each(parts) for each in caveats)), "")


def longer_load(parts: Parts) -> str:
    if _has_faults(parts):
        for measure in _averages(parts):
            if measure.window is None or measure.window.form not in _FIXED_WINDOWS:
                return f"more operations dilute the faults in `{measure.name}`"
    return expected_failure(parts)


def heavier_load(parts: Parts) -> str:
    for each in parts:
        counts = isinstance(each, m.ExpectMeasure) and each.measure.name in (
            *_RATE_MEASURES,
            "metric",
        )
        if counts and isinstance(each, m.ExpectMeasure) and each.form in (">", ">=", "within"):
            return f"more load raises `{each.measure.name}` towards its limit"
    return expected_failure(parts)


def other_load(parts: Parts) -> str:
    for measure in _averages(parts):
        if measure.of is None or measure.workload is None:
            return f"other operations dilute `{measure.name}`"
    return heavier_load(parts)


def more_faults(parts: Parts) -> str:
    for each in parts:
        if isinstance(each, m.Window) and each.form in ("outside faults", "before faults"):
            return f"less of the run is `{each.form}`"
        if isinstance(each, m.Suite):
            return f"the tests of `{each.name}` may fail during and shortly after a fault"
        if isinstance(each, m.ExpectNoLogLine) and each.excepted:
            return "more log lines are exempt"
        if isinstance(each, m.Measure) and each.name.endswith("growth"):
            return f"a restart resets `{each.name}`"
    for measure in _averages(parts):
        if measure.window is not None and measure.window.form == "during faults":
            return f"more time `during faults` dilutes `{measure.name}`"
    return expected_failure(parts)


def more_nodes(parts: Parts) -> str:
    if _has_faults(parts):
        return "more nodes tolerate more faults"
    return other_load(parts) and "more nodes share the load"


def shorter_timeout(seconds: float | None) -> Caveat:
    """Return the caveat of lowering a timeout to the given number of seconds."""

    def caveat(parts: Parts) -> str:
        for each in parts:
            if isinstance(each, m.ExpectMeasure) and each.measure.name == "latency":
                limit = number_of(each.value)
                if seconds is None or limit is None or seconds <= limit:
                    return "a response slower than the latency limit is no longer observed"
        if any(isinstance(each, m.ExpectHistory) for each in parts):
            return "the history no longer records the results of slow responses"
        return expected_failure(parts)

    return caveat


def of_statements(statements: object) -> Caveat:
    """Return the caveat of adding some statements or executing them more often."""
    parts = list(m.walk(statements))
    found: list[Caveat] = []
    if any(isinstance(each, m.FaultInjection | m.FaultUse) for each in parts):
        found.append(more_faults)
    if any(isinstance(each, m.Run) for each in parts):
        found += [other_load, longer_load]
    if any(isinstance(each, m.For) and each.largest for each in parts):
        found.append(always("a scenario with `find largest` gets no stress run"))
    if any(isinstance(each, m.ExpectLevelsOff) for each in parts):
        found.append(always("with more samples, a number may grow for longer before it levels off"))
    own = {each.name for each in parts if isinstance(each, m.Bind) and not each.is_update}
    if any(isinstance(each, m.Bind) and each.name not in own for each in parts):
        found.append(always("it sets a variable that other lines read"))
    waiting = (each for each in parts if isinstance(each, WAITING))
    return either(*found, *map(later_steps, waiting))


def later_steps(step: m.Item) -> Caveat:
    """Return the caveat of a step that takes time or changes state before later checks."""

    def caveat(parts: Parts) -> str:
        after = (
            each
            for each in parts
            if isinstance(each, m.Eventually | m.ExpectCondition | m.ExpectPython | m.Stays)
            and each.span.path == step.span.path
            and each.span.start >= step.span.end
        )
        return "later conditions can benefit from it" if next(after, None) else ""

    return caveat


def _averages(parts: Parts) -> Iterator[m.Measure]:
    return (each for each in parts if isinstance(each, m.Measure) and is_average(each))


def _has_faults(parts: Parts) -> bool:
    return any(isinstance(each, m.FaultInjection) for each in parts)


def expected_failure(parts: Parts) -> str:
    """Return a caveat if the scenario expects a failure, which harsher conditions make more
    likely.
    """
    for each in parts:
        refused = isinstance(each, m.CallOutcome) and each.form in ("fails", "late")
        if refused or (isinstance(each, m.ExpectHistory) and each.negated):
            return "a failure that the scenario expects becomes more likely"
    return ""
