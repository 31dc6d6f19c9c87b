"""Tests of `--dask`: the project is copied to workers with the same planc and Python."""

import json
import sys
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from tests.commands.cli.conftest import Planc
from tests.commands.hunt.schedules import fault

from planc.errors import UsageError
from planc.execution.remote.dask import dask_cluster
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.trials import dask_executor
from planc.hunt.trials.dask_executor import DaskTrialExecutor
from planc.hunt.trials.trial import Trial
from planc.project.project import Project

HERE = ".".join(map(str, sys.version_info[:2]))


class Killed(Exception):
    """Replaces Dask's error for a task that killed several workers."""


class FakeDaskClient:
    """A Dask client that runs its tasks in this process."""

    def __init__(self, versions: dict[str, str], *, deadly: bool = False) -> None:
        self.versions, self.deadly = versions, deadly

    def __call__(self, address: str, **options: Any) -> FakeDaskClient:
        if address == "nowhere":
            raise OSError("nobody listens")
        return self

    def run(self, function: Any, *arguments: str, on_error: str = "raise") -> dict[str, str]:
        return {worker: self.versions[worker] if arguments else HERE for worker in self.versions}

    def submit(self, function: Any, *arguments: Any, **options: Any) -> Future[Any]:
        done: Future[Any] = Future()
        try:
            if self.deadly:
                raise Killed
            done.set_result(
                function(*(a.result() if isinstance(a, Future) else a for a in arguments))
            )
        except Exception as error:
            done.set_exception(error)
        return done

    def wait_for_workers(self, count: int, timeout: float) -> None:
        if not self.versions:
            raise TimeoutError

    def close(self) -> None: ...


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: Planc) -> Project:
    monkeypatch.chdir(tmp_path)
    assert planc("init").status == 0
    assert planc("compile").status == 0
    (tmp_path / ".secret").write_text("stays here")
    monkeypatch.setattr(dask_cluster, "_PROJECTS", {})
    return Project.find()


def connect(
    project: Project, monkeypatch: pytest.MonkeyPatch, client: FakeDaskClient
) -> DaskTrialExecutor:
    dask = SimpleNamespace(Client=client, scheduler=SimpleNamespace(KilledWorker=Killed))
    monkeypatch.setattr(dask_cluster, "import_module", lambda name: dask)
    return DaskTrialExecutor(project, "tcp://here")


@pytest.mark.process
def test_a_trial_on_a_worker_reports_its_violations(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    own = dask_cluster.version("planc")
    executor = connect(project, monkeypatch, FakeDaskClient({"a": own, "b": own}))
    base = load_base_scenarios(project, ["plans/first.plan"])[0]
    crash = fault(1000, 500, "crash", "n1")

    result = executor.run(Trial(base, (crash,), 2000, 1, planted_bug="memory_only"))

    assert [each.text for each in result.violations] == ["expect history is linearizable"]
    [there] = dask_cluster._PROJECTS.values()
    assert (there.root / "plans/first.plan").exists()
    assert not (there.root / ".secret").exists()
    dask_executor._CLEANUP.close()


@pytest.mark.parametrize(
    ("workers", "message"),
    [
        ({"tcp://b": "0.0.1"}, "the worker tcp://b has planc 0.0.1 on Python"),
        ({}, "the scheduler has no workers"),
    ],
)
def test_incompatible_workers_are_rejected(
    project: Project, monkeypatch: pytest.MonkeyPatch, workers: dict[str, str], message: str
) -> None:
    with pytest.raises(UsageError, match=message):
        connect(project, monkeypatch, FakeDaskClient(workers))


def test_a_trial_that_kills_workers_is_an_error_and_the_hunt_continues(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    executor = connect(
        project, monkeypatch, FakeDaskClient({"a": dask_cluster.version("planc")}, deadly=True)
    )
    base = load_base_scenarios(project, ["plans/first.plan"])[0]
    assert executor.run(Trial(base, (), 2000, 1)).verdict == "error"
    executor.stop()
    assert executor.run(Trial(base, (), 2000, 1)).verdict == "not started"


@pytest.fixture(params=["here", pytest.param("real", marks=pytest.mark.nightly)])
def address(request, project, monkeypatch):
    if request.param == "here":
        connect(project, monkeypatch, FakeDaskClient({"a": dask_cluster.version("planc")}))
        yield "here"
        return
    distributed = pytest.importorskip("distributed")
    on_loopback = {"host": "127.0.0.1", "protocol": "tcp://", "dashboard_address": "127.0.0.1:0"}
    with distributed.LocalCluster(n_workers=2, processes=False, **on_loopback) as cluster:
        yield cluster.scheduler_address


@pytest.mark.nightly
@pytest.mark.process
def test_plans_run_on_workers_and_make_one_report(project, planc, address) -> None:
    for name, value in (("first", 1), ("second", 2)):
        text = f'plan "{name}"\nscenario "it is one" {{\nlet it = {value}\nexpect it == 1\n}}\n'
        (project.root / f"plans/{name}.plan").write_text(text)

    done = planc("run", "--dask", address)

    assert done.status == 1, done
    reports = project.root / "reports"
    assert "<failure" not in (reports / "first/junit.xml").read_text()
    assert "<failure" in (reports / "second/junit.xml").read_text()
    assert json.loads((reports / "run.json").read_text())["plans"] == ["first", "second"]
    assert not list(reports.glob("afar-*"))
    assert "`--watch` needs the whole run" in planc("run", "--dask", "here", "--watch").err
