"""Protocol clients, which turn a plan's operations into requests and responses into outcomes.

Each protocol has a transport module. All protocols share `spec` (operations with their expressions
bound), `routing` (node selection and retries) and `outcome` (the classification of responses).
"""

from planc_runtime.clients.connect import connect
from planc_runtime.clients.spec import (
    ClientSpec,
    Command,
    Endpoint,
    HttpRequest,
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
