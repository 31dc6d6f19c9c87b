"""Connection of a Redis subscription, which answers commands and then only delivers messages."""

from typing import Any

from planc_runtime.clients.errors import MAX_REPLY, NoResponse, ReplyTooLarge
from planc_runtime.clients.redis.protocol import ErrorString, RedisReply, ReplyParser
from planc_runtime.clients.tcp.stream_connection import StreamConnection
from planc_vocabulary.protocols import CHANNEL_FIELD


class Subscription(StreamConnection[Any]):
    """Implements `MessageStream`. It never sends HELLO 3, so each message is an ordinary array."""

    def __init__(self) -> None:
        super().__init__()
        self._parser = ReplyParser()
        self._unparsed = 0

    def data_received(self, data: bytes) -> None:
        self._unparsed += len(data)
        try:
            for value in self._parser.values(data):
                self._unparsed = 0
                self.inbox.put(value)
        except ValueError as error:
            self.end(NoResponse(str(error)))
        if self._unparsed > MAX_REPLY:
            self.end(ReplyTooLarge())

    async def ask(self, request: bytes) -> RedisReply:
        """Return the first reply to a command. Raises NoResponse."""
        self.write(request)
        value = await self.inbox.get()
        return RedisReply(None, str(value)) if type(value) is ErrorString else RedisReply(value)

    async def receive(self) -> dict[str, Any]:
        while True:
            match await self.inbox.get():
                case ["message" | "smessage", channel, text] | ["pmessage", _, channel, text]:
                    return {"reply": text, CHANNEL_FIELD: channel}
                case ["unsubscribe" | "punsubscribe" | "sunsubscribe", channel, _]:
                    # A node does this when the channel's slot moves, and keeps the connection.
                    raise NoResponse(f"the server ended the subscription to {channel}")
                case ErrorString() as error:
                    raise NoResponse(str(error))
