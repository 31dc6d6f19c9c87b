"""A server that sends one message over server-sent events or a WebSocket, without any library."""

import base64
import hashlib
import os
import socketserver

ACCEPT_SUFFIX = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


class Greeter(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        key = b""
        while line := self.rfile.readline().strip():
            name, _, value = line.partition(b":")
            if name.lower() == b"sec-websocket-key":
                key = value.strip()
        if key:
            accept = base64.b64encode(hashlib.sha1(key + ACCEPT_SUFFIX).digest())
            head = b"101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade"
            response = head + b"\r\nSec-WebSocket-Accept: " + accept + b"\r\n\r\n\x81\x05hello"
        else:
            response = b"200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: hello\n\n"
        self.wfile.write(b"HTTP/1.1 " + response)


if __name__ == "__main__":
    socketserver.ThreadingTCPServer((os.environ["ADDRESS"], 8080), Greeter).serve_forever()
