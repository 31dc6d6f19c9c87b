"""Placeholder expression for an HTTP body that cannot be decoded."""

from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.evaluation_errors import BodyCut, BodyUndecodable
from planc_runtime.plan.values.scope import Scope


@dataclass(frozen=True, eq=False, slots=True)
class Undecodable(Expr):
    """Replaces `text` or `json` of a body that cannot be decoded, and raises when it is used."""

    reason: str
    damaged: bool = True
    """False where the body may be intact, but planc does not support its content coding."""
    error: type[BodyUndecodable] = BodyUndecodable

    def value(self, scope: Scope) -> Any:
        raise self.error(self.describe())

    def describe(self) -> str:
        return f"the body cannot be decoded: {self.reason}"

    def __str__(self) -> str:
        return self.describe()


CUT_BY_FAULT = Undecodable(
    "a fault may have cut it short, and it has no Content-Length", error=BodyCut
)
