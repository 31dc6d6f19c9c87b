"""The hosts of a Python process for user code, on a test network that consists of namespaces."""

import socket

from planc_runtime.engine.usercode.network_host_thread_contexts import HostContext, HostContexts
from planc_runtime.linux.netns import rpc_client, socket_factory


class NamespaceHosts(HostContexts):
    def __init__(self, own: str, descriptor: int) -> None:
        self._own_host = own
        self._netns = rpc_client.NetnsClient(socket.socket(fileno=descriptor))
        socket_factory.SocketPatch().__enter__()

    def of(self, host: str) -> HostContext:
        if host in ("", self._own_host):
            return HostContext(host)
        factory = socket_factory.NetnsSocketFactory(self._netns, host)
        host_context = HostContext(host, factory.redirect_thread)
        host_context.context.run(socket_factory.use_factory, factory)
        return host_context
