"""Derivation of the deliberate defects that each consistency or performance expectation must
detect.
"""

from collections import Counter
from dataclasses import replace
from typing import Any

from planc_runtime.checkers import STREAM_PROPERTIES
from planc_runtime.engine.control_hooks import FlowCheck, InvariantCheck
from planc_runtime.history.windows import Window, WindowKind
from planc_runtime.mutate.controls_for_commands import CommandCheck, command_requirements
from planc_runtime.mutate.controls_for_conditions import CallLog, condition_requirements
from planc_runtime.mutate.controls_for_flows import flow_requirements
from planc_runtime.mutate.controls_for_invariants import invariant_requirements
from planc_runtime.mutate.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.expressions.expr import Binary, subexpressions, value_of
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_runtime.plan.statements.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    IllegalRefused,
    Measure,
    Near,
    NotSlower,
    Period,
    RunExpectation,
    has_measure,
    placed,
)
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.catalog import ACCUMULATING, CONTROLS
from planc_vocabulary.controls.conditions import CONDITIONS, RESTART
from planc_vocabulary.controls.controls_by_property import PROPERTY_CONTROLS
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.measures import MEASURES_BY_LABEL, MeasureControls
lazy from planc_runtime.mutate.controls_for_cross_service import cross_service_requirements

_EXPECTS_VIOLATION = Requirements(exempt="it expects a violation, which a defect cannot remove")
_NO_LOST_WRITES = "no-lost-writes"
_NO_FAULT = "the scenario injects no fault"
_MARGIN = 1.2
"""A late response exceeds the limit by this factor."""
_SLOWDOWN = 3
_LEAST_DELAY = 0.001
_OF_ERRORS = frozenset({"availability", "error rate"})
_WINDOWS_AFTER_RESTARTS = (WindowKind.ALL, WindowKind.AFTER_HEAL, WindowKind.OUTSIDE_FAULTS)


