"""The wait for the port of a command that listens only on a random port of localhost."""

import pickle
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc.init.service import first_start


@pytest.mark.parametrize(
    ("has_listener", "cpu_share", "is_last_attempt", "ends_early"),
    [
        (True, 0, False, True),
        (False, 0, False, False),
        (True, 1, False, False),
        (True, 0, True, False),
    ],
)
def test_only_an_idle_listener_ends_the_first_attempt_early(
    tmp_path, monkeypatch, has_listener, cpu_share, is_last_attempt, ends_early
):
    pauses = []
    clock = SimpleNamespace(monotonic=lambda: sum(pauses), sleep=pauses.append)
    networks = Mock(addresses={}, ages=lambda: {"web": 1}, has_listener=lambda: has_listener)
    networks.cpu_seconds = lambda: {"web": cpu_share * sum(pauses)}
    monkeypatch.setattr(first_start, "time", clock)
    monkeypatch.setattr(first_start, "NodeNetworks", lambda _: networks)
    file = tmp_path / "order"
    file.write_bytes(pickle.dumps(first_start.PortSearch(["web"], is_last_attempt)))

    assert not first_start.observe(str(file), [])

    assert (sum(pauses) < first_start.OPENS_WITHIN) == ends_early


def observed(tmp_path, monkeypatch, ports, cpu_seconds=lambda _: {}):
    """Return the ports of two commands, and the duration. Both functions get the time."""
    pauses = []
    clock = SimpleNamespace(monotonic=lambda: sum(pauses), sleep=pauses.append)
    addresses = {"web": "a", "worker": "b"}
    networks = Mock(addresses=addresses, ages=lambda: addresses)
    networks.ports = lambda name: ports(sum(pauses))[name]
    networks.cpu_seconds = lambda: cpu_seconds(sum(pauses))
    monkeypatch.setattr(first_start, "time", clock)
    monkeypatch.setattr(first_start, "NodeNetworks", lambda _: networks)
    monkeypatch.setattr(
        first_start,
        "probed",
        lambda _, entry_point: (first_start.OpenPort(entry_point.port, "/", 200), True),
    )
    file = tmp_path / "order"
    file.write_bytes(pickle.dumps(first_start.PortSearch(["web", "worker"], False)))

    assert first_start.observe(str(file), [], [])

    return pickle.loads(file.read_bytes()), sum(pauses)


def test_the_service_is_awaited_although_a_worker_answers_first(tmp_path, monkeypatch):
    found, _ = observed(
        tmp_path, monkeypatch, lambda now: {"web": [8000] * (now > 40), "worker": [9100]}
    )

    assert first_start.main_port(found).number == 8000


@pytest.mark.parametrize(("loads_for", "ports"), [(8, [9100]), (0, [])])
def test_a_further_command_is_awaited_while_it_loads(tmp_path, monkeypatch, loads_for, ports):
    found, seconds = observed(
        tmp_path,
        monkeypatch,
        lambda now: {"web": [8000], "worker": ports * (now > loads_for)},
        lambda now: {"worker": min(now, loads_for)},
    )

    assert [each.number for each in found["worker"]] == ports
    assert seconds < loads_for + 2
