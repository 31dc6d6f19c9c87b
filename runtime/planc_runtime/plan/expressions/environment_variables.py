"""`env.NAME`, a variable of planc's own environment.

A generated module holds only the name. The value is treated as a secret.
"""

import os
from dataclasses import dataclass

from planc_runtime.errors import CannotRun
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.scope import Scope
from planc_runtime.results.known_secrets import SECRETS


@dataclass(frozen=True, eq=False, slots=True)
class EnvironmentVariable(Expr):
    name: str

    def value(self, scope: Scope) -> str:
        # A CI server turns a secret that it withholds into an empty variable.
        if not (value := _read(self.name)):
            raise CannotRun(
                f"the plan reads `env.{self.name}`, but that variable is not set or is empty",
                help=f"set it where planc runs: {self.name}=... planc run",
            )
        return value

    def describe(self) -> str:
        return f"env.{self.name}"


def env(name: str) -> Expr:
    """Return the value of a variable in planc's environment, which is redacted from the results."""
    # Another process, such as one that drives a load, may be the only one to evaluate it.
    SECRETS.add_variable(name)
    return EnvironmentVariable(name)


def _read(name: str) -> str:
    """Drop the line end that a value gets from a file, which no header can carry."""
    return os.environ.get(name, "").rstrip("\r\n")
