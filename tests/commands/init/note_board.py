"""An application with HTML forms, which also runs on `sim`."""

import asyncio
from urllib.parse import parse_qsl


class Board:
    """Its forms need a token of their page. A lamp has a switch that says what it does next."""

    def __init__(self, *, needs_receipt=False):
        self.state = {"notes": {}, "lamp": {"is": "off"}, "tickets": {}, "serials": {}}
        self.tokens, self.needs_receipt, self.is_pending = set(), needs_receipt, False

    def form(self, action, button, **hidden):
        self.tokens.add(token := f"tk{7919 * (len(self.tokens) + 1):014x}")
        fields = {"token": token, **hidden}.items()
        inputs = "".join(f'<input type="hidden" name="{k}" value="{v}">' for k, v in fields)
        return (
            f'<form action="{action}">{inputs}<input name="text"><button>{button}</button></form>'
        )

    def add(self, kind, text):
        self.state["serials"][kind] = key = self.state["serials"].get(kind, 0) + 1
        self.state[kind][key] = text
        return key

    def answer(self, method, path, headers, body):
        fields, notes, lamp = dict(parse_qsl(body)), self.state["notes"], self.state["lamp"]
        if method == "POST" and (fields.get("token") not in self.tokens or self.is_pending):
            return 403, [], "refused"
        match method, *path[1:].split("/"):
            case "GET", "notes", "new":
                return 200, [], self.form("/notes", "Add note", kind="plain")
            case "POST", "notes" if fields.get("kind") == "plain":
                self.add("notes", fields["text"])
                self.is_pending = self.needs_receipt
                return 303, [("location", "/receipt")], ""
            case "GET", "receipt":
                self.is_pending = False
                return 200, [], "<p>Thank you</p>"
            case "GET", "notes":
                rows = (
                    f'<tr><td>{v}<td><a href="/notes/{k}">open</a></tr>' for k, v in notes.items()
                )
                return 200, [], f"<table>{''.join(rows)}</table>"
            case "GET", "notes", key if int(key) in notes:
                return 200, [], self.form(f"/notes/{key}", "Save")
            case "POST", "notes", key if int(key) in notes:
                notes[int(key)] = fields["text"]
                return 303, [("location", "/notes")], ""
            case "GET", "lamp":
                return (
                    200,
                    [],
                    self.form("/lamp", "Switch", to="on" if lamp["is"] == "off" else "off"),
                )
            case "POST", "lamp" if fields["to"] in ("on", "off"):
                lamp["is"] = fields["to"]
                return 303, [("location", "/lamp")], ""
            case "POST", "tickets":
                key = f"T-{self.add('tickets', 'open'):04}7"
                return (
                    200,
                    [],
                    f'<td>\n      Ticket</td>\n    <td class="code">\n      {key}\n</td>',
                )
            case "GET", "tickets", _:
                return 200, [], "<p>open</p>"
        return 404, [], "unknown"


async def main(node):
    board = Board()

    async def serve(reader, writer):
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        length = head.lower().partition("content-length: ")[2].partition("\r")[0]
        body = await reader.readexactly(int(length or 0))
        status, fields, text = board.answer(*head.split()[:2], {}, body.decode())
        fields += [("content-length", len(text)), ("connection", "close")]
        lines = "".join(f"{name}: {value}\r\n" for name, value in fields)
        writer.write(f"HTTP/1.1 {status} X\r\n{lines}\r\n{text}".encode())
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, node.address, node.ports["http"])
    await server.serve_forever()
