"""The plan of a recording has the incidents of a cache and a worker, and judges them fairly."""

import shutil
import sys
from pathlib import Path

import pytest
from tests.commands.init.test_init_command import planc, require_sandbox

from .test_explore_together import findings
from .test_recorded_incidents import edit, run

pytestmark = [pytest.mark.system, pytest.mark.nightly]

USE = """
import json, os, urllib.request
opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())
def send(method, path, **body):
    data = json.dumps(body).encode() if body else None
    url, kind = os.environ["PLANC_URL"] + path, {"Content-Type": "application/json"}
    return json.load(opener.open(urllib.request.Request(url, data, kind, method=method)))
send("POST", "/login", name="sorter", password="correct-horse-7")
send("GET", f"/parcels/{send('POST', '/parcels', label='Winter boots')['id']}")
send("PUT", "/shelf", label="Fragile goods")
send("GET", "/shelf")
"""
INCIDENTS = "(?s)crash web.*crash postgres"


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    has_postgres = shutil.which("postgres") or any(Path("/usr/lib/postgresql").glob("*/bin"))
    if not (has_postgres and shutil.which("redis-server")):
        pytest.skip("PostgreSQL or Redis is not installed")
    require_sandbox(project := tmp_path_factory.mktemp("depot"))
    shutil.copy(Path(__file__).with_name("depot.py"), project)
    (project / "use.py").write_text(USE)
    command = f"{sys.executable} depot.py"
    status, output = planc(
        project,
        *("init", "--command", command, "--command", f"{command} worker"),
        *("--with", "postgres", "--with", "redis"),
        *("--env", "MODE=healthy", "--record", "python3 use.py"),
    )
    assert (status, output.count("starting the")) == (0, 1), output
    return project


@pytest.fixture(autouse=True)
def password(monkeypatch):
    """A copy of the project does not have its secrets."""
    monkeypatch.setenv("RECORDED_NAME", "sorter")
    monkeypatch.setenv("APP_PASSWORD", "correct-horse-7")


def test_a_healthy_stack_passes_the_incidents_of_all_its_services(recorded, tmp_path):
    project = shutil.copytree(recorded, tmp_path / "depot")
    plan = (project / "plans/service.plan").read_text()
    for line in ("restart worker", "crash worker", "restart redis", "isolate redis"):
        assert line in plan

    summary = run(project)

    assert (summary.verdict, findings(summary)) == ("passed", [])
    assert not (project / "plans/service_load.plan").exists()


@pytest.mark.parametrize(
    ("mode", "incident", "verdict"),
    [
        ("acks-early", "restart worker", "failed"),
        ("keeps-lease", "restart worker", "failed"),
        ("prints gives-up", "restart worker", "failed"),
        ("keeps-lease", "crash worker", "inconclusive"),
    ],
)
def test_a_job_that_its_worker_takes_along_is_no_pass(recorded, tmp_path, mode, incident, verdict):
    project = shutil.copytree(recorded, tmp_path / "depot")
    edit(project / "plans/start.plan", "healthy", mode)
    edit(project / "plans/service.plan", INCIDENTS, incident)

    summary = run(project, "--calls", "web_client.create_parcel")

    assert summary.verdict == verdict
    assert any(f"`{incident}` interrupts the job" in e.measured for e in summary.expectations)


def test_a_worker_may_put_back_the_job_that_a_stop_interrupts(recorded, tmp_path):
    project = shutil.copytree(recorded, tmp_path / "depot")
    edit(project / "plans/start.plan", "healthy", "prints")
    edit(project / "plans/service.plan", INCIDENTS, "restart worker")

    summary = run(project, "--calls", "web_client.create_parcel")

    results = {e["schedule"]: e["result"] for e in summary.expectations[-1].data["trial_list"]}
    assert summary.verdict == "passed"
    assert results["restart worker, between the statements of the job"] != "not needed"
