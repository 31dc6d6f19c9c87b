"""Protocol clients, which turn a plan's operations into requests and responses into outcomes.

Each protocol has a transport. All protocols share `spec` (operations with their expressions
bound), `routing` (node selection and retries) and `outcome` (the classification of responses).

The engine binds every expression of a plan to a plain function, so clients and workloads do not
depend on the plan's values. A connection's `invoke` returns a `Reply`, and never raises for a
network error.
"""

from planc_runtime.clients.connect import connect
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import (
    ClientSpec,
    Command,
    Endpoint,
    Line,
    OperationSpec,
    RedisCommand,
)

__all__ = [
    "ClientSpec",
    "Command",
    "Endpoint",
    "HttpRequest",
    "Line",
    "OperationSpec",
    "RedisCommand",
    "connect",
]
