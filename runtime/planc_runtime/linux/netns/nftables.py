"""An nf_tables client that does not need the `nft` program: tables, sets, rules and batches.

A fault is a set of elements that a rule looks up. Injecting or healing any partition is therefore
one atomic message, and each element's counter shows how many packets it affected.
"""

import contextlib
import os
import socket
import struct
from collections.abc import Iterable

from planc_runtime.linux.netns.netlink import (
    APPEND,
    CREATE,
    DUMP,
    REQUEST,
    Netlink,
    attribute,
    attribute_list,
    attributes,
    failure,
    message,
    messages,
    nested,
    text,
)

INET, IPV4, NETDEV, BRIDGE = 1, 2, 5, 7
"""The families of tables that are used here."""
INGRESS, LOCAL_IN, FORWARD = 0, 1, 2
"""Hook numbers in the families NETDEV, INET and BRIDGE, respectively."""
EGRESS, LOCAL_OUT = 1, 3
"""Hook numbers in the families NETDEV and INET."""
POST_ROUTING = 4
SOURCE, DESTINATION = 0, 1
"""The addresses that `translate` can change."""
LINK_HEADER, NETWORK_HEADER, TRANSPORT_HEADER = 0, 1, 2
MARK, IN_INTERFACE, OUT_INTERFACE, IP_VERSION, PROTOCOL = 3, 4, 5, 15, 16
"""The keys that `meta` can load."""

_NETFILTER = 12
_SUBSYSTEM = 10
_BEGIN, _END = 16, 17
_NEW_TABLE, _DEL_TABLE, _NEW_CHAIN, _NEW_RULE, _NEW_SET = 0, 2, 3, 6, 9
_NEW_ELEMENT, _GET_ELEMENT, _DEL_ELEMENT = 12, 13, 14
_CONCATENATED = (9 << 6) | 9
"""A key type that only the `nft` program uses, when it lists the set."""
_DROP, _ACCEPT = 0, 1
_OWNED_TABLE, _SET_WITH_TIMEOUTS, _SET_FILLED_BY_RULES = 0x2, 0x10, 0x20
_RESET = 1
_MAX_BATCH_BYTES = 200_000
"""Linux's default send buffer has 212,992 bytes."""
_MAX_ELEMENTS = 512
"""The number of set elements in one message, whose attributes have at most 64 KiB each."""
_ELEMENT_HEAD = 12
"""The offset of the key in a set element, after three nested attribute headers."""


def big(kind: int, value: int) -> bytes:
    """Encode a number attribute in network byte order, as nf_tables expects."""
    return attribute(kind, struct.pack(">I", value & 0xFFFF_FFFF))


def register(index: int) -> int:
    """Return the id of a 4-byte register. Longer values continue in the following registers."""
    return 8 + index


def expression(name: str, *arguments: bytes) -> bytes:
    return nested(1, text(1, name), nested(2, *arguments))


def meta(what: int, into: int) -> bytes:
    return expression("meta", big(1, into), big(2, what))


def payload(base: int, offset: int, length: int, into: int) -> bytes:
    return expression("payload", big(1, into), big(2, base), big(3, offset), big(4, length))


def equals(source: int, data: bytes) -> bytes:
    return expression("cmp", big(1, source), big(2, 0), nested(3, attribute(1, data)))


def differs(source: int, data: bytes) -> bytes:
    return expression("cmp", big(1, source), big(2, 1), nested(3, attribute(1, data)))


def masked(source: int, mask: bytes) -> bytes:
    """Keep only some bits of a register."""
    return expression(
        "bitwise",
        big(1, source),
        big(2, source),
        big(3, len(mask)),
        nested(4, attribute(1, mask)),
        nested(5, attribute(1, bytes(len(mask)))),
    )


def lookup(name: str, source: int) -> bytes:
    return expression("lookup", text(1, name), big(2, source))


def insert(name: str, source: int) -> bytes:
    """Add a key to a set that was created as `dynamic`."""
    return expression("dynset", text(1, name), big(3, 0), big(4, source))


def load(data: bytes, into: int) -> bytes:
    return expression("immediate", big(1, into), nested(2, attribute(1, data)))


def drop() -> bytes:
    return expression("immediate", big(1, 0), nested(2, nested(2, big(1, _DROP))))


def accept() -> bytes:
    return expression("immediate", big(1, 0), nested(2, nested(2, big(1, _ACCEPT))))


