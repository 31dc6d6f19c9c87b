"""A host with a container and an uplink, all inside new namespaces, and a build that calls them.

It prints the endpoints that the build has reached, for `test_sandboxed_builds`.
"""

import os
import socket
import subprocess
import sys
import threading
from pathlib import Path

from planc_host.system_calls import namespaces
from planc_runtime.backend_support.sandbox_request import LAUNCHER, SandboxRequest
from planc_runtime.interfaces.name_table import NameTable
from planc_runtime.linux.netns import dns_server
from planc_runtime.linux.netns.bridge import wait_until_up
from planc_runtime.linux.netns.rtnetlink import LOOPBACK, Interfaces

PORTS = (443, 5432, 3141)
HOSTS = ("127.0.0.1", "10.77.1.1", "10.77.2.1", "10.77.2.2", "registry.test")
BUILD = f"""
import contextlib, socket
for host in {HOSTS}:
    for port in {PORTS}:
        with contextlib.suppress(OSError):
            if socket.create_connection((host, port)).recv(5) == b"hello":
                print(f"{{host}}:{{port}}")
"""


def forever(work, *arguments):
    def repeat():
        while True:
            work(*arguments)

    threading.Thread(target=repeat, daemon=True).start()


def serve():
    for port in PORTS:
        forever(lambda each: each.accept()[0].sendall(b"hello"), socket.create_server(("", port)))


def add_neighbour(host, number, bridge=None):
    network = namespaces.new_network()
    link = host.add_veth(f"v{number}", "eth0", bytes([2, 0, 0, 0, 0, number]), network)
    host.add_address(bridge or link, f"10.77.{number}.1", 24)
    host.up(link, bridge=bridge)
    with namespaces.inside(network):
        far = Interfaces()
        far.add_address(far.index("eth0"), f"10.77.{number}.2", 24)
        far.up(far.index("eth0"))
        serve()
    wait_until_up(host, link)
    return link


def main():
    namespaces.unshare(os.CLONE_NEWNET)
    namespaces.private_mounts()
    host = Interfaces()
    host.up(LOOPBACK)
    host.up(bridge := host.add_bridge("containers"))
    host.add_route(add_neighbour(host, 1), "0.0.0.0", 0)
    add_neighbour(host, 2, bridge)
    serve()
    Path("resolv.conf").write_text(dns_server.RESOLV_CONF)
    namespaces.bind("resolv.conf", "/etc/resolv.conf")
    names, listener = NameTable(), dns_server.open_socket()
    names.groups["registry.test"] = ["10.77.1.2"]
    listener.setblocking(True)
    forever(dns_server.serve, listener, names)
    request = SandboxRequest([sys.executable, "-c", BUILD], build_report=os.devnull)
    subprocess.run(LAUNCHER, env={**os.environ, **request.variables()}, check=True)


if __name__ == "__main__":
    main()
