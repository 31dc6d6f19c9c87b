"""A small server for payments or jobs.

A line is pushed, except for "pop", which takes the oldest one.
"""

import queue
import socketserver

lines = queue.Queue()


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line != b"pop\n":
                lines.put(line)
                self.wfile.write(b"ok\n")
                continue
            try:
                self.wfile.write(lines.get(timeout=0.2))
            except queue.Empty:
                self.wfile.write(b"\n")


socketserver.ThreadingTCPServer.allow_reuse_address = (
    socketserver.ThreadingTCPServer.daemon_threads
) = True
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
