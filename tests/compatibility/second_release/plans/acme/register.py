"""A register that speaks one line per request."""

import asyncio


async def main(node):
    values = {}

    async def serve(reader, writer):
        words = (await reader.readline()).decode().split()
        if words[:1] == ["write"] and "forgetful" not in node.planted:
            values[words[1]] = words[2]
        if words:
            writer.write(f"{values.get(words[1], '')}\n".encode())
        writer.close()

    server = await asyncio.start_server(serve, node.address, node.ports["front"])
    print("listening", flush=True)
    await server.serve_forever()
