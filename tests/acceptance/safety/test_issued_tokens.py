"""The tokens that a service issues are in no output, and a masked history keeps its verdict."""

import shutil
from pathlib import Path

import pytest

from support import launch
from support.outputs import texts_below

pytestmark = pytest.mark.process

PLAN = """plan "Tokens"
service app {
  python "issuing_service:main"
  ports  http 8000
  param  forgets = FORGETS
}
client api {
  enter()   POST "/login" returns json.token
  ticket()  POST "/ticket" returns json.ticket
  page()    GET "/page" returns text
  show(t)   GET "/me" header Authorization "Bearer {t}"
  open(t)   GET "/files?access_token={t}"
  visit()   flow {
    let own = call enter()
    call show(own)
    let first = call ticket()
    call show(first)
    let second = call ticket()
    call open(second)
  }
}
client renewals {
  renew() POST "/renew"
}
client kv {
  read(k)     GET "/values/{k}" returns json.token
  write(k, v) PUT "/values/{k}" json { token: v }
}
workload visits on app {
  client api
  mix    visit 100%
}
workload in_processes on app {
  client    renewals
  clients   2
  processes 2
}
scenario "it issues tokens" {
BODY
}
"""
WRITES_OF_TOKENS = """
let key = call api.enter()
let first = call api.enter()
let second = call api.enter()
call kv.write(key, first)
call kv.write(key, second)
call kv.read(key)
expect history is linearizable
"""


def run(folder, body, *options, forgets=False):
    (folder / "plans").mkdir()
    plan = PLAN.replace("BODY", body).replace("FORGETS", str(forgets).lower())
    (folder / "plans/p.plan").write_text(plan)
    shutil.copy(Path(__file__).with_name("issuing_service.py"), folder / "plans")
    done = launch.planc("run", "-v", *options, cwd=folder)
    outputs = texts_below(folder) | {"terminal": done.stdout + done.stderr}
    assert [place for place, text in outputs.items() if "MADEUP" in text] == []
    [log] = folder.glob("reports/p/scenarios/*/logs/n1.log")
    assert "issued ****" in log.read_text(), outputs["terminal"]
    return done


@pytest.mark.parametrize(
    "body",
    [
        "call api.enter()",
        "call api.visit()",
        "call api.page()",
        'expect http POST "{url(app)}/login" has code == 200',
        "run visits for 2s at 20/s",
        "run renewals for 2s at 20/s",
    ],
)
def test_no_output_of_a_failed_scenario_has_a_token(tmp_path, body):
    done = run(tmp_path, f'{body}\nexpect call api.enter() has value == "other"')

    assert done.returncode == 1, done.stdout + done.stderr


@pytest.mark.system
@pytest.mark.only_on("Linux")
def test_the_tokens_of_a_load_in_several_processes_are_masked(tmp_path):
    body = "run in_processes for 1s at 20/s\nexpect availability > 50%"

    done = run(tmp_path, body, "--on=local")

    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("forgets", [False, True])
@pytest.mark.parametrize(
    "body",
    [WRITES_OF_TOKENS, "call api.enter()\nrun kv for 2s at 50/s\nexpect history is linearizable"],
    ids=["tokens", "load"],
)
def test_recheck_gives_the_verdict_of_the_run(tmp_path, body, forgets):
    done = run(tmp_path, body, forgets=forgets)
    [history] = tmp_path.glob("reports/p/scenarios/*/history.jsonl")

    again = launch.planc("recheck", str(history), "--property=linearizable", cwd=tmp_path)

    assert done.returncode == again.returncode == forgets, done.stdout + again.stdout
    assert ("failed" in again.stdout) == forgets
    assert ("*2*" in history.read_text()) == (body == WRITES_OF_TOKENS)
