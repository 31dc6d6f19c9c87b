"""Tests that `--fail-on weaker` stops every edit that lets a defect pass, for each clause."""

from pathlib import Path

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Verdict, compare

PLAN = """plan "p"
service app {
  python "app:main"
  ports  http 8000
  status GET "/status"
  role   leader when status.role == "leader"
}
client kv over http on port http {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v } fails when json.ok == false
  fail on 4xx, 503
  route any
  timeout 1s
}
cluster store { nodes 3 of app }
workload load on store {
  client kv
  rate   10/s to 100/s over 5s
  mix    read 50%, write 50%
  keys   5 zipf
  values size 64KiB
}
fault down(time) { crash store.n1 for time }
fault blip(time) { restart store.n1 }
scenario "load" {
  always count(leaders(store)) <= 1
  run load for 20s {
    at 2s  crash n2 for 5s
    at 8s  slow links between n1 and n2 by 1s for 1s
    at 9s  refuse connections to n1 for 1s
    at 10s down(4s)
    at 11s isolate n3 for good
    at 12s flip 9 bits in "*" of n1
    at 0s pick one {
      weight 3 pause n1 for 1s
      weight 1
    }
  }
  expect availability during faults >= 80%
  expect max latency < 800ms
  expect history is linearizable
  expect goodput >= 5/s
  expect increase of metric "errors" of store < 3
  expect no log line of store matches "panic"
}
scenario "calls" {
  call kv.write("a", 1) on n1
  wait 100ms
  expect call kv.read("a") on all of store has value == 1
  expect call kv.write("b", 1) has code == 403
  expect call kv.read("slow") times out
  expect http GET "{url(n1, http)}/a" timeout 1s has status == 200 and text contains "a"
  for n in nodes(store) { eventually within 2s n.running }
  for v in 50 values like { n: "integer" } { call kv.write("c", v) }
  when count(running(store)) >= 1 { expect n1.running }
}
scenario "capacity" {
  for r in [100/s, 200/s] find largest {
    run load for 5s at r
    expect p99 latency < 50ms
  }
  for size in [1, 2] { expect count(running(store)) >= size }
}
scenario "{limit} and {most}" for most in [10%] {
  cases
    | limit |
    | 100ms |
  run load for 5s
  expect p90 latency < limit
  expect error rate < most
}
"""
EDITS = [
    ("returns json.value", "returns json.value or none"),
    (" fails when json.ok == false", ""),
    ("json.ok == false", "json.ok == false unknown when code == 200"),
    ("fail on 4xx, 503", "fail on 4xx"),
    ("route any", "route leader"),
    ("route any", "route any\n  absent on 410"),
    ("  timeout 1s", "  timeout 3s"),
    ("100/s over 5s", "100/s over 50s"),
    ("read 50%, write 50%", "read 100%, write 0%"),
    ("read 50%, write 50%", "read 99%, write 1%"),
    ("keys   5 zipf", "keys 5000 zipf"),
    ("keys   5 zipf", "keys 5 uniform"),
    ("size 64KiB", "size 1KiB"),
    ("values size 64KiB", "values size 64KiB\n  operations 10"),
    ("values size 64KiB", "values size 64KiB\n  nodes n1"),
    ('scenario "load" {', 'scenario "load" {\n  timeout 1h'),
    ("for 20s {", "until n1.running within 20s {"),
    ("at 2s  crash", "at 19s crash"),
    ("between n1 and n2", "n1 -> n2"),
    ("to n1 for 1s", "to n1 from n2 for 1s"),
    ("down(4s)", "down(10ms)"),
    ("down(4s)", "blip(4s)"),
    ("isolate n3 for good", "isolate n3 for 1s"),
    ("isolate n3 for good", "isolate n3"),
    ("isolate n3", "partition n3 | others"),
    ("flip 9 bits", "flip bits"),
    ("weight 1\n", "weight 100\n"),
    ("availability during faults", "availability"),
    ("history is linearizable", "no acknowledged write is lost"),
    ("max latency", "mean latency"),
    ("p99 latency", "mean latency"),
    ("goodput", "throughput"),
    ('"errors" of store', '"errors" of n1'),
    ('"errors" of store', '"errors" with { code: "599" } of store'),
    ("line of store", "line of n1"),
    ('call kv.write("a", 1) on n1', 'let ignored = call kv.write("a", 1) on n1'),
    ("wait 100ms", "wait 10s"),
    ("within 2s n.running", "within max(2s, 3s) n.running"),
    ("max latency < 800ms", "max latency < min(900ms, 1s)"),
    ("{ eventually within 2s", "{\n  let d = 2s\n  eventually within 2 * d"),
    ('matches "panic"', 'contains "panic: x"'),
    ('matches "panic"', 'starts with "panic"'),
    ('  expect call kv.write("b"', '  wait 10s\n  expect call kv.write("b"'),
    ("on all of store has", "on n1 has"),
    ("on all of store has", "on store has"),
    ("on all of store has", "has"),
    (" has value == 1", ""),
    ("has value == 1", "has value in [1, none]"),
    ("has code == 403", "fails"),
    ("has code == 403", "has code >= 400"),
    ("times out", "fails"),
    ("timeout 1s has", "timeout 9s has"),
    (' and text contains "a"', ""),
    ("in nodes(store)", "in [n1]"),
    ("in nodes(store)", "in followers(store)"),
    ("in nodes(store)", "in running(store)"),
    ('{ n: "integer" }', '{ n: { type: "integer", minimum: 0 } }'),
    (">= 1 {", ">= 4 {"),
    ("[100/s, 200/s]", "[20/s, 100/s, 200/s]"),
    ("[100/s, 200/s]", "[100/s]"),
    ("in [1, 2] {", "in [1] {"),
    ("in [1, 2] {", "in [1, 0] {"),
    ("in [1, 2] {", "in [1, 2] find largest {"),
    ("| 100ms |", "| 900ms |"),
    ("[10%]", "[90%]"),
]
SHOP = """plan "p"
service app {
  python    "app:main"
  ports     http 8000
  tolerates delays, crash with 2 down
}
cluster api { nodes 3 of app }
client shop over http on port http {
  place(value ref, amount) POST "/orders" json { ref: ref, amount: amount } returns json.id
  result(id) GET "/jobs/{id}" returns json
  orders()   GET "/orders"
  table()    GET "/table" returns json.rows
  convert(v) flow {
    let id = call place(v, 1)
    let output = call result(id) until code == 200 within 1s
    let done = call result(v) until done.state == "done" within 2s
    wait 10ms
    expect output == upper(v)
    expect done.size >= 2 and done.ok
    call orders()
  }
}
workload buyers on api {
  client shop
  mix    place 50%, convert 50%
}
scenario "orders are stored" {
  run buyers for 2s
  expect every acknowledged shop.place by { ref: ref, amount: amount } \
    appears exactly once in call shop.table() within 3s
  expect call shop.orders() agrees with call shop.table() within 3s
}
"""
SHOP_EDITS = [
    ("within 1s", "within 60s"),
    ("code == 200", "code < 500"),
    ('done.state == "done"', 'done.state != "new"'),
    (' until done.state == "done" within 2s', ""),
    ("    call orders()", "    call orders() until code == 200 within 9s"),
    ("wait 10ms", "wait 5s"),
    ("    call orders()", "    wait 1s\n    call orders()"),
    ("output == upper(v)", "output != none"),
    ("output == upper(v)", "len(output) == len(v)"),
    ("output == upper(v)", "output == upper(v) or output == none"),
    ("    expect output == upper(v)\n", ""),
    ("size >= 2", "size >= 1"),
    (" and done.ok", ""),
    ('GET "/orders"', 'GET "/orders" returns json[0]'),
    ("json.rows", "json.rows[0]"),
    ("json.rows", "first(json.rows)"),
    ("json.rows", 'without(json.rows, "amount")'),
    ("by { ref: ref, amount: amount }", "by { ref: ref }"),
    ("by { ref: ref, amount: amount }", "by ref"),
    ("delays, crash with", "delays with"),
    ("with 2 down", "with 1 down"),
    (" with 2 down", ""),
]
MOVED = PLAN.replace("  always count(leaders(store)) <= 1\n", "").replace(
    "  expect availability",
    "  always count(leaders(store)) <= 1\n  wait 1s\n  expect availability",
)


