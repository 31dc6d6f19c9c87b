"""Data type and parser for the declared meaning of a client operation, such as `write(key, value)`.

Generated modules, histories and `planc explain` use this notation. It gives the checkers' verb for
the operation, followed by the role of each parameter in the client's order.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache, cached_property

from planc_vocabulary.operation_verbs import VERBS, canonical_verb
from planc_vocabulary.parameter_roles import ROLES, implied_role

_FORM = re.compile(r"(\w+)\(((?:\w+(?:, ?\w+)*)?)\)")
VALUES = frozenset({"value", "number", "new"})
"""The roles that checkers treat alike, as the written value."""
UNIQUE_ROLES = VALUES | {"other"}
"""The roles for which a workload never repeats a value."""
GENERATED_ROLES = frozenset({"value", "new"})
"""The roles that receive a workload's generated values."""
_IGNORED_ROLES = frozenset({"part", "other"})


@dataclass(frozen=True)
class Meaning:
    verb: str
    roles: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.verb}({', '.join(self.roles)})"

    @property
    def order(self) -> tuple[int, ...]:
        """The indices of the client's arguments in the order that checkers expect.

        Arguments that are irrelevant to checkers are omitted.
        """
        return _order(self)

    @property
    def in_order(self) -> bool:
        """Whether the client's argument order is the one that checkers expect.

        This is false for an unknown verb, whose roles must always be recorded.
        """
        return self.verb in VERBS and self.order == tuple(range(len(self.roles)))

    @cached_property
    def key(self) -> int | None:
        """The index of the key among the client's arguments."""
        return self.roles.index("key") if "key" in self.roles else None


@cache
def _order(meaning: Meaning) -> tuple[int, ...]:
    verb = VERBS.get(meaning.verb)
    known = verb.roles if verb is not None else ("key",)
    positions = {role: position for position, role in enumerate(known)}
    for position, role in enumerate(known):
        if role in VALUES:
            positions.update(dict.fromkeys(VALUES, position))
    last = len(known)
    relevant = [
        position for position, role in enumerate(meaning.roles) if role not in _IGNORED_ROLES
    ]
    return tuple(sorted(relevant, key=lambda i: (positions.get(meaning.roles[i], last), i)))


@cache
def parse_meaning(text: str) -> Meaning:
    """Parse the notation `write(key, value)`. Raises ValueError for invalid input."""
    found = _FORM.fullmatch(text)
    roles = tuple(re.findall(r"\w+", found[2])) if found else ()
    if found is None or not all(role in ROLES for role in roles):
        raise ValueError(f"{text!r} is not an operation signature such as 'write(key, value)'")
    return Meaning(found[1], roles)


def infer_from_names(name: str, parameters: Sequence[str]) -> Meaning:
    """Infer an operation's semantics from its name and its parameter names alone.

    The compiler writes semantics into a module only if they differ from this default.
    """
    return _inferred(name, tuple(parameters))


@cache
def _inferred(name: str, parameters: tuple[str, ...]) -> Meaning:
    return Meaning(
        canonical_verb(name), tuple(implied_role(each) or "value" for each in parameters)
    )
