"""The requests that planc adds are evidence, and the order of expectations does not matter."""

import json

import pytest

from planc.cli.main import main

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

LOAD = "clients 4\n think 50ms\n keys 3 uniform"
STALL = "run traffic for 2s { at 1s pause n1 for 3s }"
"""The end of the block resumes the node, and the requests in flight are the load's last."""
QUIET_STALL = "run traffic for 1s\n pause n1 for 2s"
OUTAGE = "run traffic for 4s { at 1s pause n1 for 2s }"
LINEARIZABLE = "expect history is linearizable"
DURABLE = "expect no acknowledged write is lost"
ROLES = """status GET "/status" on http returns json
  role leader when status.value == "leader" """
MODEL = """
def register(state, operation):
    if operation.f == "write":
        return operation.args[-1]
    assert operation.f == "read"
    return state if operation.outcome != "ok" or operation.value == state else NotImplemented
"""


def results(project, behaviour, *lines, client=REGISTER, load=LOAD, **parts):
    """Return the scenario's verdict, and the result of each line by its text."""
    text = plan("waking", client, load, "\n  ".join(lines), **parts)
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")
    summary = run_plan(project, text, files={"models.py": MODEL}).summary
    return summary.verdict.value, {e.text.strip(): e.result.value for e in summary.expectations}


def in_both_orders(project, behaviour, before, first, second, **parts):
    found = results(project, behaviour, before, first, second, **parts)
    assert results(project, behaviour, before, second, first, **parts) == found
    return found


def stored(project):
    [path] = project.glob("reports/**/scenarios/*/history.jsonl")
    return path, [json.loads(line) for line in path.read_text().splitlines()]


@pytest.mark.parametrize(
    ("check", "result"),
    [
        (LINEARIZABLE, "failed"),
        (f"{LINEARIZABLE} after heal", "failed"),
        (f'{LINEARIZABLE} as python "models:register"', "failed"),
        ("expect history of traffic is linearizable", "failed"),
        ("expect history is not linearizable", "passed"),
        ("expect history is read-your-writes", "passed"),
        ("expect max staleness < 100ms", "passed"),
        ("expect error rate == 0%", "passed"),
    ],
)
def test_stale_final_reads_count_in_either_order(tmp_path, check, result):
    verdict, lines = in_both_orders(tmp_path, "stale_reads", QUIET_STALL, check, DURABLE)

    assert (verdict, lines[check], lines[DURABLE]) == (result, result, "passed")


@pytest.mark.parametrize("behaviour", ["healthy", "numbers_only"])
@pytest.mark.parametrize("check", [LINEARIZABLE, f'{LINEARIZABLE} as python "models:register"'])
def test_a_store_that_is_right_for_its_load_passes(tmp_path, behaviour, check):
    assert in_both_orders(tmp_path, behaviour, STALL, check, DURABLE)[0] == "passed"


def test_final_reads_supply_the_evidence_that_an_earlier_line_lacked(tmp_path):
    writes = f"{LOAD}\n mix write 100%"
    before = "run traffic for 1s"

    assert results(tmp_path, "healthy", before, LINEARIZABLE, load=writes)[0] == "inconclusive"
    assert in_both_orders(tmp_path, "healthy", before, LINEARIZABLE, DURABLE, load=writes)[0] == (
        "passed"
    )


@pytest.mark.parametrize(
    ("between", "result"),
    [
        ("wait 100ms", "failed"),
        ("eventually within 1s n1.running", "failed"),
        ('expect call api.read("other")', "failed"),
        ('call api.write("other", 1)', "passed"),
        ("slow links of n1 by 1ms", "passed"),
    ],
)
def test_a_step_of_the_plan_makes_a_result_final(tmp_path, between, result):
    before = "run traffic for 1s"

    _, lines = results(tmp_path, "stale_after_probe", before, LINEARIZABLE, between, DURABLE)

    assert lines[LINEARIZABLE] == result


def test_a_revised_result_stays_in_its_part_and_keeps_its_mark(tmp_path):
    first = f'steps "order" {{ {LINEARIZABLE} xfail "known" }}'
    body = f'{QUIET_STALL}\n {first}\n steps "data" {{ {DURABLE} }}'
    text = plan("waking", REGISTER, LOAD, body).replace("$behaviour", "stale_reads")
    summary = run_plan(tmp_path, text.replace("$expectations", "")).summary

    found = [(each.part, each.result.value) for each in summary.expectations]
    assert found == [("order", "xfailed"), ("data", "passed")]


def test_the_final_reads_of_calls_count(tmp_path):
    calls = 'call api.write("a", 1)\n call api.write("a", 2)\n call api.read("a")\n pause n1 for 2s'

    _, lines = in_both_orders(tmp_path, "stale_reads", calls, LINEARIZABLE, DURABLE)

    assert lines[LINEARIZABLE] == "failed"


