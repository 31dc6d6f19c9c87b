"""TLS handshake errors, and their translation from OpenSSL codes into plain descriptions."""

import socket
import ssl
from typing import TypeGuard

from planc_host.system_calls.error_texts import error_text
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.interfaces.reply_class import ReplyClass

_ALERTS = {
    "CERTIFICATE_REQUIRED": "the server wants a certificate, and none is shown",
    "CERTIFICATE_EXPIRED": "the server refuses the certificate that is shown: it has expired",
    "CERTIFICATE_REVOKED": "the server refuses the certificate that is shown: it was revoked",
    "CERTIFICATE_UNKNOWN": "the server refuses the certificate that is shown",
    "UNSUPPORTED_CERTIFICATE": "the server cannot use the certificate that is shown",
    "BAD_CERTIFICATE": "the server refuses the certificate that is shown",
    "UNKNOWN_CA": "the server does not know the authority of the certificate that is shown",
    "ACCESS_DENIED": "the server refuses whoever is named in the certificate",
    "DECRYPT_ERROR": "the server cannot check the signature of the handshake",
    "PROTOCOL_VERSION": "the server does not speak this version of TLS",
    "INSUFFICIENT_SECURITY": "the server wants stronger ciphers",
    "HANDSHAKE_FAILURE": "the server finds no terms that both sides accept",
    "UNRECOGNIZED_NAME": "the server does not know the name that it is asked for",
}
"""Descriptions of the alerts with which a server aborts a handshake (RFC 8446, 6.2)."""
_LOCAL_ERRORS = {
    "WRONG_VERSION_NUMBER": "the server does not speak TLS",
    "RECORD_LAYER_FAILURE": "the server does not speak TLS",
    "HTTP_REQUEST": "the server does not speak TLS",
    "UNSUPPORTED_PROTOCOL": "the server does not speak this version of TLS",
    "NO_PROTOCOLS_AVAILABLE": "this version of TLS is not there in Python's OpenSSL",
}
_UNSPECIFIC = ("connection refused", "no connection")
_EXPIRED, _OTHER_NAME, _OTHER_ADDRESS = 10, 62, 64


class HandshakeFailed(NotSent):
    """The handshake failed, so no request was sent. A retry would fail in the same way."""

    lasting = True

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"no TLS: {reason}"
        self.error_class = ReplyClass.ERROR


class ClosedAfterHandshake(NoResponse):
    """The server closed a new connection without sending data, as many do to reject a client."""

    word = "connection lost right after the TLS handshake: perhaps for want of a certificate"
    error_class = ReplyClass.ERROR


class UncleanClose(NoResponse):
    """The connection ended without close_notify, so data may be missing (RFC 9112, 9.8)."""


def is_handshake_alert(error: BaseException | None) -> TypeGuard[ssl.SSLError]:
    """Return whether an error is a server alert that rejects the handshake.

    With TLS 1.3, the alert arrives after the client has finished its handshake and may have sent a
    request.
    """
    return isinstance(error, ssl.SSLError) and _alert_name(error) is not None


def reason_of(error: OSError, config: TlsConfig | None) -> str:
    """Describe why a handshake with the given settings failed."""
    has_certificate = config is not None and config.cert is not None
    if isinstance(error, ssl.SSLCertVerificationError):
        return _verification_failure(error)
    if not isinstance(error, ssl.SSLError):
        return error_text(error.errno).lower() if error.errno else str(error)
    if (alert_name := _alert_name(error)) is not None:
        # Before TLS 1.3, there is no specific alert for a missing certificate.
        wanted = not has_certificate and alert_name in ("BAD_CERTIFICATE", "HANDSHAKE_FAILURE")
        return _ALERTS["CERTIFICATE_REQUIRED" if wanted else alert_name]
    message = error.reason or str(error)
    return _LOCAL_ERRORS.get(message, message.lower().replace("_", " "))


def failure_text(error: BaseException, config: TlsConfig | None) -> str:
    """Describe why a request got no response, without addresses and error numbers."""
    if isinstance(error, NotSent | NoResponse) and error.word not in (
        NoResponse.word,
        *_UNSPECIFIC,
    ):
        return error.word
    if isinstance(error, NotSent) and error.__cause__ is not None:
        error = error.__cause__
    if isinstance(error, ssl.SSLError):
        return f"no TLS: {reason_of(error, config)}"
    if isinstance(error, socket.gaierror):
        return "the host name cannot be resolved"
    if isinstance(error, OSError) and error.errno is not None:
        return error_text(error.errno).lower()
    if isinstance(error, EOFError):
        return "the connection was closed before the answer had ended"
    return str(error) or type(error).__name__


def _alert_name(error: ssl.SSLError) -> str | None:
    _, alert, alert_name = (error.reason or "").partition("_ALERT_")
    return alert_name if alert and alert_name in _ALERTS else None


def _verification_failure(error: ssl.SSLCertVerificationError) -> str:
    if error.verify_code == _EXPIRED:
        return "the server's certificate has expired"
    if error.verify_code in (_OTHER_NAME, _OTHER_ADDRESS):
        wanted = error.verify_message.rpartition(" for ")[2].strip("'.")
        return f"the server's certificate is for another name, not for {wanted}"
    return f"the server's certificate is not to be trusted: {error.verify_message}"
