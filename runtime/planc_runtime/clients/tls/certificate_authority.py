"""Temporary certificate authority that issues the TLS certificates of one scenario.

Its key never leaves memory.
"""

import datetime
import ipaddress
import itertools
from collections.abc import Iterable
from typing import Any

lazy from cryptography import x509
lazy from cryptography.hazmat.primitives import hashes
lazy from cryptography.hazmat.primitives import serialization as s
lazy from cryptography.hazmat.primitives.asymmetric import ec, ed25519
lazy from cryptography.hazmat.primitives.serialization import Encoding
lazy from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from planc_host.program_lookup import install_extra
from planc_runtime.errors import NotInstalled

_BEGIN, _PAST, _FUTURE = (datetime.datetime(year, 1, 1) for year in (2000, 2001, 2049))
"""Validity dates are fixed, because node clocks may be skewed and the simulator's is virtual."""
_UNRELATED_NAMES = ("somebody-else.invalid",)


class CertificateAuthority:
    def __init__(self, *, fixed_length: bool = False) -> None:
        """`fixed_length` uses Ed25519, whose signatures have a constant length.

        Byte-for-byte reproducible runs need this, but not every server supports Ed25519.
        """
        try:
            # The package is optional, and its absence must be reported before its first use.
            import cryptography  # noqa: F401, PLC0415
        except ModuleNotFoundError:
            raise NotInstalled(
                "certificates need the Python package 'cryptography'",
                help=install_extra("tls"),
            ) from None
        self._fixed_length = fixed_length
        self._numbers = itertools.count(1)
        self._key = self.new_key()
        self._name = _name("planc: the authority of one scenario")
        self.certificate = _pem(self._signed(self._name, self._key, (), _FUTURE, authority=True))

    def new_key(self) -> Any:
        if self._fixed_length:
            return ed25519.Ed25519PrivateKey.generate()
        return ec.generate_private_key(ec.SECP256R1())

    def certify(self, key: Any, name: str, places: Iterable[str] = ()) -> str:
        """Issue a certificate for a common name and optional host names and IP addresses."""
        return _pem(self._signed(_name(name), key, places, _FUTURE))

    def issue_expired(self, key: Any, name: str, places: Iterable[str] = ()) -> str:
        """Issue an expired certificate."""
        return _pem(self._signed(_name(name), key, places, _PAST))

    def misnamed(self, key: Any) -> str:
        """Issue a certificate for a name that no node has."""
        return _pem(self._signed(_name(_UNRELATED_NAMES[0]), key, _UNRELATED_NAMES, _FUTURE))

    def _signed(
        self,
        name: x509.Name,
        key: Any,
        places: Iterable[str],
        until: datetime.datetime,
        *,
        authority: bool = False,
    ) -> x509.Certificate:
        uses = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
        issuer_key = self._key.public_key()
        builder = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self._name)
            .public_key(key.public_key())
            .serial_number(next(self._numbers))
            .not_valid_before(_BEGIN)
            .not_valid_after(until)
            .add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
            .add_extension(_usage(signs=authority), critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key), False)
        )
        if not authority:
            builder = builder.add_extension(x509.ExtendedKeyUsage(uses), critical=False)
        if found := [_general_name(place) for place in dict.fromkeys(places)]:
            builder = builder.add_extension(x509.SubjectAlternativeName(found), critical=False)
        return builder.sign(self._key, None if self._fixed_length else hashes.SHA256())


def key_pem(key: Any) -> str:
    """Serialize a private key as unencrypted PEM."""
    form = s.PrivateFormat.PKCS8
    text: bytes = key.private_bytes(s.Encoding.PEM, form, s.NoEncryption())
    return text.decode()


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(Encoding.PEM).decode()


def _name(common: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common)])


def _general_name(place: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(place))
    except ValueError:
        return x509.DNSName(place)


def _usage(*, signs: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=True,
        key_encipherment=not signs,
        key_cert_sign=signs,
        crl_sign=signs,
        content_commitment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )
