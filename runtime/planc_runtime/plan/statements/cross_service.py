"""Data types and builders for invariants across services: `appears` and `agrees with`."""

from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.expressions.expr import Expr, Var, describe, subexpressions
from planc_runtime.plan.statements.actions import Action, Step
from planc_runtime.plan.statements.expectations import RunExpectation
lazy from planc_vocabulary.multiplicities import NEVER

RESULT = "result"
"""The name of the value that an operation returned."""


@dataclass(frozen=True, eq=False, slots=True)
class Operations:
    """The operations with one name that a client has sent, in workloads and in calls."""

    client: Client
    name: str
    workload: Workload | None = None
    acknowledged: bool = False

    @property
    def parameters(self) -> tuple[str, ...]:
        return self.client.operations[self.name].parameters

    @property
    def label(self) -> str:
        return replace(self, acknowledged=False).describe()

    def describe(self) -> str:
        words = ["acknowledged"] if self.acknowledged else []
        words.append(f"{self.client.name}.{self.name}")
        return " ".join(words + ([f"of {self.workload.name}"] if self.workload else []))


@dataclass(frozen=True, eq=False, slots=True)
class Appears(RunExpectation):
    """`every acknowledged OPERATION by ID appears exactly once in CALL within D`."""

    operations: Operations
    id: Any
    times: str
    """One of "exactly once", "at least once", "at most once" and, for `no`, "never"."""
    query: Step
    """A call, or a step of the kind "list", whose only argument is evaluated for each poll."""
    within: Any
    shared_ids: bool = False
    nothing_else: bool = False

    @property
    def at_least_once(self) -> bool:
        return self.times in ("exactly once", "at least once")

    @property
    def at_most_once(self) -> bool:
        return self.times in ("exactly once", "at most once")

    @property
    def never(self) -> bool:
        return self.times == NEVER

    @property
    def only_awaits(self) -> bool:
        """Whether no further row of an acknowledged or an unknown operation can fail the check."""
        return self.times == "at least once" and not self.nothing_else

    @property
    def ids_from_results(self) -> bool:
        parts = subexpressions(self.id) if isinstance(self.id, Expr) else ()
        uses = any(isinstance(part, Var) and part.name == RESULT for part in parts)
        return uses and RESULT not in self.operations.parameters

    def describe(self) -> str:
        which, times = ("no", "") if self.never else ("every", f" {self.times}")
        return (
            f"{which} {self.operations.describe()} {'per' if self.shared_ids else 'by'} "
            f"{describe(self.id)} appears{times} in {self.query.describe()} "
            f"within {describe(self.within)}s{' and nothing else' if self.nothing_else else ''}"
        )


@dataclass(frozen=True, eq=False, slots=True)
class Agrees(RunExpectation):
    """`CALL agrees with CALL for each ... within D`."""

    first: Step
    second: Step
    within: Any
    each: Any = None
    """`Operations`, the values of the variable `name`, or None to make each call as it is."""
    name: str = ""

    def describe(self) -> str:
        each = ""
        if isinstance(self.each, Operations):
            each = f" for each {self.each.describe()}"
        elif self.name:
            each = f" for each {self.name} in {describe(self.each)}"
        calls = f"{self.first.describe()} agrees with {self.second.describe()}"
        return f"{calls}{each} within {describe(self.within)}s"


def operations_of(
    client: Client, name: str, of: Workload | None = None, acknowledged: bool = False
) -> Operations:
    """Select the operations with a name that a client has sent."""
    return Operations(client, name, of, acknowledged)


def appears(
    operations: Operations,
    times: str,
    query: Any,
    *,
    within: Any,
    by: Any = None,
    per: Any = None,
    nothing_else: bool = False,
) -> Expr:
    """Expect the acknowledged operations in a query's result or a list, and no refused one.

    If `times` is "never", expect no acknowledged operation there.
    """
    if not isinstance(query, Step):
        query = Step("list", (query,))
    shared = per is not None
    return Appears(operations, per if shared else by, times, query, within, shared, nothing_else)


def agrees(first: Action, second: Action, *, within: Any, each: Any = None, name: str = "") -> Expr:
    """Expect two calls to return the same data."""
    assert isinstance(first, Step)
    assert isinstance(second, Step)
    return Agrees(first, second, within, each, name)
