"""Engine hooks that inject a deliberate defect into a scenario, or list the defects that it must
detect.
"""

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from planc_host.atomic_files import write_atomically
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.engine.control_hooks import ControlHooks, ControlledNode, Exchange, Invariant
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.windows import Window
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.mutate.conditional_controls import (
    provoked_conditions,
    with_conditions,
)
from planc_runtime.mutate.controls_for_conditions import CallLog, LoggedCall
from planc_runtime.mutate.controls_for_properties import Derivation, property_of
from planc_runtime.mutate.defects.base import Defect, Effect
from planc_runtime.mutate.defects.registry import DEFECTS
from planc_runtime.mutate.interception import (
    ORIGIN,
    InterceptedConnection,
    InterceptedRequest,
    Origin,
    intercepted_http,
)
from planc_runtime.mutate.result_records import Check, control_record, survey_record
from planc_runtime.mutate.run_interface import Run
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.expr import subexpressions
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.cross_service import Agrees
from planc_runtime.plan.statements.expectations import RunExpectation
from planc_vocabulary.controls.argument_parser import RECORD, parse_control
from planc_vocabulary.controls.controls_by_property import PROPERTY_CONTROLS


class Controller(ControlHooks):
    """The hooks of one scenario run. Without a control, they only survey the run."""

    def __init__(self, run: Run, control: str | None, *, survey: bool) -> None:
        self._run = run
        self._defect: Defect | None = None
        if control is not None:
            settings = parse_control(control)
            self._defect = DEFECTS[settings.name](settings, run)
        self._survey = survey
        self._log = CallLog()
        self._checks: list[Check] = []
        self._setting_up = False

    @property
    def applies_defect(self) -> bool:
        return self._defect is not None

    @property
    def is_enabled(self) -> bool:
        return True

    @property
    def breaks_commands(self) -> bool:
        return self._defect is not None and self._defect.breaks_commands

    def command_broken(self, workload: str, start: float) -> None:
        assert self._defect is not None
        self._defect.effects.append(Effect(start, self._defect.now(), Origin(workload)))

    @contextmanager
    def setup(self) -> Iterator[None]:
        self._setting_up = True
        try:
            yield
        finally:
            self._setting_up = False

    async def nodes_ready(self, nodes: Sequence[ControlledNode]) -> None:
        if self._defect is not None:
            await self._defect.nodes_ready(nodes)

    async def fault_injected(self, fault: ActiveFault) -> None:
        is_fault = fault.kind != "start" and fault.record.hold is not InjectionStatus.SKIPPED
        if self._defect is not None and is_fault and not self._setting_up:
            await self._defect.fault_injected(fault)

    async def invariant_observed(self, invariant: Invariant, *, last: bool) -> None:
        if self._defect is not None and not self._setting_up:
            await self._defect.invariant_observed(invariant, last=last)

    def connected(self, subscriber: int, node: str) -> None:
        if self._defect is not None:
            self._defect.gate.connected(subscriber, node)

    def intercepted(self, spec: ClientSpec, client: Client, workload: str = "") -> ClientSpec:
        # A survey leaves loads on their fast path, so that it measures what `planc run` does.
        if workload and not self.applies_defect:
            return replace(spec, intercept=None)
        intercept = partial(
            InterceptedConnection,
            meanings={name: each.meaning for name, each in client.operations.items()},
            timeout=spec.timeout,
            handler=self._handle,
            workload=workload,
            client=client.name,
        )
        return replace(spec, intercept=intercept)

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        if self._defect is None:
            record()
        else:
            self._defect.deliver(workload, subscriber, record)

    async def http(
        self, method: str, url: str, seconds: float, exchange: Exchange
    ) -> dict[str, Any]:
        nodes = {
            address: node.display_name
            for node in self._run.nodes()
            for address in (node.machine, node.placement.address, node.placement.address6)
            if address
        }
        return await intercepted_http(self._handle, method, url, seconds, exchange, nodes)

    async def _handle(self, request: InterceptedRequest) -> Reply:
        if self._setting_up:
            return await request.send()
        reply = await (self._defect.handle(request) if self._defect else request.send())
        if line := request.origin.line:
            ok, now = reply.succeeded, self._run.world.now()
            has_value = ok and reply.value is not None
            body = reply.value if has_value and request.is_http_step else ""
            call = LoggedCall(
                line,
                request.verb,
                request.key,
                now,
                ok,
                has_value,
                reply.display_node,
                request.payload,
                body,
            )
            self._log.calls.append(call)
        return reply

    @contextmanager
    def calls_of(
        self, location: SourceLocation | None, *, examined: bool = False, compared: bool = False
    ) -> Iterator[None]:
        line = self._run.line(location).number
        token = ORIGIN.set(Origin(line=line, examined=examined, compared=compared))
        try:
            yield
        finally:
            ORIGIN.reset(token)

    @contextmanager
    def exploration(self, location: SourceLocation) -> Iterator[None]:
        self._log.explorations |= {self._run.line(location).number}
        with self.calls_of(location, examined=True):
            yield

    def can_skip(self, expectation: Any) -> bool:
        """A checker can take very long on the history of a defect that does not concern it."""
        if not self._survey or self._defect is None:
            return False
        name = property_of(expectation)
        return name is not None and self._defect.settings.name not in PROPERTY_CONTROLS.get(
            name, ()
        )

    @contextmanager
    def check(
        self, location: SourceLocation | None, expectation: Any, window: Window | None = None
    ) -> Iterator[None]:
        of_history = any(isinstance(part, RunExpectation) for part in subexpressions(expectation))
        try:
            compared = isinstance(expectation, Agrees)
            with self.calls_of(None if of_history else location, examined=True, compared=compared):
                yield
        finally:
            self._record(self._run.line(location).number, expectation, window)

    def _record(self, line: int, expectation: Any, window: Window | None) -> None:
        run, defect = self._run, self._defect
        latest = run.latest_finding()
        measured = None if latest is None else latest.verdict.data.get("value")
        requirements = Derivation(run, self._log, line, measured).of(expectation, window)
        reached = defect is not None and any(
            item.subject.reached_by(defect.effects, run.timeline())
            for item in requirements.items
            if item.settings.name == defect.settings.name
        )
        self._checks.append(Check(line, requirements, reached))

    async def finish(self) -> None:
        summary, defect = self._run.summary, self._defect
        if defect is None:
            provoked = provoked_conditions(self._run)
            checks = [
                replace(each, requirements=with_conditions(each.requirements, provoked))
                for each in self._checks
            ]
            record = survey_record(checks, summary.expectations)
        else:
            await defect.finish()
            record = control_record(self._checks, summary.expectations, defect)
            if reason := record["idle"] or record["neutralized"]:
                self._run.remark(
                    f"the control {defect.settings.name} may not have been applied: {reason}"
                )
        write_atomically(self._run.folder / RECORD, json.dumps(record, indent=2) + "\n")
