"""Weak scenarios survive, and a control that is irrelevant or has no effect is never a finding."""

import pytest

from acceptance.ground_truth.runner import run_plan

from .campaigns import campaign, create_project

pytestmark = pytest.mark.process

REGISTER = """read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }
  timeout 1s"""


def plan(body, *, load="rate 20/s", module="register", client=REGISTER, nodes=1, defect="healthy"):
    return f"""plan "Controls"
service reference {{
  python "{module}:main"
  env    BEHAVIOUR = "{defect}"
  ports  http 8000, gossip 8001
}}
client api over http on port http {{
  {client}
}}
cluster store {{ nodes {nodes} of reference }}
workload traffic on store {{
  client api
  clients 4
  {load}
}}
workload readers on store {{
  client api
  rate 10/s
  mix read 100%
}}
scenario "cell" {{
  {body}
}}
"""


@pytest.fixture
def new_project(tmp_path_factory):
    """The runtime caches a plan's lines by its path, so each plan needs a folder of its own."""
    return lambda: create_project(tmp_path_factory.mktemp("controls"))


@pytest.fixture
def project(new_project):
    return new_project()


@pytest.fixture
def results(new_project):
    """Return the result and its detail by expectation and control."""

    def run(body, *only, **options):
        (scenario,) = campaign(new_project(), plan(body, **options), only).scenarios
        return {
            (pair.expectation.removeprefix("expect "), pair.control): pair
            for pair in scenario.pairs
            if not only or pair.control in only
        }

    return run


def outcomes(pairs):
    return {key: pair.result.value for key, pair in pairs.items()}


@pytest.mark.parametrize(
    ("after_the_crash", "result"),
    [
        ('expect call api.read("a") has value == "1"', "detected"),
        ('expect call api.read("a") has code == 200', "survived"),
    ],
)
def test_lost_data_survives_exactly_where_a_real_loss_passes(
    project, results, after_the_crash, result
):
    body = f'call api.write("a", "1")\n crash n1 for 1s\n wait 1s\n {after_the_crash}'

    (pair,) = results(body, "lost-data").values()
    real = run_plan(project, plan(body, defect="loses_data")).summary.verdict

    assert pair.result == result
    assert real == {"detected": "failed", "survived": "passed"}[result]


def test_a_load_that_ends_too_early_cannot_show_that_a_service_stays_down(results):
    body = """run traffic for 6s { at 4s crash n1 for 200ms }
      expect recovery after each fault < 5s
      expect recovery after each fault < 1s"""

    assert outcomes(results(body, "no-recovery")) == {
        ("recovery after each fault < 5s", "no-recovery"): "inconclusive",
        ("recovery after each fault < 1s", "no-recovery"): "detected",
    }


def test_a_limit_on_the_whole_run_shares_no_recovery_with_other_expectations(results):
    body = "run traffic for 6s { at 4s crash n1 for 200ms }\n expect availability >= 50%"
    key = ("availability >= 50%", "no-recovery")

    alone = results(body, "no-recovery")
    helped = results(f"{body}\n expect downtime < 1s", "no-recovery")

    assert (alone[key].result, helped[key].result) == ("survived", "covered")
    assert "recovery after each fault" in alone[key].advice


def test_a_latency_limit_above_the_timeout_is_a_finding(results):
    (pair,) = results("run traffic for 3s\n expect p50 latency < 30s").values()

    assert pair.control == "late-responses"
    assert pair.is_finding


def test_a_staleness_limit_longer_than_the_run_survives(results):
    # A history that ends on a stale read leaves the limit undecided, so this one is pinned.
    body = "seed 3\n stress off\n run traffic for 3s\n expect max staleness < 1h"

    (pair,) = results(body, load="rate 20/s\n keys 2 uniform").values()

    assert (pair.control, pair.result) == ("stale-reads", "survived")


def test_the_direction_of_a_comparison_selects_the_control(results):
    body = """run traffic for 5s { at 1s crash n1 for 2s }
      expect availability during faults < 50%
      expect availability before faults >= 90%
      expect error rate before faults == 0%
      expect max latency before faults > 0ms"""

    assert outcomes(results(body)) == {
        ("availability during faults < 50%", "false-successes"): "detected",
        ("availability before faults >= 90%", "error-responses"): "detected",
        ("error rate before faults == 0%", "error-responses"): "detected",
        ("max latency before faults > 0ms", ""): "no control",
    }


