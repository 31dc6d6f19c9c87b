"""Subprocess that tests whether this host can create network namespaces and inject network faults.

It does not rely on what the kernel claims to support. It creates a bridge with two hosts and
observes each kind of fault once. Everything that it creates disappears with the process.

It is run as `python -I -S -c ... main()` with the mode as its argument, and prints a JSON object.
"""

import errno
import json
import os
import sys
from collections.abc import Callable
from typing import Any

from planc_host.file_view import overlay
from planc_host.network_mode_variable import REDIRECT
from planc_runtime.linux.detection.link_trials import CLIENT, PAIR, LinkTrials
from planc_runtime.linux.netns.bridge import BACKOFF, Bridge
from planc_runtime.linux.netns.rpc_server import enter_namespaces
from planc_runtime.linux.proxy import feature_probe as redirect


def main() -> None:
    print(json.dumps(_try(sys.argv[1])))


def _try(mode: str) -> dict[str, Any]:
    """Return the missing capabilities, each with its reason, and whether hosts connect."""
    if mode == REDIRECT:
        return _try_redirect()
    try:
        enter_namespaces(mode)
        bridge = Bridge()
        for name in PAIR:
            bridge.add(name)
    except OSError as error:
        resource = error.filename or "namespaces"
        return {"missing": {"partition": _reason(resource, error)}}
    trials = LinkTrials(bridge)
    steps: dict[str, Callable[[], object]] = {
        "partition": trials.partition,
        "refuse": trials.refuse,
        "on_port": trials.on_port,
        "cut": trials.cut,
        "cut_silently": trials.cut_silently,
        "retransmit": lambda: bridge.limit_backoff(CLIENT, 1.0),
        "slow": trials.slow,
        "cut_mid_reply": trials.cut_mid_reply,
        "file_view": overlay.probe,
    }
    missing: dict[str, str] = {}
    for capability, step in steps.items():
        try:
            step()
        except OSError as error:
            missing[capability] = _reason(error.filename or capability, error)
    if bridge.without_ipv6:
        missing["ipv6"] = bridge.without_ipv6
    return {"missing": missing, "connects": True}


def _try_redirect() -> dict[str, Any]:
    try:
        redirect.probe()
    except OSError as error:
        return {"missing": {"partition": _reason(error.filename or "seccomp", error)}}
    return {"missing": {}, "connects": True}


def _reason(resource: str, error: OSError) -> str:
    if resource == BACKOFF and error.errno == errno.ENOENT:
        return f"this kernel has no {BACKOFF}, which was added in Linux 6.15"
    if error.errno is None:
        return "the kernel accepts the fault, but it has no effect"
    return f"{resource}: {os.strerror(error.errno)}"
