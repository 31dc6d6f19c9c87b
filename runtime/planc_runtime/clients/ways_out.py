"""Suggested fixes for operations that failed at the TLS handshake or at login."""

from __future__ import annotations

_OWN = (
    "start the server with {tls.cert} and {tls.key}, which are valid for its node's name and "
    "addresses"
)
_OF_TLS = {
    "the server's certificate": _OWN,
    "does not speak TLS": "start the server with TLS, or remove `tls` from its port",
    "none is shown": 'give the client a certificate with `tls mutual` or `tls as "NAME"`',
    "does not know the authority": "configure the server to trust {tls.ca}",
    "this version of TLS": "enable the version in the server, or remove it from the client's `tls`",
}
_OF_TOKENS = "check the name and the password in the client's `auth call`"


def way_out(said: str | None) -> str:
    """Return a suggested fix for an error message, or an empty string if there is none."""
    if said is None:
        return ""
    if "no token: " in said:
        return _OF_TOKENS
    if "no TLS: " not in said:
        return ""
    return next((way for part, way in _OF_TLS.items() if part in said), "")
