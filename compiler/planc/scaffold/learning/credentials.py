"""Recognition of the recorded values that must never be written into a plan."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Iterable

from planc.scaffold.learning.steps import Credential

MADE_UP = "Planc-test-7x"
"""The password of an account that a plan creates in its own, fresh system."""
PASSWORD = re.compile(r"(?i)pass(w|phrase|code|\d*\]?$)|pwd|(?<![a-z])(pw|pin)\d*\]?$")
SECRET = re.compile(
    PASSWORD.pattern + r"|secret|token|api[_-]?key|credential|jwt|session|csrf|xsrf|nonce"
    r"|auth(?!or(?!iz))|signature|(access|private|admin|master)[_-]?key"
)
_AMBIGUOUS = re.compile(r"(?i)(?!.*(token|key|secret|pass)).*(session|signature|auth)")
"""Names that are also those of ordinary texts, such as the title of a session."""
_WEB_TOKEN = re.compile(r"eyJ[\w-]+\.[\w-]+\.[\w-]*")
LONG = 8
"""A shorter secret, such as `admin`, may equal an ordinary value by accident."""


class Credentials:
    """`cookies` are the values of all cookies in a recording, and `keys` those of its keys."""

    def __init__(self, cookies: Iterable[str], keys: Iterable[str]) -> None:
        self.found: dict[str, Credential] = {}
        # A key that goes to several routes is no key of one request or of one record.
        shared = (each for each, count in Counter(keys).items() if count > 1)
        self._known = {each for each in (*cookies, *shared) if len(each) >= 2 * LONG}

    def is_secret(self, name: str, value: object) -> bool:
        if not isinstance(value, str) or value.lower() in ("", "on", "true", "false", "0", "1"):
            return False
        is_known = value in self._known or (len(value) >= LONG and value in self.found)
        is_text = _AMBIGUOUS.match(name) and re.fullmatch(r"[^\W\d]+( \w+)+", value)
        return is_known or bool((SECRET.search(name) and not is_text) or _WEB_TOKEN.search(value))

    def credential(self, name: str, value: str) -> Credential:
        if value not in self.found:
            variable = self._variable(
                "APP_PASSWORD" if PASSWORD.search(name) else "APP_TOKEN", value
            )
            self.found[value] = Credential(value, variable)
        return self.found[value]

    def _variable(self, proposal: str, value: str) -> str:
        """Prefer the variable from which the recorded command took the value."""
        holders = [name for name, each in os.environ.items() if each == value]
        if names := sorted(each for each in holders if SECRET.search(each) and each.isidentifier()):
            return proposal if proposal in names else names[0]
        taken = {each.variable for each in self.found.values()} | os.environ.keys()
        names = [proposal, *(f"{proposal}_{n}" for n in range(2, len(taken) + 3))]
        return next(each for each in names if each not in taken)
