"""The one set of values that no output of this process may show, from all of their sources."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

from planc_host import secret_variables
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.session_ledger import LEDGER, MAX_LOGINS, Entry


class KnownSecrets:
    def __init__(self) -> None:
        self._public = ""
        self._of_scenario: set[str] = set()
        self._quoted: list[str] = []
        self.logins: deque[str] = deque(maxlen=MAX_LOGINS)
        self.variables: set[str] = set()
        """The variables that the plans of this process read."""

    def begin_scenario(self, public: Iterable[str]) -> None:
        """Forget the files of the last scenario. A value in a `public` text is known anyway."""
        self._public, self._of_scenario = "\n".join(public), set()
        self._quoted = []
        LEDGER.write(Entry.SECRET, self._of_environment())

    def add(self, values: Iterable[str]) -> None:
        """Add the secrets of a file that the scenario's programs can read."""
        new = {each for each in values if each not in self._public} - self._of_scenario
        self._of_scenario |= new
        LEDGER.write(Entry.SECRET, new)

    def add_quoted(self, value: str) -> None:
        """Add a credential that an excerpt has masked, so that no other line shows it."""
        if value in self._quoted or value in self._public:
            return
        if len(self._quoted) == MAX_LOGINS:
            # Each value costs a search. Results quote the first errors and the last step.
            del self._quoted[MAX_LOGINS // 2]
        self._quoted.append(value)
        LEDGER.write(Entry.LOGIN, [value])

    def add_variable(self, name: str) -> None:
        """Add a variable that a plan reads. Its value may be set only later."""
        if name not in self.variables:
            self.variables.add(name)
            LEDGER.write(Entry.SECRET, self._of_variable(name))

    def add_login(self, given: Any) -> None:
        """Add the strings in a login's token or cookies that look like credentials."""
        if isinstance(given, Mapping | list):
            for each in given.values() if isinstance(given, Mapping) else given:
                self.add_login(each)
        elif (token := secret_variables.session_token(given)) and token not in self.logins:
            self.logins.append(token)
            LEDGER.write(Entry.LOGIN, [token])

    def redactor(self) -> Redactor:
        """Return a redactor for the secrets that are known by now. Do not add to it."""
        of_requests = (*self.logins, *self._quoted)
        return _redactor(frozenset((*self._of_scenario, *of_requests, *self._of_environment())))

    def _of_environment(self) -> set[str]:
        inherited = secret_variables.inherited_secrets(tuple(os.environ.items()))
        private = {each for each in inherited if each not in self._public}
        return private.union(*map(self._of_variable, tuple(self.variables)))

    def _of_variable(self, name: str) -> set[str]:
        return secret_variables.secrets_read_by_plan(name, os.environ.get(name, ""))


_redactor = lru_cache(maxsize=1)(Redactor)
SECRETS = KnownSecrets()
