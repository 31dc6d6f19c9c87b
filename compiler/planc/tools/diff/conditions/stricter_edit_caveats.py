"""Rules that detect when a seemingly stricter plan edit, such as a longer run, can make an
expectation easier to pass.

A stricter check of the same run hides nothing. But an edit that changes the run can: more load
dilutes an average, and a step that takes time lets the system catch up before a later check. Such
an edit is reported as *different*, with the reason, if the scenario has a check that it can make
easier. The opposite edit remains *weaker*, so that the gate does not miss it.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import dropwhile
from math import inf

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc.tools.diff.conditions.demanded_events import (
    demands_an_event,
    has_observed_limit,
    is_perfect,
)
from planc.tools.diff.conditions.step_places import CHECKS, Place, place_of
from planc.tools.diff.normalization.side_effects import (
    Find,
    expanded_parts,
    is_fault,
    observes_system,
    slow_parts,
)
from planc_vocabulary.faults import FAULTS, SELF_HEALING
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.operation_verbs import READING_VERBS

Parts = Sequence[m.Part]
"""All parts of a scenario and of its named blocks, with its workloads, their clients and flows."""
Caveat = Callable[[Parts], str]
"""Returns how an edit can make a scenario easier to pass, or "" if it cannot."""

_RATIO_MEASURES = [row.name for row in MEASURES.values() if row.type == "percent"]
_RATE_MEASURES = [row.name for row in MEASURES.values() if row.type in ("rate", "bandwidth")]
_EXTREMES = ("max", "min", "p100", "increase")
_SHOWING_VERBS = READING_VERBS | {"acquire", "dequeue", "pop", "txn"}
_MORE_TIME = "the system gets more time before a later check"


def is_average(measure: m.Measure) -> bool:
    """Return whether good operations can compensate for bad ones in a measure."""
    summarised = measure.stat is not None and measure.stat not in _EXTREMES
    return summarised or measure.name in (*_RATIO_MEASURES, *_RATE_MEASURES)


def always(reason: str) -> Caveat:
    return lambda parts: reason


def either(*caveats: Caveat) -> Caveat:
    return lambda parts: next(filter(None, (each(parts) for each in caveats)), "")


def expected_failure(parts: Parts) -> str:
    """The caveat of any harsher condition."""
    if has_observed_limit(parts):
        return "a limit that is taken from the run can become looser"
    return "an event that a check demands becomes more likely" if demands_an_event(parts) else ""


# --- load ---


def heavier_load(parts: Parts) -> str:
    for measure in _averages(parts):
        return f"more operations dilute the bad ones in `{measure.name}`"
    if any(isinstance(each, m.Workload) and each.operations for each in parts):
        return "a load with a number of `operations` ends sooner"
    return expected_failure(parts)


def longer_load(run: m.Run | None = None) -> Caveat:
    """Return the caveat of extending a run, or any run of the scenario."""

    def caveat(parts: Parts) -> str:
        for measure in _averages(parts):
            if not _has_fixed_end(measure.window):
                return f"more operations dilute the bad ones in `{measure.name}`"
        find = _finder(parts)
        for each in [run] if run else (e for e in parts if isinstance(e, m.Run)):
            later = _place(parts, each).later
            if _reads_data(each, parts):
                # A property also judges the reads of the added time, so nothing catches up unseen.
                later = [e for e in later if not _is_property(e)]
            if any(observes_system(find, e) for e in later):
                return _MORE_TIME
        return expected_failure(parts)

    return caveat


def _reads_data(run: m.Run, parts: Parts) -> bool:
    """Return whether each workload of a run has an operation that shows the stored data."""
    declared = {each.key: each for each in parts if isinstance(each, m.Workload | m.Client)}

    def reads(load: object) -> bool:
        client = declared.get(load.client.key) if isinstance(load, m.Workload) else None
        if not (isinstance(load, m.Workload) and isinstance(client, m.Client)):
            return False
        sent = (e for e in client.operations if not load.mix or dict(load.mix).get(e.name))
        return any(each.meaning.verb in _SHOWING_VERBS for each in sent)

    return all(reads(declared.get(each.key)) for each in run.workloads)


def _has_fixed_end(window: m.Window | None) -> bool:
    if window is None:
        return False
    return window.form == "before faults" or isinstance(window.until, m.Constant)


def _averages(parts: Parts) -> Iterator[m.Measure]:
    bounds = (each for each in parts if isinstance(each, m.ExpectMeasure))
    perfect = {id(each.measure) for each in bounds if is_perfect(each)}
    measures = (each for each in parts if isinstance(each, m.Measure))
    return (each for each in measures if is_average(each) and id(each) not in perfect)


def more_nodes(parts: Parts) -> str:
    if any(isinstance(each, m.FaultInjection) for each in parts):
        return "more nodes tolerate more faults"
    return heavier_load(parts) and "more nodes share the load"


def shorter_timeout(seconds: float | None) -> Caveat:
    """Return the caveat of lowering a timeout to the given number of seconds."""

    def caveat(parts: Parts) -> str:
        limits = {
            id(e.measure): number_of(e.value) for e in parts if isinstance(e, m.ExpectMeasure)
        }
        for each in parts:
            if isinstance(each, m.Measure) and each.name == "latency":
                limit = limits.get(id(each))
                if seconds is None or limit is None or seconds <= limit:
                    return "a response slower than the latency limit is no longer observed"
        if any(isinstance(e, m.ExpectHistory | m.CrossServiceCheck | m.Flow) for e in parts):
            return "the history no longer records the results of slow responses"
        return expected_failure(parts)

    return caveat


# --- faults ---


def more_faults(parts: Parts) -> str:
    """The caveat of faults that cover more of the time."""
    for each in parts:
        match each:
            case m.Window(form="outside faults" | "before faults" | "after heal"):
                return f"less of the run is `{each.form}`"
            case m.Window(since=str()) | m.Window(until=str()):
                return "a window that the faults delimit moves"
            case m.ExpectNoLogLine() if each.excepted:
                return "more log lines are exempt"
    for measure in _averages(parts):
        if measure.window is not None and measure.window.form == "during faults":
            return f"more time `during faults` dilutes `{measure.name}`"
    return more_victims(parts)


def more_victims(parts: Parts) -> str:
    for each in parts:
        match each:
            case m.Suite():
                return f"the tests of `{each.name}` may fail during and shortly after a fault"
            case m.Flow():
                return "a flow may stop during a fault, and then skips its checks"
            case m.Measure() if each.target is not None:
                return f"a restart resets `{each.name}`"
    return expected_failure(parts)


def fault_until_end(step: m.Item) -> Caveat:
    """Return the caveat of a step whose faults are new, last longer or hit more nodes."""

    def caveat(parts: Parts) -> str:
        inner = list(expanded_parts(_finder(parts), step))
        lasting = max((_duration(e) for e in inner if isinstance(e, m.FaultInjection)), default=0)
        delays = [each.when for each in inner if isinstance(each, m.At)]
        for block, start in _place(parts, step).timelines:
            latest = max((_seconds(each) for each in (start, *delays) if each), default=0)
            if isinstance(block, m.Run) and latest + lasting >= (number_of(block.duration) or inf):
                return "it lasts until the load ends, so the checks see less of the healthy system"
        return ""

    return caveat


def _duration(fault: m.FaultInjection) -> float:
    if fault.duration is not None:
        return _seconds(fault.duration)
    return inf if FAULTS[fault.name].lasts and fault.name not in SELF_HEALING else 0


def _seconds(value: m.Expression) -> float:
    """Return the most that a duration can be."""
    known = number_of(value.high if isinstance(value, m.Interval) else value)
    return inf if known is None else known


# --- steps ---


def of_statements(statements: object, step: m.Item, added: Collection[m.Statement] = ()) -> Caveat:
    """Return the caveat of adding statements or executing them more often, in a step's place.

    `added` are the new statements beside it, which checked nothing before.
    """

    def caveat(parts: Parts) -> str:
        inner = list(expanded_parts(_finder(parts), statements))
        found: list[Caveat] = []
        if any(map(is_fault, inner)):
            found += [more_faults, fault_until_end(step)]
        if any(isinstance(each, m.Run) for each in inner):
            found.append(heavier_load)
        if any(isinstance(each, m.For) and each.largest for each in inner):
            found.append(always("a scenario with `find largest` gets no stress run"))
        if any(isinstance(each, m.ExpectLevelsOff) for each in inner):
            found.append(always("with more samples, a number may grow longer before it levels off"))
        own = {each.name for each in inner if isinstance(each, m.Bind) and not each.is_update}
        if any(isinstance(each, m.Bind) and each.name not in own for each in inner):
            found.append(always("it sets a variable that other lines read"))
        return either(*found, more_time(statements, step, added))(parts)

    return caveat


def more_time(statements: object, step: m.Item, added: Collection[m.Statement] = ()) -> Caveat:
    """Return the caveat of statements that may take longer in a step's place than before."""

    def caveat(parts: Parts) -> str:
        find, place = _finder(parts), _place(parts, step)
        slow = slow_parts(find, statements)
        if not place.is_outside_timelines:
            slow = [each for each in slow if not is_fault(each)]  # Nothing waits for it there.
        later = [each for each in place.later if each not in added]
        if all(isinstance(each, m.ExpectHistory) for each in slow):
            # Final reads are sent after the adjacent checks have looked.
            later = list(dropwhile(_is_check_without_call, later))
        elif not any(isinstance(each, m.Run | m.Over | m.FaultInjection) for each in slow):
            above = expanded_parts(find, tuple(e for e in place.checks_above if e not in added))
            if any(isinstance(each, m.ExpectHistory) for each in above):
                return "the final reads of a check above wait for it"
        return _MORE_TIME if slow and any(observes_system(find, e) for e in later) else ""

    return caveat


