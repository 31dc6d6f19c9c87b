"""Redis client that sends WAIT after every write, and acknowledges only replicated writes.

WAIT covers only the writes of its own connection, so both commands use the same one.
"""

from typing import Any

from planc_libraries.redis_connection import Connection, ErrorReply
from planc_runtime.clients.credentials import of_product
from planc_runtime.clients.redis.errors import had_no_effect
from planc_vocabulary.products import REDIS

WAIT_MS = 300


class NotReplicated(Exception):
    """The primary has the write, but too few replicas are known to have it."""


class ReplicatedSets:
    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint
        self._connection: Connection | None = None

    async def add(self, k: str, element: Any) -> None:
        connection = await self._connect()
        try:
            await connection.command("SADD", k, element)
        except ErrorReply as error:
            if had_no_effect("SADD", str(error)):
                # planc records a failure, and tries another node.
                raise ConnectionRefusedError(str(error)) from error
            raise
        wanted = int(self._endpoint.params.get("wait_replicas", 1))
        if (replicas := await connection.command("WAIT", wanted, WAIT_MS)) < wanted:
            raise NotReplicated(f"{replicas} of {wanted} replicas confirmed within {WAIT_MS} ms")

    async def read(self, k: str) -> list[str]:
        return sorted(await (await self._connect()).command("SMEMBERS", k))

    async def close(self) -> None:
        if self._connection is not None:
            self._connection.close()

    async def _connect(self) -> Connection:
        if self._connection is None or self._connection.is_closed:
            await self.close()
            endpoint = self._endpoint
            password = of_product(REDIS, endpoint.env, endpoint.command).password
            try:
                self._connection = await Connection.open(endpoint.ip, endpoint.port, password)
            except OSError as error:
                raise ConnectionRefusedError(str(error)) from error
        return self._connection
