"""Factory for the loops of the `find largest` search and the `for X in N values` property test."""

from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.declarations import declaration_builders
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits
lazy from planc_runtime.engine.inputs.generator_client import generator_request
lazy from planc_runtime.engine.statements.capacity_search import LargestSearch
lazy from planc_runtime.engine.statements.property_test_loop import Trials

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.statements.backlog_drain import BacklogDrain


@dataclass(eq=False, repr=False)
class Searches:
    config: ScenarioConfig
    world: World
    context: EvalContext
    recorder: Recorder
    phases: RunPhases
    user_code: UserCode
    claims: OpenClaims
    backlog: Callable[[], BacklogDrain]
    thresholds: set[int]

    def find_largest(
        self, location: SourceLocation, name: str, values: Any, unit: str
    ) -> AsyncIterator[Expr]:
        return LargestSearch(
            self.context,
            self.recorder,
            self.phases,
            self.claims,
            self.backlog(),
            location,
            name,
            values,
            unit,
            self.thresholds,
        )

    def generated(
        self,
        location: SourceLocation,
        name: str,
        count: Any,
        like: Any,
        unlike: Any,
        python: str | None,
    ) -> AsyncIterator[AbstractAsyncContextManager[Expr]]:
        scope = self.context.scope()
        wanted: dict[str, Any] = {
            "seed": self.config.seed,
            "count": int(check_limit(limits.GENERATED, number(count, scope))),
        }
        wanted |= generator_request(
            declaration_builders.generator_spec(like, unlike, python),
            self.context,
            self.user_code,
        )
        return Trials(self.config, self.world, self.claims, location, name, wanted)
