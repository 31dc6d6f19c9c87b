"""A direct connection to one MongoDB server, without automatic retries."""

from collections.abc import Mapping
from typing import Any

from pymongo import AsyncMongoClient

from planc_runtime.clients.credentials import of_product
from planc_vocabulary.products import MONGODB

Connection = AsyncMongoClient[dict[str, Any]]


def connect(address: str, port: int, env: Mapping[str, str]) -> Connection:
    """Return a client that connects at its first command."""
    credentials = of_product(MONGODB, env)
    return AsyncMongoClient(
        address,
        port,
        username=credentials.user or None,
        password=credentials.password or None,
        directConnection=True,
        retryWrites=False,
        retryReads=False,
        serverSelectionTimeoutMS=500,
        connectTimeoutMS=1000,
        serverMonitoringMode="poll",
    )
