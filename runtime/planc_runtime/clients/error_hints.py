"""Suggested fixes for operations that failed at the TLS handshake or at login."""

_USE_NODE_CERTIFICATE = (
    "start the server with {tls.cert} and {tls.key}, which are valid for its node's name and "
    "addresses; for a server that planc does not start, name its authority in SSL_CERT_FILE and "
    "use the address that its certificate is for"
)
_TLS_FIXES = {
    "the server's certificate": _USE_NODE_CERTIFICATE,
    "does not speak TLS": "start the server with TLS, or remove `tls` from its port",
    "none is shown": 'give the client a certificate with `tls mutual` or `tls as "NAME"`',
    "does not know the authority": "configure the server to trust {tls.ca}",
    "this version of TLS": "enable the version in the server, or remove it from the client's `tls`",
}
_LOGIN_FIX = "the account of the client's `auth call` is gone, or its name or password is wrong"


def suggest_fix(message: str | None) -> str:
    """Return a suggested fix for an error message, or an empty string if there is none."""
    if message is None:
        return ""
    if "no token: " in message:
        return _LOGIN_FIX
    if "no TLS: " not in message:
        return ""
    return next((fix for part, fix in _TLS_FIXES.items() if part in message), "")
