"""Files of certificate authorities: read for a context when it first shakes hands.

An HTTP client makes a context with 140 authorities when it is made, whether it will speak TLS or
not. Every start of a node would take longer for that than for all the rest. A file that this
interpreter has read before, and that is still the same, can wait.
"""

from __future__ import annotations

import os
import ssl
from collections.abc import Callable
from typing import Any

from planc_runtime.backends.sim.patches.patching import Patches
from planc_runtime.backends.sim.process import PROCESS

_WAITING = "planc_authorities"
"""The attribute of a context that holds the files that it has not read yet."""
_NEED_THEM = ("_wrap_bio", "_wrap_socket", "cert_store_stats", "get_ca_certs")
_real = ssl.SSLContext.load_verify_locations
_stat = os.stat
_good: set[tuple[str, int, int]] = set()
"""Files that were read without an error: path, time of the last change, size."""


def apply(patches: Patches) -> None:
    patches.add(ssl.SSLContext, "load_verify_locations", _load)
    for name in _NEED_THEM:
        patches.add(ssl.SSLContext, name, _after_reading(getattr(ssl.SSLContext, name)))


def _load(self: ssl.SSLContext, cafile: Any = None, capath: Any = None, cadata: Any = None) -> None:
    process = PROCESS.get()
    alone = isinstance(cafile, str) and capath is None and cadata is None
    if process is None or not alone or not os.path.isabs(cafile):
        _real(self, cafile, capath, cadata)
        return
    known = _known(cafile)
    if known in _good:
        vars(self).setdefault(_WAITING, []).append(cafile)
        return
    _real(self, cafile)
    if known is not None:
        _good.add(known)


def _known(path: str) -> tuple[str, int, int] | None:
    try:
        found = _stat(path)
    except OSError:
        return None
    return path, found.st_mtime_ns, found.st_size


def _after_reading(real: Callable[..., Any]) -> Callable[..., Any]:
    def method(self: ssl.SSLContext, *args: Any, **keywords: Any) -> Any:
        for path in vars(self).pop(_WAITING, ()):
            _real(self, path)
        return real(self, *args, **keywords)

    return method
