"""Semantic model classes for invariants across services: `appears` and `agrees with`."""

from typing import Literal

from planc.model.base import Item
from planc.model.calls import Call
from planc.model.expressions import Expression, Reference


class OperationSelection(Item):
    """The operations with one name that a client has sent, optionally in one workload."""

    client: Reference
    operation: str
    workload: Reference | None = None
    acknowledged: bool = False


class ExpectAppears(Item):
    kind: Literal["appears"] = "appears"
    selection: OperationSelection
    id: Expression
    """The id of an operation, in terms of its parameters and its `result`."""
    shared_ids: bool
    """True for `per`: the operations with one id are attempts of a single request."""
    times: str
    """One of "exactly once", "at least once", "at most once" and, for `no`, "never"."""
    query: Call | Expression
    """A call that returns the rows, or a list of them."""
    within: Expression
    nothing_else: bool = False

    @property
    def calls(self) -> tuple[Call, ...]:
        return (self.query,) if isinstance(self.query, Call) else ()


class ExpectAgrees(Item):
    kind: Literal["agrees"] = "agrees"
    first: Call
    second: Call
    within: Expression
    selection: OperationSelection | None = None
    variable: str = ""
    """The variable of `for each NAME in VALUES`."""
    values: Expression | None = None

    @property
    def calls(self) -> tuple[Call, ...]:
        return (self.first, self.second)


CrossServiceCheck = ExpectAppears | ExpectAgrees
