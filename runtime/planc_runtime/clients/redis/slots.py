"""Slot map of a Redis Cluster, which finds the node that serves a command's key."""

import re
from binascii import crc_hqx
from collections.abc import Sequence
from typing import Any

from planc_runtime.clients.spec import Endpoint
from planc_vocabulary.products import REDIS

SLOTS = 16384
_REDIRECT = re.compile(r"(?:MOVED|ASK) (\d+) \[?(\S*?)\]?:(\d+)")


def _names(text: bytes) -> frozenset[bytes]:
    return frozenset(text.split())


_WITHOUT_KEY = _names(
    b"ACL AUTH BGSAVE CLIENT CLUSTER COMMAND CONFIG DEBUG ECHO FAILOVER FLUSHALL FLUSHDB FUNCTION "
    b"HELLO INFO KEYS LATENCY LOLWUT MIGRATE MODULE PING PSUBSCRIBE PUBLISH PUBSUB PUNSUBSCRIBE "
    b"REPLICAOF SCAN SCRIPT SELECT SHUTDOWN SLAVEOF SLOWLOG SUBSCRIBE SWAPDB UNSUBSCRIBE WAIT "
    b"WAITAOF"
)
_KEY_SECOND = _names(b"BITOP MEMORY OBJECT XGROUP XINFO")
_COUNT_FIRST = _names(b"LMPOP SINTERCARD ZDIFF ZINTER ZINTERCARD ZMPOP ZUNION")
_COUNT_SECOND = _names(b"BLMPOP BZMPOP EVAL EVALSHA EVALSHA_RO EVAL_RO FCALL FCALL_RO")
_STREAMS = _names(b"XREAD XREADGROUP")
_UNUSUAL = _WITHOUT_KEY | _KEY_SECOND | _COUNT_FIRST | _COUNT_SECOND | _STREAMS


def slot_of(key: bytes) -> int:
    """Return the hash slot of a key; only a hash tag counts where the key has one."""
    begin = key.find(b"{") + 1
    if begin and (end := key.find(b"}", begin)) > begin:
        key = key[begin:end]
    return crc_hqx(key, 0) % SLOTS


def key_of(request: bytes) -> bytes | None:
    """Return the first key of an encoded command. A wrong guess only costs a MOVED reply."""
    words = _words(request, 2)
    if len(words) < 2:
        return None
    name = words[0].upper()
    if name not in _UNUSUAL:
        return words[1]
    if name in _WITHOUT_KEY:
        return None
    words = _words(request, len(request))
    if name in _KEY_SECOND:
        rest = words[2:]
    elif name in _STREAMS:
        places = [place for place, each in enumerate(words) if each.upper() == b"STREAMS"]
        rest = words[places[0] + 1 :] if places else []
    else:
        count = 1 if name in _COUNT_FIRST else 2
        rest = [] if words[count : count + 1] == [b"0"] else words[count + 1 :]
    return rest[0] if rest else None


def _words(request: bytes, most: int) -> list[bytes]:
    words: list[bytes] = []
    at = request.index(b"\n") + 1
    while at < len(request) and len(words) < most:
        begin = request.index(b"\n", at) + 1
        end = begin + int(request[at + 1 : begin - 2])
        words.append(request[begin:end])
        at = end + 2
    return words


class SlotMap:
    """One client's view of a cluster. It names only nodes that the client was given."""

    def __init__(self, nodes: Sequence[Endpoint] = (), follows_roles: bool = False) -> None:
        self.nodes = nodes
        self._follows_roles = follows_roles
        self.owners: list[Endpoint | None] = []
        """The owner of each slot; empty until a node has answered CLUSTER SLOTS."""
        self.suspects: set[str] = set()
        """Nodes whose last request failed. Their commands go to another node, which redirects
        them.
        """

    def owner(self, request: bytes) -> Endpoint | None:
        """Return the node that owns the key of a command, where that is known."""
        key = key_of(request) if self.owners else None
        return None if key is None else self.owners[slot_of(key)]

    def first(self, request: bytes, default: Endpoint) -> Endpoint:
        """Return the node to which a command is sent first."""
        if (owner := self.owner(request)) is None:
            return default
        choices = (owner, default, *self.nodes)
        if self._follows_roles and owner.leads is not None and not owner.leads():
            # A frozen owner would never say that it has been replaced, but any primary does.
            choices = (*(each for each in self.nodes if each.leads and each.leads()), *choices)
        return next((each for each in choices if each.node not in self.suspects), default)

    def suspect(self, node: Endpoint) -> None:
        """Avoid a node until it answers again, or until every other node is suspect too."""
        self.suspects.add(node.node)
        if len(self.suspects) >= len(self.nodes):
            self.suspects = {node.node}

    def redirect(self, error: str, asked: Endpoint) -> tuple[int, Endpoint] | None:
        """Return the slot and the node that MOVED or ASK names."""
        if (found := _REDIRECT.fullmatch(error)) is None:
            return None
        node = self._node_at(found[2], int(found[3]), asked)
        return None if node is None else (int(found[1]) % SLOTS, node)

    def load(self, ranges: Any, asked: Endpoint) -> bool:
        """Replace the map with a reply to CLUSTER SLOTS, and return whether the reply was valid."""
        owners: list[Endpoint | None] = [None] * SLOTS
        try:
            for first, last, (host, port, *_), *_ in ranges:
                size = len(range(SLOTS)[first : last + 1])
                owners[first : last + 1] = [self._node_at(host, port, asked)] * size
        except TypeError, ValueError:
            return False
        self.owners = owners
        return True

    def _node_at(self, host: str | None, port: int, asked: Endpoint) -> Endpoint | None:
        """Find a node by address. An empty host means the node that sent the reply."""
        host = host or asked.address
        for each in self.nodes:
            six = each.address6 if isinstance(each.address6, str) else None
            if (each.port or REDIS.port) == port and host in (each.address, six, each.node):
                return each
        return None
