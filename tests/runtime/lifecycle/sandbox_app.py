"""A development server. `sandbox_app.py ADDRESS...` listens on port 3000, and answers lines."""

import contextlib
import os
import socket
import sqlite3
import sys
import threading

kept = {}


def add(name):
    path = os.path.expandvars(os.path.expanduser(name))
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        database.execute("create table if not exists notes (text)")
        database.execute("insert into notes values ('new')")
        return database.execute("select count(*) from notes").fetchone()[0]


def unix(name):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(name)
    return "connected"


def own_unix(name):
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(name)
        listener.listen()
        return unix(name)


def peer(address):
    return address


def ask(host, port, seconds=60):
    if (host, port) not in kept:
        kept[host, port] = socket.create_connection((host, int(port)), timeout=60)
    try:
        kept[host, port].settimeout(float(seconds))
        kept[host, port].sendall(b"peer\n")
        return kept[host, port].recv(100).decode().strip()
    except OSError:
        del kept[host, port]
        raise


def bind(address):
    return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET), address


def listen_again(address):
    listen([address], 3000)


def open_port(port):
    listen(["127.0.0.1"], int(port))
    return "open"


def ask_name(port):
    """Return the name of the server at which a new connection to localhost arrives."""
    with socket.create_connection(("localhost", int(port)), timeout=60) as connection:
        connection.sendall(b"name\n")
        return connection.recv(100).decode().strip()


def name(_):
    return os.environ["NAME"]


def listen(addresses, port):
    listeners = [bind(each) for each in addresses]
    for listener, address in listeners:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if ":" in address and "." not in address:
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        listener.bind((address, port))
    for listener, _ in listeners:
        listener.listen()
        threading.Thread(target=accept, args=(listener,)).start()


def accept(listener):
    while True:
        threading.Thread(target=serve, args=listener.accept()).start()


def serve(connection, address):
    with contextlib.suppress(OSError), connection, connection.makefile() as lines:
        for name, *arguments in map(str.split, lines):
            try:
                reply = globals()[name](*(arguments or address[:1]))
            except OSError as error:
                reply = error.strerror or "timeout"
            connection.sendall(f"{reply}\n".encode())


if __name__ == "__main__":
    listen(sys.argv[1:], int(os.environ.get("PORT", "3000")))
    threading.Event().wait()
