"""Generation of a workload's input values, and reporting of those wrongly accepted or rejected.

A load cannot wait for the result of each value, so values are not shrunk. The shortest value with
each unexpected outcome is reported.
"""

import contextlib
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from planc_runtime.engine.loads.load_spec_builder import load_spec
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_vocabulary.operation_semantics import GENERATED_ROLES
lazy from planc_runtime.engine.inputs.generator_client import GeneratorClient, generator_request

MAX_VALUES = 1000
"""The maximum number of values per run, after which they repeat. Each takes milliseconds to
generate.
"""
_MAX_REMARKS = 5


@dataclass(frozen=True, slots=True)
class WorkloadValues:
    """Generator of the values that a workload writes."""

    config: ScenarioConfig
    world: World
    context: EvalContext
    phases: RunPhases
    user_code: UserCode

    async def values_for(
        self, workload: Workload, seconds: float | None, rate: Any, place: int
    ) -> tuple[Any, ...]:
        """Return up to one distinct value per operation, or none if there is no schema."""
        if workload.values is None or workload.values.described is None:
            return ()
        spec = load_spec(workload, self.context, rate)
        due = spec.rate.due(seconds) if spec.rate is not None and seconds is not None else math.inf
        wanted = {
            "seed": self.context.rng("values", place, len(self.phases.blocks)).getrandbits(64),
            "count": max(1, math.ceil(min(MAX_VALUES, spec.most, due))),
            **generator_request(
                workload.values.described, self.context, self.user_code, workload.client.folder
            ),
        }
        found: list[Any] = []
        with contextlib.closing(
            GeneratorClient(workload.name, wanted, self.config, self.world)
        ) as source:
            while more := await source.next():
                found += more
                source.answer(held=True)
        return tuple(found)


def remarks(workload: Workload, operations: Iterable[Operation]) -> Iterator[str]:
    """Report valid values that were rejected, and invalid values that were accepted."""
    if workload.values is None or workload.values.described is None:
        return
    expected_outcome = Outcome.FAIL if workload.values.described.form == "unlike" else Outcome.OK
    declared = workload.client.operations
    unexpected: dict[tuple[str, Outcome], list[tuple[Any, Operation]]] = {}
    for each in operations:
        if each.workload == workload.name and each.outcome is not expected_outcome:
            for role, value in zip(declared[each.f].meaning.roles, each.args, strict=True):
                if role in GENERATED_ROLES:
                    unexpected.setdefault((each.f, each.outcome), []).append((value, each))
    for (name, outcome), found in list(unexpected.items())[:_MAX_REMARKS]:
        value, operation = min(found, key=lambda pair: len(as_text(pair[0])))
        why = f" ({operation.error})" if operation.error else ""
        yield (
            f"{len(found):,} `{name}` of {workload.name} ended {outcome.value};"
            f" the shortest of their values is {show(value)}{why}"
        )
