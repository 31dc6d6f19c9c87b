"""The certificate authorities that this host trusts, for servers that planc did not start."""

import re
import ssl
from pathlib import Path

from planc_runtime.errors import CannotRun

_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")


def trusted_certificates() -> str:
    """Return the host's bundle, or that of SSL_CERT_FILE, as PEM. Raises CannotRun."""
    path = ssl.get_default_verify_paths().cafile
    found = _CERTIFICATE.findall(Path(path).read_bytes()) if path else []
    if not found:
        raise CannotRun(
            "this host trusts no certificate authority, so no server can be verified",
            help="set SSL_CERT_FILE to the PEM file of the authority",
        )
    return b"\n".join([*found, b""]).decode("ascii")
