"""A threaded server on which /NAME calls the function NAME."""

import json
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def serve(*functions, host="127.0.0.1", port=8000):
    routes = {f"/{each.__name__}": each for each in functions}

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            try:
                code, body = 200, routes.get(self.path, dict)() or {}
            except Exception:
                traceback.print_exc()
                code, body = 500, {}
            data = json.dumps(body).encode()
            self.send_response(code)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        do_GET = do_POST

    ThreadingHTTPServer((host, port), Handler).serve_forever()
