"""The TLS settings: protocol versions and client certificates."""

from __future__ import annotations

import ssl
from collections.abc import Mapping, Set


def secured(files: Mapping[str, str], knows_clients: bool, planted: Set[str]) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(files["cert"], files["key"])
    if "accepts_old_tls" in planted:
        context.set_ciphers("ALL:@SECLEVEL=0")
        context.minimum_version = ssl.TLSVersion.TLSv1_1
    else:
        # Correct: refuse obsolete versions.
        context.minimum_version = ssl.TLSVersion.TLSv1_2
    if knows_clients:
        context.load_verify_locations(files["ca"])
        # Correct: require a client certificate.
        lenient = "certificate_optional" in planted
        context.verify_mode = ssl.CERT_OPTIONAL if lenient else ssl.CERT_REQUIRED
    return context
