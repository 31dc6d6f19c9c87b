"""A proxy with the name `postgres`, in front of a server that has only a Unix socket."""

import select
import socket
import socketserver
import subprocess
import sys
from pathlib import Path


class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        with socket.socket(socket.AF_UNIX) as server:
            server.connect(f"{FOLDER}/.s.PGSQL.5432")
            peers = {server: self.request, self.request: server}
            while data := (source := select.select(peers, [], [])[0][0]).recv(65536):
                peers[source].sendall(data)


FOLDER = Path(__file__).with_name("pg")
process = subprocess.Popen([*sys.argv[1:], "-k", FOLDER], stderr=subprocess.PIPE)
assert any(b"ready to accept" in line for line in process.stderr)
Path("/proc/self/comm").write_text("postgres")
socketserver.ThreadingTCPServer(("", 5432), Handler).serve_forever()
