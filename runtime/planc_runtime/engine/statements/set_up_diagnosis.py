"""The diagnosis of a call that does not succeed before the first fault and the first load.

The plan is then a likelier cause than the system. The diagnosis never affects a verdict.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.engine.monitor.condition_sampler import Sample
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.temporal_condition_evaluator import OnMiss, evidence
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.interfaces.reply_class import KEY_MISSING, UNANSWERED
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.statements.actions import Step
from planc_runtime.results.failure_text import exchange_rows

SLOW_WAIT = 5.0
"""The seconds after which a wait shows what it keeps getting. An election rarely takes longer."""


@dataclass(frozen=True, slots=True)
class SetUpDiagnosis:
    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults

    @property
    def _is_undisturbed(self) -> bool:
        return not (self.faults.all or self.phases.blocks or self.phases.is_in_block)

    def slow_wait_reporter(self, condition: object, within: float) -> OnMiss:
        """Return a callback that prints once what a wait keeps getting, while it goes on."""
        if not (self.config.shows_slow_waits and self._is_undisturbed):
            return None
        due, is_shown = self.phases.now() + SLOW_WAIT, False

        def report(last: Sample) -> None:
            nonlocal is_shown
            if is_shown or self.phases.now() < due:
                return
            is_shown = True
            seen = "; ".join(evidence(last))
            rows = (row for each in last.examples for row in exchange_rows(each, seen))
            advice = self.advice(condition, last.examples)
            lines = [
                f"waiting up to {within:g} s, but so far {seen}",
                *(f"{row.label + ':':<10}{row.text}" for row in rows),
                *(advice and f"if this lasts: {advice}").splitlines(),
            ]
            self.config.announce("\n  ".join(lines))

        return report

    def advice(self, condition: object, exchanges: Sequence[Exchange]) -> str:
        """Return what to check in the plan, or "" if nothing points at it."""
        match condition:
            case CallCondition(step=Step(kind="call") as step, wanted="ok" | "has"):
                client, name = step.arguments[:2]
            case _:
                return ""
        calls = [e for e in self.oplog.calls.get((client, name), ()) if e.completed is not None]
        if not (calls and self._is_undisturbed):
            return ""
        last = calls[-1]
        if last.succeeded or last.reply_class in KEY_MISSING:
            asked = {each.node for each in exchanges}
            if advice := self._unshared_write(client, last, asked):
                return advice
            if condition.wanted == "has":
                return ""  # The answer is a valid one, and only the system can change it.
        if any(each.succeeded for each in calls):
            return ""
        if last.reply_class in UNANSWERED:
            line, subject = self.config.line(client.location), "its port, protocol and `timeout`"
        else:
            line, subject = self._line_of(client, name), "the request, and how it reads the answer"
        return (
            f"`{client.name}.{name}` has never worked, and no fault has been injected, "
            f"so check the plan's client first: {subject}\n{line}  {line.text}"
        )

    def _unshared_write(self, client: Client, read: Operation, asked: set[str]) -> str:
        """Explain a read that does not show what another node of its cluster has acknowledged."""
        if client.operations[read.f].meaning.verb != "read":
            return ""
        writes = (
            each
            for name, declared in client.operations.items()
            if declared.meaning.verb in ("write", "add", "append")
            for each in self.oplog.calls.get((client, name), ())
            if each.succeeded and each.cluster == read.cluster
            if _key_of(client, read) in (None, _key_of(client, each))
        )
        nodes = self.topology.nodes()
        writers = [node for each in writes for node in nodes if node.received(each)]
        if not (writers and asked) or any(each.display_name in asked for each in writers):
            return ""
        line = self.config.line_within(writers[-1].service.location, r"command\s")
        return (
            f"{writers[-1].display_name} has acknowledged a write that {', '.join(sorted(asked))} "
            "never showed, and no fault has been injected, so the nodes may not have formed one "
            f"cluster; check how the plan lets them join:\n{line}  {line.text}\n"
            f"if they have joined, check `{read.f}` at {self._line_of(client, read.f)}"
        )

    def _line_of(self, client: Client, operation: str) -> PlanLine:
        return self.config.line_within(client.location, rf"{re.escape(operation)}\s*\(")


def _key_of(client: Client, call: Operation) -> object:
    place = client.operations[call.f].meaning.key
    return None if place is None or place >= len(call.args) else call.args[place]
