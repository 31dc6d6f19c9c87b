"""A gRPC server that responds to every call with SERVING. It needs only the standard library."""

from __future__ import annotations

import os
import socketserver

DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS, ACK = 1, 4, 1
PREFACE_SIZE = 24


class Health(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.rfile.read(PREFACE_SIZE)
        self._send(SETTINGS, 0, bytes(4), b"")
        while header := self.rfile.read(9):
            self.rfile.read(int.from_bytes(header[:3], "big"))
            kind, flags, stream = header[3], header[4], header[5:]
            if kind == SETTINGS and not flags:
                self._send(SETTINGS, ACK, stream, b"")
            elif kind == DATA and flags & END_STREAM:
                self._send(HEADERS, END_HEADERS, stream, b"\x88\x0f\x10\x10application/grpc")
                self._send(DATA, 0, stream, b"\0\0\0\0\2\x08\x01")
                self._send(HEADERS, END_HEADERS | END_STREAM, stream, b"\0\x0bgrpc-status\x010")

    def _send(self, kind: int, flags: int, stream: bytes, payload: bytes) -> None:
        self.wfile.write(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload)


if __name__ == "__main__":
    socketserver.ThreadingTCPServer((os.environ["ADDRESS"], 50051), Health).serve_forever()
