"""An amqtt broker, and an application that publishes and subscribes with amqtt's own client."""

import asyncio
from collections import deque

from amqtt.broker import Broker
from amqtt.client import MQTTClient
from http_front import require_version, serve


async def broker(node):
    require_version("amqtt", "0.12.1")
    await Broker(
        {
            "listeners": {"default": {"type": "tcp", "bind": f"{node.ip}:{node.ports['mqtt']}"}},
            "plugins": {
                "amqtt.plugins.authentication.AnonymousAuthPlugin": {"allow_anonymous": False}
            },
        }
    ).start()
    await asyncio.Event().wait()


async def app(node):
    server = next(p for p in node.peers if "mqtt" in p.ports)
    qos, inbox = node.params["qos"], deque()
    client = MQTTClient(
        node.name, {"cleansession": False, "reconnect_retries": -1, "reconnect_max_interval": 1}
    )
    await client.connect(
        f"mqtt://user:secret@{server.ip}:{server.ports['mqtt']}/", cleansession=False
    )
    await client.subscribe([(f"to/{node.name}", qos)])

    async def listen():
        while True:
            try:
                inbox.append((await client.deliver_message()).data.decode())
            except (
                Exception
            ) as error:  # the connection is lost; the client connects again by itself
                print("deliver_message:", repr(error))
                await asyncio.sleep(0.1)

    async def enqueue(message):
        await client.publish(f"to/{node.name}", str(message).encode(), qos=qos)

    async def dequeue():
        return inbox.popleft() if inbox else None

    await asyncio.gather(listen(), serve(node, enqueue=enqueue, dequeue=dequeue))
