"""A probe that tests a network mode on this host, in a separate process.

It does not rely on what the kernel claims to support. It creates a bridge with two hosts and
injects each kind of fault once. Everything that it creates disappears with the process.

It is run as `python -I -S -c ... main()` with the mode as its argument, and prints a JSON object.
"""

from __future__ import annotations

import errno
import json
import os
import sys
from collections.abc import Callable
from typing import Any

from planc_runtime.linux.netns import tcp_reset
from planc_runtime.linux.netns.bridge import BACKOFF, Hub
from planc_runtime.linux.netns.rpc_server import REDIRECT, enter_lab
from planc_runtime.linux.netns.traffic_steering import Steering
from planc_runtime.linux.proxy import feature_probe as redirect

_PAIR = ("a", "b")


def main() -> None:
    print(json.dumps(_try(sys.argv[1])))


def _try(rung: str) -> dict[str, Any]:
    """Return the missing capabilities, each with its reason."""
    if rung == REDIRECT:
        return _try_redirect()
    try:
        enter_lab(rung)
        hub = Hub()
        for name in _PAIR:
            hub.add(name)
    except OSError as trouble:
        what = trouble.filename or "namespaces"
        return {"missing": {"partition": _reason(what, trouble)}}
    steps: dict[str, Callable[[], object]] = {
        "partition": lambda: hub.cut([_PAIR], []),
        "refuse": lambda: hub.refuse([_PAIR], []),
        "cut": lambda: tcp_reset.sever(hub, *_PAIR),
        "retransmit": lambda: hub.limit_backoff(_PAIR[0], 1.0),
        "slow": lambda: Steering(hub).shape([(_PAIR, {"delay": 0.001})], "trial"),
    }
    missing: dict[str, str] = {}
    for ability, step in steps.items():
        try:
            step()
        except OSError as trouble:
            missing[ability] = _reason(trouble.filename or ability, trouble)
    if hub.without_ipv6:
        missing["ipv6"] = hub.without_ipv6
    return {"missing": missing}


def _try_redirect() -> dict[str, Any]:
    try:
        redirect.attempt()
    except OSError as trouble:
        return {"missing": {"partition": _reason(trouble.filename or "seccomp", trouble)}}
    return {"missing": {}}


def _reason(what: str, trouble: OSError) -> str:
    if what == BACKOFF and trouble.errno == errno.ENOENT:
        return f"this kernel has no {BACKOFF}, which was added in Linux 6.15"
    code = trouble.errno or 0
    return f"{what}: {os.strerror(code)}"
