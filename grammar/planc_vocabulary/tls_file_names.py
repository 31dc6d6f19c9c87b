"""Names of the TLS files that services can refer to and that clients can present.

Each scenario has its own certificate authority, which issues them.
"""

FILES = {
    "ca": "ca.pem",
    "cert": "cert.pem",
    "key": "key.pem",
    "both": "both.pem",
    "next": "next.pem",
    "expired": "expired.pem",
    "misnamed": "misnamed.pem",
    "foreign": "foreign.pem",
}
"""The file for each `{tls.NAME}`. `next` is a later certificate with its own key. The last three
are invalid certificates for the first key: expired, issued for another name, and issued by another
authority.
"""

CLIENT_CERTIFICATES = {"mutual": "cert", "expired": "expired", "foreign": "foreign"}
"""The entry of `FILES` that a client presents for each keyword after `tls`."""

VERSIONS = ("1.0", "1.1", "1.2", "1.3")
