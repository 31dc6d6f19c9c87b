"""Each incident fails a service that has its bug, and passes the healthy twin."""

from dataclasses import replace
from pathlib import Path

import pytest

from planc.execution.runner.pytest_supervisor import KILL_AFTER_STOPS, PytestSession
from planc.hunt.findings.advisories import advisory_of
from planc.hunt.incidents.opening import episodes
from planc.hunt.incidents.opening_rounds import EpisodeOutcome
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_executor import local_executor
from planc.project.project import Project

pytestmark = pytest.mark.process

PLAN = """plan "p"
service database {{
  python "front:store"
  ports  http 8000
}}
cluster db {{ nodes 1 of database as db1 }}
service front {{
  python "front:{program}"
  ports  http 8000
  param  broken = {broken}
  param  store = db.host
  env    RETRIED = "{retried}"
  {more}
}}
cluster api {{
  nodes {nodes} of front as api
  depends on db
}}
client kv {{
  read(k)     GET "/{{k}}" returns json.value
  write(k, v) PUT "/{{k}}" json {{ value: v }}
  delete(k)   DELETE "/{{k}}"
  absent on 404
  timeout 2s
}}
workload traffic on api {{
  client  kv
  clients 4
  rate    12/s
  mix     read 45%, write 50%, delete 5%
}}
scenario "s" {{
  {first}
  run traffic for 2s
  {check}
}}
"""
USUAL = {
    "nodes": 1, "retried": 0, "more": "", "first": "",
    "check": "expect no acknowledged write is lost",
}  # fmt: skip
LEASES = {
    "nodes": 3,
    "more": 'status GET "/status" returns json\nrole leader when status.leads\n'
    "role follower when not status.leads",
    "first": "wait until count(leaders(api)) == 1 within 10s",
    "check": "invariant always count(leaders(api)) <= 1\nwait 1s",
}
COPIES = {"nodes": 2, "check": "expect history is replicas-equal"}
BUGS = {
    "answers 503 for a while": ("retrying", {"retried": 503}, None),
    "answers 429 for a while": ("retrying", {"retried": 429}, None),
    "stops gracefully under load": ("stopping", {}, "errors-in-stop"),
    "misses keys that are created again": ("caching", COPIES, None),
    "has its leader cut off, 1 s behind": ("leasing", LEASES, "clock-skew"),
}


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("backend: sim\n")
    Path("plans/front.py").write_text(Path(__file__).with_name("front.py").read_text())


def trials(program: str, *, broken: bool = False, **parts: object) -> dict[str, Trial]:
    """Return the episodes by their victims and incidents."""
    text = PLAN.format(program=program, broken=str(broken).lower(), **(USUAL | parts))
    Path("plans/p.plan").write_text(text)
    [base] = load_base_scenarios(Project.find(), ["plans/p.plan"], "sim")
    found = (replace(e, invariants=base.invariants, seed=1) for e in episodes(base, (), "sim"))
    return {f"{e.episode.victim} {e.episode.incident.name}": e for e in found}


@pytest.mark.parametrize("incident", BUGS)
def test_an_incident_finds_its_bug_and_passes_the_fix(incident: str) -> None:
    program, parts, advisory = BUGS[incident]
    place = f"{'db' if program == 'retrying' else 'api'} {incident}"
    broken, healthy = (trials(program, broken=each, **parts)[place] for each in (True, False))
    with local_executor(Project.find()) as executor:
        failure, success = map(executor.run, (broken, healthy))

    assert failure.verdict == "failed", failure.reason
    found = advisory_of(broken, failure, failure.violations[0])
    assert (found and found.name) == advisory
    assert success.verdict == "passed", success.reason
    assert [each.outcome for each in success.rounds] == [EpisodeOutcome.PASSED]


def test_a_run_that_is_killed_keeps_the_rounds_that_it_has_passed(monkeypatch) -> None:
    found = trials("stuck")
    first = found["db is slow"], found["db stalls"]
    trial = replace(found["api restarts"], earlier=first, reports_rounds=True)
    run = PytestSession.run

    def watched(session: PytestSession):
        def kill_after_second_round(progress) -> None:
            while len(progress.rounds) == len(first) and session.stops < KILL_AFTER_STOPS:
                session.stop()

        monkeypatch.setattr(session.observer, "tick", kill_after_second_round)
        return run(session)

    monkeypatch.setattr(PytestSession, "run", watched)
    with local_executor(Project.find()) as executor:
        result = executor.run(trial)

    assert result.verdict == "interrupted"
    assert [each.outcome.value for each in result.rounds] == ["passed", "passed", "not tried"]
