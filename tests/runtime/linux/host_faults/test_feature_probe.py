"""Missing host capabilities are detected, with their reasons, before anything starts."""

import errno
import os
from typing import Any

import psutil
import pytest
from tests.runtime.linux.host_faults.conftest import Run, Stage

from planc_runtime.backends.local.cluster_environment import LocalWorld
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.fault_rules import DiskRule
from planc_runtime.linux.host_faults import feature_probe, vdso_patch
from planc_runtime.linux.syscalls import seccomp

pytestmark = pytest.mark.system

EVERYTHING = {
    "slow_disk", "fail_fsync", "skew", "jump", "drift", "exhaust_files", "limit_memory",
    "throttle_cpu", "flip_bits", "at_step", "fill_disk", "lose_unsynced", "fill_disk_to",
    "fail_writes", "slow_reads", "slow_writes",
}  # fmt: skip


def test_every_capability_is_present_or_has_a_reason() -> None:
    found = feature_probe.probe()

    assert set(found.capabilities) | set(found.missing) == EVERYTHING
    assert not set(found.capabilities) & set(found.missing)
    assert all(found.missing.values())


REFUSALS = (
    "Operation not permitted", "Permission denied", "Function not implemented",
    "Invalid argument", "Device or resource busy", "is known of", "only", "no room left",
)  # fmt: skip
"""The acceptable reasons. A mechanism that was allowed but had no effect is a bug in planc."""


def test_every_missing_capability_was_refused_by_the_host() -> None:
    missing = feature_probe.probe().missing
    for capability in missing:
        assert any(words in missing[capability] for words in REFUSALS), missing[capability]


def test_the_probe_leaves_nothing_behind() -> None:
    # The fixtures of earlier tests may still have children.
    children = set(psutil.Process().children())
    before = os.listdir("/proc/self/fd")
    feature_probe.probe()

    assert os.listdir("/proc/self/fd") == before
    assert set(psutil.Process().children()) <= children


def test_an_unknown_architecture_lacks_the_capabilities_that_depend_on_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("platform.machine", lambda: "riscv64")
    found = feature_probe.probe()

    assert {"skew", "slow_disk"} <= set(found.missing)
    assert "riscv64" in found.missing["slow_disk"]
    assert "riscv64" in found.missing["fill_disk"]
    assert "exhaust_files" in found.capabilities


def test_a_kernel_that_refuses_filters_is_quoted(monkeypatch: pytest.MonkeyPatch) -> None:
    def refused(watched: object) -> int:
        raise OSError(errno.EPERM, "Operation not permitted")

    monkeypatch.setattr(seccomp, "listen", refused)
    found = feature_probe.probe()

    assert found.missing["fail_fsync"].endswith("Operation not permitted")
    assert "exhaust_files" in found.capabilities


def test_a_patch_without_effect_is_not_a_capability(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(vdso_patch.Clock, "set", lambda self, *words: None)

    assert "do not read the clock" in feature_probe.probe().missing["drift"]


def test_an_undeclared_fault_that_needs_interception_is_refused(run: Run) -> None:
    async def main(stage: Stage) -> None:
        world: Any = stage.world
        assert isinstance(world, LocalWorld)
        stage.place("n1")
        with pytest.raises(NotSupported) as full:
            await world.set_disk("n1", DiskRule(full=True))
        with pytest.raises(NotSupported) as lost:
            await world.lose_unsynced("n1")
        assert "without preparing" in (full.value.help or "")
        assert "without preparing" in (lost.value.help or "")

    run(main)
