"""The changes of an SQLite restore reach a sandbox or a container, whatever their size."""

import asyncio

import pytest

from planc_runtime.backend_support.inspection_server import InspectionServer
from planc_runtime.backend_support.node_inspector import NodeInspector


@pytest.mark.only_on("Linux")
def test_a_request_may_exceed_the_default_limit_of_a_stream(tmp_path):
    changes, received = bytes(1 << 20), []

    async def inspect(node, operation, arguments):
        received.append(bytes.fromhex(arguments[-1]))

    async def restore():
        server = InspectionServer(tmp_path, inspect)
        await server.start()
        try:
            inspector = NodeInspector(server.address_of("web"), None)
            await asyncio.to_thread(inspector.write_database, "app.db", [], changes)
        finally:
            server.close()

    asyncio.run(restore())

    assert received == [changes]