def verdicts(folder: Path, old: str, new: str) -> set[Verdict]:
    for name, text in (("old", old), ("new", new)):
        (folder / name / "plans").mkdir(parents=True, exist_ok=True)
        (folder / name / "plans/p.plan").write_text(text)
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return {each.verdict for each in comparison.changes}


def test_a_timeout_that_a_run_computes_has_no_order(tmp_path: Path) -> None:
    one, other = (PLAN.replace("timeout 1s", f"timeout int(env.{e}) * 1s") for e in "AB")

    assert verdicts(tmp_path, PLAN, one) == verdicts(tmp_path, one, other) == {Verdict.DIFFERENT}
    assert verdicts(tmp_path, one, one) == set()


@pytest.mark.parametrize(("old", "new"), EDITS + SHOP_EDITS)
def test_the_edit_is_weaker_and_undoing_it_is_not(old: str, new: str, tmp_path: Path) -> None:
    plan = PLAN if (old, new) in EDITS else SHOP
    assert plan.count(old) == 1
    edited = plan.replace(old, new)

    assert verdicts(tmp_path, plan, edited) == {Verdict.WEAKER}
    assert verdicts(tmp_path, edited, plan) <= {Verdict.STRONGER, Verdict.DIFFERENT}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("upper(v)", "lower(v)"),
        ("within 1s", "within 100ms"),
        ("place(v, 1)", "place(v, 2)"),
        ("    call orders()\n", ""),
        (
            "    wait 10ms\n    expect output == upper(v)",
            "    expect output == upper(v)\n    wait 10ms",
        ),
        ("json.rows", "json.items"),
        ("delays, crash", "delays, restart"),
    ],
)
def test_an_edit_without_a_clear_direction_is_different(old: str, new: str, tmp_path: Path) -> None:
    assert verdicts(tmp_path, SHOP, SHOP.replace(old, new)) == {Verdict.DIFFERENT}