def longer_step(step: m.Item) -> Caveat:
    return more_time(step, step)


def longer_round(loop: m.For) -> Caveat:
    """Return the caveat of new rounds before the previous ones."""
    return lambda parts: _MORE_TIME if slow_parts(_finder(parts), loop.body) else ""


def other_state(step: m.Item, added: Collection[m.Statement] = ()) -> Caveat:
    """Return the caveat of a step that writes, heals or ends a load."""

    def caveat(parts: Parts) -> str:
        place = _place(parts, step)
        others = (each for each in (*place.beside, *place.later) if each not in added)
        is_seen = any(observes_system(_finder(parts), each) for each in others)
        return "it changes the state that other checks see" if is_seen else ""

    return caveat


def _is_property(statement: m.Statement) -> bool:
    return isinstance(statement, m.Expect) and isinstance(statement.expectation, m.ExpectHistory)


def _is_check_without_call(statement: m.Statement) -> bool:
    return isinstance(statement, CHECKS) and not any(
        isinstance(each, m.Call) for each in m.walk(statement)
    )


def _finder(parts: Parts) -> Find:
    return {each.key: each for each in parts if isinstance(each, m.FaultDeclaration)}.get


def _place(parts: Parts, step: m.Item) -> Place:
    """A scenario that was removed has no parts."""
    scenario = next((each for each in parts if isinstance(each, m.Scenario)), None)
    return place_of(step.span, scenario, _finder(parts)) if scenario else Place()
