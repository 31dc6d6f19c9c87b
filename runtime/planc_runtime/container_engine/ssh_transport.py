"""Connections to an engine through `ssh HOST docker system dial-stdio`, as `docker` makes them."""

import io
import shlex
import socket
import subprocess
import threading
from contextlib import suppress
from typing import Any
from urllib.parse import unquote, urlsplit

from docker.transport import unixconn

_CHUNK = 256 * 1024
_EXIT_SECONDS = 5


def ssh_command(url: str) -> list[str]:
    """Return the command whose input and output are a connection to the engine."""
    parts = urlsplit(url)
    user = ["-l", unquote(parts.username)] if parts.username else []
    port = ["-p", str(parts.port)] if parts.port else []
    # The remote shell splits the command again.
    remote = ["docker", *(["--host", f"unix://{parts.path}"] if parts.path.strip("/") else [])]
    return [
        *("ssh", "-T", "-o", "ConnectTimeout=30", *user, *port, "--", str(parts.hostname)),
        shlex.join([*remote, "system", "dial-stdio"]),
    ]


class _SshConnection(unixconn.UnixHTTPConnection):  # type: ignore[misc]
    def connect(self) -> None:
        """Relay through threads, because a child process on Windows cannot inherit a socket."""
        ssh = subprocess.Popen(
            ssh_command(self.unix_socket),
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            # Ctrl-C must not end the connection that the clean-up needs. Without a terminal,
            # `ssh` cannot ask for a password, which it would do for every connection.
            start_new_session=True,
            creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
        )
        self.sock, relay = socket.socketpair()
        self.sock.settimeout(self.timeout)
        for direction in (_to_ssh, _from_ssh):
            threading.Thread(target=direction, args=(relay, ssh), daemon=True).start()


def _to_ssh(relay: socket.socket, ssh: subprocess.Popen[bytes]) -> None:
    assert ssh.stdin is not None
    with suppress(OSError), io.BufferedWriter(ssh.stdin) as stdin:
        while data := relay.recv(_CHUNK):
            stdin.write(data)
            stdin.flush()
    with suppress(subprocess.TimeoutExpired):
        ssh.wait(_EXIT_SECONDS)
    ssh.kill()


def _from_ssh(relay: socket.socket, ssh: subprocess.Popen[bytes]) -> None:
    assert ssh.stdout is not None
    with relay, ssh.stdout:
        with suppress(OSError):
            while data := ssh.stdout.read(_CHUNK):
                relay.sendall(data)
        with suppress(OSError):
            relay.shutdown(socket.SHUT_RDWR)
    ssh.wait()


class _SshPool(unixconn.UnixHTTPConnectionPool):  # type: ignore[misc]
    def _new_conn(self) -> _SshConnection:
        return _SshConnection(self.base_url, self.socket_path, self.timeout)


class SshAdapter(unixconn.UnixHTTPAdapter):  # type: ignore[misc]
    def __init__(self, url: str, timeout: float) -> None:
        super().__init__("", timeout)
        # One pool for all requests, because each new connection costs a login.
        self._pool = self.pools["ssh"] = _SshPool("", url, timeout)

    def get_connection(self, url: str, proxies: Any = None) -> _SshPool:
        return self._pool
