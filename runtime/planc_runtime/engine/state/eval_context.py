"""Factory of the scopes (variables, cluster state, time) that plan expressions are evaluated in."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, replace
from functools import partial
from random import Random
from types import MappingProxyType
from typing import Any

from planc_runtime.engine.state.cluster_view import ClusterView, Reader
from planc_runtime.history.history import History
from planc_runtime.plan.nodeset import NodeView
from planc_runtime.plan.scope import LazyRandom, Scope

STEP_NAMES: ContextVar[Mapping[str, Any]] = ContextVar("planc_names", default=MappingProxyType({}))
"""Additional variables of the steps in the current task, such as `peers` in `after ready`."""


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

    def scope(
        self,
        rng: Random | None = None,
        taken: Sequence[NodeView] = (),
        names: Mapping[str, Any] = MappingProxyType({}),
    ) -> Scope:
        """Return the scope for one evaluation, with optional additional variables."""
        names = {"history": self.history, **STEP_NAMES.get(), **names}
        draws = rng or LazyRandom(partial(self.rng, "draws"))
        return Scope(names, self.view, self.now(), draws, tuple(taken))

    def with_readers(self, readers: Mapping[str, Reader]) -> EvalContext:
        """Return a context whose expressions can also request these values."""
        return replace(self, view=self.view.with_readers(readers))
