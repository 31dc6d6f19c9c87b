"""A wait ends as soon as its result is certain, and no sooner. All times here are virtual."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from planc_runtime.engine.statements import missed_deadlines
from planc_runtime.engine.summary import finished_run

from .recovery_cases import BROKEN, WORKS_AGAIN, Case, has_not_recovered, report
from .runner import run_plan

pytestmark = pytest.mark.process

BOUND = "expect recovery after each fault < 10s"
DURABLE = "expect no acknowledged write is lost"
DEAD = BROKEN["never reconnects"]


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("waits")


def outage(summary):
    [found] = (each for each in summary.expectations if each.text == WORKS_AGAIN)
    return found


@pytest.mark.parametrize("case", [DEAD, BROKEN["only writes"]], ids=["all", "writes"])
def test_an_outage_fails_when_it_has_exceeded_the_declared_bound(project, case):
    case = case.plus(after=BOUND)
    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)
    assert f"ended early, because {case.line_of(BOUND)} allows 10 s" in outage(summary).measured
    assert 12 < summary.duration < 14


WITHIN_PATIENCE = {
    "within its bound": Case("breaks=all until=8", after=BOUND),
    "a known bug": Case("breaks=all until=30", after=f'{BOUND} xfail "slow"'),
    "another operation": Case("breaks=write until=30", after=BOUND.replace("<", "of read <")),
    "a lower limit": Case("breaks=all until=30", after=BOUND.replace("<", ">")),
    "silence": Case("breaks=all until=30 error=hang", after=BOUND),
    "a later fault": Case(
        "breaks=all until=30", after=f"{BOUND}\n run traffic for 2s {{ at 1s pause store for 1ms }}"
    ),
    "no bound": Case("breaks=all until=110", after="expect history is linearizable"),
}


@pytest.mark.parametrize("case", WITHIN_PATIENCE.values(), ids=WITHIN_PATIENCE)
def test_a_slow_recovery_keeps_its_patience(project, case):
    summary = case.run(project).summary

    assert WORKS_AGAIN not in {each.text for each in summary.expectations}, report(case, summary)


def test_a_stress_run_does_not_judge_the_bound(project):
    case = Case("breaks=all until=30", stress="on", after=BOUND)
    case.run(project)

    [stress] = project.glob("reports/*/scenarios/*/stress/summary.json")
    assert WORKS_AGAIN not in stress.read_text()


def test_the_final_reads_and_the_probes_share_one_patience(project):
    alone = DEAD.run(project).summary
    summary = DEAD.plus(after=f"{DURABLE}\n{DURABLE}").run(project).summary

    assert has_not_recovered(summary)
    assert summary.duration == pytest.approx(alone.duration, abs=8)


def test_a_cluster_that_serves_in_a_later_check_is_still_read(project):
    summary = Case("breaks=all until=72", after=f"{DURABLE}\n{DURABLE}").run(project).summary

    assert [each.result for each in summary.expectations] == ["inconclusive", "passed"]


@pytest.mark.parametrize(("is_finding", "seconds"), [(False, 40), (True, 60)])
def test_only_a_hunt_watches_a_missed_bound_for_as_long_again(
    project, monkeypatch, is_finding, seconds
):
    monkeypatch.setattr(missed_deadlines, "traits_of", lambda _: SimpleNamespace(simulated=False))
    case = Case("breaks=all", after='eventually within 30s call api.read("a")')

    [missed] = replace(case, is_hunted=is_finding).run(project).summary.expectations

    assert missed.measured.endswith(f"still not true after {seconds}.0 s")


class TestAfterAStressRun:
    @pytest.fixture(autouse=True)
    def as_on_real_servers(self, monkeypatch):
        monkeypatch.setattr(finished_run, "traits_of", lambda _: SimpleNamespace(simulated=False))

    def declared(self, project, case):
        summary = replace(case, stress="on").run(project).summary
        paths = project.glob("reports/*/scenarios/*/declared/summary.json")
        return summary, next((summary.read(each.parent) for each in paths), summary)

    def test_the_same_outage_is_not_awaited_again(self, project):
        summary, declared = self.declared(project, DEAD.plus(after="expect availability > 1%"))

        assert has_not_recovered(summary)
        assert outage(declared).result == "inconclusive"
        assert "ended early, because the stress run has failed" in outage(declared).measured
        assert declared.duration < 8

    def test_an_outage_that_the_plan_allows_is_still_exempt(self, project):
        case = Case("breaks=all", after='allow outage "the store is ruined"')

        assert self.declared(project, case)[0].verdict == "passed"


JOBS = """
import asyncio, json

async def main(node):
    items = []

    async def handle(reader, writer):
        _, verb, item = (await reader.readuntil(b"\\r\\n\\r\\n")).split()[1].decode().split("/")
        status, value = 200, [each for each in items if item in ("all", each)]
        if verb == "add":
            status, value = 409 if item == "2" else 200, item
            asyncio.get_running_loop().call_later(40 * (status == 409), items.append, item)
        body = json.dumps(value).encode()
        head = b"HTTP/1.1 %d X\\r\\nConnection: close\\r\\nContent-Length: %d\\r\\n\\r\\n"
        writer.write(head % (status, len(body)) + body)
        writer.close()

    await (await asyncio.start_server(handle, node.address, 8000)).serve_forever()
"""
REFUSAL = """plan "A refused job is done after all"
service jobs {
  python "jobs:main"
  ports http 8000
}
cluster web { nodes 1 of jobs }
client api over http on port http {
  add(v)   POST "/add/{v}" returns json
  find(id) GET "/find/{id}" returns json
}
scenario "cell" {
  call api.add("1")
  expect call api.add("2") fails
  expect every acknowledged api.add by v appears at least once in call api.find(KEY) within 90s
}
"""


@pytest.mark.parametrize(
    ("key", "verdict"), [("result", "passed"), ("v", "failed"), ('"all"', "failed")]
)
def test_at_least_once_waits_only_for_refused_rows_that_it_could_see(project, key, verdict):
    summary = run_plan(project, REFUSAL.replace("KEY", key), files={"jobs.py": JOBS}).summary

    assert summary.verdict == verdict, summary.because
    assert (summary.duration < 5) == (verdict == "passed")
