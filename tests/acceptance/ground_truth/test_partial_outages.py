"""Defects that healthy parts of a system could hide: other clusters, nodes, readings or trials."""

import pytest

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

LOAD = "clients 4\n rate 30/s\n keys 2 uniform\n"
RECOVERY = "recovery after each fault < 2s"
DURABLE = "no acknowledged write is lost"
SERVICE = '''
from reference import Status
from register import Register


class Variant(Register):
    """Adds redirects and a page of metrics to the register."""

    async def respond(self, operation, key, body):
        if self.has("always_redirects") or self.after_restart("redirects"):
            return Status(302)
        return await super().respond(operation, key, body)

    async def on_metrics(self, key):
        if self.has("stops_reporting") and self.requests > 10:
            return Status(500)
        return Status(200, f"errors_total {'+Inf' if self.has('infinite') else 0}\\n")


async def main(node):
    await Variant(node).run()
'''
OTHER = """cluster other { nodes 1 of reference as o }
workload second on other {
  client api
  rate 20/s
}"""


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("partial")
    run(folder, plan("register", REGISTER, LOAD, "run traffic for 100ms"), "healthy", "true")
    (folder / "plans/variant.py").write_text(SERVICE)
    return folder


def run(project, template, behaviour, expectation):
    expectations = f"expect {expectation}" if expectation else ""
    text = template.replace("$behaviour", behaviour).replace("$expectations", expectations)
    return run_plan(project, text).summary


def verdicts(project, template, expectation, *behaviours):
    return [run(project, template, each, expectation).verdict.value for each in behaviours]


@pytest.mark.parametrize("expectation", [RECOVERY, "availability after heal > 80%"])
def test_only_404s_or_redirects_after_a_restart_do_not_pass(project, expectation):
    body = 'call api.write("traffic-0", 1)\n run traffic for 4s { at 1s crash n1 for 200ms }'
    template = plan("variant", REGISTER, LOAD + "mix read 100%", body)
    found = verdicts(project, template, expectation, "missing_404", "not_found", "redirects")
    # The call has written one key, whose 404s are errors. That key has an outage.
    assert found == ["passed", "failed", "failed"]


def test_redirects_are_served_only_where_a_read_can_succeed(project):
    def verdict(mix):
        template = plan("variant", REGISTER, LOAD + mix, "run traffic for 1s")
        return verdicts(project, template, "availability > 99%", "always_redirects")

    assert verdict("mix read 50%, write 50%") == ["inconclusive"]
    assert verdict("mix write 100%") == ["passed"]


@pytest.mark.parametrize("expectation", [RECOVERY, "downtime < 2s"])
def test_recovery_of_one_cluster_does_not_count_for_another(project, expectation):
    body = "run traffic, second for 4s { at 1s crash o for 200ms }"
    template = plan("register", REGISTER, LOAD, body, declarations=OTHER)
    assert verdicts(project, template, expectation, "healthy", "errors") == ["passed", "failed"]


def test_one_cluster_is_no_evidence_for_the_durability_of_another(project):
    def verdict(body, behaviour):
        template = plan("register", REGISTER, LOAD, body, declarations=OTHER)
        return verdicts(project, template, DURABLE, behaviour)

    early = "run traffic for 1s\n crash o for 200ms\n run second for 1s"
    assert verdict(early, "loses_data") == ["inconclusive"]
    assert verdict("run traffic, second for 2s { at 1s crash o for 200ms }", "healthy") == [
        "passed"
    ]


def test_a_load_that_only_fills_the_store_is_not_expected_to_recover(project):
    filling = "workload filling on store {\n client api\n rate 30/s\n mix write 100%\n}"
    body = "run filling for 1s\n run traffic for 3s { at 1s crash n1 for 200ms }"
    template = plan("register", REGISTER, LOAD + "mix read 100%", body, declarations=filling)
    assert verdicts(project, template, RECOVERY, "healthy") == ["passed"]


def test_a_node_that_never_serves_again_prevents_a_pass(project):
    body = "run traffic for 4s { at 1s crash n2 for 200ms }"
    template = plan("register", REGISTER + "route each", LOAD, body, nodes=3)
    assert verdicts(project, template, RECOVERY, "healthy", "errors") == ["passed", "failed"]


def test_a_metric_that_is_infinite_or_no_longer_read_has_not_stayed_constant(project):
    template = plan("variant", REGISTER, LOAD, "run traffic for 3s")
    wanted = 'increase of metric "errors_total" of n1 == 0'
    found = verdicts(project, template, wanted, "healthy", "infinite", "stops_reporting")
    assert found == ["passed", "inconclusive", "inconclusive"]


@pytest.mark.parametrize(
    "check",
    ['expect call api.read("a") has value == n', 'let r = call api.read("a")\n expect r == n'],
)
def test_a_wrong_value_fails_find_largest(project, check):
    body = f"""restart n1
  wait 500ms
  for n in [1, 2, 3] find largest {{
    call api.write("a", n)
    when n < 3 {{ wait 2s }}
    {check}
  }}"""
    template = plan("register", REGISTER, LOAD, body)
    assert verdicts(project, template, "", "healthy", "stale_reads") == ["passed", "failed"]


def test_an_evicted_key_is_a_threshold_of_find_largest(project):
    body = """for idle in [1s, 1500ms, 3s] find largest {
    call api.write("a", 1)
    wait idle
    expect call api.read("a") has value == 1
  }"""
    (search,) = run(project, plan("register", REGISTER, LOAD, body), "expires", "").expectations
    assert (search.result.value, search.data["value"]) == ("passed", 1.5)


def test_a_written_key_that_gets_404_is_lost_although_no_read_has_found_one(project):
    body = 'call api.write("a", 1)\n restart n1\n wait 500ms'
    template = plan("register", REGISTER, LOAD, body)
    found = verdicts(project, template, DURABLE, "missing_404", "loses_data_404", "reads_not_found")
    assert found == ["passed", "failed", "inconclusive"]


def test_replicas_are_compared_on_what_calls_wrote(project):
    template = plan("replicated", REGISTER, LOAD, 'call api.write("a", 1) on n1', nodes=3)
    found = verdicts(
        project, template, "history is replicas-equal", "gossips_slowly", "one_deaf_node"
    )
    assert found == ["passed", "failed"]


def test_a_set_that_calls_filled_is_read_at_the_end(project):
    client = """add(k, v) POST "/add/{k}" json { value: v }
  read(k) GET "/elements/{k}" returns json.value"""
    template = plan("collection", client, LOAD, 'call api.add("s", 1)\n restart n1')
    found = verdicts(project, template, "history is set-total", "healthy", "loses_data")
    assert found == ["passed", "failed"]
