"""Rules that detect when a seemingly stricter plan edit, such as a longer run, can make an
expectation easier to pass.

A stricter check of the same run hides nothing. But an edit that changes the run can: a restart
clears a leak, and a step that takes time lets the system catch up. Such an edit is reported as
*different*, with the reason, unless every previous check has ended before it acts. The checks that
planc adds count too. The opposite edit remains *weaker*, so that the gate does not miss it.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import dropwhile

from planc import model as m
from planc.tools.diff.conditions.measure_limits import is_perfect
from planc.tools.diff.conditions.step_places import CHECKS, Place, place_of
from planc.tools.diff.normalization.side_effects import (
    Find,
    expanded_parts,
    is_fault,
    observes_system,
    slow_parts,
)
from planc.vocabulary.expectations import NO_LOST_WRITES
from planc_vocabulary.final_read_properties import OF_FINAL_STATE, OF_REAL_TIME
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES

Parts = Sequence[m.Part]
"""All parts of a scenario and of its named blocks, and the services that it starts."""
Caveat = Callable[[Parts], str]
"""Returns how an edit can make a scenario easier to pass, or "" if it cannot."""

_RATIO_MEASURES = [row.name for row in MEASURES.values() if row.type == "percent"]
_RATE_MEASURES = [row.name for row in MEASURES.values() if row.type in ("rate", "bandwidth")]
_EXTREMES = ("max", "min", "p100", "increase")
_MORE_TIME = "the system gets more time before a later check"
_MORE_RECOVERY = "a service that still fails after its load gets more time to recover"


def is_average(measure: m.Measure) -> bool:
    """Return whether good operations can compensate for bad ones in a measure."""
    summarised = measure.stat is not None and measure.stat not in _EXTREMES
    return summarised or measure.name in (*_RATIO_MEASURES, *_RATE_MEASURES)


def always(reason: str) -> Caveat:
    return lambda parts: reason


def either(*caveats: Caveat | None) -> Caveat:
    return lambda parts: next(filter(None, (each(parts) for each in caveats if each)), "")


# --- load ---


def _diluting(otherwise: str) -> Caveat:
    """Return a caveat that names an average if the scenario has one, as the likeliest harm."""

    def caveat(parts: Parts) -> str:
        reasons = (f"more operations dilute the bad ones in `{e.name}`" for e in _averages(parts))
        return next(reasons, otherwise)

    return caveat


heavier_load = _diluting("a defect may need the lighter load, as with a slow answer after a pause")
longer_load = _diluting(_MORE_RECOVERY)


def _averages(parts: Parts) -> Iterator[m.Measure]:
    bounds = (each for each in parts if isinstance(each, m.ExpectMeasure))
    perfect = {id(each.measure) for each in bounds if is_perfect(each)}
    measures = (each for each in parts if isinstance(each, m.Measure))
    return (each for each in measures if is_average(each) and id(each) not in perfect)


def more_nodes(parts: Parts) -> str:
    if any(isinstance(each, m.FaultInjection) for each in parts):
        return "more nodes tolerate more faults"
    return "more nodes share the work"


def shorter_timeout(call: m.Call | None = None) -> Caveat:
    """Return the caveat of lowering the timeout of a call, or that of any request."""

    def caveat(parts: Parts) -> str:
        kinds = m.Call | m.Run | m.Explore | m.ExploreTogether | m.Play
        senders = [call] if call else [each for each in parts if isinstance(each, kinds)]
        required = {each.span for each in map(_required_call, parts) if each}
        if all(each.span in required for each in senders):
            return ""
        return "a slow response is no longer seen, even if it is wrong"

    return caveat


def _required_call(part: m.Part) -> m.Call | None:
    """Return a request that is sent once, and whose timeout fails the scenario."""
    match part:
        case m.Invoke() | m.Bind(call=m.HttpCall(), poll=None):
            return part.call
        case m.ExpectCondition(condition=m.CallOutcome() as outcome) if _needs_response(outcome):
            return outcome.call
    return None


def _needs_response(outcome: m.CallOutcome) -> bool:
    words = {each.name for each in m.walk(outcome.has) if isinstance(each, m.Reference)}
    return outcome.form in ("ok", "has") and words.isdisjoint(("outcome", "error"))


# --- faults ---

more_faults = always("a fault can also hide a defect, as when a restart clears a leak")
harsher_conditions = always("a defect may show only under the milder conditions")


# --- steps ---


def of_statements(statements: object, step: m.Item, added: Collection[m.Statement] = ()) -> Caveat:
    """Return the caveat of adding statements or executing them more often, in a step's place.

    `added` are the new statements beside it, which checked nothing before.
    """

    def caveat(parts: Parts) -> str:
        inner = list(expanded_parts(_finder(parts), statements))
        found: list[Caveat] = []
        if any(isinstance(each, m.FaultInjection | m.Heal) for each in inner):
            found.append(_unless_last(more_faults, step, added))
        if any(isinstance(each, m.Run) for each in inner):
            found.append(_unless_last(heavier_load, step, added))
        if any(isinstance(each, m.For) and each.largest for each in inner):
            found.append(always("a scenario with `find largest` gets no stress run"))
        if any(isinstance(each, m.ExpectLevelsOff) for each in inner):
            found.append(always("with more samples, a number may grow longer before it levels off"))
        own = {each.name for each in inner if isinstance(each, m.Bind) and not each.is_update}
        if any(isinstance(each, m.Bind) and each.name not in own for each in inner):
            found.append(always("it sets a variable that other lines read"))
        found.append(more_time(statements, step, added))
        if any(isinstance(each, m.Call | m.Abort) for each in inner):
            found.append(_other_state(step, added))
        return either(*found)(parts)

    return caveat


def _unless_last(reason: Caveat, step: m.Item, added: Collection[m.Statement]) -> Caveat:
    """A step hides nothing if no previous line follows it, and no load is judged after it."""

    def caveat(parts: Parts) -> str:
        place = _place(parts, step)
        others = (e for e in (*place.beside, *place.later) if not isinstance(e, m.AfterScenario))
        is_last = all(each in added for each in others) and not _had_load(parts, added)
        return "" if is_last else reason(parts)

    return caveat


def _had_load(parts: Parts, added: Collection[m.Statement]) -> bool:
    """After the last line, planc waits for each operation of a load that has stopped working."""
    new = {id(each) for each in m.walk(tuple(added))}
    return any(isinstance(each, m.Run) and id(each) not in new for each in parts)


def more_time(statements: object, step: m.Item, added: Collection[m.Statement] = ()) -> Caveat:
    """Return the caveat of statements that may take longer in a step's place than before."""

    def caveat(parts: Parts) -> str:
        find, place = _finder(parts), _place(parts, step)
        slow = _slow_parts(parts, statements)
        if not place.is_outside_timelines:
            slow = [each for each in slow if not is_fault(each)]  # Nothing waits for it there.
        if not slow:
            return ""
        later = [each for each in place.later if each not in added]
        if all(isinstance(each, m.ExpectHistory) for each in slow):
            # Final reads are sent after the adjacent checks have looked.
            later = list(dropwhile(_is_check_without_call, later))
        elif not any(isinstance(each, m.Run | m.Over | m.FaultInjection) for each in slow):
            above = _slow_parts(parts, tuple(e for e in place.checks_above if e not in added))
            if any(isinstance(each, m.ExpectHistory) for each in above):
                return "the final reads of a check above wait for it"
        if any(observes_system(find, each) for each in later):
            return _MORE_TIME
        return _MORE_RECOVERY if _had_load(parts, added) else ""

    return caveat


