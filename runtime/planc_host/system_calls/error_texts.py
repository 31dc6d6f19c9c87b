"""Linux's numbers and texts for errors, so that a history reads the same on every system."""

import errno
import os

_ON_LINUX = {
    errno.EAGAIN: (11, "Resource temporarily unavailable"),
    errno.EDESTADDRREQ: (89, "Destination address required"),
    errno.EMSGSIZE: (90, "Message too long"),
    errno.EOPNOTSUPP: (95, "Operation not supported"),
    errno.EADDRINUSE: (98, "Address already in use"),
    errno.EADDRNOTAVAIL: (99, "Cannot assign requested address"),
    errno.ECONNABORTED: (103, "Software caused connection abort"),
    errno.ECONNRESET: (104, "Connection reset by peer"),
    errno.EISCONN: (106, "Transport endpoint is already connected"),
    errno.ENOTCONN: (107, "Transport endpoint is not connected"),
    errno.ETIMEDOUT: (110, "Connection timed out"),
    errno.ECONNREFUSED: (111, "Connection refused"),
    errno.EHOSTUNREACH: (113, "No route to host"),
    errno.EALREADY: (114, "Operation already in progress"),
    errno.EINPROGRESS: (115, "Operation now in progress"),
}
"""The simulated errors whose numbers differ on macOS. The others are the same on every Unix."""


class _Printed(int):
    """An error number that equals this system's constant, but is printed as Linux's."""

    on_linux: int

    def __repr__(self) -> str:
        return str(self.on_linux)


def printed_as(number: int, on_linux: int) -> int:
    """Return a number that compares as `number`, and appears as `on_linux` in messages."""
    if number == on_linux:
        return number
    printed = _Printed(number)
    printed.on_linux = on_linux
    return printed


def error_number(number: int) -> int:
    """Return a value of `errno` that appears in messages as it does on Linux."""
    return printed_as(number, _ON_LINUX[number][0]) if number in _ON_LINUX else number


def error_text(number: int) -> str:
    return _ON_LINUX[number][1] if number in _ON_LINUX else os.strerror(number)
