"""The one set of values that no output of this process may show, from all of their sources."""

import os
import re
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

from planc_host import secret_variables
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.session_ledger import LEDGER, ForkJournal
from planc_runtime.results.word_search import LONG, SHORT

_MAX_LOGINS = 256


class KnownSecrets:
    def __init__(self) -> None:
        self._public = ""
        self._redactor = Redactor()
        self._unindexed: list[str] = []
        """A load must not wait while its tokens are prepared for a search."""
        self._journal = ForkJournal()
        self._doubtful: set[str] = set()
        """The issued values that may turn out to be a counter's values or fencing tokens."""
        self._computed: set[str] = set()
        """Those that have."""
        self.of_scenario: set[str] = set()
        self.logins: deque[str] = deque(maxlen=_MAX_LOGINS)
        """The credentials of the latest logins, which may outlast their scenario."""
        self.variables: set[str] = set()
        """The variables that the plans of this process read."""

    def __getstate__(self) -> dict[str, Any]:
        """The index is larger than the values, and the journal has those."""
        return {"logins": self.logins, "variables": self.variables, "_computed": self._computed}

    def begin_scenario(self, public: Iterable[str]) -> None:
        """Forget the secrets of the last scenario. A value in a `public` text is known anyway."""
        self._public, self.of_scenario = "\n".join(public), set()
        self._doubtful, self._computed = set(), set()
        self._redactor, self._unindexed = Redactor(), [*self.logins]
        self._journal.begin()
        LEDGER.write(self._of_environment())

    def add(self, values: Iterable[str]) -> None:
        """Add the secrets of a file, or what an excerpt has masked."""
        values = set(values)
        self._unindexed += self._doubtful & values
        self._doubtful -= values
        self._unindexed += self._note(values)

    def add_issued(self, values: Iterable[str]) -> None:
        """Add the values of the credential fields of requests, responses or logs."""
        self._index_issued(self._note(values))

    def _index_issued(self, values: Iterable[str]) -> None:
        for value in values:
            if value.isdecimal():
                self._doubtful.add(value)
            # So small a number is nearly always a count, which excerpts must show meanwhile.
            if len(value) >= SHORT or not value.isdecimal():
                self._unindexed.append(value)

    @property
    def has_issued_numbers(self) -> bool:
        return bool(self._doubtful)

    def settle_numbers(self, computed: set[str]) -> None:
        """Keep the issued numbers, except those that a checker has `computed` with."""
        if released := self._doubtful & computed:
            self.of_scenario -= released
            self._computed |= released
            self._redactor, self._unindexed = Redactor(), [*self.logins, *self.of_scenario]
        self._unindexed += self._doubtful - released
        self._doubtful = set()

    def add_variable(self, name: str) -> None:
        """Add a variable that a plan reads. Its value may be set only later."""
        if name not in self.variables:
            self.variables.add(name)
            LEDGER.write(values := self._of_variable(name))
            self._journal.write(values)

    def add_login(self, given: Any) -> None:
        """Add the strings in a login's token or cookies, for this scenario and the following."""
        if isinstance(given, Mapping | list):
            for each in given.values() if isinstance(given, Mapping) else given:
                self.add_login(each)
        elif isinstance(given, str):
            token = secret_variables.token_of(given)
            # A cookie such as `seen=1` comes with many logins.
            if len(token) >= SHORT and token not in self.logins:
                self.logins.append(token)
                self.add([token])

    def adopt(self, of_fork: KnownSecrets) -> None:
        """Take over what a fork of this process has learned."""
        self.logins, self.variables = of_fork.logins, of_fork.variables
        self.read_journal()
        self.settle_numbers(of_fork._computed)

    def read_journal(self) -> None:
        """Add the values that forks have learned in this scenario, even if they have died."""
        new = self._journal.read_others() - self.of_scenario
        self.of_scenario |= new
        self._index_issued(new)

    def redactor(self) -> Redactor:
        """Return a redactor for the secrets that are known by now. Do not add to it."""
        new, self._unindexed = self._unindexed, []
        self._redactor.add(self._of_environment())
        self._redactor.add(new)
        return self._redactor

    def _note(self, values: Iterable[str]) -> set[str]:
        """Return the values that are new."""
        if new := {e for e in values if e not in self.of_scenario and not self._is_public(e)}:
            self.of_scenario |= new
            # The output of a session is masked without a history that tells counts from tokens.
            LEDGER.write([each for each in new if len(each) >= SHORT])
            self._journal.write(new)
        return new

    def _is_public(self, value: str) -> bool:
        if value not in self._public:
            return False
        # A short word in a title is a coincidence, unlike a whole string or the name of a folder.
        whole = rf'(?m)(^|["/]){re.escape(value)}(["/]|$)'
        return len(value) >= LONG or bool(re.search(whole, self._public))

    def _of_environment(self) -> set[str]:
        inherited = secret_variables.inherited_secrets(tuple(os.environ.items()))
        private = {each for each in inherited if not self._is_public(each)}
        return private.union(*map(self._of_variable, tuple(self.variables)))

    def _of_variable(self, name: str) -> set[str]:
        return secret_variables.secrets_read_by_plan(name, os.environ.get(name, ""))


SECRETS = KnownSecrets()
