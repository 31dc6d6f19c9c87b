"""Table of the operation verbs that checkers understand, with their synonyms and arguments."""

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True, slots=True)
class Verb:
    name: str
    """The canonical name, which may follow `as` in a plan: `book(seat, guest) as write`."""
    meaning: str
    roles: tuple[str, ...]
    """The roles of its arguments, in the checkers' order. An operation on a collection, such as
    `add` or `enqueue`, may omit the key if there is only one collection.
    """
    synonyms: tuple[str, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        return (self.name, *self.synonyms)


LOCAL_READ = "local_read"
"""The name of the read that a node answers from its own copy. Only final reads send it."""
OWNERS = "owners"
"""The name of the operation that returns the nodes of a key's shard. No load sends it by itself."""

VERBS: dict[str, Verb] = {
    verb.name: verb
    for verb in (
        Verb("read", "returns the value of a key", ("key",), ("get", LOCAL_READ)),
        Verb("write", "replaces the value of a key", ("key", "value"), ("put", "set")),
        Verb("cas", "replaces the value of a key if it equals the expected value",
             ("key", "old", "new"), ("compare_and_set", "compare_and_swap")),
        Verb("delete", "removes a key", ("key",)),
        Verb("add", "adds an element to a set", ("key", "value")),
        Verb("remove", "removes an element from a set", ("key", "value")),
        Verb("contains", "returns whether an element is in a set", ("key", "value")),
        Verb("append", "appends an element to a list", ("key", "value")),
        Verb("increment", "adds an amount (by default 1) to a counter", ("key", "amount")),
        Verb("decrement", "subtracts an amount (by default 1) from a counter", ("key", "amount")),
        Verb("enqueue", "adds a message to a queue", ("key", "value"), ("send", "publish")),
        Verb("dequeue", "removes the next message from a queue", ("key",),
             ("receive", "consume", "poll")),
        Verb("push", "pushes an element onto a stack", ("key", "value")),
        Verb("pop", "removes the newest element from a stack", ("key",)),
        Verb("acquire", "acquires a lock", ("key", "client", "ttl"), ("lock",)),
        Verb("release", "releases a lock", ("key", "client"), ("unlock",)),
        Verb("renew", "extends a lock that would otherwise expire", ("key", "client", "ttl"),
             ("keepalive", "keep_alive")),
        Verb("transfer", "moves an amount from one account to another",
             ("key", "target", "amount")),
        Verb("read_all", "returns the balances of all accounts", (), ("balances",)),
        Verb("txn", "runs several reads and writes as one transaction", ("value",)),
        Verb("watch", "returns the changes of a key", ("key",),
             ("observe", "events", "next_event")),
    )
}  # fmt: skip

PUBLISHING_VERBS = frozenset({"enqueue", "append", "add", "push", "write", "cas"})
"""The verbs whose values a subscriber can be owed."""

PERSISTENT_VERBS = ("write", "add", "append", "cas", "delete", "txn", "increment", "decrement")
"""The verbs whose effect a final read shows. Dequeued messages are gone, so they need
`at-least-once`.
"""

READING_VERBS = frozenset({"read", "contains", "read_all", "watch"})
"""The verbs that change nothing. An operation without a known verb may change anything."""

SoughtVerb = Literal["read", "write", "txn", "dequeue", "transfer"]
"""The verbs that planc looks for in a workload's client, even if its `mix` lacks them."""

STEPS = {"read": "r", "append": "append", "write": "w"}
"""The verbs of transaction steps, mapped to their names in a history."""

_BY_NAME = {name: verb.name for verb in VERBS.values() for name in verb.names}


def names_of(*verbs: str) -> frozenset[str]:
    """Return some verbs with their synonyms: `write` gives `write`, `put` and `set`."""
    return frozenset(name for verb in verbs for name in VERBS[verb].names)


def canonical_verb(name: str) -> str:
    """Return the canonical verb for an operation name, or the name itself if it is unknown."""
    return _BY_NAME.get(name, name)
