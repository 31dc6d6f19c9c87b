"""Declaration of `explore together`: the calls that may overlap, and the accepted findings."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.actions import Step
from planc_runtime.plan.entities import Client
from planc_runtime.plan.expr import Expr, var
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_vocabulary.overlaps import Harm


@dataclass(frozen=True, eq=False, slots=True)
class ExploredStep:
    """A `call`, or a `let` of a call or of a value."""

    build: Callable[..., Any]
    uses: tuple[str, ...]
    """The names of the earlier steps whose results it needs."""
    name: str | None
    """The name that it binds."""
    location: SourceLocation

    def bound(self, results: Mapping[str, Expr]) -> Any:
        """Return the `Step` of a call, or else the value of a `let`. Nothing is evaluated yet."""
        return self.build(*(results[name] for name in self.uses))

    @property
    def call(self) -> str | None:
        """The name of its call as "client.operation", or None for the `let` of a value."""
        step = self.bound({name: var(name) for name in self.uses})
        return _call_name(*step.arguments[:2]) if isinstance(step, Step) else None


@dataclass(frozen=True, slots=True)
class KnownHarm:
    harm: Harm
    call: str
    """See `ExploredStep.call`."""
    table: str | None
    reason: str
    location: SourceLocation
    """It carries the mark, so a result that is recorded here counts as a known bug."""


@dataclass(frozen=True, eq=False, slots=True)
class ExploreTogether:
    steps: tuple[ExploredStep, ...]
    seconds: float | None
    known: tuple[KnownHarm, ...]
    location: SourceLocation

    @classmethod
    def of(
        cls,
        entries: Sequence[ExploredStep | KnownHarm],
        seconds: float | None,
        location: SourceLocation,
    ) -> ExploreTogether:
        steps = tuple(each for each in entries if isinstance(each, ExploredStep))
        known = tuple(each for each in entries if isinstance(each, KnownHarm))
        return cls(steps, seconds, known, location)


def explored(build: Callable[..., Any], *, name: str | None = None) -> ExploredStep:
    """Describe a step of `explore together`.

    `build` returns a `do_call` or a value. Its parameters are the names of earlier steps.
    """
    return ExploredStep(build, tuple(inspect.signature(build).parameters), name, caller_location())


def known_harm(
    harm: str, client: Client, operation: str, *, table: str | None = None, xfail: str
) -> KnownHarm:
    """Accept one finding of `explore together` as a known bug."""
    location = marked(caller_location(), xfail)
    return KnownHarm(Harm(harm), _call_name(client, operation), table, xfail, location)


def _call_name(client: Client, operation: str) -> str:
    return f"{client.name}.{operation}"
