"""A client program for the store's TCP lines. Usage: ADDRESS PORT."""

import json
import socket
import sys


def send(operation, arguments):
    words = (each if isinstance(each, str) else json.dumps(each) for each in arguments.values())
    try:
        with socket.create_connection((sys.argv[1], int(sys.argv[2]))) as connection:
            connection.sendall(" ".join((operation, *words)).encode() + b"\n")
            reply = json.loads(connection.makefile().readline())
    except ConnectionRefusedError:
        return {"outcome": "fail", "class": "connection_refused"}
    except (OSError, ValueError):
        return {"outcome": "unknown", "class": "connection_lost"}
    if reply["refused"]:
        return {"outcome": "fail", "class": "rejected"}
    return {"outcome": "ok", "value": reply["value"]}


if __name__ == "__main__":
    print(json.dumps({"ready": True}), flush=True)
    for request in map(json.loads, sys.stdin):
        answer = send(request["operation"], request["arguments"])
        print(json.dumps({"id": request["id"], **answer}), flush=True)
