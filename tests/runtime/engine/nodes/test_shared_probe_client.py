"""The connection that the status and the ready probes of a node share."""

import asyncio

import pytest

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.nodes.probe_client import ProbeClient

REQUEST = HttpRequest("GET", "/", {})


@pytest.mark.realtime
def test_a_probe_survives_a_connection_that_is_dropped_while_it_waits_for_its_turn():
    async def scenario():
        requests = 0

        async def serve(reader, writer):
            nonlocal requests
            while await reader.read(1000):
                requests += 1
                if requests == 2:
                    client.drop()  # The end of a fault does this.
                    break
                writer.write(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")
            writer.close()

        async def poll_twice():
            await client.ask(REQUEST, 10)
            return await client.ask(REQUEST, 10)

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            client = ProbeClient(*server.sockets[0].getsockname())
            async with asyncio.timeout(20):
                askers = poll_twice(), client.ask(REQUEST, 10)
                answer, _ = await asyncio.gather(*askers, return_exceptions=True)
            client.drop()
        return answer

    assert asyncio.run(scenario()).status == 200
