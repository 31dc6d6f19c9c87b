"""A node that evaluates each request, a Python expression, in a thread of its own."""

import contextlib
import importlib
import socketserver
from typing import Any


class Report(Exception):
    """It carries a value back in the answer."""


def report(value: Any) -> None:
    raise Report(value)


def attempt(function: Any, *arguments: Any) -> None:
    with contextlib.suppress(Exception):
        function(*arguments)


def execute_all(cursor: Any, sql: str) -> None:
    cursor.execute(sql)
    while cursor.nextset():
        pass


NAMES: dict[str, Any] = {
    "load": importlib.import_module,
    "attempt": attempt,
    "execute_all": execute_all,
    "report": report,
}


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            eval(self.rfile.readline(), NAMES)
            self.wfile.write(b"done\n")
        except Exception as error:
            self.wfile.write(f"{type(error).__name__} {str(error)!r}\n".encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True


if __name__ == "__main__":
    Server(("", 7101), Handler).serve_forever()
