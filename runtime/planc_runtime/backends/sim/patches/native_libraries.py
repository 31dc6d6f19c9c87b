"""Patches that stop well-known libraries before their C code opens a socket on the real network.

`native_sockets` detects other libraries, but only after they have done so.
"""

import logging
import traceback
from functools import partial, wraps
from typing import Any

from planc_runtime.backends.sim.networking.native_sockets import HELP
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.unsupported import unsupported_function

_GRPC = ("server", "insecure_channel", "secure_channel")
_ENTRY_POINTS = {
    "grpc": ("gRPC", _GRPC),
    "grpc.aio": ("gRPC", _GRPC),
    "zmq": ("ZeroMQ", ("Context.socket", "Socket.__init__")),
    "psycopg": ("psycopg", ("connect", "Connection.connect", "AsyncConnection.connect")),
    "psycopg2": ("psycopg2", ("connect",)),
    "MySQLdb": ("mysqlclient", ("connect", "Connect", "Connection")),
    "mariadb": ("MariaDB Connector", ("connect",)),
    "pyodbc": ("ODBC", ("connect",)),
    "pycurl": ("libcurl", ("Curl",)),
    "confluent_kafka": ("librdkafka", ("Producer", "Consumer")),
    "pynng": ("nng", ("Socket.listen", "Socket.dial")),
    "uvloop": ("uvloop", ("new_event_loop", "Loop")),
    "gevent.monkey": ("gevent", ("patch_all", "patch_socket")),
    "gevent.hub": ("gevent", ("Hub.__init__",)),
    "eventlet": ("eventlet", ("monkey_patch", "listen", "connect")),
}
"""The name of each module's library, and the callables that lead to its sockets."""


def apply(patches: Patches) -> None:
    for module, (library, paths) in _ENTRY_POINTS.items():
        refuse = unsupported_function(f"run {library}", HELP)
        patches.when_imported(module, partial(_guard, patches, paths, refuse))
    # Formatting a time or a traceback overwrites `errno` before anything reaches the log.
    for report in (logging.LogRecord, traceback.TracebackException):
        patches.set(report, "__init__", _after_error_check(vars(report)["__init__"]))


def _after_error_check(real: Any) -> Any:
    def checked(process: Process, /, *args: Any, **keywords: Any) -> None:
        process.check_native_error()
        real(*args, **keywords)

    return wraps(real)(per_process(real, checked))


def _guard(patches: Patches, paths: tuple[str, ...], refuse: Any, module: Any) -> None:
    for path in paths:
        owner, _, name = path.rpartition(".")
        holder = getattr(module, owner, None) if owner else module
        if (real := getattr(holder, "__dict__", {}).get(name)) is None:
            continue
        if isinstance(real, classmethod):
            patches.set(
                holder, name, classmethod(per_process(real.__func__, refuse, nodes_only=True))
            )
        elif isinstance(real, type):
            patches.set(holder, name, _guarded_class(real, refuse))
        else:
            patches.set(holder, name, per_process(real, refuse, nodes_only=True))


def _guarded_class(real: Any, refuse: Any) -> type:
    """Return a subclass that nodes cannot instantiate. Annotations and subclasses keep working."""

    def new(cls: type, *args: Any, **keywords: Any) -> Any:
        if (process := PROCESS.get()) is not None and process.is_node:
            refuse(process)
        return real.__new__(cls, *args, **keywords)

    return type(real)(real.__name__, (real,), {"__new__": new})  # type: ignore[no-any-return]
