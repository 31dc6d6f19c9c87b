"""A load whose history cannot fit into the host's memory is refused before it begins."""

import pytest

from planc_host.host_load import HostLoad, Reading

from .conftest import Project, service

CLIENT = 'client api { home() GET "/" }\n'


@pytest.mark.parametrize("load", ["for 24h at 200/s", "with operations 18000000"])
def test_a_host_with_too_little_memory_refuses_a_long_load(
    project: Project, monkeypatch: pytest.MonkeyPatch, load: str
) -> None:
    monkeypatch.setattr(HostLoad, "read", lambda _: Reading(0.0, 0.0, 2**32))
    summary = project.run(service("app") + CLIENT, f"run api {load}; expect availability > 0%")
    assert summary.verdict.value == "error"
    assert "of memory, but this host has 4GiB available" in summary.because
