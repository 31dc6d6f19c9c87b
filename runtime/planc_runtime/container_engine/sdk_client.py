"""The Docker SDK's client, for every address that the `docker` command accepts."""

import warnings
from typing import Any

import docker
from urllib3.exceptions import InsecureRequestWarning

from planc_runtime.container_engine.address import Address, Tls
from planc_runtime.container_engine.logins import Logins
from planc_runtime.container_engine.ssh_transport import SshAdapter


def new_client(address: Address, timeout: float, connections: int) -> Any:
    """Return a `DockerClient`. Raises the SDK's exceptions."""
    client = docker.DockerClient.__new__(docker.DockerClient)
    client.api = _Api(address, timeout, connections)
    return client


class _Api(docker.APIClient):  # type: ignore[misc]
    def __init__(self, address: Address, timeout: float, connections: int) -> None:
        # The SDK's own SSH transport needs paramiko, and cannot carry an attached stream.
        self._ssh = SshAdapter(address.url, timeout) if address.scheme == "ssh" else None
        super().__init__(
            base_url="unix:///ssh" if self._ssh else address.url,
            version="auto",
            timeout=timeout,
            tls=_tls_config(address.tls) if address.tls else False,
            max_pool_size=connections,
        )
        self._auth_configs: Any = Logins(self._auth_configs)

    def get_adapter(self, url: str) -> Any:
        return self._ssh or super().get_adapter(url)

    def merge_environment_settings(
        self, url: str, proxies: Any, stream: Any, verify: Any, cert: Any
    ) -> Any:
        """Keep REQUESTS_CA_BUNDLE from replacing the engine's own certificate authority."""
        return super().merge_environment_settings(url, proxies, stream, self.verify, cert)

    def close(self) -> None:
        super().close()
        if self._ssh is not None:
            self._ssh.close()


def _tls_config(tls: Tls) -> Any:
    authority, certificate, key = (tls.folder / f"{name}.pem" for name in ("ca", "cert", "key"))
    if not tls.verify:
        warnings.simplefilter("ignore", InsecureRequestWarning)  # The user has chosen that.
    return docker.tls.TLSConfig(
        client_cert=(str(certificate), str(key)) if certificate.exists() else None,
        ca_cert=str(authority) if authority.exists() else None,
        verify=tls.verify,
    )