def test_a_control_counts_only_where_it_reached_the_window_operation_and_workload(results):
    body = """run traffic for 3s { at 2s crash n1 for 500ms }
      run readers for 1s
      expect throughput on readers < 100/s
      expect throughput before faults < 100/s
      expect throughput on traffic < 100/s"""

    assert list(outcomes(results(body, load="rate 20/s\n timeout 100ms")).values()) == [
        "not applied",
        "not applied",
        "survived",
    ]


def test_an_expected_violation_has_no_control(project):
    body = "run traffic for 4s { at 2s crash n1 for 200ms }\n expect history is not linearizable"

    (scenario,) = campaign(project, plan(body, defect="loses_data")).scenarios

    assert [pair.result for pair in scenario.pairs] == ["no control"]
    assert scenario.note.startswith("no control is relevant for cell.plan:")


def test_an_expectation_that_fails_on_the_healthy_system_is_not_tried(project):
    body = "run traffic for 2s\n expect throughput > 500/s\n expect availability > 90%"

    found = campaign(project, plan(body))

    assert [pair.result for pair in found.scenarios[0].pairs] == ["not applied", "detected"]
    (finding,) = found.findings
    assert "does not pass on the healthy system: failed" in finding


def test_conditions_on_calls_must_notice_errors_and_false_successes(results):
    body = """let stored = call api.write("a", "1")
      expect stored.outcome == "ok"
      eventually within 1s call api.read("a")
      expect call api.read("a") has value == "1"
      let missing = http GET "{url(n1, http)}/read/b"
      expect missing.status == 404
      expect missing.status < 600"""

    found = outcomes(results(body, defect="missing_404"))

    assert found == {
        ('stored.outcome == "ok"', "error-responses"): "detected",
        ('eventually within 1s call api.read("a")', "error-responses"): "detected",
        ('eventually within 1s call api.read("a")', "dropped-writes"): "detected",
        ('call api.read("a") has value == "1"', "error-responses"): "detected",
        ('call api.read("a") has value == "1"', "dropped-writes"): "detected",
        ("missing.status == 404", "false-successes"): "detected",
        ("missing.status < 600", "false-successes"): "survived",
    }


def test_a_read_on_another_node_must_notice_isolated_replicas(results):
    body = """call api.write("a", "1") on n1
      eventually within 3s call api.read("a") on n2 has value == "1" """

    (pair,) = results(body, "isolated-replicas", module="replicated", nodes=2).values()

    assert pair.result == "detected"


def test_a_step_that_fails_inside_together_fails_the_scenario(results):
    body = """crash n1 for 1s
      wait 1s
      together {
        call api.write("b", "1")
        call api.write("c", "1")
      }
      expect call api.write("a", "1")"""

    (pair,) = results(body, "no-recovery").values()

    assert pair.result == "covered"


def test_find_largest_has_the_controls_of_its_block(results):
    body = """for r in [10/s, 20/s] find largest {
        run traffic for 1s at r
        expect availability > 90%
      }"""

    assert list(outcomes(results(body)).items()) == [
        (("for r in [10/s, 20/s] find largest", "error-responses"), "detected")
    ]


DEDUPLICATING = """from reference import Service


class Deduplicating(Service):
    def __init__(self, node):
        super().__init__(node)
        self.seen, self.queue = set(), []

    async def on_add(self, key, value):
        if value not in self.seen:
            self.seen.add(value)
            self.queue.append(value)

    async def on_dequeue(self, key):
        return self.queue.pop(0) if self.queue else None


async def main(node):
    await Deduplicating(node).run()
"""


def test_a_system_that_ignores_a_repeated_request_has_not_applied_it_twice(project):
    (project / "plans/deduplicating.py").write_text(DEDUPLICATING)
    client = """enqueue(v) POST "/add/q" json { value: v }
      dequeue() POST "/dequeue/q" returns json.value"""
    text = plan(
        "run traffic for 3s\n expect history is exactly-once",
        load="rate 20/s\n mix enqueue 30%, dequeue 70%",
        module="deduplicating",
        client=client,
    ).replace("mix read 100%", "")

    (scenario,) = campaign(project, text, ["duplicated-requests"]).scenarios

    (pair,) = (pair for pair in scenario.pairs if pair.control == "duplicated-requests")
    assert pair.result == "not applied"
    assert "applied each only once" in pair.detail
