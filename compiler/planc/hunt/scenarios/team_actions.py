"""Extraction of a team's own actions, such as a change of members, from the load of a scenario.

An action is what an operator does: a request besides those of the load, a command, an upgrade or
the start of a spare node. It may stop nodes and delete their files. A hunt cannot invent any.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc import model as m
from planc.analysis.names.symbol_tables import FileSymbols
from planc.hunt.plans.syntax_node_helpers import (
    CHECKS,
    GENERATED,
    UPGRADE_KINDS,
    duration,
    seconds_of,
)
from planc.hunt.scenarios.fault_blocks import has_inner_times
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.syntax import nodes as n
from planc.syntax.fault_loops import is_fault_loop, passes
from planc.syntax.traversal import walk, written_name
from planc.vocabulary import incident_library
from planc_host import bundled_libraries
from planc_vocabulary.faults import DOWN_KINDS, HEALING_FAULTS, POWER_CUTS
from planc_vocabulary.operation_verbs import VERBS

_TAKING_DOWN = (DOWN_KINDS - POWER_CUTS) | UPGRADE_KINDS
_OF_OPERATORS = _TAKING_DOWN | HEALING_FAULTS | {"delete", "signal"}
_START = 2000
"""Milliseconds of load before an action, so that it has data to lose."""
_USUAL_TIME = 5000
"""An estimate in milliseconds. The load lasts as long as the action does."""


@dataclass(frozen=True)
class TeamAction:
    name: str
    entry: ScheduledFault


class ActionFinder:
    """Finds the actions in the statements of one scenario."""

    def __init__(self, scenario: n.Scenario, file: FileSymbols, clusters: Sequence[m.Cluster]):
        self._scenario, self._file = scenario, file
        self._own_statements = {each.span for each in walk(scenario)}
        self._has_spares = any(each.spare for cluster in clusters for each in cluster.members)
        runs = (each for each in self._parts(scenario.body) if isinstance(each, n.Run))
        symbols = filter(
            None, (file.find(each.id, "workload") for run in runs for each in run.workloads)
        )
        loads = (each.model for each in symbols if isinstance(each.model, m.Workload))
        self._load_clients = {each.client.key for each in loads}

    def actions_in(self, run: n.Run, later_steps: Sequence[n.Node]) -> Iterator[TeamAction]:
        """Yield each untimed line of a load by itself, and its timed lines as one sequence."""
        later = {each.span for each in self._operator_steps(later_steps)}
        timed: list[n.At] = []
        for line in _without_loops(run.body):
            if has_inner_times(line, self._file):
                continue
            steps = {each.span for each in self._operator_steps([line])}
            if not self._kinds([line]) <= _OF_OPERATORS or steps & later or self._is_endless(line):
                continue
            if isinstance(line, n.At) and (steps or self._kinds([line])):
                timed.append(line)
            elif steps:
                yield self._action([line])
        if any(self._operator_steps(timed)):
            yield self._action(list(_in_sequence(timed)))

    def left_out(self, kept: Sequence[n.Node]) -> tuple[str, ...]:
        """Return the locations of the operator's steps that none of some statements contains."""
        spans = {each.span for each in self._operator_steps(kept)}
        tested = [each for each in self._scenario.body if not isinstance(each, n.AfterScenario)]
        omitted = {each.span for each in self._operator_steps(tested)} - spans
        return tuple(f"{span.path}:{span.line}" for span in sorted(omitted))

    def is_action(self, call: n.FaultCall) -> bool:
        """Return whether a block acts, and checks nothing but the end of what it has begun."""
        parts = self._parts([call])
        judges = any(isinstance(e, n.Expect) or getattr(e, "invariant", False) for e in parts)
        return not judges and not all(map(_only_gets, self._operator_steps([call])))

    def _action(self, statements: Sequence[n.Node]) -> TeamAction:
        calls = [each for each in statements if isinstance(each, n.FaultCall)]
        names = " and ".join(dict.fromkeys(written_name(each.name) for each in calls))
        entry = ScheduledFault(
            _START,
            0,
            tuple(statements),
            nodes_down=int(bool(self._kinds(statements) & _TAKING_DOWN)),
            from_scenario=True,
            action_time=_USUAL_TIME,
            is_team_action=True,
        )
        return TeamAction(names or f"the action of line {statements[0].span.line}", entry)

    def _kinds(self, statements: Sequence[n.Node]) -> set[str]:
        return {each.kind for each in self._parts(statements) if isinstance(each, n.Fault)}

    def _is_endless(self, line: n.Node) -> bool:
        return any(isinstance(each, n.RepeatEvery) for each in self._parts([line]))

    def _operator_steps(self, statements: Sequence[n.Node]) -> Iterator[n.Node]:
        for part in self._parts(statements):
            is_incident = bundled_libraries.written(part.span.path) == incident_library.PATH
            if not is_incident and self._is_operator_step(part):
                yield part

    def _is_operator_step(self, statement: n.Node) -> bool:
        match statement:
            case n.Fault(kind=kind):
                return kind in UPGRADE_KINDS or (kind == "start" and self._has_spares)
            case n.WaitUntil() if _only_gets(statement):
                # In the scenario it is a plain wait. In a block, it may be a backup.
                return statement.span not in self._own_statements
            case n.CallStatement(call=call) | n.WaitUntil(condition=n.CallOutcome(call=call)):
                return self._may_operate(call)
        return False

    def _may_operate(self, call: n.Node) -> bool:
        if not isinstance(call, n.ClientCall) or not (
            client := self._file.find(call.client.id, "client")
        ):
            return True
        if client.key not in self._load_clients or not isinstance(client.model, m.Client):
            return True
        operation = client.model.operation(call.operation.id)
        return operation is None or operation.meaning.verb not in VERBS

    def _parts(
        self, statements: Sequence[n.Node], file: FileSymbols | None = None
    ) -> Iterator[n.Node]:
        """Yield all nodes of some statements, and of the blocks that they call."""
        file = file or self._file
        for part in walk(tuple(statements)):
            yield part
            names: Sequence[n.Node] = [part.name] if isinstance(part, n.FaultCall) else []
            if isinstance(part, n.For) and isinstance(part.values, n.ListLiteral):
                names = part.values.items
            for symbol in filter(None, (file.find(written_name(each)) for each in names)):
                if isinstance(symbol.node, n.FaultDeclaration):
                    yield from self._parts(symbol.node.body, symbol.file)


def _only_gets(step: n.Node) -> bool:
    return any(
        isinstance(each, n.HttpCall) and each.method in ("GET", "HEAD") for each in walk(step)
    )


def _without_loops(lines: Sequence[n.Node]) -> Iterator[n.Node]:
    """Yield one round of each `repeat every`, and each block that a loop over blocks calls."""
    for line in lines:
        if isinstance(line, n.For) and is_fault_loop(line):
            yield from (e for one in passes(line) for e in one.body if isinstance(e, n.FaultCall))
        elif isinstance(line, n.RepeatEvery):
            yield n.At(GENERATED, duration(0), line.body)
        elif not isinstance(line, CHECKS):
            yield line


def _in_sequence(lines: Sequence[n.At]) -> Iterator[n.Node]:
    """Yield the statements of some `at` lines in their order, and with their intervals."""
    timed = sorted(
        ((seconds_of(each.when) or 0.0, each.body) for each in lines), key=lambda e: e[0]
    )
    previous = timed[0][0]
    for at, body in timed:
        if at > previous:
            yield n.Wait(GENERATED, duration(round((at - previous) * 1000)))
        yield from body
        previous = at