def test_the_probe_before_the_final_reads_counts(tmp_path, capsys):
    _, lines = in_both_orders(tmp_path, "late_writes", QUIET_STALL, LINEARIZABLE, DURABLE)
    path, rows = stored(tmp_path)

    assert (lines[LINEARIZABLE], lines[DURABLE]) == ("failed", "passed")
    assert {row["extra"]["probe_of"] for row in rows if "planc-probe" in row["args"]} == {"traffic"}
    assert main(["recheck", str(path)]) == 1


@pytest.mark.parametrize(
    ("check", "client"),
    [
        (LINEARIZABLE, REGISTER),
        ("expect history is sequential", REGISTER),
        ("expect history is unique-ids", 'draw() POST "/draw" returns json.value'),
    ],
)
def test_the_probes_of_a_recovery_count(tmp_path, check, client):
    wrong = results(tmp_path, "slow_and_wrong", OUTAGE, check, client=client)

    assert wrong == ("failed", {check: "failed"})
    assert any("probe_of" in row.get("extra", ()) for row in stored(tmp_path)[1])
    assert results(tmp_path, "slow", OUTAGE, check, client=client)[0] == "passed"


@pytest.mark.parametrize("check", [LINEARIZABLE, DURABLE])
@pytest.mark.parametrize(
    "parts",
    [{"client": f"{REGISTER} route leader", "service": ROLES}, {"load": f"{LOAD}\n nodes n1"}],
    ids=["route", "nodes"],
)
def test_a_follower_that_the_client_avoids_may_be_stale_but_loses_no_data(tmp_path, check, parts):
    differ = "expect history is not replicas-equal"

    found = in_both_orders(
        tmp_path, "healthy", "run traffic for 1s", check, differ, nodes=2, **parts
    )

    assert found[0] == ("failed" if check == DURABLE and "client" in parts else "passed")


def test_a_load_that_only_reads_needs_no_read_of_keys(tmp_path):
    visitors = """client pages over http on port http { browse() GET "/status" }
workload visitors on store {
  client pages
  rate 5/s
}"""
    lines = ("run visitors for 1s", "run traffic for 1s", DURABLE)

    assert results(tmp_path, "healthy", *lines, declarations=visitors)[0] == "passed"


def test_a_weaker_read_that_the_load_never_sends_may_be_stale(tmp_path):
    client = f'{REGISTER} quorum(k) as read GET "/quorum/{{k}}" returns json.value'
    parts = {"client": client, "load": f"{LOAD}\n mix quorum 50%, write 50%"}

    found = in_both_orders(tmp_path, "stale_reads", QUIET_STALL, LINEARIZABLE, DURABLE, **parts)

    assert found[0] == "passed"


def test_adjacent_checks_share_the_time_to_catch_up(tmp_path):
    again = "expect some acknowledged write is lost"

    _, lines = in_both_orders(tmp_path, "long_lag", QUIET_STALL, DURABLE, again)

    assert lines == {DURABLE: "failed", again: "passed"}


@pytest.mark.parametrize(
    ("behaviour", "load", "last"),
    [
        ("numbers_only", LOAD, DURABLE),
        ("healthy", f"{LOAD}\n nodes n1", "expect history is not replicas-equal"),
    ],
)
def test_reads_that_the_plan_does_not_cover_need_no_excuse(tmp_path, behaviour, load, last):
    body = f"run traffic for 1s\n {LINEARIZABLE}\n {last}"
    text = plan("waking", REGISTER, load, body, nodes=1 + (behaviour == "healthy"))
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")

    first = run_plan(tmp_path, text).summary.expectations[0]

    assert (first.result, first.excuses) == ("passed", [])


NOISY = """
import asyncio

async def main(node):
    async def answer(reader, writer):
        request = await reader.read(4096)
        if request.startswith(b"GET"):
            print("panic")
        writer.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n1")
        writer.close()

    await (await asyncio.start_server(answer, node.ip, 8000)).serve_forever()
"""
NOISY_PLAN = """plan "Reads are logged"
service store {
  python "noisy:main"
  ports http 8000
}
client api {
  read(k) GET "/{k}" returns text
  write(k, v) PUT "/{k}/{v}"
}
scenario "it is quiet" {
  call api.write("a", "1")
  $lines
}
"""
QUIET = 'expect no log line matches "panic"'


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([QUIET, DURABLE], ["failed"]),
        ([DURABLE, QUIET], ["failed"]),
        ([QUIET, 'expect call api.read("a")', DURABLE, 'call api.read("a")'], ["passed"]),
        (
            ['for word in ["fatal", "panic"] { expect no log line matches "{word}" }', DURABLE],
            ["passed", "failed"],
        ),
    ],
)
def test_a_check_of_the_logs_covers_later_final_reads(tmp_path, lines, expected):
    text = NOISY_PLAN.replace("$lines", "\n  ".join(lines))
    summary = run_plan(tmp_path, text, files={"noisy.py": NOISY}).summary

    assert [e.result.value for e in summary.expectations if "log line" in e.text] == expected
