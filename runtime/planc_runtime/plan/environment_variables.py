"""`env.NAME`, a variable of planc's own environment, and the values that results must not show.

A generated module holds only the name. Every such value is treated as a secret.
"""

from __future__ import annotations

import base64
import os
import re
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.plan.expr import Expr
from planc_runtime.plan.scope import Scope

_MIN_SECRET_LENGTH = 4
_MIN_ENCODED_LENGTH = 8
_CREDENTIAL = re.compile(r"(?=.*[0-9A-Z])(?=.*[A-Za-z])\S{16,4096}")
_of_sessions: deque[str] = deque(maxlen=256)
"""The latest credentials that logins have obtained. Older ones have been rejected since."""
_named: set[str] = set()
"""The variables that plans refer to. They are noted when an expression is built, because another
process, such as a worker of a load, may be the only one to evaluate it."""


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
    _named.add(name)
    return EnvironmentVariable(name)


def keep_secret(given: Any) -> None:
    """Redact the strings in a login's token or cookies that look like credentials."""
    if isinstance(given, Mapping):
        keep_secret(list(given.values()))
    elif isinstance(given, list):
        for each in given:
            keep_secret(each)
    elif isinstance(given, str) and _CREDENTIAL.fullmatch(given) and given not in _of_sessions:
        _of_sessions.append(given)


def secret_values() -> Iterator[str]:
    """Yield the values of the variables that this process's plans refer to, and of sessions."""
    yield from tuple(_of_sessions)
    for value in map(_read, tuple(_named)):
        if len(value) >= _MIN_SECRET_LENGTH:
            yield value
            yield from _inside_base64(value)


def _read(name: str) -> str:
    """Drop the line end that a value gets from a file, which no header can carry."""
    return os.environ.get(name, "").rstrip("\r\n")


def _inside_base64(value: str) -> Iterator[str]:
    """Yield what a value becomes within a longer Base64 text, such as that of basic `auth`."""
    data = os.fsencode(value)
    for start in range(3):
        groups = data[start : start + (len(data) - start) // 3 * 3]
        if len(encoded := base64.b64encode(groups).decode()) >= _MIN_ENCODED_LENGTH:
            yield encoded
