"""A server that reports how it was started, and keeps one register over several protocols.

It needs only the standard library, so that it runs in any image that has Python.
"""

from __future__ import annotations

import json
import os
import signal
import socketserver
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

STATE: dict[str, Any] = {"value": None, "lying": False, "requests": 0}


class Http(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        STATE["requests"] += 1
        if self.path == "/numbers":
            self._respond(f"# TYPE requests_total counter\nrequests_total {STATE['requests']}\n")
            return
        facts = {"uid": os.getuid(), "cwd": os.getcwd(), "args": sys.argv[1:]}
        self._respond(json.dumps({**STATE, **facts, "word": os.environ.get("WORD")}))

    def do_PUT(self) -> None:
        STATE["value"] = self.path[1:]
        self._respond("{}")

    def do_POST(self) -> None:
        STATE["lying"] = self.command == "POST"
        self._respond("{}")

    def do_DELETE(self) -> None:
        self.do_POST()

    def _respond(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


class Lines(socketserver.StreamRequestHandler):
    """Responds to `GET` and `SET key value`, as plain lines or in the Redis protocol."""

    def handle(self) -> None:
        while line := self.rfile.readline().decode().strip():
            is_redis = line.startswith("*")
            parts = [self.rfile.readline() for _ in range(2 * int(line[1:]) if is_redis else 0)]
            words = [part.decode().strip() for part in parts[1::2]] or line.split()
            if words[0] == "SET":
                STATE["value"] = words[-1]
            self.wfile.write(f"{'+' * is_redis}{STATE['value']}\r\n".encode())


def serve() -> None:
    signal.signal(signal.SIGUSR1, lambda *_: sys.exit("stopped by SIGUSR1"))
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.ThreadingMixIn.daemon_threads = True
    address = os.environ["ADDRESS"]
    servers = [
        ThreadingHTTPServer((address, 8080), Http),
        socketserver.ThreadingTCPServer((address, 8081), Lines),
    ]
    if certificate := os.environ.get("CERTIFICATE"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
        servers[0].socket = context.wrap_socket(servers[0].socket, server_side=True)
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    print("serving", flush=True)
    threading.Event().wait()


if __name__ == "__main__":
    serve()
