"""Detection of a scenario that arms faults for the first start of its nodes.

Clusters start before the first statement, so no statement could otherwise reach those steps. A
`start` of nodes that nothing has stopped has no other meaning, and names the first start:

    together {
      crash api before it renames "schema.new" for 50ms
      start api
    }
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Mapping, Sequence
from typing import Any, NoReturn

from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.faults.injector import is_triggered
from planc_runtime.plan.scenario import ScenarioDeclaration, bound
from planc_runtime.plan.statements.actions import Action, Fault, Together
from planc_vocabulary.io_steps import AT_STEP


async def faults_at_first_start(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any]
) -> Sequence[Action]:
    """Return the triggered faults of the first statement if it has that form."""
    if not {AT_STEP, "start"} <= set(fault_kinds_in(declaration)):
        return ()
    first: Any = _FirstStatement()
    with contextlib.suppress(_Reached):
        await declaration.body(first, **bound(declaration, parameters))
    if not isinstance(first.action, Together):
        return ()
    others = [each for each in first.action.actions if not is_triggered(each)]
    if not others or not all(isinstance(e, Fault) and e.kind == "start" for e in others):
        return ()
    return [each for each in first.action.actions if is_triggered(each)]


class _Reached(Exception):
    """The body has reached its first statement."""


class _FirstStatement:
    """A stand-in for the scenario that executes nothing. The body before it only builds values."""

    action: Action | None = None

    def always(self, condition: Any, *, xfail: str = "") -> Awaitable[None]:
        """An invariant is no step, so the next statement is the first."""
        observed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        observed.set_result(None)
        return observed

    never = always

    def part(self, title: str) -> contextlib.AbstractAsyncContextManager[None]:
        return contextlib.nullcontext()

    def after_scenario(self, action: Action, *, needs: Sequence[Any] = ()) -> None:
        """The clean-up is no step either."""

    def do(self, action: Action) -> NoReturn:
        self.action = action
        raise _Reached

    def __getattr__(self, name: str) -> NoReturn:
        raise _Reached
