"""`explore together` on a stack whose server declares no port, with a cache and a worker."""

import shutil
from pathlib import Path

import pytest
from tests.commands.init.test_init_command import require_sandbox

from .test_explore_together import explore, findings

pytestmark = pytest.mark.system

PLAN = """plan "Kiosk"
service till_process {
  command "%(python)s {project}/kiosk.py till"
  ports tcp 7000
}
service api_process {
  sandbox
  command "%(python)s kiosk.py api"
  env MODE = "%(mode)s"
}
service proxy_process {
  sandbox
  command "%(python)s kiosk.py proxy"
  ports http 8000
  ready GET "/health" on http within 60s
}
service worker_process {
  sandbox
  command "%(python)s kiosk.py worker"
  env MODE = "%(mode)s"
}
cluster till {
  nodes 1 of till_process as till
  alias "till.test"
}
cluster api {
  nodes 1 of api_process as api
  alias "api.test"
}
cluster proxy {
  nodes 1 of proxy_process as proxy
  depends on api, till
}
%(worker)s
client kiosk over http on port 8000 {
  transfer() POST "/transfer"
  admit()    POST "/admit"
  relabel()  POST "/relabel"
  order()    POST "/order"
  label()    GET "/label"
}
scenario "overlaps" {
  %(allow)s
  explore together {
    %(block)s
  }
}
"""
WORKER = """cluster worker {
  nodes 1 of worker_process as worker
  depends on proxy, till
}"""


def run(folder, mode, calls, *lines, worker="", only=None):
    require_sandbox(folder)
    shutil.copy(Path(__file__).with_name("kiosk.py"), folder)
    block = [*(f"call kiosk.{each}() on proxy" for each in calls), *lines]
    start = "expect ready(worker)" if worker else ""
    arguments = ("run", "-n", "1", *(("--calls", only) if only else ()))
    return explore(folder, mode, block, plan=PLAN, worker=worker, allow=start, arguments=arguments)


@pytest.mark.nightly
def test_a_server_without_a_declared_port_is_crashed_between_its_commits(tmp_path):
    summary = run(tmp_path, "commits-twice restarts-slowly", ["transfer"], only="kiosk.transfer")

    assert findings(summary) == ['lost-amount by kiosk.transfer in "accounts"']


@pytest.mark.nightly
def test_one_ticket_for_two_people_is_undecided_and_a_stale_read_after_an_error_is_named(tmp_path):
    summary = run(tmp_path, "", ["admit", "relabel", "label"], "isolate till")

    [advisory] = (each for each in summary.remarks if each.startswith("advisory"))
    assert summary.verdict == "inconclusive"
    assert "both succeed, but only one is stored in tickets" in summary.because
    assert '`allow wrong-answer by kiosk.admit in "tickets" "REASON"`' in summary.because
    assert "`isolate till`, it gets an error, and kiosk.label then" in advisory


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        ("expect no advisory by kiosk.admit", "failed"),
        ('allow wrong-answer by kiosk.admit in "tickets" "a second scan is harmless"', "passed"),
    ],
)
def test_a_line_decides_answers_of_no_serial_order(tmp_path, line, verdict):
    assert run(tmp_path, "", ["admit"], line).verdict == verdict


@pytest.mark.nightly
def test_an_incident_that_breaks_the_job_of_another_write_fails(tmp_path):
    calls = ["relabel", "order"]

    summary = run(
        tmp_path, "connects-once", calls, "restart till", worker=WORKER, only="kiosk.relabel"
    )

    assert findings(summary) == ['no-recovery by kiosk.order in "shipments"']


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "verdict"), [("drops-jobs", "inconclusive"), ("", "passed")])
def test_a_lost_job_is_no_pass_although_its_table_looks_like_a_log(tmp_path, mode, verdict):
    accepted = 'allow unfinished-write by kiosk.order "an order with an error may stay"'

    summary = run(
        tmp_path, mode, ["order"], "restart till", accepted, worker=WORKER, only="kiosk.order"
    )

    assert summary.verdict == verdict
    assert ('lost-job by kiosk.order in "shipments"' in (summary.because or "")) == bool(mode)
