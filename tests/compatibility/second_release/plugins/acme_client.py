"""Client plug-in for a protocol of one line per request."""

import asyncio

from planc_runtime.clients.outcome import NoAnswer, NotSent, judged
from planc_runtime.clients.route import Wire
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec
from planc_runtime.protocols.client import Reply
from planc_runtime.protocols.outcome import Outcome


class WordsWire(Wire):
    sent = False

    def __init__(self, spec: ClientSpec):
        self.spec = spec

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope) -> Reply:
        request = operation.build(scope)
        line = request.text if hasattr(request, "text") else " ".join(map(str, request.words))
        self.sent = False
        try:
            reader, writer = await asyncio.open_connection(endpoint.address, endpoint.port)
        except OSError:
            raise NotSent("connection refused") from None
        try:
            self.sent = True
            writer.write(line.encode() + b"\n")
            answer = await reader.readline()
        except OSError:
            answer = b""
        finally:
            writer.close()
        if not answer:
            raise NoAnswer("connection lost")
        fields = {"reply": int(answer) if answer.strip() else None}
        return judged(operation, Outcome.OK, {**fields, **scope}, fields)

    async def drop(self, endpoint): ...

    async def close(self): ...
