"""A load whose history cannot fit into the host's memory ends with a result, as early as it can."""

import gc
import shutil
from random import Random

import pytest

from benchmarks.growth import store
from benchmarks.growth.system import scenario, system
from planc_host.host_load import HostLoad, Reading
from planc_runtime.engine import single_run
from planc_runtime.history import History, Operation
from planc_runtime.workloads import history_size, load_client
from support import launch

from .conftest import Project, service

CLIENT = 'client api { home() GET "/" }\n'
SYSTEM = system(Random(0)) + "workload eager on stores { client kv; operations 200 }\n"
LOADS = pytest.mark.parametrize("load", ["traffic for 2s", "eager"])


@pytest.fixture(autouse=True)
def _store(project: Project) -> None:
    shutil.copy(store.__file__, project.root / "plans")


def set_available(monkeypatch: pytest.MonkeyPatch, memory: float) -> None:
    monkeypatch.setattr(HostLoad, "read", lambda _: Reading(0.0, 0.0, memory))


def leave_room(monkeypatch: pytest.MonkeyPatch, operations: int) -> None:
    monkeypatch.setattr(load_client, "MEMORY_INTERVAL", 10)
    set_available(monkeypatch, history_size._RESERVE + operations * history_size._OBJECT_BYTES)


def stored_history(project: Project) -> History:
    [path] = project.root.glob("reports/**/scenarios/*/history.jsonl")
    return History.read_jsonl(path)


@pytest.mark.parametrize("load", ["for 24h at 200/s", "with operations 18000000"])
def test_a_host_with_too_little_memory_refuses_a_long_load(
    project: Project, monkeypatch: pytest.MonkeyPatch, load: str
) -> None:
    set_available(monkeypatch, 2**32)
    summary = project.run(service("app") + CLIENT, f"run api {load}; expect availability > 0%")
    assert summary.verdict.value == "error"
    assert "of memory, but this host has 4GiB available" in summary.because


@LOADS
def test_a_load_is_stopped_while_its_history_can_still_be_stored(
    project: Project, monkeypatch: pytest.MonkeyPatch, load: str
) -> None:
    leave_room(monkeypatch, 100)
    summary = project.run(SYSTEM, f"run {load}; expect history is linearizable")
    assert summary.verdict.value == "error"
    assert "operations, because storing the history needs" in summary.because
    assert 100 < len(stored_history(project)) < 120


def test_many_short_loads_are_stopped_too(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_room(monkeypatch, 0)
    body = "stress off; repeat 5 times { run traffic for 40ms }; expect availability > 0%"
    assert "because storing the history needs" in project.run(SYSTEM, body).because


@pytest.mark.system
def test_the_processes_of_a_load_are_stopped_for_their_sum(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_room(monkeypatch, 150)
    body = "stress off; run eager with processes 2; expect availability > 0%"
    assert "because storing the history needs" in project.run(SYSTEM, body, "local").because
    assert len(stored_history(project)) >= 75


@LOADS
@pytest.mark.parametrize(("availability", "verdict"), [("> 50%", "passed"), ("< 50%", "failed")])
def test_checks_of_the_memory_change_no_verdict_and_no_record(
    project: Project, monkeypatch: pytest.MonkeyPatch, load: str, availability: str, verdict: str
) -> None:
    def stored() -> list[bytes]:
        checks = f"expect history is linearizable; expect availability {availability}"
        assert project.run(SYSTEM, f"seed 1; run {load}; {checks}").verdict.value == verdict
        folder = next(project.root.glob("reports/**/scenarios/*/record.jsonl")).parent
        return [(folder / name).read_bytes() for name in ("history.jsonl", "record.jsonl")]

    unchecked = stored()
    monkeypatch.setattr(load_client, "MEMORY_INTERVAL", 3)
    assert stored() == unchecked


@pytest.mark.system
def test_a_long_history_does_not_outlive_its_run(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(single_run, "LONG_HISTORY", 100)
    gc.collect()
    summary = project.run(SYSTEM, "stress off; run eager; expect availability > 0%", "local")
    assert summary.verdict.value == "passed"
    assert not any(type(o) is Operation and o.workload == "eager" for o in gc.get_objects())


@pytest.mark.process
def test_a_simulation_that_is_killed_as_by_the_kernel_has_a_result(project: Project) -> None:
    program = "import ctypes\n\nasync def main(node):\n    ctypes.CDLL(None)['raise'](9)\n"
    (project.root / "plans/store.py").write_text(program)
    text = 'plan "Killed"\n' + system(Random(0)) + scenario("it", "expect ready(stores)")
    (project.root / "plans/killed.plan").write_text(text)
    done = launch.planc("run", "--on", "sim", cwd=project.root)
    assert "the process of the simulation ended with signal 9" in done.stdout
    assert "check whether the host ran out of memory" in done.stdout
