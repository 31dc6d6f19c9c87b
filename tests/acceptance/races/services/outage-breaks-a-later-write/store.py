"""A small store in memory.

Each line is a JSON list: ["get", key], ["set", key, value] or ["del", key].
"""

import json
import socketserver

values = {}


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            verb, key, *value = json.loads(line)
            if verb == "set":
                values[key] = value[0]
            if verb == "del":
                values.pop(key, None)
            self.wfile.write(json.dumps(values.get(key)).encode() + b"\n")


socketserver.ThreadingTCPServer.allow_reuse_address = (
    socketserver.ThreadingTCPServer.daemon_threads
) = True
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
