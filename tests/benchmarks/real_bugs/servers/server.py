"""HTTP server of the Python applications. ../README.md describes its protocol."""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit


def serve(**operations):
    class Handler(BaseHTTPRequestHandler):
        def respond(self):
            url, length = urlsplit(self.path), int(self.headers.get("Content-Length", 0))
            key, value = dict(parse_qsl(url.query)).get("k"), self.rfile.read(length)
            if len(value) < length:
                return
            try:
                result = operations[url.path[1:]](key, value.decode())
                status, body = (404, b"") if result is None else (200, str(result).encode())
            except Exception as error:
                print(repr(error), file=sys.stderr)
                status, body = 500, repr(error).encode()
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = respond

    class Server(ThreadingHTTPServer):
        request_queue_size = 128

    host, port = sys.argv[1].split(":")
    Server((host, int(port)), Handler).serve_forever()
