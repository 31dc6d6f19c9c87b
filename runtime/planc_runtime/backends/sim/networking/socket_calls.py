"""The methods of a program's TCP and UDP sockets, with blocking, timeouts and flags as on Linux."""

import errno
import os
import socket
from collections.abc import Callable
from functools import partial
from ipaddress import IPv6Address
from select import POLLIN, POLLOUT
from typing import Any

from planc_host.system_calls.error_texts import error_number
from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.host import is_loopback
from planc_runtime.backends.sim.networking import dns
from planc_runtime.backends.sim.networking.ports import WILDCARDS
from planc_runtime.backends.sim.networking.raw_tcp import RawStream
from planc_runtime.backends.sim.networking.raw_udp import RawDatagrams
from planc_runtime.backends.sim.networking.socket_table import ALWAYS
from planc_runtime.backends.sim.networking.sockets import LINGER, Listener, os_error, reuse_of
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.readiness import Watch

_BACKLOG = 128
"""The default of `socket.listen`."""
_ERROR_QUEUE = getattr(socket, "MSG_ERRQUEUE", 0)


def _endpoint(process: Process, sock: socket.socket) -> Any:
    if process.dead:
        raise ProcessGone
    if sock.fileno() < 0:
        raise os_error(errno.EBADF)
    return process.loop.sockets.of(sock) or process.loop.endpoint_at(sock.fileno())


def timeout_of(sock: socket.socket, flags: int = 0) -> float | None:
    timeout = sock.gettimeout()
    if flags & socket.MSG_DONTWAIT or (timeout is None and not os.get_blocking(sock.fileno())):
        return timeout or 0.0
    return timeout


def _block[T](
    sock: socket.socket,
    endpoint: Any,
    event: int,
    attempt: Callable[[], T | None],
    name: str,
    flags: int = 0,
) -> T:
    """Repeat a call until it completes, waiting in between as the socket's timeout allows."""
    process: Process = endpoint.process
    began = process.now()
    yields = getattr(endpoint, "is_blocking_client", False) and timeout_of(sock, flags) != 0
    while (result := attempt()) is None:
        timeout = timeout_of(sock, flags)
        if timeout == 0:
            process.readiness.polled()
            raise os_error(errno.EAGAIN)
        left = None if timeout is None else max(0.0, timeout - (process.now() - began))
        watch = Watch(lambda: sock.fileno() >= 0 and endpoint.events() & (event | ALWAYS), endpoint)
        if not process.readiness.wait(watch, left, name):
            raise TimeoutError("timed out") if sock.fileno() >= 0 else os_error(errno.EBADF)
        yields = False
    if yields and process.is_node and (sim_thread := process.threads.running) is not None:
        sim_thread.suspend(process.threads.soon())
    return result


def _resolve(process: Process, sock: socket.socket, address: Any) -> list[tuple[str, int]]:
    if not isinstance(address, tuple) or len(address) < 2:
        raise TypeError(f"AF_INET address must be tuple, not {type(address).__name__}")
    infos = dns.resolve(process.loop.network, process.host, *address[:2], type=sock.type)
    return [(_unmapped(str(info[4][0])), int(info[4][1])) for info in infos]


def _unmapped(address: str) -> str:
    """Return the IPv4 address inside an IPv4-mapped IPv6 address."""
    return str(IPv6Address(address).ipv4_mapped or address) if ":" in address else address


def _seen_by(sock: socket.socket, address: Any) -> Any:
    """Return an address in the form of a socket's family."""
    if sock.family != socket.AF_INET6 or address is None or len(address) > 2:
        return address
    host, port = address
    return ("::" if host in WILDCARDS else host if ":" in host else f"::ffff:{host}", port, 0, 0)


def bind(process: Process, sock: socket.socket, address: Any) -> None:
    loop, (host, port) = process.loop, address[:2]
    if loop.sockets.of(sock) is not None:
        raise os_error(errno.EINVAL)
    if sock.type == socket.SOCK_DGRAM:
        local = host if host in WILDCARDS else _resolve(process, sock, address)[0][0]
        loop.sockets.add(sock, RawDatagrams(process, local, port, reuse_of(sock)))
    else:
        listener = loop.bind_socket(sock, host, port)
        loop.socket_names[sock] = (host if host in WILDCARDS else listener.address, listener.port)


