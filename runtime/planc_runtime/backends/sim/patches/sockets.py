"""Patches that make `socket` use the simulated network instead of the real one.

Binding a socket reserves a port on the simulated host, and nothing on the real one. Socket pairs
and pipes stay real, because they connect only the threads of one node, but block in virtual time.
"""

import os
import socket
import ssl
import stat
from select import POLLIN
from typing import Any

from planc_host.platform_support import MACOS, host_system
from planc_host.system_calls.error_texts import error_number
from planc_runtime.backend_support.disk_errors import Access
from planc_runtime.backends.sim.networking import dns, socket_calls
from planc_runtime.backends.sim.networking.raw_tcp import RawStream
from planc_runtime.backends.sim.networking.sockets import LINGER
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.readiness import HELP, Watch
from planc_runtime.backends.sim.storage.file_descriptors import admit
from planc_runtime.backends.sim.storage.real_filesystem import status
from planc_runtime.backends.sim.unsupported import unsupported_function

_RECEIVING = ("accept", "recv", "recv_into", "recvfrom", "recvfrom_into", "recvmsg")
_SENDING = ("send", "sendall", "sendto", "sendmsg", "shutdown", "connect", "connect_ex")
_OTHERS = ("bind", "listen", "getsockname", "getpeername")
_INTERNET = (socket.AF_INET, socket.AF_INET6)


def apply(patches: Patches) -> None:
    for name in (*_RECEIVING, *_SENDING, *_OTHERS):
        _method(patches, name)
    _track_descriptors(patches)
    _report_errors(patches)
    # OpenSSL and sendfile(2) would use the real, unconnected descriptor.
    refusal = unsupported_function("use TLS over a blocking socket", HELP)
    wrap = per_process(ssl.SSLContext.wrap_socket, refusal, nodes_only=True)
    patches.set(ssl.SSLContext, "wrap_socket", wrap)
    copy = vars(socket.socket)["_sendfile_use_send"]
    sendfile = per_process(socket.socket.sendfile, lambda _, *args, **keys: copy(*args, **keys))
    patches.set(socket.socket, "sendfile", sendfile)
    read = os.read

    def read_when_ready(process: Process, number: int, size: int) -> bytes:
        found = status(number)
        if found is not None and stat.S_IFMT(found.st_mode) in (0, stat.S_IFIFO):
            _await_real(process, number, None if os.get_blocking(number) else 0)
        admit(process, Access.READ, number)
        return read(number, size)

    patches.function(os, "read", per_process(read, read_when_ready, nodes_only=True))
    if host_system() == MACOS:
        _hide_system_proxies(patches)
    for name, simulated in (
        ("getaddrinfo", _getaddrinfo),
        ("gethostbyname", lambda process, host: _host_entry(process, host)[2][0]),
        ("gethostbyname_ex", _host_entry),
        ("gethostbyaddr", _host_entry),
        ("getnameinfo", _getnameinfo),
        ("gethostname", lambda process: process.host.name),
        ("getfqdn", lambda process, name="": name or process.host.name),
    ):
        real = getattr(socket, name)
        patches.function(socket, name, per_process(real, simulated))


def _hide_system_proxies(patches: Patches) -> None:
    """Hide the proxies in the settings of macOS. Asking for them can also crash a fork."""

    def hide(request: Any) -> None:
        if "_get_proxies" in vars(request):
            patches.set(request, "_get_proxies", dict)
            patches.set(request, "_get_proxy_settings", lambda: {"exclude_simple": False})

    patches.when_imported("urllib.request", hide)


def _override(patches: Patches, name: str, method: Any) -> None:
    """Override a method that `socket.socket` defines, or inherits from its base written in C."""
    (patches.set if name in vars(socket.socket) else patches.add)(socket.socket, name, method)


def _method(patches: Patches, name: str) -> None:
    real, simulated = getattr(socket.socket, name), getattr(socket_calls, name)

    def method(self: socket.socket, *args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is not None and self.family in _INTERNET:
            return simulated(process, self, *args, **keywords)
        if process is None or not process.is_node or self.fileno() < 0:
            return real(self, *args, **keywords)
        if name in _RECEIVING:
            flags = args[1] if name in ("recv", "recvfrom") and len(args) > 1 else 0
            _await_real(process, self.fileno(), socket_calls.timeout_of(self, flags))
        result = real(self, *args, **keywords)
        process.descriptors_changed()
        return result

    _override(patches, name, method)


def _await_real(process: Process, number: int, timeout: float | None) -> None:
    """Wait in virtual time until a real descriptor can be read without blocking."""
    watch = Watch(lambda: process.loop.sockets.events(number, POLLIN), real=True)
    if timeout == 0 or watch.ready():
        return
    if not process.readiness.wait(watch, timeout, "recv", network=False):
        raise TimeoutError("timed out")


def _track_descriptors(patches: Patches) -> None:
    module: Any = socket
    close, detach, dup = vars(socket.socket)["_real_close"], socket.socket.detach, module.dup

    def close_simulated(process: Process, sock: socket.socket, *args: Any) -> None:
        endpoint = process.loop.sockets.of(sock)
        if isinstance(endpoint, RawStream) and endpoint.transport is not None:
            endpoint.transport.sock.setsockopt(*LINGER, sock.getsockopt(*LINGER, 8))
        process.loop.sockets.close(sock.fileno())
        close(sock, *args)
        process.descriptors_changed()

    def detach_simulated(process: Process, sock: socket.socket) -> int:
        process.loop.sockets.detach(sock.fileno())
        return detach(sock)

    def duplicate(process: Process, number: int) -> int:
        copy: int = dup(number)
        process.loop.sockets.duplicate(number, copy)
        return copy

    patches.set(socket.socket, "_real_close", per_process(close, close_simulated))
    patches.set(socket.socket, "detach", per_process(detach, detach_simulated))
    patches.set(socket, "dup", per_process(dup, duplicate))


def _report_errors(patches: Patches) -> None:
    real = socket.socket.getsockopt

    def getsockopt(process: Process, sock: socket.socket, *args: Any) -> Any:
        if args == (socket.SOL_SOCKET, socket.SO_ERROR):
            endpoint = process.loop.sockets.of(sock)
            if hasattr(endpoint, "take_error"):
                return error_number(endpoint.take_error())
        return real(sock, *args)

    _override(patches, "getsockopt", per_process(real, getsockopt))


def _getaddrinfo(
    process: Process,
    host: Any,
    port: Any,
    family: int = 0,
    type: int = 0,
    proto: int = 0,
    flags: int = 0,
) -> Any:
    network = process.loop.network
    return dns.resolve(network, process.host, host, port, family=family, type=type, flags=flags)


def _host_entry(process: Process, host: str) -> tuple[str, list[str], list[str]]:
    addresses = [info[4][0] for info in _getaddrinfo(process, host, 0, type=socket.SOCK_STREAM)]
    return dns.reverse(process.loop.network, addresses[0]), [], addresses


def _getnameinfo(process: Process, address: Any, flags: int) -> tuple[str, str]:
    is_numeric = flags & socket.NI_NUMERICHOST
    return address[0] if is_numeric else _host_entry(process, address[0])[0], str(address[1])