def _slow_parts(parts: Parts, statements: object) -> list[m.Part]:
    """Return the slow parts of statements, without the properties that get no final reads here."""
    reading = {NO_LOST_WRITES, *OF_FINAL_STATE}
    if any(map(is_fault, parts)):
        reading |= OF_REAL_TIME | SESSION_PROPERTIES
    has_status = any(isinstance(each, m.Service) and each.status for each in parts)
    slow = slow_parts(_finder(parts), statements, has_status=has_status)
    return [e for e in slow if not isinstance(e, m.ExpectHistory) or e.property in reading]


def wait_for_starts(block: m.Within) -> Caveat:
    """Return the caveat of a new `within`, which ends only when restarted nodes are ready."""

    def caveat(parts: Parts) -> str:
        inner = expanded_parts(_finder(parts), block)
        starts = any(isinstance(each, m.FaultInjection | m.Heal) for each in inner)
        if starts or any(map(_starts_nodes_at_any_time, parts)):
            reason = always("it also waits until the nodes that start in it are ready")
            return _unless_last(reason, block, ())(parts)
        return ""

    return caveat


def _starts_nodes_at_any_time(part: m.Part) -> bool:
    match part:
        case m.Service(restart=policy):
            return policy is not None and policy.when != "no"
    return isinstance(part, m.FaultInjection) and part.trigger is not None


def wait_for_values(line: m.Statement, old: m.Statement) -> Caveat:
    """Return the caveat of a line that waits for a value which it did not read before."""

    def caveat(parts: Parts) -> str:
        if observes_system(_finder(parts), old):
            return "it first waits for a value that it did not read before"
        return longer_step(line)(parts)

    return caveat


def longer_step(step: m.Item) -> Caveat:
    return more_time(step, step)


def longer_round(loop: m.For) -> Caveat:
    """Return the caveat of new rounds before the previous ones."""
    return lambda parts: _MORE_TIME if _slow_parts(parts, loop.body) else ""


def _other_state(step: m.Item, added: Collection[m.Statement]) -> Caveat:
    """Return the caveat of a request or the end of a load. Even a read can repair a replica."""

    def caveat(parts: Parts) -> str:
        place = _place(parts, step)
        others = (each for each in (*place.beside, *place.later) if each not in added)
        is_seen = any(observes_system(_finder(parts), each) for each in others)
        return "it changes the state that other checks see" if is_seen else ""

    return caveat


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
