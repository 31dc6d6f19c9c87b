"""Subprocess that tests whether this host can create network namespaces and inject network faults.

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
from planc_runtime.linux.netns.bridge import BACKOFF, Bridge
from planc_runtime.linux.netns.port_filter import CUT_TO, PortFilter
from planc_runtime.linux.netns.rpc_server import REDIRECT, enter_namespaces
from planc_runtime.linux.netns.silent_cuts import SilentCuts
from planc_runtime.linux.netns.traffic_steering import Steering
from planc_runtime.linux.proxy import feature_probe as redirect

_PAIR = ("a", "b")


def main() -> None:
    print(json.dumps(_try(sys.argv[1])))


def _try(mode: str) -> dict[str, Any]:
    """Return the missing capabilities, each with its reason."""
    if mode == REDIRECT:
        return _try_redirect()
    try:
        enter_namespaces(mode)
        bridge = Bridge()
        for name in _PAIR:
            bridge.add(name)
    except OSError as error:
        resource = error.filename or "namespaces"
        return {"missing": {"partition": _reason(resource, error)}}
    steps: dict[str, Callable[[], object]] = {
        "partition": lambda: bridge.cut([_PAIR], []),
        "refuse": lambda: bridge.refuse([_PAIR], []),
        "on_port": lambda: PortFilter(bridge).add([(CUT_TO, *_PAIR, 1)]),
        "cut": lambda: tcp_reset.reset_connections(bridge, *_PAIR),
        "cut_silently": lambda: SilentCuts(bridge).begin(0, [(*_PAIR, None, None)]),
        "retransmit": lambda: bridge.limit_backoff(_PAIR[0], 1.0),
        "slow": lambda: Steering(bridge).shape([(_PAIR, {"delay": 0.001})], "trial"),
    }
    missing: dict[str, str] = {}
    for capability, step in steps.items():
        try:
            step()
        except OSError as error:
            missing[capability] = _reason(error.filename or capability, error)
    if bridge.without_ipv6:
        missing["ipv6"] = bridge.without_ipv6
    return {"missing": missing}


def _try_redirect() -> dict[str, Any]:
    try:
        redirect.probe()
    except OSError as error:
        return {"missing": {"partition": _reason(error.filename or "seccomp", error)}}
    return {"missing": {}}


def _reason(resource: str, error: OSError) -> str:
    if resource == BACKOFF and error.errno == errno.ENOENT:
        return f"this kernel has no {BACKOFF}, which was added in Linux 6.15"
    code = error.errno or 0
    return f"{resource}: {os.strerror(code)}"
