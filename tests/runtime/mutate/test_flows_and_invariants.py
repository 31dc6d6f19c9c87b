"""An `expect` in a flow and an invariant detect their controls, unless they cannot fail."""

import pytest

from .campaigns import campaign, create_project

pytestmark = pytest.mark.process

SERVICE = """from reference import Service


class Member(Service):
    async def on_status(self, _):
        return {"leads": self.node.index == 1, "term": 3, "digest": "abc", "mode": "serving"}

    async def on_convert(self, _, value):
        return {"input": value, "sizes": [1, 2], "cost": 7, "error": None}


async def main(node):
    await Member(node).run()
"""
PLAN = """plan "Controls"
service member {
  python "member:main"
  env    BEHAVIOUR = "healthy"
  ports  http 8000
  status GET "/status" on http returns json.value
  role   leader when status.leads
}
client api over http on port http {
  convert(v) POST "/convert" json { value: v } returns json.value
  job(v) flow {
    let done = call convert(v)
    $expect
  }
}
cluster store { nodes 3 of member }
workload traffic on store {
  client api
  rate 40/s
}
scenario "cell" {
  $body
}
"""


def results(folder, control, *, expect="", body="run traffic for 1s"):
    (create_project(folder) / "plans/member.py").write_text(SERVICE)
    text = PLAN.replace("$expect", expect).replace("$body", body)
    (scenario,) = campaign(folder, text, [control]).scenarios
    assert scenario.healthy == "passed", scenario.because
    return {p.expectation: p.result.value for p in scenario.pairs if p.control in (control, "")}


@pytest.mark.parametrize(
    ("condition", "result"),
    [
        ("done.input == v", "detected"),
        ("done.cost >= 0", "detected"),
        ("done.cost < 100", "detected"),
        ("count(done.sizes) == 2", "detected"),
        ("done.error == none", "detected"),
        ("done != none", "survived"),
        ("done.cost == done.cost", "survived"),
        ("v != none", "no control"),
    ],
)
def test_an_expect_in_a_flow_must_notice_wrong_values(tmp_path, condition, result):
    found = results(tmp_path, "wrong-values", expect=f"expect {condition}")

    assert list(found.values()) == [result]


STATUS = {
    "always count(leaders(store) by term) <= 1": "detected",
    "always count(leaders(store)) >= 1": "detected",
    "never same(nodes(store).status.term) and not same(nodes(store).status.digest)": "detected",
    'never n2.status.mode == "broken"': "detected",
    "always max(store.status.term) <= 8": "detected",
    "always count(leaders(store)) <= 3": "survived",
    "always n1.status.term == n1.status.term": "survived",
    "always open_files(n1) < 1000": "no control",
}
RUNNING = {
    "always n1.running": "detected",
    "always count(running(store)) >= 2": "detected",
    "always ready(n2)": "detected",
    "always count(running(store)) >= 0": "survived",
}


def test_an_invariant_of_the_status_must_notice_wrong_states(tmp_path):
    body = "\n".join([*STATUS, "wait 200ms", "call api.convert(1) on leader(store)"])

    assert results(tmp_path, "wrong-status", body=body) == STATUS


@pytest.mark.parametrize(
    ("block", "expected"),
    [
        ("{}\n wait 200ms", RUNNING),
        ("over 200ms {{\n{}\n}}", RUNNING | {"never n3.running": "no control"}),
    ],
)
def test_an_invariant_of_running_nodes_must_notice_a_brief_crash(tmp_path, block, expected):
    body = "crash n3\n" + block.format("\n".join(expected))

    assert results(tmp_path, "brief-crash", body=body) == expected
