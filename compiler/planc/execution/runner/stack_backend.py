"""Choice of the backend for scenarios with a Compose stack, which need containers."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from planc_runtime.session_request import stack_backend_for

if TYPE_CHECKING:
    from planc.project.project import Compiled
    from planc_runtime.results.progress_messages import ScenarioResult

DOCKER = "docker"


def default_backends(compiled: Compiled, default: str) -> list[str]:
    """Return the backends that some plans need if the user has chosen none, the default first."""
    has_stack = [each.has_stack for plan in compiled.plans for each in plan.scenarios]
    if not stack_backend_for(default) or not any(has_stack):
        return [default]
    return [DOCKER] if all(has_stack) else [default, DOCKER]


def unavailable_stacks(compiled: Compiled, outcomes: Sequence[ScenarioResult]) -> int:
    """Return the number of scenarios with a stack that were skipped without the plan's consent."""
    tests = {(plan.key, e.test) for plan in compiled.plans for e in plan.scenarios if e.has_stack}
    return sum(each.unavailable and (each.plan, each.function) in tests for each in outcomes)
