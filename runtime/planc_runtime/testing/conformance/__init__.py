"""The conformance test suite, which every backend must pass.

    from planc_runtime.testing.conformance import *  # noqa: F403 the classes are the tests

    @pytest.fixture
    def backend() -> Backend:
        return MyBackend()

Each class covers one group of capabilities. A test is skipped, with the reason, only if the world
does not list its capability. A fault must be applied, must affect exactly its targets, and must be
gone when it is healed.
"""

from planc_runtime.testing.conformance.clocks import TestClocks
from planc_runtime.testing.conformance.connections import TestConnections
from planc_runtime.testing.conformance.disks import TestDisks
from planc_runtime.testing.conformance.fault_effect_counters import TestEffects
from planc_runtime.testing.conformance.io_steps import TestSteps
from planc_runtime.testing.conformance.lifecycle import TestLife
from planc_runtime.testing.conformance.links import (
    TestDatagrams,
    TestIPv6,
    TestLinks,
    TestMulticast,
    TestRetransmission,
)
from planc_runtime.testing.conformance.pauses import TestPauses
from planc_runtime.testing.conformance.ports import TestPorts
from planc_runtime.testing.conformance.resources import TestNames, TestProbes, TestResources
from planc_runtime.testing.conformance.signals import TestSignals

__all__ = [
    "TestClocks",
    "TestConnections",
    "TestDatagrams",
    "TestDisks",
    "TestEffects",
    "TestIPv6",
    "TestLife",
    "TestLinks",
    "TestMulticast",
    "TestNames",
    "TestPauses",
    "TestPorts",
    "TestProbes",
    "TestResources",
    "TestRetransmission",
    "TestSignals",
    "TestSteps",
]
