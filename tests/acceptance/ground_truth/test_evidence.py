"""Evidence must span the fault: shapes of plans that the grid of families does not have."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from planc_runtime.checkers.durability_coverage_check import Evidence
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.recheck.command import main as recheck

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

DURABLE = "no acknowledged write is lost"
CRASH = "run traffic for 3s { at 1s crash n1 for 500ms }"
LOAD = "clients 2\n rate 40/s\n "
SETS = """add(k, v) POST "/add/{k}" json { value: v }
  read(k) GET "/elements/{k}" returns json.value"""
COUNTERS = """increment(k, n) POST "/add/{k}" json { value: n }
  read(k) GET "/sum/{k}" returns json.value"""
QUEUE = """enqueue(v) POST "/add/q" json { value: v }
  dequeue() POST "/dequeue/q" returns json.value"""
FIXED_KEYS = '''
from reference import Status
from register import Register


class Table(Register):
    """Has the rows 0 to 2. An update of another row is refused, or changes nothing."""

    async def on_write(self, key, value):
        if key in ("traffic-0", "traffic-1", "traffic-2"):
            return await super().on_write(key, value)
        return Status(400) if self.has("refuses") else None


async def main(node):
    await Table(node).run()
'''


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("evidence")


def run(project, template, behaviour, *expectations):
    lines = "\n".join(f"expect {text}" for text in expectations)
    text = template.replace("$behaviour", behaviour).replace("$expectations", lines)
    return run_plan(project, text).summary


def results(project, template, behaviour, *expectations):
    summary = run(project, template, behaviour, *expectations)
    return [each.result.value for each in summary.expectations]


def history_file(project: Path) -> Path:
    (path,) = project.glob("reports/**/scenarios/*/history.jsonl")
    return path


@pytest.mark.parametrize(
    ("module", "client", "workload", "body"),
    [
        ("register", REGISTER, "clients 2\n think 50ms\n mix write 100%\n keys 1 uniform", CRASH),
        ("register", REGISTER, LOAD + "keys 2 sequential",
         "run traffic for 1s\n restart n1\n wait 1s\n run traffic for 1s"),
        ("register", REGISTER, LOAD + "mix write 90%, read 10%\n keys 1 uniform",
         "run traffic for 3s { at 200ms repeat every 1s { crash n1 for 200ms } }"),
        ("collection", COUNTERS, LOAD + "mix increment 100%\n keys 1 uniform", CRASH),
        ("collection", SETS.replace("add(", "append("), LOAD + "keys 1 uniform", CRASH),
    ],
    ids=["only writes", "between loads", "several faults", "counter", "list"],
)  # fmt: skip
def test_durability_distinguishes_persistent_from_volatile_stores(
    project, module, client, workload, body
):
    template = plan(module, client, workload, body)
    assert results(project, template, "healthy", DURABLE) == ["passed"]
    assert results(project, template, "loses_data", DURABLE) == ["failed"]


def test_linearizable_reads_back_what_a_restart_could_have_lost(project):
    writes = "mix write 97%, read 3%\n keys 1 uniform"
    template = plan("register", REGISTER, LOAD + writes, CRASH.replace("3s", "8s"))
    assert results(project, template, "healthy", "history is linearizable") == ["passed"]
    assert results(project, template, "loses_data", "history is linearizable") == ["failed"]


def calls(*lines):
    restart = "restart n1\n wait until ready(n1) within 5s\n wait 100ms"
    body = "\n".join(restart if line == "restart" else f"call api.{line}" for line in lines)
    return plan("register", REGISTER, "", body).replace("workload traffic", "workload unused")


def test_calls_that_overwrite_the_evidence_are_inconclusive(project):
    template = calls('write("a", 1)', "restart", 'write("a", 2)')
    (verdict,) = run(project, template, "loses_data", DURABLE).expectations
    assert verdict.result.value == "inconclusive"
    assert "nothing that was acknowledged before `restart" in verdict.measured
    assert "noticed" not in verdict.measured


def test_a_read_between_two_calls_is_evidence(project):
    template = calls('write("a", 1)', "restart", 'read("a")', 'write("a", 2)')
    assert results(project, template, "healthy", DURABLE) == ["passed"]
    assert results(project, template, "loses_data", DURABLE) == ["failed"]


def test_a_fault_before_the_first_write_is_inconclusive_and_recheck_agrees(project, capsys):
    template = plan("register", REGISTER, LOAD, "run traffic for 2s { crash n1 for 500ms }")
    assert results(project, template, "loses_data", DURABLE) == ["inconclusive"]
    assert recheck([str(history_file(project)), "--property", "no-acknowledged-write-lost"]) == 1
    assert "inject it later" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("behaviour", "result"), [("refuses", "passed"), ("ignores", "inconclusive")]
)
def test_a_store_with_fixed_keys_is_not_blamed_for_reserved_ones(project, behaviour, result):
    run(project, calls('write("a", 1)'), "healthy", DURABLE)
    (project / "plans/table.py").write_text(FIXED_KEYS)
    template = plan("table", REGISTER, LOAD + "mix read 70%, write 30%\n keys 3 uniform", CRASH)
    wanted = ["history is linearizable", "error rate before faults == 0%", DURABLE]
    assert results(project, template, behaviour, *wanted) == [result, "passed", result]


def test_reserving_keys_does_not_change_the_other_operations_of_a_seed(project):
    # The two expectations would get different stress runs.
    template = plan("register", REGISTER, LOAD, f"stress off\n{CRASH}")

    def sent(expectation):
        run(project, template, "healthy", expectation)
        return [o for o in History.read_jsonl(history_file(project)) if o.workload]

    plain, reserving = sent("availability > 0%"), sent(DURABLE)
    assert [(o.f, o.args[1:], o.intended) for o in plain] == [
        (o.f, o.args[1:], o.intended) for o in reserving
    ]
    moved = [new.key for old, new in zip(plain, reserving, strict=True) if old.key != new.key]
    assert 2 < len(moved) == len(set(moved)) < len(plain) / 8


@pytest.mark.parametrize("mix", ["enqueue 100%", "enqueue 20%, dequeue 80%"])
def test_a_queue_has_messages_to_lose_and_is_drained(project, mix):
    template = plan("collection", QUEUE, f"{LOAD}mix {mix}", CRASH)
    wanted = ["history of traffic is at-least-once", "history is exactly-once"]
    assert results(project, template, "healthy", *wanted) == ["passed"] * 2
    assert results(project, template, "loses_data", *wanted) == ["failed"] * 2


def test_reading_a_log_twice_duplicates_nothing(project):
    template = plan("collection", SETS, LOAD + "keys 2 uniform", "run traffic for 1s")
    wanted = ["history is at-least-once", "history is exactly-once"]
    assert results(project, template, "healthy", *wanted) == ["passed", "passed"]
    assert results(project, template, "applies_twice", *wanted) == ["passed", "failed"]


def test_ids_must_be_issued_after_the_restart(project):
    client = 'issue() POST "/issue" returns json.value'
    template = plan("collection", client, LOAD, "run traffic for 1s\n restart n1")
    assert results(project, template, "healthy", "history is unique-ids") == ["inconclusive"]
    # The probe of the restarted node gets an id again.
    assert results(project, template, "loses_data", "history is unique-ids") == ["failed"]


def test_waiting_for_replicas_does_not_use_up_the_timeout(project):
    body = "timeout 3s\n run traffic for 1s"
    template = plan("replicated", REGISTER + "route any", LOAD, body, nodes=3)
    summary = run(project, template, "never_replicates", "history is not replicas-equal")
    assert summary.verdict.value == "passed", summary.because
    assert 10 < summary.duration < 15


def test_a_lease_that_the_server_sets_can_be_stated(project):
    client = """lease(k, owner) as acquire POST "/acquire/{k}" json { owner: owner, ttl: 0.3 }
  """

    def verdicts(setting):
        template = plan("lock", client + setting, LOAD + "keys 1 uniform", "run traffic for 2s")
        wanted = ["history is mutually-exclusive", "history is linearizable"]
        return run(project, template, "healthy", *wanted).expectations

    for verdict in verdicts(""):
        assert verdict.result.value == "failed"
        assert "`lease for 10s`" in verdict.evidence[-1]
    assert [each.result.value for each in verdicts("lease for 300ms")] == ["passed"] * 2
    assert [each.result.value for each in verdicts("lease for 1s")] == ["failed"] * 2


def test_a_value_that_only_begins_like_an_old_one_is_no_survivor():
    def done(index, name, args, invoked, completed, value=None):
        return Operation(index, index, name, args, invoked, invoked, completed, Outcome.OK, value)

    old, new = done(0, "write", ("k", "13"), 0, 1), done(2, "write", ("k", "130"), 5.1, 6)
    history = History([old, done(1, "read", ("k",), 5, 7, "130"), new])
    crash = SimpleNamespace(start=2, end=3, restarts=True)

    assert not Evidence([history]).spans(crash)