class Derivation:
    """Derives the requirements of an expectation from the run up to the moment of its check."""

    def __init__(self, run: Run, calls: CallLog, line: int, measured: Any) -> None:
        """`measured` is the value that the expectation has measured, if it has one."""
        self._run = run
        self._calls = calls
        self._line = line
        self._measured = measured

    def of(self, expectation: Any, window: Window | None) -> Requirements:
        window = self._placed(window)
        if isinstance(expectation, FlowCheck):
            return flow_requirements(expectation)
        if isinstance(expectation, InvariantCheck):
            return invariant_requirements(expectation, self._run)
        if isinstance(expectation, CommandCheck):
            return command_requirements(expectation, self._run)
        if not any(isinstance(part, RunExpectation) for part in subexpressions(expectation)):
            return condition_requirements(expectation, self._line, self._calls, self._run)
        match expectation:
            case HistoryIs(holds=True):
                return self._property(expectation.prop, expectation.workload, window)
            case AcknowledgedWrites(lost=False):
                return self._property(_NO_LOST_WRITES, None, None)
            case HistoryIs() | AcknowledgedWrites():
                return _EXPECTS_VIOLATION
            case Binary(symbol=symbol, left=Measure() as measure, right=limit):
                return self._limit(measure, symbol, limit, window)
            case Near(measure=Measure() as measure, target=target, share=share):
                return self._limit(measure, "==", target, window, share)
            case NotSlower(measure=Measure() as measure):
                return self._baseline(measure, expectation.by, window)
            case Appears() | Agrees():
                return cross_service_requirements(expectation, self._run)
            case IllegalRefused():
                lines = self._calls.explorations
                settings = ControlSettings("false-successes", load=False, lines=lines)
                return Requirements((Requirement(settings, CheckedPart(lines=lines)),))
        return Requirements()

    def _property(
        self, name: str, workload: Workload | None, window: Window | None
    ) -> Requirements:
        workloads = [
            w for w in self._run.workloads if workload is None or _shares_keys(w, workload)
        ]
        verbs = {
            w.client.operations[operation].meaning.verb
            for w in workloads
            for named in w.sent
            for operation in w.client.operations_within(named)
        }
        # A stream has delivered its messages before a fault can destroy them.
        streams = name in STREAM_PROPERTIES and any(w.subscribers for w in workloads)
        ignored = {"lost-data"} if streams and "dequeue" not in verbs else set()
        verbs |= {"watch"} if streams else set()
        if not workloads or name == _NO_LOST_WRITES:
            verbs |= {call.verb for call in self._calls.calls}
        # Calls made during a workload are often outside its history, so only its effects count.
        scoped = frozenset(w.name for w in workloads if name != _NO_LOST_WRITES)
        items = tuple(
            Requirement(
                ControlSettings(control),
                CheckedPart(scoped, window=window),
                obstacle=self._obstacle(control, name, window),
                relevant=not CONTROLS[control].verbs or bool(CONTROLS[control].verbs & verbs),
            )
            for control in PROPERTY_CONTROLS.get(name, ())
            if control not in ignored
        )
        # A register shows only the loss of its last write, which a rare defect seldom hits.
        is_coarse = name == _NO_LOST_WRITES and verbs.isdisjoint({"add", *ACCUMULATING})
        exempt = "its controls act on operations that the scenario does not send"
        return Requirements(items, exempt, () if is_coarse else tuple(CONDITIONS))

    def _obstacle(self, control: str, name: str, window: Window | None) -> str:
        kinds = {fault.kind for fault in injected_faults(self._run)}
        if control == "isolated-replicas":
            sizes = Counter(node.cluster for node in self._run.nodes())
            return "" if max(sizes.values(), default=0) > 1 else "no cluster has several nodes"
        if control != "lost-data":
            return ""
        if not kinds:
            return _NO_FAULT
        if name != _NO_LOST_WRITES and kinds.isdisjoint(HEALED_BY_START):
            return "no fault of the scenario stops a node"
        if window and window.kind not in (WindowKind.ALL, WindowKind.AFTER_HEAL):
            return f"it does not check the reads after the faults, only {window}"
        return ""

    def _limit(
        self, measure: Measure, symbol: str, limit: Any, window: Window | None, tolerance: Any = 0
    ) -> Requirements:
        declared = _declaration(measure)
        if declared.exempt:
            return Requirements(exempt=declared.exempt)
        if (number := self._number(limit)) is None:
            return Requirements(exempt="its limit is not a number")
        subject = self._subject(measure, window)
        names = _controls_against(declared, measure, symbol, number)
        highest = number * (1 + (self._number(tolerance) or 0))
        found = [self._sized(name, measure, highest, subject) for name in names]
        if names == ("no-recovery",):
            # A node that is back but answers only with errors has not recovered either.
            errors = self._sized("error-responses", measure, highest, subject)
            found.append(replace(errors, only_conditional=True))
        exempt = f"no control moves the {measure.name} in the direction that would violate it"
        # A limit on a rate tolerates the loss of some capacity, such as one node's.
        is_of_errors = MEASURES_BY_LABEL[measure.name].of_outages or measure.name in _OF_ERRORS
        is_after_restart = (subject.window or Window()).kind in _WINDOWS_AFTER_RESTARTS
        conditions = (RESTART,) if is_of_errors and is_after_restart else ()
        return Requirements(tuple(found), exempt, conditions)

    def _sized(
        self, name: str, measure: Measure, limit: float, subject: CheckedPart
    ) -> Requirement:
        match name:
            case "late-responses":
                delay = max(limit * _MARGIN, _LEAST_DELAY)
                return Requirement(ControlSettings(name, delay, _late_share(measure.stat)), subject)
            case "late-deliveries":
                settings = ControlSettings(name, max(limit * _MARGIN, _LEAST_DELAY))
                return Requirement(settings, replace(subject, operation=""))
            case "no-recovery":
                return self._no_recovery(measure, subject)
            case "error-responses" | "false-successes":
                return Requirement(ControlSettings(name, lines=frozenset()), subject)
        return Requirement(ControlSettings(name), subject)

    def _no_recovery(self, measure: Measure, subject: CheckedPart) -> Requirement:
        load = self._run.timeline()
        starts = [fault.record.start for fault in injected_faults(self._run)]
        ordinal = next((n for n, at in enumerate(starts, 1) if load.start <= at < load.end), 0)
        kind = (subject.window or Window()).kind
        # A limit on the whole run tolerates some outage, so another expectation may detect it.
        row = MEASURES_BY_LABEL[measure.name]
        of_outages = row.of_outages and row.type == "duration"
        return Requirement(
            ControlSettings("no-recovery", fault=ordinal or 1),
            CheckedPart(),
            shared=not of_outages and kind is not WindowKind.AFTER_HEAL,
            obstacle="" if ordinal else f"{_NO_FAULT} while the load runs",
            relevant=measure.name == "recovery"
            or (bool(ordinal) and kind in (WindowKind.ALL, WindowKind.AFTER_HEAL)),
        )

    def _baseline(self, measure: Measure, by: Any, window: Window | None) -> Requirements:
        subject = self._subject(measure, window)
        kind = (subject.window or Window()).kind
        onset = "mark" if kind is WindowKind.BETWEEN else "start"
        if self._run.timeline().faults:
            onset = "start" if kind is WindowKind.BEFORE_FAULTS else "fault"
        usual = self._measured if isinstance(self._measured, int | float) else 0.0
        delay = max(_LEAST_DELAY, usual * _SLOWDOWN * (1 + (self._number(by) or 0)))
        items = []
        for name in _declaration(measure).regressed_by:
            settings = ControlSettings(name, onset=onset)
            sized = replace(settings, delay=delay) if name == "slowdown" else settings
            items.append(Requirement(sized, subject))
        return Requirements(tuple(items))

    def _subject(self, measure: Measure, window: Window | None) -> CheckedPart:
        loads = [measure.on] if measure.on is not None else self._run.workloads
        operation = "" if measure.of is None else str(value_of(measure.of, self._run.scope()))
        return CheckedPart(
            frozenset(w.name for w in loads), operation, self._placed(measure.window or window)
        )

    def _placed(self, window: Window | None) -> Window | None:
        if not isinstance(window, Period):
            return window
        return placed(window, self._run.scope(), self._run.timeline().start)

    def _number(self, value: Any) -> float | None:
        if has_measure(value):
            return None
        try:
            return float(value_of(value, self._run.scope()))
        except Missing, TypeError, ValueError:
            return None


