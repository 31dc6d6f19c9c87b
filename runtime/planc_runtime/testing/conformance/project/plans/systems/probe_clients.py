"""Python code of the conformance plans, which runs on the hosts of clients and probes."""

from __future__ import annotations

import socket
from typing import Any


def request(address: str, line: str) -> str:
    with socket.create_connection((address, 8081), timeout=30) as connection:
        connection.sendall(f"{line}\n".encode())
        return connection.makefile().readline().strip()


def by_name(name: str) -> str:
    return request(name, "GET")


def is_ready(node: Any) -> bool:
    try:
        return bool(request(node.host, "GET"))
    except OSError:
        return False


class Register:
    def __init__(self, endpoint: Any) -> None:
        self._address = endpoint.address

    def put(self, text: str) -> None:
        request(self._address, f"SET {text}")

    def fetch(self) -> str:
        return request(self._address, "GET")
