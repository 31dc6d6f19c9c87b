"""TLS configuration of a client: trusted authority, certificate and protocol version."""

import ssl
import warnings
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path


@dataclass(frozen=True, slots=True)
class TlsConfig:
    """TLS file paths and version. Python clients receive this as `endpoint.tls`."""

    ca: str
    """The certificate of the trusted authority."""
    cert: str | None = None
    """The client certificate, or None if the client presents none."""
    key: str | None = None
    version: str | None = None
    """The only permitted protocol version, such as "1.2"."""
    alpn: str | None = None
    """The application protocol to negotiate, such as "h2"."""

    def context(self) -> ssl.SSLContext:
        """Return an SSLContext for the `ssl` argument of Python libraries."""
        return _context(self, self.authority())

    def authority(self) -> str:
        """Read the trusted certificate. The next scenario writes a different one to the same
        path.
        """
        return Path(self.ca).read_text("ascii")


@lru_cache(maxsize=64)
def _context(config: TlsConfig, authority: str) -> ssl.SSLContext:
    """Build a context. It is cached because building one costs as much as 30 requests."""
    context = ssl.create_default_context(cadata=authority)
    if config.cert is not None:
        context.load_cert_chain(config.cert, config.key)
    if config.alpn is not None:
        context.set_alpn_protocols([config.alpn])
    if config.version is not None:
        version = ssl.TLSVersion[f"TLSv{config.version.replace('.', '_')}".removesuffix("_0")]
        if version < ssl.TLSVersion.TLSv1_2:
            # OpenSSL rejects obsolete versions at its default security level.
            context.set_ciphers("ALL:@SECLEVEL=0")
        with warnings.catch_warnings():
            # The plan requests the deprecated version deliberately.
            warnings.simplefilter("ignore", DeprecationWarning)
            context.minimum_version = context.maximum_version = version
    return context
