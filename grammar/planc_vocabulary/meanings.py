"""What one operation of a client means, written as `write(key, value)`.

In this form the decision stands in a generated module, in a history and in `planc explain`: the
judges' word for the operation, and for each parameter, in the client's own order, what it means.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache

from planc_vocabulary.operations import VERBS, verb_called
from planc_vocabulary.parameters import ROLES, role_called

_FORM = re.compile(r"(\w+)\(((?:\w+(?:, ?\w+)*)?)\)")
VALUES = frozenset({"value", "number", "new"})
"""Roles that are one to the judges: what is written."""
GENERATED_ROLES = frozenset({"value", "new"})
"""Roles that are given the generated values of a load."""
_UNTOLD = frozenset({"part", "other"})


@dataclass(frozen=True, slots=True)
class Meaning:
    verb: str
    roles: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.verb}({', '.join(self.roles)})"

    @property
    def order(self) -> tuple[int, ...]:
        """The places of the client's arguments in the order of the judges.

        They do not get what says nothing to them.
        """
        return _order(self)

    @property
    def in_order(self) -> bool:
        """Say whether the client's order is that of the judges.

        Of a word that is not theirs they know none: what its arguments are has to be told.
        """
        return self.verb in VERBS and self.order == tuple(range(len(self.roles)))

    @property
    def key(self) -> int | None:
        """The place of the key among the client's arguments."""
        return self.roles.index("key") if "key" in self.roles else None


@cache
def _order(meaning: Meaning) -> tuple[int, ...]:
    verb = VERBS.get(meaning.verb)
    known = verb.roles if verb is not None else ("key",)
    places = {role: place for place, role in enumerate(known)}
    for place, role in enumerate(known):
        if role in VALUES:
            places.update(dict.fromkeys(VALUES, place))
    last = len(known)
    told = [place for place, role in enumerate(meaning.roles) if role not in _UNTOLD]
    return tuple(sorted(told, key=lambda i: (places.get(meaning.roles[i], last), i)))


@cache
def read_meaning(text: str) -> Meaning:
    """Return what `str` of a meaning wrote; raises ValueError for anything else."""
    found = _FORM.fullmatch(text)
    roles = tuple(re.findall(r"\w+", found[2])) if found else ()
    if found is None or not all(role in ROLES for role in roles):
        raise ValueError(f"{text!r} is no meaning such as 'write(key, value)'")
    return Meaning(found[1], roles)


def by_names(name: str, parameters: Sequence[str]) -> Meaning:
    """Return what an operation means if nothing but its names is known.

    The compiler writes into a module only what differs from this.
    """
    return Meaning(verb_called(name), tuple(role_called(each) or "value" for each in parameters))