def listen(process: Process, sock: socket.socket, backlog: int = _BACKLOG) -> None:
    if sock.type != socket.SOCK_STREAM:
        raise os_error(errno.EOPNOTSUPP)
    if _endpoint(process, sock) is None:
        bind(process, sock, ("", 0))
    if not isinstance(listener := _endpoint(process, sock), Listener):
        raise os_error(errno.EINVAL)
    listener.listen(backlog)


def accept(process: Process, sock: socket.socket) -> tuple[socket.socket, Any]:
    listener = _endpoint(process, sock)
    if not isinstance(listener, Listener):
        raise os_error(errno.EINVAL)
    transport = _block(sock, listener, POLLIN, listener.take, "accept")
    accepted = socket.socket(sock.family, sock.type, sock.proto)
    accepted.setsockopt(*LINGER, transport.sock.getsockopt(*LINGER, 8))
    process.loop.sockets.add(accepted, RawStream(process, transport))
    return accepted, _seen_by(sock, transport.get_extra_info("peername"))


def connect(process: Process, sock: socket.socket, address: Any) -> None:
    endpoint = _endpoint(process, sock)
    if sock.type == socket.SOCK_DGRAM:
        _datagrams(process, sock).connect(*_resolve(process, sock, address)[0])
        return
    if isinstance(endpoint, RawStream):
        if endpoint.handshake is not None:
            raise os_error(errno.EALREADY)
        if endpoint.is_announced:
            raise os_error(errno.EISCONN)
        _finish_connect(process, sock, endpoint)
        return
    if endpoint is not None and endpoint.listening:
        raise os_error(errno.EISCONN)
    if process.host.denies_descriptor():
        raise os_error(errno.EMFILE)
    target = _resolve(process, sock, address)[0]
    process.loop.sockets.close(sock.fileno())
    stream = RawStream(process)
    process.loop.sockets.add(sock, stream)
    stream.connect(*target)
    if timeout_of(sock) == 0:
        raise os_error(errno.EINPROGRESS)
    stream.is_blocking_client = True
    _block(sock, stream, POLLOUT, lambda: None if stream.handshake else True, "connect")
    _finish_connect(process, sock, stream)


def _finish_connect(process: Process, sock: socket.socket, stream: RawStream) -> None:
    if stream.transport is None:
        process.loop.sockets.close(sock.fileno())
        raise os_error(stream.take_error() or errno.ECONNABORTED)
    stream.is_announced = True


def connect_ex(process: Process, sock: socket.socket, address: Any) -> int:
    try:
        connect(process, sock, address)
    except socket.gaierror:
        raise
    except OSError as error:
        return error.errno or error_number(errno.EAGAIN)
    return 0


def _datagrams(process: Process, sock: socket.socket) -> RawDatagrams:
    if _endpoint(process, sock) is None:
        bind(process, sock, ("", 0))
    found: RawDatagrams = _endpoint(process, sock)
    return found


def recvfrom(process: Process, sock: socket.socket, size: int, flags: int = 0) -> tuple[bytes, Any]:
    if size < 0:
        raise ValueError("negative buffersize in recv")
    peek = bool(flags & socket.MSG_PEEK)
    if sock.type == socket.SOCK_DGRAM:
        port = _datagrams(process, sock)
        if flags & _ERROR_QUEUE:
            raise os_error(errno.EAGAIN)
        receive = partial(port.receive_from, size, peek=peek)
        datagram, source = _block(sock, port, POLLIN, receive, "recv", flags)
        return datagram, _seen_by(sock, source)
    stream = _endpoint(process, sock)
    if not size:
        return b"", None
    if not isinstance(stream, RawStream):
        raise os_error(errno.ENOTCONN)
    data = b""
    while True:
        part = _block(
            sock, stream, POLLIN, lambda: stream.receive(size - len(data), peek=peek), "recv", flags  # noqa: B023
        )  # fmt: skip
        data += part
        is_complete = not part or len(data) == size or peek or not flags & socket.MSG_WAITALL
        if is_complete or (timeout_of(sock, flags) == 0 and not stream.events() & POLLIN):
            if not data:
                process.readiness.polled()
            return data, None


