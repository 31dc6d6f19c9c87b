"""Table of the roles of a client operation's parameters, such as key or value, and the names that
imply each role.
"""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Role:
    name: str
    """The keyword that precedes a parameter in a plan: `write(key seat, value guest)`."""
    meaning: str
    names: frozenset[str] = frozenset()
    """The parameter names that imply this role without a keyword."""


def _names(text: str) -> frozenset[str]:
    return frozenset(text.split())


ROLES: dict[str, Role] = {
    role.name: role
    for role in (
        Role("key", "the key of the operation: one of the workload's keys",
             _names("k key name id queue topic lock account")),
        Role("part", "another part of the key's address: the same string as the key"),
        Role("value", "the written value: a string that no other operation writes",
             _names("v val value data text body content payload element item message msg")),
        Role("number", "the written value, if the system accepts only integers: a unique integer"),
        Role("old", "the value that a cas expects: the latest known value of the key",
             _names("old expected expect previous")),
        Role("new", "the value that a cas writes: a string that no other operation writes",
             _names("new")),
        Role("amount", "an amount from 1 to 10", _names("amount n delta by")),
        Role("target", "a second key: the destination of a transfer"),
        Role("client", "the caller: a name for each client of the workload",
             _names("client process owner holder")),
        Role("sequence", "a counter for each client: 1, 2, 3, ...", _names("seq sequence")),
        Role("ttl", "a lifetime of 1 to 10 seconds", _names("ttl seconds")),
        Role("token", "a fencing token", _names("token")),
        Role("other", "a value that checkers ignore: a string that no other operation sends",
             _names("request_id idempotency_key nonce uuid")),
    )
}  # fmt: skip

CERTAIN_KEYS = _names("k key")
"""The parameter names that always denote a key."""

_BY_NAME = {name: role.name for role in ROLES.values() for name in role.names}


def implied_role(name: str) -> str | None:
    """Return the role that a parameter name implies when nothing else is known about it."""
    return _BY_NAME.get(name)
