"""Patch that defers loading CA certificate files until an SSL context's first handshake.

An HTTP client loads 140 certificates when it is constructed, even if it never uses TLS, which would
dominate a node's start-up time. Loading is deferred only for an unchanged file that this
interpreter has already loaded successfully.
"""

import os
import ssl
from collections.abc import Callable
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.processes.current_process import PROCESS

_DEFERRED_ATTRIBUTE = "planc_authorities"
"""The context attribute that lists the files whose loading was deferred."""
_METHODS_USING_CAS = ("_wrap_bio", "_wrap_socket", "cert_store_stats", "get_ca_certs")
_real = ssl.SSLContext.load_verify_locations
_stat = os.stat
_good: set[tuple[str, int, int]] = set()
"""Files that were loaded without an error, as (path, modification time, size)."""


def apply(patches: Patches) -> None:
    patches.add(ssl.SSLContext, "load_verify_locations", _load)
    for name in _METHODS_USING_CAS:
        patches.add(ssl.SSLContext, name, _with_deferred_load(getattr(ssl.SSLContext, name)))


def _load(self: ssl.SSLContext, cafile: Any = None, capath: Any = None, cadata: Any = None) -> None:
    process = PROCESS.get()
    only_cafile = isinstance(cafile, str) and capath is None and cadata is None
    if process is None or not only_cafile or not os.path.isabs(cafile):
        _real(self, cafile, capath, cadata)
        return
    known = _known(cafile)
    if known in _good:
        vars(self).setdefault(_DEFERRED_ATTRIBUTE, []).append(cafile)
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


def _with_deferred_load(real: Callable[..., Any]) -> Callable[..., Any]:
    def method(self: ssl.SSLContext, *args: Any, **keywords: Any) -> Any:
        for path in vars(self).pop(_DEFERRED_ATTRIBUTE, ()):
            _real(self, path)
        return real(self, *args, **keywords)

    return method
