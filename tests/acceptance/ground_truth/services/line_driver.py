"""A database driver (PEP 249) whose only statement sends its parameter to a reference service."""

import json
import socket

paramstyle = "qmark"
SQLSTATES = {404: "42704", 409: "23505", 429: "53300"}


class Error(Exception):
    def __init__(self, sqlstate):
        super().__init__(f"error {sqlstate}")
        self.sqlstate = sqlstate


class ProgrammingError(Error): ...


class OperationalError(Error): ...


class InterfaceError(Error): ...


class DatabaseError(Error): ...


class Connection:
    autocommit = True

    def __init__(self, host, port):
        self.socket = socket.create_connection((host, port))
        self.lines = self.socket.makefile("rb")

    def cursor(self):
        return Cursor(self)

    def rollback(self):
        pass

    def close(self):
        self.lines.close()
        self.socket.close()


class Cursor:
    description = (("value",),)
    rowcount = 1

    def __init__(self, connection):
        self.connection = connection
        self.rows = []

    def execute(self, statement, parameters):
        try:
            self.connection.socket.sendall(f"{parameters[0]}\n".encode())
            reply = json.loads(self.connection.lines.readline())
        except (OSError, ValueError):
            raise OperationalError("08006") from None
        status = reply["status"]
        if status >= 400 and not (status == 404 and "lookup" in statement):
            raise DatabaseError(SQLSTATES.get(status, "58030"))
        self.rows = [(json.dumps(reply["value"]),)]

    def fetchone(self):
        return self.rows.pop(0) if self.rows else None

    def fetchall(self):
        return self.rows

    def close(self):
        pass


connect = Connection
