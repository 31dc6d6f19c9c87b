"""Placeholder expression for an HTTP body that cannot be decoded."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.expr import Expr
from planc_runtime.plan.scope import BodyUndecodable, Scope

UNDECODABLE = "the body cannot be decoded"


@dataclass(frozen=True, eq=False, slots=True)
class Undecodable(Expr):
    """Replaces `text` or `json` of a body that cannot be decoded, and raises when it is used."""

    reason: str
    damaged: bool = True
    """False where the body may be intact, but planc does not support its content coding."""

    def value(self, scope: Scope) -> Any:
        raise BodyUndecodable(self.describe())

    def describe(self) -> str:
        return f"{UNDECODABLE}: {self.reason}"

    def __str__(self) -> str:
        return self.describe()
