"""The faults that work on an engine's kernel, as a privileged container there finds them."""

import json
from typing import Any

from planc_host.network_mode_variable import ROOT
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.host_faults import feature_probe


def probe() -> dict[str, Any]:
    network, nodes = network_mode.try_faults(ROOT), feature_probe.probe()
    return {
        "capabilities": sorted({*network.capabilities, *nodes.capabilities}),
        "missing": {**network.missing, **nodes.missing},
    }


def main() -> None:
    print(json.dumps(probe()))