def match_multicast(into: int) -> tuple[bytes, ...]:
    """Match multicast and broadcast frames."""
    return (
        payload(LINK_HEADER, 0, 1, into),
        masked(into, b"\x01"),
        equals(into, b"\x01"),
    )


def match_header(protocol: bytes, header: tuple[int, int], into: int) -> tuple[bytes, ...]:
    """Match frames of an EtherType whose network header has a given byte at a given offset."""
    offset, number = header
    return (
        payload(LINK_HEADER, 12, 2, into),
        equals(into, protocol),
        payload(NETWORK_HEADER, offset, 1, into),
        equals(into, bytes([number])),
    )


def match_protocol(number: int) -> tuple[bytes, ...]:
    """Match the packets of a transport protocol."""
    return meta(PROTOCOL, register(0)), equals(register(0), bytes([number]))


def match_syn() -> tuple[bytes, ...]:
    """Match the TCP segments that open a connection."""
    return _match_handshake(b"\x02")


def match_syn_ack() -> tuple[bytes, ...]:
    """Match the TCP segments that accept a connection."""
    return _match_handshake(b"\x12")


def _match_handshake(flags: bytes) -> tuple[bytes, ...]:
    return (
        *match_protocol(6),
        payload(TRANSPORT_HEADER, 13, 1, register(0)),
        masked(register(0), b"\x12"),
        equals(register(0), flags),
    )


def set_mark(mark: int) -> tuple[bytes, ...]:
    """Mark a packet. The kernel clears the mark when the packet enters another namespace."""
    store = expression("meta", big(2, MARK), big(3, register(0)))
    return load(struct.pack("=I", mark), register(0)), store


def match_meta(what: int, value: int) -> tuple[bytes, ...]:
    """Match a mark or the index of an interface."""
    return meta(what, register(0)), equals(register(0), struct.pack("=I", value))


def translate(which: int, address: bytes) -> tuple[bytes, ...]:
    """Change an IPv4 address of a connection, in a chain of the kind "nat"."""
    change = expression("nat", big(1, which), big(2, IPV4), big(3, register(0)))
    return load(address, register(0)), change


def reject_with_reset() -> bytes:
    return expression("reject", big(1, _RESET))


_COUNTER = nested(7, text(1, "counter"))