def recv(process: Process, sock: socket.socket, size: int, flags: int = 0) -> bytes:
    return recvfrom(process, sock, size, flags)[0]


def recvfrom_into(
    process: Process, sock: socket.socket, buffer: Any, nbytes: int = 0, flags: int = 0
) -> tuple[int, Any]:
    view = memoryview(buffer).cast("B")
    data, source = recvfrom(process, sock, nbytes or len(view), flags)
    view[: len(data)] = data
    return len(data), source


def recv_into(
    process: Process, sock: socket.socket, buffer: Any, nbytes: int = 0, flags: int = 0
) -> int:
    return recvfrom_into(process, sock, buffer, nbytes, flags)[0]


def recvmsg(
    process: Process, sock: socket.socket, size: int, ancillary: int = 0, flags: int = 0
) -> tuple[bytes, list[Any], int, Any]:
    data, source = recvfrom(process, sock, size, flags)
    option = (socket.IPPROTO_IPV6, socket.IPV6_RECVPKTINFO)
    if not (ancillary and source and sock.family == socket.AF_INET6 and sock.getsockopt(*option)):
        return data, [], 0, source
    local = source[0] if is_loopback(_unmapped(source[0])) else f"::ffff:{process.host.address}"
    destination = IPv6Address(local).packed + bytes(4)
    return data, [(socket.IPPROTO_IPV6, socket.IPV6_PKTINFO, destination)], 0, source


def send(process: Process, sock: socket.socket, data: Any, flags: int = 0) -> int:
    view = memoryview(data).cast("B")
    if sock.type == socket.SOCK_DGRAM:
        return _datagrams(process, sock).send_to(bytes(view), None)
    stream = _endpoint(process, sock)
    if not isinstance(stream, RawStream):
        raise os_error(errno.EPIPE)
    count = _block(sock, stream, POLLOUT, lambda: stream.send(view), "send", flags)
    # Only a socket without a timeout blocks until the kernel has taken everything.
    while count < len(view) and timeout_of(sock, flags) is None:
        count += _block(sock, stream, POLLOUT, lambda: stream.send(view[count:]), "send")  # noqa: B023
    return count


def sendall(process: Process, sock: socket.socket, data: Any, flags: int = 0) -> None:
    view = memoryview(data).cast("B")
    count = send(process, sock, view, flags)
    while count < len(view):
        count += send(process, sock, view[count:], flags)


def sendto(process: Process, sock: socket.socket, data: Any, *flags_and_address: Any) -> int:
    if sock.type != socket.SOCK_DGRAM:
        return send(process, sock, data)
    target = _resolve(process, sock, flags_and_address[-1])[0]
    return _datagrams(process, sock).send_to(bytes(memoryview(data)), target)


def sendmsg(
    process: Process,
    sock: socket.socket,
    buffers: Any,
    ancillary: Any = (),
    flags: int = 0,
    address: Any = None,
) -> int:
    data = b"".join(buffers)
    return sendto(process, sock, data, address) if address else send(process, sock, data, flags)


def shutdown(process: Process, sock: socket.socket, how: int) -> None:
    endpoint = _endpoint(process, sock)
    if how not in (socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR):
        raise os_error(errno.EINVAL)
    if isinstance(endpoint, (Listener, RawStream)):
        endpoint.shutdown(reading=how != socket.SHUT_WR, writing=how != socket.SHUT_RD)
    else:
        getpeername(process, sock)


def getsockname(process: Process, sock: socket.socket) -> Any:
    loop = process.loop
    endpoint = loop.sockets.of(sock) if sock in loop.socket_names else _endpoint(process, sock)
    if isinstance(endpoint, (RawStream, RawDatagrams)) and (name := endpoint.name("sockname")):
        return _seen_by(sock, name)
    if isinstance(endpoint, Listener) and sock not in loop.socket_names:
        return endpoint.sock.getsockname()
    host, port = loop.socket_names.get(sock, ("", 0))
    return host or "0.0.0.0", port


def getpeername(process: Process, sock: socket.socket) -> Any:
    endpoint = _endpoint(process, sock)
    if not (
        isinstance(endpoint, (RawStream, RawDatagrams)) and (name := endpoint.name("peername"))
    ):
        raise os_error(errno.ENOTCONN)
    return _seen_by(sock, name)
