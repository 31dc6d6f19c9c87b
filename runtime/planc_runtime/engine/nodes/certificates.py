"""Issuer of the TLS keys and certificates for a scenario's nodes, clients and probes."""

import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from planc_host.output_folders import CERTIFICATES
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.expr import ErrorExpr
lazy from planc_runtime.clients.tls.certificate_authority import CertificateAuthority, key_pem
lazy from planc_runtime.clients.tls.public_authorities import trusted_certificates
lazy from planc_vocabulary.tls_file_names import CLIENT_CERTIFICATES, FILES

SECRET = 0o600
PROBE_NAME = "planc"
"""The name in the client certificate of status and metrics probes."""


class Certificates:
    """Factory that creates keys and certificates on first use."""

    def __init__(self, config: ScenarioConfig, topology: Topology) -> None:
        self._config = config
        self._topology = topology
        self._cached_authority: CertificateAuthority | None = None
        self._client_configs: dict[tuple[str, str | None, str | None], TlsConfig] = {}

    @property
    def _authority(self) -> CertificateAuthority:
        if self._cached_authority is None:
            self._cached_authority = CertificateAuthority(
                fixed_length=traits_of(self._topology.world.name).simulated
            )
        return self._cached_authority

    def wanted(self) -> bool:
        """Return whether any port uses TLS, in which case every node gets a certificate."""
        return any(node.service.tls for nodes in self._topology.clusters.values() for node in nodes)

    def trusted_authority(self) -> str:
        """Return the certificate with which outsiders verify the nodes, or nothing without TLS."""
        has_own = any(each.service.tls and not each.external for each in self._topology.nodes())
        return self._authority.certificate if has_own else ""

    def paths(self, node: ClusterNode) -> Any:
        """Return the value of `tls` in the templates of a node's service."""
        if not self.wanted():
            reason = CannotRun(
                f"node {node.display_name} has no certificate: no port of this scenario uses TLS",
                help="write `tls` after the port: ports http 8443 tls",
            )
            return ErrorExpr("tls", reason)
        folder = node.placement.data / CERTIFICATES
        return {kind: str(folder / name) for kind, name in FILES.items()}

    def files(self, node: ClusterNode) -> dict[str, str]:
        """Create a node's certificate files, keyed by their paths below its data directory."""
        if node.external or not self.wanted():
            return {}
        place = node.placement
        places = [place.address, node.name, place.name, "localhost", "127.0.0.1", "::1"]
        places += [place.address6] if place.address6 else []
        texts = self._pem_files(node.name, places)
        return {f"{CERTIFICATES}/{FILES[kind]}": text for kind, text in texts.items()}

    def for_probes(self) -> TlsConfig:
        """Return the TLS settings of probes, with a client certificate in case the server needs
        one.
        """
        return self._client_config(PROBE_NAME, None if self._has_external_tls() else "mutual", None)

    def anonymous(self) -> TlsConfig:
        """Return TLS settings without a client certificate."""
        return self._client_config(PROBE_NAME, None, None)

    def for_client(self, client: Client, name: str | None) -> TlsConfig:
        """Return the TLS settings of a client. `name` overrides the name in its certificate."""
        settings = client.tls
        if settings is None:
            return self.anonymous()
        return self._client_config(name or client.name, settings.shows, settings.version)

    def _client_config(self, name: str, shows: str | None, version: str | None) -> TlsConfig:
        key = (name, shows, version)
        if key not in self._client_configs:
            folder = (
                self._config.folder.absolute() / CERTIFICATES / str(len(self._client_configs) + 1)
            )
            texts = self._pem_files(name, ()) if shows else {}
            texts["ca"] = self._trusted(shows)
            write(folder, {FILES[kind]: text for kind, text in texts.items()})
            cert = str(folder / FILES[CLIENT_CERTIFICATES[shows]]) if shows else None
            private_key = str(folder / FILES["key"]) if shows else None
            self._client_configs[key] = TlsConfig(
                str(folder / FILES["ca"]), cert, private_key, version
            )
        return self._client_configs[key]

    def _has_external_tls(self) -> bool:
        """Return whether clients may talk TLS to a server whose certificate planc did not issue."""
        nodes = self._topology.nodes()
        secured = [node for node in nodes if node.service.tls] or nodes
        return any(node.external for node in secured)

    def _trusted(self, shows: str | None) -> str:
        if not self._has_external_tls():
            return self._authority.certificate
        if shows:
            what = "give a client a certificate that a server which planc did not start trusts"
            raise NotSupported(self._topology.world.name, what)
        has_own = any(not node.external for node in self._topology.nodes())
        return trusted_certificates() + (self._authority.certificate if has_own else "")

    def _pem_files(self, name: str, places: Iterable[str]) -> dict[str, str]:
        authority, places = self._authority, tuple(places)
        key = authority.new_key()
        cert, private_key = authority.certify(key, name, places), key_pem(key)
        next_key = authority.new_key()
        foreign_authority = CertificateAuthority(
            fixed_length=traits_of(self._topology.world.name).simulated
        )
        return {
            "ca": authority.certificate,
            "cert": cert,
            "key": private_key,
            "both": cert + private_key,
            "next": authority.certify(next_key, name, places) + key_pem(next_key),
            "expired": authority.issue_expired(key, name, places),
            "misnamed": authority.misnamed(key),
            "foreign": foreign_authority.certify(key, name, places),
        }


def write(folder: Path, files: Mapping[str, str]) -> None:
    """Write files that only their owner can read."""
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        descriptor = os.open(folder / name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, SECRET)
        with open(descriptor, "w", encoding="utf-8") as file:
            file.write(text)
