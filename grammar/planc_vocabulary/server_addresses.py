"""Parser of the `HOST` and `HOST:PORT` texts in `addresses` and `--allow-host`."""

import ipaddress
import re
from typing import NamedTuple

_LABEL = re.compile(r"[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9])?")
_NUMERIC = re.compile(r"(?:^|\.)(?:\d+|0x[0-9a-f]*)\.?$")
_MAX_LENGTH = 253


class Address(NamedTuple):
    host: str
    """A lower-case host name, or an IP address in its shortest form and without brackets."""
    port: int | None = None

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port is None else f"{host}:{self.port}"


def parse_address(text: str) -> Address:
    """Parse an address. Raises ValueError with the reason why it is invalid."""
    if "://" in text:
        raise ValueError("it is a URL")
    host, port = text, None
    if bracketed := re.fullmatch(r"\[(.*:.*)\](?::(.*))?", text):
        host, port = bracketed.groups()
    elif text.count(":") == 1:
        host, port = text.split(":")
    if port is not None and not (re.fullmatch(r"[0-9]{1,5}", port) and 0 < int(port) < 65536):
        raise ValueError("the port must be a number from 1 to 65535")
    return Address(_host(host.lower()), None if port is None else int(port))


def _host(host: str) -> str:
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        # The C library reads `10.1` and `0x7f.1` as addresses, which nobody means.
        if len(host) > _MAX_LENGTH or _NUMERIC.search(host) or not _is_name(host):
            raise ValueError("the host is neither a name nor an IP address") from None
        return host
    if address.is_unspecified:
        raise ValueError("it does not name one host")
    return str(getattr(address, "ipv4_mapped", None) or address)


def _is_name(host: str) -> bool:
    return all(_LABEL.fullmatch(label) for label in host.removesuffix(".").split("."))
