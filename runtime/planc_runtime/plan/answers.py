"""Results of `let x = call ...` that need more than a plain `Answer`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.plan.expr import Answer, Expr, Field, Known
from planc_runtime.plan.scope import Disagreement, Missing, Scope
from planc_runtime.plan.show import show


@dataclass(frozen=True, eq=False, slots=True)
class UnsentAnswer(Answer):
    """The result of a call that was never sent. A plan that reads its `error` expects that."""

    acknowledge: Callable[[], None] = field(kw_only=True)

    def part(self, key: Any, scope: Scope) -> Any:
        if key == "error":
            self.acknowledge()
        return Answer.part(self, key, scope)


@dataclass(frozen=True, eq=False, slots=True)
class AbsentAnswer(Answer):
    """The result of a read that got 404. Its value is none, if that status means "absent"."""

    assume: Callable[[], None] = field(kw_only=True)

    def value(self, scope: Scope) -> Any:
        self.assume()


@dataclass(frozen=True, eq=False, slots=True)
class DataAnswer(Answer):
    """The result of a read that found a value."""


@dataclass(frozen=True, eq=False, slots=True)
class CommonAnswer(Known):
    """The result of a step on several nodes. A field has a value only where all nodes agree."""

    answers: Mapping[str, Expr] = field(default_factory=dict)

    def value(self, scope: Scope) -> Any:
        found: dict[str, Any] = {}
        for node, answer in self.answers.items():
            try:
                found[node] = answer.value(scope)
            except Missing as missing:
                found[node] = missing
        first, *rest = found.values()
        if all(isinstance(each, Missing) for each in found.values()):
            raise first
        if all(each == first for each in rest):
            return first
        shown = ", ".join(
            f"{node}: {each.message if isinstance(each, Missing) else show(each)}"
            for node, each in found.items()
        )
        raise Disagreement(f"the nodes disagree about `{self.describe()}` ({shown})")

    def __getitem__(self, key: Any) -> Expr:
        parts = {node: answer[key] for node, answer in self.answers.items()}
        return replace(self, name=Field(self, key).describe(), answers=parts)

    def parts(self) -> Iterable[Expr]:
        return self.answers.values()
