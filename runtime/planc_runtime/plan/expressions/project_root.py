"""`project`, the absolute path of the project's root, which a generated module must not contain."""

from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.scope import Scope


@dataclass(frozen=True, eq=False, slots=True)
class ProjectRoot(Expr):
    current: ClassVar[Path] = Path()
    """The root of the scenario that this process runs. Many scopes know nothing of a scenario."""

    def value(self, scope: Scope) -> str:
        return str(self.current.absolute())

    def describe(self) -> str:
        return "project"


def project() -> Expr:
    """Return the absolute path of the project's root."""
    return ProjectRoot()