def property_of(expectation: Any) -> str | None:
    """Return the name of the history property that an expectation checks, if it checks one."""
    if isinstance(expectation, AcknowledgedWrites):
        return _NO_LOST_WRITES
    return expectation.prop if isinstance(expectation, HistoryIs) else None


def _declaration(measure: Measure) -> MeasureControls:
    return MEASURES_BY_LABEL[measure.name].controls


def _shares_keys(one: Workload, other: Workload) -> bool:
    return one.key_name == other.key_name


def _controls_against(
    declared: MeasureControls, measure: Measure, symbol: str, limit: float
) -> tuple[str, ...]:
    """Return the controls that move a measure to the wrong side of a comparison."""
    if symbol in ("<", "<="):
        return declared.raised_by
    if symbol in (">", ">=") or (symbol == "!=" and limit == 0):
        return declared.lowered_by
    row = MEASURES_BY_LABEL[measure.name]
    at_top = row.type == "percent" and limit == 1
    if symbol == "!=":
        return declared.raised_by if at_top else ()
    # An equality is broken by a worse value, unless it already asks for the worst.
    lowers = at_top or (row.better == "higher" and limit > 0)
    return declared.lowered_by if lowers else declared.raised_by


def _late_share(stat: str | None) -> float:
    """Return how many responses have to be late to move a statistic.

    A percentile needs many samples, which a closed loop would not reach if all were late.
    """
    if stat is None or not stat.startswith("p"):
        return 1.0
    return min(1.0, max(0.001, round(5 * (1 - float(stat[1:]) / 100), 6)))
