"""`appears` and `agrees with` find a stale copy on any node, in any response and in any field."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """place(v) POST "/place" json { value: v }
  table() GET "/table" returns json.value
  copy(primary) GET "/copy/{primary}" returns json.value
  listing(n, phase, source) GET "/balanced/{n}/{phase}/{source}" returns json.value
  row(n, phase, source, row) GET "/balanced/{n}/{phase}/{source}/{row}" returns json.value
  put(k, v) PUT "/put/{k}" json { value: v }
  hold(k) POST "/hold/{k}"
  free(k) POST "/free/{k}"
  stored(k) GET "/stored/{k}" returns json.value
  cached(k) GET "/cached/{k}" returns without(json.value, "link")"""
APPEARS = "expect every acknowledged api.place appears exactly once in call api.{} within 3s"
AGREES = "expect call api.{} agrees with call api.{} within 3s"
PLACE = "call api.place(1) on n1\n"
COPY = "copy(n1.ip)"


@pytest.fixture
def run(tmp_path):

    def run(behaviour, body, nodes=1, setting=""):
        template = plan("copies", f"{CLIENT}\n{setting}", "mix place 100%", body, nodes=nodes)
        return verdict_and_reason(tmp_path, template, behaviour)

    return run


CHECKS = {
    "appears": APPEARS.format(COPY),
    "agrees": AGREES.format(f"{COPY} on store", "table() on n1"),
}
NODES = {
    "a stale replica": ("stale", "", "failed", "on n3, "),
    "a lag beyond the bound": ("lags_long", "", "failed", "on n3, "),
    "a lag within the bound": ("lags", "", "passed", "checked on n1, n2, n3"),
    "a node that refuses": ("503", "", "inconclusive", "n3 failed reads"),
    "a follower that redirects": ("421", "", "passed", "no result on n3"),
    "a node that hangs": ("hangs", "", "inconclusive", "n3 failed reads"),
    "a node that starts slowly": ("warms_up", "", "passed", "checked on n1, n2, n3"),
    "a stale node that starts slowly": ("warms_up_stale", "", "failed", "on n3, "),
    "a node that stays down": ("stale", "crash n3", "passed", "checked on n1, n2"),
    "another node stays down": ("stale", "crash n2", "failed", "on n3, "),
    "a node that has returned": ("stale", "crash n3\nstart n3", "failed", "on n3, "),
    "a node that stays isolated": ("stale", "isolate n3", "passed", "a fault was active"),
    "a fixed seed": ("stale", "seed 0", "failed", "on n3, "),
}


@pytest.mark.parametrize("check", CHECKS.values(), ids=CHECKS)
@pytest.mark.parametrize(("behaviour", "setup", "verdict", "words"), NODES.values(), ids=NODES)
@pytest.mark.sampled(6)
def test_each_node_of_a_cluster_is_read(run, check, behaviour, setup, verdict, words):
    found, reason = run(behaviour, f"{setup}\n{PLACE}{check}", nodes=3)

    assert found == verdict, reason
    assert words in reason


@pytest.mark.parametrize("case", NODES)
def test_a_check_that_can_end_early_reads_each_node(run, case):
    behaviour, setup, verdict, words = NODES[case]
    check = CHECKS["appears"].replace("exactly", "at least")

    found, reason = run(behaviour, f"{setup}\n{PLACE}{check}", nodes=3)

    assert found == verdict, reason
    assert words in reason


LOAD = "run traffic for 1s\n"
SILENCES = {
    "a load was refused too": ("followers_refuse", LOAD, "", "passed"),
    "only the leader is asked": ("followers_refuse", PLACE, "on n1", "passed"),
    "nothing shows the design": ("followers_refuse", PLACE, "", "inconclusive"),
    "a rate limiter answers": ("429", PLACE, "", "passed"),
    "a node was removed": ("503", f"{PLACE}stop n3 for good\n", "", "passed"),
}


@pytest.mark.parametrize(("behaviour", "setup", "on", "verdict"), SILENCES.values(), ids=SILENCES)
def test_a_node_may_refuse_only_by_design(tmp_path, behaviour, setup, on, verdict):
    body = setup + APPEARS.format(f"{COPY} {on}")
    template = plan("copies", CLIENT, "mix place 100%\nclients 3\nrate 10/s", body, nodes=3)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason


def test_a_node_that_the_load_leaves_out_need_not_answer(tmp_path):
    body = LOAD + CHECKS["appears"]
    template = plan("copies", CLIENT, "mix place 100%\nrate 10/s\nnodes n1", body, nodes=3)

    found, reason = verdict_and_reason(tmp_path, template, "503")

    assert found == "passed", reason


def test_a_shard_is_compared_with_itself(run):
    check = AGREES.format('listing(2, 0, "table")', "table()")

    found, reason = run("healthy", f"{PLACE}call api.place(2) on n2\n{check}", nodes=2)

    assert found == "passed", reason
    assert "checked on n1, n2" in reason


def test_a_session_stays_on_its_node(run):
    assert run("stale", PLACE + CHECKS["appears"], nodes=3, setting="cookies")[0] == "passed"


BALANCED = {
    "a listing": APPEARS.format('listing($turn, "copy")'),
    "lookups": APPEARS.format('row($turn, "copy", v)'),
    "two listings": AGREES.format('listing($turn, "copy")', 'listing($turn, "table")'),
    "keys": AGREES.format('row($turn, "copy", v)', 'row($turn, "table", v) for each api.place'),
}


@pytest.mark.sampled(3)
@pytest.mark.parametrize("check", BALANCED.values(), ids=BALANCED)
@pytest.mark.parametrize("period", [2, 3, 5])
def test_a_source_that_alternates_fails_unless_it_catches_up(run, check, period):
    # With as many keys as replicas, each poll can send a key to the same replica.
    body = "".join(f"call api.place({key + 1})\n" for key in range(period)) + check
    cases = [("lags", 0, "passed"), *(("stale", phase, "failed") for phase in range(period))]
    for behaviour, phase, verdict in cases:
        found, reason = run(behaviour, body.replace("$turn", f"{period}, {phase}"))
        assert found == verdict, (phase, reason)


@pytest.mark.parametrize("check", BALANCED.values(), ids=BALANCED)
def test_a_check_that_can_end_early_sees_a_source_alternate(run, check):
    check = check.replace("exactly", "at least")

    test_a_source_that_alternates_fails_unless_it_catches_up(run, check, 3)


PLAIN = 'call api.put("a", { size: 1, rank: 2 })\n'
COUPON = 'call api.put("a", { size: 1, rank: 2, coupon: 3 })\n'
HELD = 'call api.hold("a")\ncall api.free("a")\n'
FIELDS = {
    "an earlier write had it": (COUPON + PLAIN, "inconclusive"),
    "the table had it": (f'{COUPON}call api.stored("a")\n{PLAIN}', "failed"),
    "only some rows have it": (PLAIN + PLAIN.replace('"a"', '"b"') + HELD, "inconclusive"),
}


@pytest.mark.parametrize(("writes", "verdict"), FIELDS.values(), ids=FIELDS)
def test_a_removed_field_must_leave_the_cache(run, writes, verdict):
    body = writes + AGREES.format("cached(k)", "stored(k) for each api.put")

    assert [run(each, body)[0] for each in ("stale", "healthy")] == [verdict, "passed"]


def test_one_call_on_two_nodes_returns_the_same_stored_fields(run):
    check = AGREES.format('stored("a") on n2', 'stored("a") on n1')

    assert run("healthy", f"{COUPON.strip()} on n2\n{PLAIN}{check}", nodes=2)[0] == "failed"
