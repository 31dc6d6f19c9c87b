"""A service that logs, stores and returns the values of a file in many escapings."""

import gzip
import html
import json
import shlex
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import quote

ESCAPINGS = (str, repr, json.dumps, html.escape, quote, shlex.quote, lambda e: e.replace("'", "''"))
VALUES = json.loads(Path(sys.argv[2]).read_bytes())
TEXT = "\n".join(escape(value) for escape in ESCAPINGS for value in VALUES.values())


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = VALUES.get(self.path.removeprefix("/enter/"), TEXT).encode()
        if self.path == "/enter/shared":
            body = b"Token " + body
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


print("this line is packed", TEXT, sep="\n", flush=True)
Path("old.log.gz").write_bytes(gzip.compress(TEXT.encode()))
HTTPServer((sys.argv[1], 8000), Handler).serve_forever()
