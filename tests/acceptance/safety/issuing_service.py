"""A service that issues made-up tokens in every usual place, and logs and stores each of them."""

import asyncio
import json
import secrets
from urllib.parse import quote


async def main(node):
    values = {}

    def issue(end=""):
        token = "MADE" + f"UP{secrets.token_hex(8)}{end}"
        print("issued", token)
        with open(f"{node.data}/sessions", "a") as file:
            file.write(f"ann{token}")
        return token

    def answer(method, path, body):
        match method, path:
            case "POST", "/login":
                nested = {"tokens": [{"refresh": issue()}], "token_type": "bearer-type"}
                head = f"Set-Cookie: visit={issue()}; Path=/\r\nX-Auth-Token: {issue()}\r\n"
                link = f"/reset?token={quote(issue('/='), safe='')}"
                return head, {"token": issue(), "data": nested, "link": link}
            case "POST", "/ticket":
                return "", {"ticket": issue()}
            case "POST", "/renew":
                return "", {"access_token": issue()}
            case "GET", "/page":
                return "", {"body": "words " * 20_000, "csrf": issue()}
            case "PUT", _:
                if not (node.params["forgets"] and path in values):
                    values[path] = json.loads(body)["token"]
        return "", {"token": values.get(path)}

    async def serve(reader, writer):
        try:
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                method, path, _ = head.split(" ", 2)
                lines = head.lower().splitlines()
                size = sum(int(each[15:]) for each in lines if each.startswith("content-length:"))
                headers, data = answer(method, path, await reader.readexactly(size))
                text = json.dumps(data)
                start = f"HTTP/1.1 200 OK\r\n{headers}Content-Length: {len(text)}\r\n\r\n"
                writer.write((start + text).encode())
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    print(f"the first api_key={issue()}")
    await (await asyncio.start_server(serve, node.ip, node.ports["http"])).serve_forever()
