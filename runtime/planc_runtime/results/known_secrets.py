"""The one set of values that no output of this process may show, from all of their sources."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

from planc_host import secret_variables
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.session_ledger import LEDGER

_MAX_LOGINS = 256


class KnownSecrets:
    def __init__(self) -> None:
        self._public = ""
        self._redactor = Redactor()
        self._unindexed: list[str] = []
        """A load must not wait while its tokens are prepared for a search."""
        self.of_scenario: set[str] = set()
        self.logins: deque[str] = deque(maxlen=_MAX_LOGINS)
        """The credentials of the latest logins, which may outlast their scenario."""
        self.variables: set[str] = set()
        """The variables that the plans of this process read."""

    def begin_scenario(self, public: Iterable[str]) -> None:
        """Forget the secrets of the last scenario. A value in a `public` text is known anyway."""
        self._public, self.of_scenario = "\n".join(public), set()
        self._redactor, self._unindexed = Redactor(), [*self.logins]
        LEDGER.write(self._of_environment())

    def add(self, values: Iterable[str]) -> None:
        """Add the secrets of a file, the tokens of a response, or what an excerpt has masked."""
        if new := {e for e in values if e not in self.of_scenario and e not in self._public}:
            self.of_scenario |= new
            self._unindexed += new
            LEDGER.write(new)

    def add_variable(self, name: str) -> None:
        """Add a variable that a plan reads. Its value may be set only later."""
        if name not in self.variables:
            self.variables.add(name)
            LEDGER.write(self._of_variable(name))

    def add_login(self, given: Any) -> None:
        """Add the strings in a login's token or cookies that look like credentials."""
        if isinstance(given, Mapping | list):
            for each in given.values() if isinstance(given, Mapping) else given:
                self.add_login(each)
        elif (token := secret_variables.session_token(given)) and token not in self.logins:
            self.logins.append(token)
            self.add([token])

    def adopt(self, of_fork: KnownSecrets) -> None:
        """Take over what a fork of this process has learned."""
        vars(self).update(vars(of_fork))

    def redactor(self) -> Redactor:
        """Return a redactor for the secrets that are known by now. Do not add to it."""
        new, self._unindexed = self._unindexed, []
        self._redactor.add([*new, *self._of_environment()])
        return self._redactor

    def _of_environment(self) -> set[str]:
        inherited = secret_variables.inherited_secrets(tuple(os.environ.items()))
        private = {each for each in inherited if each not in self._public}
        return private.union(*map(self._of_variable, tuple(self.variables)))

    def _of_variable(self, name: str) -> set[str]:
        return secret_variables.secrets_read_by_plan(name, os.environ.get(name, ""))


SECRETS = KnownSecrets()
