"""A server and a client from the standard library, which share no HTTP code with the mock."""

import asyncio
import gzip
import threading
from http.client import HTTPConnection, IncompleteRead
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer

BINARY = bytes(range(256)) * 1024


class Server(ThreadingHTTPServer):
    server_bind = TCPServer.server_bind  # The original looks the host's name up.


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self, status, body=b"", *headers):
        self.send_response(status)
        for header in (*headers, ("Content-Length", len(body)), ("Node", self.server.name)):
            self.send_header(*header)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_POST(self):
        self.server.posts += 1
        if self.headers["Transfer-Encoding"]:
            body = b""
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:-2]
            self.rfile.readline()
        else:
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        seen = [(f"Seen-{name}", value) for name, value in self.headers.items()]
        self.respond(201, body, ("Seen-Path", self.path), *seen)

    def do_GET(self):
        if self.path == "/moved":
            cookies = ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2")
            self.respond(302, b"moved", ("Location", "/count"), *cookies)
        elif self.path == "/stream":
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nfirst\n")
            self.rfile.read()
            self.server.has_left.set()
        elif self.path == "/left":
            self.respond(204 if self.server.has_left.wait(5) else 500)
        elif self.path == "/half":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n")
        else:
            self.respond(200, b"%d" % self.server.posts, ("Content-Type", "application/json"))

    def do_HEAD(self):
        self.do_GET()


async def provider(node):
    await asyncio.sleep(0.2)  # A caller that does not wait for this node finds no server.
    server = Server((node.ip, node.ports["http"]), Handler)
    server.name, server.posts, server.has_left = node.name, 0, threading.Event()
    await asyncio.to_thread(server.serve_forever)


def compare(url):
    connection = HTTPConnection(url.removeprefix("http://"), timeout=10)

    def ask(*request, **headers):
        connection.request(*request, headers=headers)
        return connection.getresponse()

    packed = gzip.compress(b"text")
    headers = {"Content-Encoding": "gzip", "Connection": "Private", "Private": "1"}
    response = ask("POST", "/a%2Fb?q=%20&q", packed, **headers)
    kept = connection.sock
    assert (response.status, response.read()) == (201, packed)
    assert response.headers["Seen-Path"] == "/a%2Fb?q=%20&q"
    assert response.headers["Seen-Host"] in url
    assert response.headers["Seen-Private"] is None
    assert ask("POST", "/", BINARY, Expect="100-continue").read() == BINARY
    assert ask("POST", "/", iter([b"a", b"b"])).read() == b"ab"
    for method, body in (("HEAD", b""), ("GET", b"moved")):
        response = ask(method, "/moved")
        assert (response.status, response.read()) == (302, body)
        assert response.headers.get_all("Set-Cookie") == ["a=1", "b=2"]
    # The request names the mock itself as its destination, and still reaches the provider.
    assert ask("GET", f"{url}/count").read() == b"3"
    assert connection.sock is kept

    assert ask("GET", "/stream").readline() == b"first\n"
    connection.close()
    response = ask("GET", "/left")
    assert (response.status, response.read()) == (204, b"")
    try:
        ask("GET", "/half").read()
    except (IncompleteRead, ConnectionError):
        return
    raise AssertionError("the mock has completed half a response")


async def caller(node):
    await asyncio.to_thread(compare, node.params["upstream"])
    print("compared", flush=True)
    await asyncio.Event().wait()
