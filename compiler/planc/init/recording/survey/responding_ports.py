"""The wait until the entry points of a stack that has just started answer requests."""

import time
from collections.abc import Sequence

from planc.init.recording.exchanges import SentRequest
from planc.init.recording.plan_client import send_to
from planc.init.recording.survey.entries import SurveyedPort
from planc_formats.compose.ports import WELL_KNOWN_NAMES
from planc_host.node_networks import NodeNetworks

STARTS_WITHIN = 60.0
"""The seconds in which a published port must open."""
_POLL_SECONDS = 0.25
STARTING = (502, 503, 504)
"""The statuses of a server whose application may not be up yet."""


def responding(
    entries: Sequence[SurveyedPort], networks: NodeNetworks, seconds: float
) -> list[SurveyedPort]:
    """Return a new entry for each open port, with its protocol. Port 0 stands for any port."""
    deadline = time.monotonic() + seconds
    entries = [each for each in entries if each.service in networks.addresses]
    networks.sample()
    # A service without a healthcheck may count as ready before it listens.
    services = {each.service for each in entries}
    while time.monotonic() < deadline and services - {
        each.service for each in entries if open_ports(each, networks)
    }:
        time.sleep(_POLL_SECONDS)
        networks.sample()
    found = [
        SurveyedPort(e.service, n, e.host, e.prefix)
        for e in entries
        for n in open_ports(e, networks)
    ]
    for entry in found:
        address, home = networks.addresses[entry.service], SentRequest("GET", f"{entry.prefix}/")
        while (status := send_to(address, entry.entry_point, home).status) in STARTING:
            if time.monotonic() > deadline:
                break
            time.sleep(_POLL_SECONDS)
        entry.protocol = "http" if status else "grpc"
    return found


def open_ports(entry: SurveyedPort, networks: NodeNetworks) -> list[int]:
    ports = networks.ports(entry.service)
    if entry.port:
        return [each for each in ports if each == entry.port]
    return [e for e in ports if WELL_KNOWN_NAMES.get(e, "http") in ("http", "grpc")][:3]
