"""A store of registers, counters, sets, queues, accounts and locks, with a line protocol."""

import asyncio
import json


class Store:
    def __init__(self, node):
        self.file = node.data / "state.json"
        self.data = json.loads(self.file.read_text()) if self.file.exists() else {}
        self.earlier = {}

    def apply(self, verb, key="", value=None, other=None):
        data = self.data
        match verb:
            case "get":
                return data.get(key)
            case "stale":
                found, self.earlier[key] = self.earlier.get(key), data.get(key)
                return found
            case "fixed" if int(key.rpartition("-")[2]) >= 1000:
                return "no"
            case "cas" if data.get(key) != other:
                return "no"
            case "put" | "fixed" | "cas":
                data[key] = value
            case "delete":
                data.pop(key, None)
            case "count":
                return data.get(key, 0)
            case "increment":
                data[key] = data.get(key, 0) + int(value)
            case "list":
                return data.get(key, [])
            case "add":
                data.setdefault(key, []).append(value)
            case "remove":
                data[key] = [each for each in data.get(key, []) if each != value]
            case "take":
                return data[key].pop(0) if data.get(key) else None
            case "transfer":
                data[key] = data.get(key, 0) - int(other)
                data[value] = data.get(value, 0) + int(other)
            case "all":
                return data
            case "acquire":
                if key in data:
                    return "no"
                data[key], data["token"] = value, data.get("token", 0) + 1
                return data["token"]
            case "release":
                if data.get(key) != value:
                    return "no"
                del data[key]
            case "guarded":
                if int(other) < data.get(f"fence {key}", 0):
                    return "no"
                data[f"fence {key}"] = int(other)
            case "txn":
                return "no"
        return True

    async def serve(self, reader, writer):
        try:
            while line := await reader.readline():
                await asyncio.sleep(0.002)
                reply = json.dumps(self.apply(*line.decode().split()[:4]))
                self.file.write_text(json.dumps(self.data))
                await asyncio.sleep(0.001)
                writer.write(reply.encode() + b"\n")
        except ConnectionError:
            pass


async def main(node):
    server = await asyncio.start_server(Store(node).serve, node.address, node.ports["lines"])
    await server.serve_forever()
