"""A service that runs the statements it is sent, on named connections that stay open."""

import importlib
import json
import socket
import socketserver

lazy from bson import json_util

lazy from planc.init.learning.stores.system_stores import SystemStores

CONNECTIONS = {}


def execute(session, driver, settings, statement):
    module = importlib.import_module(driver)
    if session not in CONNECTIONS:
        connect = module.MongoClient if driver == "pymongo" else module.connect
        CONNECTIONS[session] = connect(**settings)
    connection = CONNECTIONS[session]
    if driver == "pymongo":
        reply = connection.shop.command(json_util.loads(statement))
        return reply.get("cursor", {}).get("firstBatch", [])
    cursor = connection.cursor()
    cursor.execute(statement)
    return cursor.fetchall() if cursor.description else []


def answer(session, driver, settings, statements):
    try:
        return [sorted(map(repr, execute(session, driver, settings, e))) for e in statements]
    except Exception as error:
        return repr(error)


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(json.dumps(answer(*json.loads(line))).encode() + b"\n")


def notes_of_init(nodes):
    return SystemStores(nodes).notes


def send(node, *request):
    if node.external:
        return answer(*request)
    with socket.create_connection((node.host, 7000)) as connection:
        connection.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(connection.makefile().readline())


if __name__ == "__main__":
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
