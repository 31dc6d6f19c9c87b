"""The proof that a database ends with the scenario, without which planc never writes to it."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from planc_host.socket_table import plain_address
from planc_runtime.databases.servers import Host, Server


@dataclass(frozen=True)
class Ownership:
    folder: str
    """The folder that planc has made for this scenario."""
    veto: str | None = None
    """Why nothing in this system belongs to the scenario alone."""

    def folders_of(self, host: Host) -> list[str]:
        if not host.is_container:
            return [self.folder]
        return [each.target for each in host.node.launch.container.mounts if each.kind == "tmpfs"]

    def doubt_about_path(self, host: Host, path: str) -> str | None:
        if self.veto or host.node.external:
            return self.veto or "planc has not started its node"
        try:
            foreign = host.inspector.foreign_path(path, self.folders_of(host))
        except OSError as error:
            return f"its files cannot be inspected ({error})"
        return foreign and f"{foreign} may outlast the scenario"

    def doubt_about_server(self, server: Server, client_address: Callable[[], str]) -> str | None:
        """Look at the node's processes again, because it may have been restarted or upgraded."""
        host = Host(server.service, server.host.node)
        listening = [each for each in host.processes if server.port in each.ports]
        is_own = all(each.name in server.product.programs for each in listening)
        folder = replace(server, process=next(iter(listening), None)).folder
        is_there = is_own and not server.is_declared
        if folder is None or not is_there or not _has_accepted(host, server, client_address()):
            return self.veto or "its server is not a process of that node"
        return self.doubt_about_path(host, folder)


def _has_accepted(host: Host, server: Server, client: str) -> bool:
    """Return whether the node's server holds the connection that the answering server describes.

    Any other server, whether a proxy or a driver's setting has led to it, describes another one.
    """
    name, _, port = client.rpartition(":")
    try:
        address = plain_address(name.strip("[]"))
    except ValueError:
        address = None  # MySQL may have resolved it to a name.
    return any(
        (each.port, str(each.peer_port)) == (server.port, port) and address in (None, each.peer)
        for process in host.processes
        if process.name in server.product.programs
        for each in process.connections
    )
