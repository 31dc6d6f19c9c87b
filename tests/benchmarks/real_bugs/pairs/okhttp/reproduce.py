"""Script that silences the open connections to the price service, while new ones work."""

import select
import socket
import socketserver
import sys
import threading

from tests.benchmarks.real_bugs.reproduction import BUG_SHOWN, HOST, running

forwarded = set()


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        forwarded.add(self)
        with socket.create_connection((HOST, prices.port)) as upstream:
            peers = {self.request: upstream, upstream: self.request}
            while True:
                for source in select.select(list(peers), [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    if self in forwarded:
                        peers[source].sendall(data)


relay = socketserver.ThreadingTCPServer((HOST, 0), Relay)
threading.Thread(target=relay.serve_forever, daemon=True).start()
relay_address = f"{HOST}:{relay.server_address[1]}"
with (
    running("node", "{lib}/prices.js", "{address}") as prices,
    running("java", "-cp", "{lib}:{lib}/*", "App", "{address}", relay_address) as app,
):
    assert any(app.call("visit") for _ in range(15))
    forwarded.clear()
    sys.exit(0 if any(app.call("visit") for _ in range(15)) else BUG_SHOWN)
