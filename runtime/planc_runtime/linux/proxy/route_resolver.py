"""Client that asks the proxy server which proxy port leads to a destination.

The server listens on an abstract Unix socket and accepts only the same user. It first sends the
partition table and then responds to queries.
"""

import _thread  # importing threading would double start-up time
import errno
import os
import socket
import struct

from planc_runtime.linux.proxy.listener_lookup import is_listening
from planc_runtime.linux.proxy.partition_table import PartitionTable, number_of

QUERY = struct.Struct("!BBH")
"""The source host, target host and port. Port 0 reports an affected packet and gets no response."""
RESPONSE = struct.Struct("!H")
PROXY_OCTET = 255
"""The last octet of the proxy's own address, which is never assigned to a host."""
_TIMEOUT = 20.0


def socket_name(prefix: str) -> str:
    """Return the name of the socket on which the proxy of an address range listens."""
    return f"\0planc/{prefix}/proxy"


class RouteResolver:
    def __init__(self, prefix: str, own: str) -> None:
        self.prefix = prefix
        self.own = own
        self.proxy_address = f"{prefix}.{PROXY_OCTET}"
        self._connection: socket.socket | None = None
        self._table: PartitionTable | None = None
        self._ports: dict[tuple[str, int], int] = {}
        self._lock = _thread.allocate_lock()

    def is_peer(self, address: str) -> bool:
        """Return whether an address belongs to another host of this world."""
        in_subnet = address.rpartition(".")[0] == self.prefix
        return in_subnet and address not in (self.own, self.proxy_address)

    def cuts(self, address: str) -> bool:
        """Return whether packets to a host are dropped."""
        return self._cut(self.own, address)

    def is_partitioned(self, address: str) -> bool:
        """Return whether packets to or from a host are dropped, so that no handshake can
        complete.
        """
        return self._cut(self.own, address) or self._cut(address, self.own)

    def is_proxied(self, address: str, port: int) -> bool:
        """Return whether a connection must go through the proxy.

        A connection to a closed port goes directly, so that the kernel refuses it, unless the link
        is partitioned.
        """
        if not self.is_peer(address):
            return False
        return self.is_partitioned(address) or is_listening(address, port)

    def port(self, address: str, port: int) -> int:
        """Return the proxy port for a destination. Raises OSError if the proxy has exited."""
        if self.is_partitioned(address) or self._refused(address):
            self.report_packet(address)
        key = (address, port)
        if key not in self._ports:
            connection, _ = self._open()
            with self._lock:
                connection.sendall(QUERY.pack(number_of(self.own), number_of(address), port))
                answer = connection.recv(RESPONSE.size)
            if not answer:
                raise OSError(errno.EHOSTUNREACH, "the proxy has exited")
            self._ports[key] = RESPONSE.unpack(answer)[0]
        return self._ports[key]

    def destination(self, address: str, port: int) -> str:
        """Return the address of the host that a connection to an endpoint leads to."""
        proxied = (target for (target, _), own in self._ports.items() if own == port)
        return next(proxied, address) if address == self.proxy_address else address

    def report_packet(self, address: str) -> None:
        """Report an affected packet that the proxy itself will not see."""
        connection, _ = self._open()
        with self._lock:
            connection.sendall(QUERY.pack(number_of(self.own), number_of(address), 0))

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
        if self._table is not None:
            self._table.close()

    def _refused(self, address: str) -> bool:
        _, table = self._open()
        return table.refuses(number_of(self.own), number_of(address))

    def _cut(self, source: str, target: str) -> bool:
        _, table = self._open()
        return table.is_cut(number_of(source), number_of(target))

    def _open(self) -> tuple[socket.socket, PartitionTable]:
        with self._lock:
            if self._connection is None or self._table is None:
                connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
                connection.settimeout(_TIMEOUT)
                connection.connect(socket_name(self.prefix))
                _, (descriptor,), _, _ = socket.recv_fds(connection, 1, 1)
                self._table = PartitionTable(descriptor)
                os.close(descriptor)
                self._connection = connection
            return self._connection, self._table
