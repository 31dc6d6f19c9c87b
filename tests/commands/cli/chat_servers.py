"""Chat services on python-socketio and on Ariadne's graphql-ws, which drop silent clients.

They lose one message if the parameter `loses` is set.
"""

import asyncio
from collections import defaultdict


def is_lost(node, text):
    return node.params["loses"] and str(text) == "30"


async def socket_io(node):
    # Each server loads only its own framework.
    import socketio  # noqa: PLC0415
    from aiohttp import web  # noqa: PLC0415

    server = socketio.AsyncServer(async_mode="aiohttp", ping_interval=0.5, ping_timeout=0.5)
    application = web.Application()
    server.attach(application)

    @server.event
    async def join(session, room):
        await server.enter_room(session, room)

    @server.event
    async def say(session, room, text):
        if not is_lost(node, text):
            await server.emit("said", text, room=room)
        return text

    runner = web.AppRunner(application)
    await runner.setup()
    await web.TCPSite(runner, node.address, node.ports["http"]).start()
    await asyncio.Event().wait()


async def graphql(node):
    # Each server loads only its own framework.
    import uvicorn  # noqa: PLC0415
    from ariadne import MutationType, SubscriptionType, make_executable_schema  # noqa: PLC0415
    from ariadne.asgi import GraphQL  # noqa: PLC0415
    from ariadne.asgi.handlers import GraphQLTransportWSHandler  # noqa: PLC0415

    rooms, mutation, subscription = defaultdict(list), MutationType(), SubscriptionType()

    @mutation.field("say")
    def say(*_, room, text):
        for queue in () if is_lost(node, text) else rooms[room]:
            queue.put_nowait(text)

    @subscription.source("said")
    async def said(*_, room):
        rooms[room].append(queue := asyncio.Queue())
        while True:
            yield await queue.get()

    subscription.set_field("said", lambda text, *_, room: text)
    types = """type Query { ok: Boolean }
        type Mutation { say(room: String!, text: String!): Boolean }
        type Subscription { said(room: String!): String }"""
    schema = make_executable_schema(types, mutation, subscription)
    application = GraphQL(schema, websocket_handler=GraphQLTransportWSHandler())
    config = uvicorn.Config(application, node.address, node.ports["http"], lifespan="off")
    await uvicorn.Server(config).serve()
