"""Declaration of `explore together`: the calls that may overlap, and the accepted findings."""

import inspect
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.expr import Expr, var
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_runtime.plan.statements.actions import Action, Fault, Step
from planc_vocabulary.overlaps import ADVISORY, SKIPPED, Harm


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


@dataclass(frozen=True, slots=True)
class CallRule:
    """An `allow` line or an `expect no advisory` line of a block."""

    subject: str
    """A `Harm`, `UNTESTED`, `SKIPPED`, `BOOKKEEPING` or `ADVISORY`."""
    call: str
    table: str | None


@dataclass(frozen=True, slots=True)
class DeclaredJob:
    """An `expect job` line: after each call, a job changes a table or calls a mock in time."""

    call: str
    table: str
    seconds: float


@dataclass(frozen=True, eq=False, slots=True)
class Invariant:
    """An `expect` of a block. Its step yields the condition."""

    step: ExploredStep
    position: int = 0
    """The number of steps before it."""

    @property
    def has_call(self) -> bool:
        condition = self.step.bound({name: var(name) for name in self.step.uses})
        return isinstance(condition, Step | CallCondition)


BlockEntry = ExploredStep | KnownHarm | CallRule | DeclaredJob | Invariant | Action


@dataclass(frozen=True, eq=False, slots=True)
class ExploreTogether:
    steps: tuple[ExploredStep, ...]
    seconds: float | None
    known: tuple[KnownHarm, ...]
    location: SourceLocation
    rules: tuple[CallRule, ...] = ()
    invariants: tuple[Invariant, ...] = ()
    incidents: tuple[Fault, ...] = ()
    jobs: tuple[DeclaredJob, ...] = ()

    @property
    def skipped(self) -> set[str]:
        """The calls that only run in order."""
        return self.calls_with(SKIPPED)

    def calls_with(self, subject: str) -> set[str]:
        """Return the calls that have a rule which is not limited to one table."""
        return {rule.call for rule in self.rules if rule.subject == subject and not rule.table}

    @property
    def is_whole_session(self) -> bool:
        """Whether it has the incidents or the skipped logins of a recorded plan."""
        return bool(self.incidents or self.skipped)

    @classmethod
    def of(
        cls, entries: Sequence[BlockEntry], seconds: float | None, location: SourceLocation
    ) -> ExploreTogether:
        steps, invariants = [], []
        for each in entries:
            if isinstance(each, ExploredStep):
                steps.append(each)
            elif isinstance(each, Invariant):
                invariants.append(Invariant(each.step, len(steps)))
        known = tuple(each for each in entries if isinstance(each, KnownHarm))
        rules = tuple(each for each in entries if isinstance(each, CallRule))
        incidents = tuple(each for each in entries if isinstance(each, Fault))
        jobs = tuple(each for each in entries if isinstance(each, DeclaredJob))
        return cls(
            tuple(steps), seconds, known, location, rules, tuple(invariants), incidents, jobs
        )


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


def explored_expect(build: Callable[..., Any], *, xfail: str = "") -> Invariant:
    """Describe a condition that must hold after each run of `explore together`."""
    uses = tuple(inspect.signature(build).parameters)
    return Invariant(ExploredStep(build, uses, None, marked(caller_location(), xfail)))


def allowed_harm(
    harm: str, client: Client, operation: str, *, table: str | None = None
) -> CallRule:
    """Accept a finding of `explore together` as harmless, or accept an "untested" write."""
    return CallRule(harm, _call_name(client, operation), table)


def no_advisory(client: Client, operation: str, *, table: str | None = None) -> CallRule:
    """Make the advisories of `explore together` about one call fail the scenario."""
    return CallRule(ADVISORY, _call_name(client, operation), table)


def declared_job(client: Client, operation: str, *, table: str, seconds: float) -> DeclaredJob:
    """Make `explore together` await a slow job of one call, in a table or at a mock."""
    return DeclaredJob(_call_name(client, operation), table, seconds)


def _call_name(client: Client, operation: str) -> str:
    return f"{client.name}.{operation}"
