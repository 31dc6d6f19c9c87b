"""The recorded values that must never be written into a plan, and their variables.

Probes find them whatever their names. The names here are a second guard, which needs no probe.
"""

import os
import re
from collections.abc import Iterable

from planc.init.binding.nouns import snake_case
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import Credential
from planc_host.secret_variables import PASSWORD_FIELD, RECORDED_PREFIX, SECRET_FIELD

MADE_UP = "Planc-test-7x"
"""The password of an account that a plan creates in its own, fresh system."""
_AMBIGUOUS = re.compile(r"(?i)(?!.*(token|key|secret|pass)).*(session|signature|auth)")
"""Names that are also those of ordinary texts, such as the title of a session."""
_WEB_TOKEN = re.compile(r"eyJ[\w-]+\.[\w-]+\.[\w-]*")
LONG = 8
"""A shorter secret, such as `admin`, may equal an ordinary value by accident."""


def pattern_of(secret: str, gap: str = "") -> str:
    """Return the pattern of a secret in a text. A word such as `admin` must stand by itself."""
    pattern = gap.join(map(re.escape, secret))
    is_word = len(secret) < LONG or (secret.isalpha() and is_plain(secret))
    return rf"(?<![^\W_])(?<!\w-){pattern}(?![^\W_])" if is_word else pattern


def occurs_in(text: str, secrets: Iterable[str]) -> bool:
    return any(re.search(pattern_of(each), text, re.IGNORECASE) for each in secrets)


def variable_for(value: str, proposal: str, variables: dict[str, str]) -> str:
    """Add a value to `variables`. Prefer the one from which the recorded command took it."""
    known = {**variables, **os.environ}
    holders = (name for name, each in known.items() if each == value and name.isidentifier())
    names = sorted(each for each in holders if each in variables or SECRET_FIELD.search(each))
    if not names:
        numbered = (f"{proposal}_{n}" for n in range(2, len(known) + 3))
        names = [each for each in (proposal, *numbered) if known.get(each, value) == value]
    name = proposal if proposal in names else names[0]
    variables[name] = value
    return name


class Credentials:
    """`variables` are those of other sessions and earlier recordings. New ones are added to it."""

    def __init__(self, variables: dict[str, str]) -> None:
        self.found: dict[str, Credential] = {}
        self.cookies: set[str] = set()
        """The values of all cookies in the recording."""
        self._variables = variables

    def is_secret(self, name: str, value: object) -> bool:
        if not isinstance(value, str) or value.lower() in ("", "on", "true", "false", "0", "1"):
            return False
        is_cookie = len(value) >= 2 * LONG and value in self.cookies
        is_known = is_cookie or (len(value) >= LONG and value in self.found)
        is_text = _AMBIGUOUS.match(name) and re.fullmatch(r"[^\W\d]+( \w+)+", value)
        return is_known or bool(
            (SECRET_FIELD.search(name) and not is_text) or _WEB_TOKEN.search(value)
        )

    def credential(self, name: str, value: str) -> Credential:
        return self._add(value, "APP_PASSWORD" if PASSWORD_FIELD.search(name) else "APP_TOKEN")

    def observed(self, name: str, value: str) -> Credential:
        """Add a secret that a probe found. A service may read `APP_KEY` or `APP_NAME` itself."""
        if name.lower().endswith("key"):
            return self.credential(name, value)
        return self._add(value, f"{RECORDED_PREFIX}{snake_case(name).upper() or 'VALUE'}")

    def _add(self, value: str, proposal: str) -> Credential:
        if value not in self.found:
            self.found[value] = Credential(value, variable_for(value, proposal, self._variables))
        return self.found[value]
