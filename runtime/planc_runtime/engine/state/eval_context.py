"""Factory of the scopes (variables, cluster state, time) that plan expressions are evaluated in."""

import math
from collections import Counter
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from functools import partial
from random import Random
from typing import Any

from planc_runtime.engine.state.cluster_view import ClusterView, Reader
from planc_runtime.history.history import History
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.expressions.expr import AsyncExpr, Expr, subexpressions
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.expectations import COLLECTORS, WORKLOADS
from planc_runtime.plan.statements.status_reads import StatusRead, all_parts, parts_of, status_reads
from planc_runtime.plan.statements.variables import Variable
from planc_runtime.plan.values.nodeset import NodeView
from planc_runtime.plan.values.scope import ORIGIN, LazyRandom, Scope

STEP_NAMES: ContextVar[Mapping[str, Any]] = ContextVar("planc_names", default=frozendict())
"""Additional variables of the steps in the current task, such as `peers` in `after ready`."""
_FETCHED: ContextVar[tuple[Sequence[Expr], Mapping[int, Any]]] = ContextVar(
    "planc_fetched", default=((), frozendict())
)
"""The readings of the current task's last `fetch`, after the expressions whose ids they use."""
_EARLIER_EXECUTIONS = ContextVar("planc_earlier_executions", default=0)
_LINE: ContextVar[Hashable] = ContextVar("planc_line", default=None)
_OF_ANY_STATUS = frozenset({"python", "failed_over", "leader_changes", "majority_serves"})
"""The functions that read statuses or roles by themselves."""
DETAILED_ROUNDS = 20
"""The executions of a line that show their progress, and the values with which they have passed."""


@dataclass(frozen=True, slots=True)
class EvalContext:
    view: ClusterView
    history: History
    now: Callable[[], float]
    """The world's clock."""
    rng: Callable[..., Random]
    """See `ScenarioConfig.rng`."""
    observed: Callable[[], Awaitable[None]]
    """Waits for the next observation of a node."""
    warn: Callable[[str], None]
    """See `Scope.warn`."""
    allow_time: Callable[[float], None]
    """See `TimeLimit.allow`."""
    workloads: Sequence[Workload] = ()
    """See `RunPhases.workloads`."""
    origin: Callable[[], float] = float
    """See `RunPhases.origin`."""
    poll: Callable[[Iterable[StatusRead], float], Awaitable[None]] | None = None
    """See `Observer.refresh`. It is None in the contexts that the observer itself uses."""
    executions: Counter[Hashable] = field(default_factory=Counter)
    """How often each line has run."""
    collectors: dict[str, Any] = field(default_factory=dict)

    @property
    def hidden_names(self) -> dict[str, Any]:
        return {
            "history": self.history,
            WORKLOADS: self.workloads,
            COLLECTORS: self.collectors,
            ORIGIN: self.origin,
        }

    @contextmanager
    def executing(self, line: Hashable) -> Iterator[None]:
        """Let this execution of a line choose its own random nodes, which its retries keep."""
        token = _EARLIER_EXECUTIONS.set(self.executions[line])
        line_token = _LINE.set(line)
        self.executions[line] += 1
        try:
            yield
        finally:
            _LINE.reset(line_token)
            _EARLIER_EXECUTIONS.reset(token)

    def is_routine(self, line: Hashable) -> bool:
        """Return whether a line has run so often that only a failure of it needs describing."""
        return self.executions[line] >= DETAILED_ROUNDS

    @property
    def is_routine_round(self) -> bool:
        """The same for the line that is `executing`."""
        return _EARLIER_EXECUTIONS.get() >= DETAILED_ROUNDS

    @property
    def location(self) -> SourceLocation | None:
        """The place of the line that is `executing`."""
        return line if isinstance(line := _LINE.get(), SourceLocation) else None

    def line_rng(self, *key: object) -> Random:
        """Return a random stream of the line that is `executing`."""
        earlier = _EARLIER_EXECUTIONS.get()
        return self.rng(*key, earlier) if earlier else self.rng(*key)

    async def refresh(self, *things: Any, since: float = math.inf, patient: bool = True) -> None:
        """Poll the nodes whose status or role some expressions, steps or faults read.

        If they read none, no time passes and no other task runs. A poll that began after `since`
        is recent enough. A caller that looks again later need not be `patient` with silent nodes.
        """
        if self.poll is not None and (reads := list(status_reads(things, self.scope()))):
            await self.poll(reads if patient else (StatusRead(e.node, False) for e in reads), since)

    def nodes_to_poll(self, condition: Any, *, over_time: bool = False) -> set[NodeView]:
        """Return the nodes whose status a condition may use, directly or through a function.

        A condition that is watched `over_time` may find other nodes in a variable after a `set`.
        """
        nodes = {each.node for each in status_reads(condition, self.scope())}
        may_move = over_time and bool(nodes)
        for part in all_parts(condition):
            uses_any = isinstance(part, AsyncExpr) and part.query[0] in _OF_ANY_STATUS
            if uses_any or (may_move and isinstance(part, Variable)):
                return set(self.view.nodes())
        return nodes

    async def fetch(self, *things: Any) -> None:
        """Read the metrics and call the Python functions in the operands of a statement.

        The scopes that this task makes afterwards have the results.
        """
        if operands := list(_operands_to_fetch(things)):
            scope = replace(self.scope(), readings={})
            for each in operands:
                await each.prefetch(scope)
            _FETCHED.set((operands, scope.readings))

    async def prepare(self, *things: Any) -> None:
        """`refresh` and `fetch` operands that are about to be evaluated once."""
        await self.refresh(*things)
        await self.fetch(*things)

    def scope(
        self,
        rng: Random | None = None,
        taken: Sequence[NodeView] = (),
        names: Mapping[str, Any] = frozendict(),
    ) -> Scope:
        """Return the scope for one evaluation, with optional additional variables."""
        names = {**self.hidden_names, **STEP_NAMES.get(), **names}
        draws = rng or LazyRandom(partial(self.line_rng, "draws"))
        readings = dict(_FETCHED.get()[1])
        return Scope(names, self.view, self.now(), draws, tuple(taken), readings, warn=self.warn)

    def with_readers(self, readers: Mapping[str, Reader]) -> EvalContext:
        """Return a context whose expressions can also request these values."""
        return replace(self, view=self.view.with_readers(readers))


def _operands_to_fetch(thing: Any) -> Iterator[Expr]:
    if not isinstance(thing, Expr):
        for part in parts_of(thing):
            yield from _operands_to_fetch(part)
    elif any(isinstance(each, AsyncExpr) for each in subexpressions(thing)):
        yield thing
