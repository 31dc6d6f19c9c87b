"""The interface through which link faults change and probe the network of namespaces."""

import socket
from collections import Counter
from typing import Protocol

from planc_runtime.linux.netns.link_prober import Prober
from planc_runtime.linux.netns.link_rule_merging import ActiveLinkRules
from planc_runtime.linux.netns.port_filter import FilterEntry
from planc_runtime.linux.netns.rpc_client import NetnsClient


class LinkControl(Protocol):
    rpc: NetnsClient
    seed: str
    rules: ActiveLinkRules
    prober: Prober
    port_cuts: Counter[FilterEntry]
    port_probes: Counter[FilterEntry]

    @property
    def protocols(self) -> int: ...

    def address(self, name: str) -> str: ...

    def address6(self, name: str) -> str | None: ...

    def socket(self, name: str, kind: int, family: socket.AddressFamily = ...) -> socket.socket: ...