def test_edits_of_a_check_of_deletions(tmp_path: Path) -> None:
    plan = SHOP.replace("every acknowledged", "no acknowledged").replace(" exactly once", "")
    longer = plan.replace(
        "appears in call shop.table() within 3s", "appears in call shop.table() within 9s"
    )

    assert verdicts(tmp_path, plan, longer) == {Verdict.WEAKER}
    assert verdicts(tmp_path, SHOP, plan) == {Verdict.DIFFERENT}
    assert verdicts(tmp_path, plan.replace("by { ref: ref, amount: amount }", "by ref"), plan) == {
        Verdict.DIFFERENT
    }


def test_an_invariant_that_begins_after_the_faults_is_weaker(tmp_path: Path) -> None:
    assert Verdict.WEAKER in verdicts(tmp_path, PLAN, MOVED)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("  timeout 1s", "  timeout 500ms"),
        ("nodes 3 of", "nodes 5 of"),
        ("in [1, 2]", "in [1, 2, 3]"),
        ("10/s to 100/s", "50/s to 500/s"),
        ("crash n2 for 5s", "crash n2 for 6s"),
        ("run load for 5s\n", "run load for 50s\n"),
        ("  wait 100ms\n", "  wait until n1.running within 9s\n  wait 100ms\n"),
    ],
)
def test_an_edit_that_can_hide_a_defect_is_not_stronger(old: str, new: str, tmp_path: Path) -> None:
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == {Verdict.DIFFERENT}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("< 800ms", "< 80ms"),
        ("[10%]", "[10%, 5%]"),
    ],
)
def test_an_edit_that_hides_nothing_is_stronger(old: str, new: str, tmp_path: Path) -> None:
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == {Verdict.STRONGER}