class Table(Netlink):
    """One nf_tables table in the network namespace in which it was opened."""

    def __init__(self, family: int, name: str = "planc", *, owned: bool = False) -> None:
        """Create the table. The kernel deletes an `owned` table when this object's socket closes.

        Owned tables need Linux 5.13.
        """
        super().__init__(_NETFILTER)
        self._family = family
        self._name_attribute = text(1, name)
        self._ids = 0
        flags = big(2, _OWNED_TABLE) if owned else b""
        self.commit([self._message(_NEW_TABLE, CREATE, self._name_attribute + flags)])

    def delete(self) -> None:
        self.commit([self._message(_DEL_TABLE, 0, self._name_attribute)])

    def add_set(
        self,
        name: str,
        key_length: int,
        *,
        key_type: int = _CONCATENATED,
        timeouts: bool = False,
        dynamic: bool = False,
    ) -> None:
        self._ids += 1
        flags = (_SET_WITH_TIMEOUTS if timeouts else 0) | (_SET_FILLED_BY_RULES if dynamic else 0)
        body = text(2, name) + big(3, flags) + big(4, key_type) + big(5, key_length)
        self.commit(
            [self._message(_NEW_SET, CREATE, self._name_attribute + body + big(10, self._ids))]
        )

    def add_chain(
        self,
        name: str,
        hook: int,
        *rule: bytes,
        device: str | None = None,
        priority: int = 0,
        kind: str = "filter",
    ) -> None:
        """Create a chain on a hook, with its first rule."""
        hook_attributes = [big(1, hook), big(2, priority)]
        if device is not None:
            hook_attributes.append(text(3, device))
        chain = self._name_attribute + text(3, name) + nested(4, *hook_attributes) + text(7, kind)
        self.commit([self._message(_NEW_CHAIN, CREATE, chain), self._rule(name, rule)])

    def add_rule(self, chain: str, *rule: bytes) -> None:
        """Append a rule to a chain."""
        self.commit([self._rule(chain, rule)])

    def prepend_rules(self, chain: str, rules: Iterable[tuple[bytes, ...]]) -> None:
        """Put rules before those of a chain, in reverse order."""
        self.commit([self._rule(chain, rule, CREATE) for rule in rules])

    def change(self, name: str, add: Iterable[bytes], remove: Iterable[bytes]) -> None:
        """Add and remove the keys of a set in one batch. The counters of new keys start at 0."""
        if batch := self.changes(name, add, remove):
            self.commit(batch)

    def changes(self, name: str, add: Iterable[bytes], remove: Iterable[bytes]) -> list[bytes]:
        """Return the messages that change a set, which can be committed with those of other
        tables.
        """
        return [
            *self._elements(_DEL_ELEMENT, 0, name, _encode_elements(remove, b"")),
            *self._elements(_NEW_ELEMENT, CREATE, name, _encode_elements(add, _COUNTER)),
        ]

    def replacement(self, name: str, keys: Iterable[bytes], seconds: float) -> list[bytes]:
        """Return the messages that replace all keys of a set with keys that expire."""
        flush = self._message(_DEL_ELEMENT, 0, self._name_attribute + text(2, name))
        new = _encode_elements(keys, attribute(4, struct.pack(">Q", int(seconds * 1000))))
        return [flush, *self._elements(_NEW_ELEMENT, CREATE, name, new)]

    def counts(self, name: str) -> dict[bytes, int]:
        """Return the number of packets that matched each key of a set."""
        head = struct.pack(">BBH", self._family, 0, 0) + self._name_attribute + text(2, name)
        found: dict[bytes, int] = {}
        for answer in self.request(_SUBSYSTEM << 8 | _GET_ELEMENT, DUMP, head, f"set {name}"):
            for _, element in attribute_list(attributes(answer.body[4:])[3]):
                fields = attributes(element)
                key = attributes(fields[1])[1]
                found[key] = _packets(fields.get(7, b""))
        return found

    def commit(self, batch: list[bytes]) -> None:
        """Send a batch, which the kernel applies atomically.

        A batch that would not fit into the socket's buffer, as for a fault on thousands of links,
        is applied in parts.
        """
        if len(batch) > 1 and sum(map(len, batch)) > _MAX_BATCH_BYTES:
            self.commit(batch[: len(batch) // 2])
            self.commit(batch[len(batch) // 2 :])
            return
        batch_header = struct.pack(">BBH", 0, 0, _SUBSYSTEM)
        begin = message(_BEGIN, 0, batch_header, 0)
        end = message(_END, 0, batch_header, 0)
        self.socket.send(begin + b"".join(batch) + end)
        # The kernel handles the batch within `send`, so all errors have been queued by now. Older
        # kernels do not acknowledge the end of a batch.
        code = 0
        with contextlib.suppress(BlockingIOError):
            while True:
                for _, _, body in messages(self.socket.recv(1 << 16, socket.MSG_DONTWAIT)):
                    code = code or failure(body)
        if code:
            raise OSError(code, os.strerror(code), "nf_tables")

    def _rule(self, chain: str, rule: tuple[bytes, ...], flags: int = CREATE | APPEND) -> bytes:
        body = self._name_attribute + text(2, chain) + nested(4, *rule)
        return self._message(_NEW_RULE, flags, body)

    def _elements(self, kind: int, flags: int, name: str, elements: list[bytes]) -> list[bytes]:
        head = self._name_attribute + text(2, name)
        return [
            self._message(kind, flags, head + nested(3, *elements[first : first + _MAX_ELEMENTS]))
            for first in range(0, len(elements), _MAX_ELEMENTS)
        ]

    def _message(self, kind: int, flags: int, body: bytes) -> bytes:
        head = struct.pack(">BBH", self._family, 0, 0)
        return message(_SUBSYSTEM << 8 | kind, flags | REQUEST, head + body, 1)


def _encode_elements(keys: Iterable[bytes], more: bytes) -> list[bytes]:
    """Encode set elements for keys of equal length. A partition can have thousands."""
    found = list(keys)
    if not found:
        return []
    template = nested(1, nested(1, attribute(1, found[0])), more)
    head, tail = template[:_ELEMENT_HEAD], template[_ELEMENT_HEAD + len(found[0]) :]
    return [head + key + tail for key in found]


def _packets(expression_of_element: bytes) -> int:
    fields = attributes(expression_of_element)
    if 2 not in fields:
        return 0
    return int.from_bytes(attributes(fields[2])[2], "big")
