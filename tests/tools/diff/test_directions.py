"""Each kind of edit gets one entry, with the direction that it has for the checks around it."""

from dataclasses import replace

import pytest

from planc import model as m
from planc.model import base
from planc.model.rewriting import rewritten
from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare
from planc.tools.diff.normalization import model_fields
from planc.tools.diff.render import RenderContext, render

PLAN = """plan "p"
service app {
  python "app:main"
  ports  http 8000
  status GET "/status" on http returns { term: json.term, jobs: json.jobs }
  role   leader when status.term > 0
}
client api {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
  order(v)    POST "/orders" json { item: v } returns json.id
  fetch(id)   GET "/orders/{id}" returns json
  buy(v) flow {
    let id = call order(v)
    eventually within 5s call fetch(id) has value.state == "paid"
    expect call fetch(id) has value.total > 2 * 5
  }
  timeout 1s
}
cluster store { nodes 9 of app }
workload load on store {
  client api
  mix    read 50%, write 50%
}
steps all_have(members) { expect call api.read("a") on all of members has value == 1 }
steps spare(kept) { crash store - kept for 1s }
steps report() { expect call api.fetch(1) has code == 200 }
scenario "s" { BODY }
"""
RUN = "run load for 9s at 10/s"
USUAL = f"{RUN}; let usual = p95 latency; {RUN}"
ALL_OK = 'all(r.outcome == "ok" for r in load.requests'
READ = 'expect call api.read("a") on n1 has value == 1'
REPORT = "expect call api.fetch(1) has code == 200"
SAFE = "expect no acknowledged write is lost"
LINEARIZABLE = "expect history is linearizable"
CRASHED = f"{RUN} {{ at 2s crash n1 for 1s }}; {SAFE}"
ROWS = "let rows = call api.fetch(1); expect all(r.price > 0 for r in rows"
PAGE = 'let page = http GET "{url(n1)}/"'
TEXT = 'expect call api.read("a") has value matches'


def changes(folder, old, new):
    for name, text in (("old", old), ("new", new)):
        (folder / name).mkdir(exist_ok=True)
        (folder / name / "p.plan").write_text(text.replace("; ", "\n"))
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return comparison


def labels(folder, old, new):
    return [each.label for each in changes(folder, old, new).changes]


def versions(body, part, replacement):
    plan = PLAN.replace("BODY", body)
    assert part in plan
    return plan, plan.replace(part, replacement)


STRONGER = {
    "a factor": (f"{USUAL}; expect p95 latency < 2 * usual + 5ms", "2 * u", "1.5 * u"),
    "a summand": (f"{USUAL}; expect p95 latency < 2 * usual + 5ms", "5ms", "1ms"),
    "a divisor": (f"{USUAL}; expect p95 latency - 1ms < usual / 2", "/ 2", "/ 3"),
    "a factor in a let": (
        f"{USUAL}; let most = 2 * usual + 5ms; "
        "expect p95 latency < most; expect p50 latency < most",
        "2 * u",
        "1.5 * u",
    ),
    "a constant with several uses": (
        f"let most = 9ms; {RUN}; expect p95 latency < most; expect p50 latency < most",
        "9ms",
        "5ms",
    ),
    "a factor of a response": (
        'let a = call api.read("a"); let b = call api.read("b"); expect b.latency < 3 * a.latency',
        "3 *",
        "2 *",
    ),
    "a factor in all": (
        f"{USUAL}; expect all(r.latency < 3 * usual + 1ms for r in load.requests)",
        "3 *",
        "2 *",
    ),
    "no filter of all": (f"{RUN}; expect {ALL_OK} if r.latency < 1s)", " if r.latency < 1s", ""),
    "a wider filter of all": (f"{RUN}; expect {ALL_OK} if r.latency < 1s)", "< 1s", "< 2s"),
    "a filter of any": (
        f"{RUN}; expect any(r.code == 429 for r in load.requests)",
        "requests)",
        "requests if r.latency < 1s)",
    ),
    "no filter of not any": (
        f"{RUN}; expect not any(r.code == 500 for r in load.requests if r.latency < 1s)",
        " if r.latency < 1s",
        "",
    ),
    "no filter of an upper count": (
        f"{RUN}; expect count([r for r in load.requests if r.code > 499 and r.latency < 1s]) == 0",
        " and r.latency < 1s",
        "",
    ),
    "all for any": (f"{RUN}; expect any(r.code == 200 for r in load.requests)", "any(", "all("),
    "all of more nodes": (
        "expect all(n.status.term > 0 for n in followers(store))",
        "followers(",
        "nodes(",
    ),
    "no filter in a let": (
        f"{RUN}; let bad = [r for r in load.requests if r.code > 499 if r.latency < 1s]; "
        "expect count(bad) == 0",
        " if r.latency < 1s",
        "",
    ),
    "a factor in max": (f"{USUAL}; expect p95 latency < max(2 * usual, 5ms)", "2 * u", "1.5 * u"),
    "a tolerance": ("expect n1.status.jobs in 100 +/- 5", "+/- 5", "+/- 2"),
    "no guard": (f"when n1.running {{ {READ} }}", f"when n1.running {{ {READ} }}", READ),
    "a new last call": (READ, READ, f"{READ}; {REPORT}"),
    "a new last status": (READ, READ, f"{READ}; expect n1.status.jobs > 1"),
    "a new last load": (READ, READ, f"{READ}; {RUN}"),
    "a new last fault": (READ, READ, f"{READ}; crash n1 for 1s"),
    "a measure after a fault": (CRASHED, SAFE, f"{SAFE}; expect max latency < 1s"),
    "a property without final reads": (f"{RUN}; {SAFE}", SAFE, f"{SAFE}; {LINEARIZABLE}"),
    "an invariant in a load": (CRASHED, "n1 for 1s }", "n1 for 1s; always n2.status.term < 9 }"),
    "a deadline of a call": (f"{READ}; {REPORT}", READ, f"within 1s {{ {READ} }}"),
    "a deadline of a last start": ("restart n1", "restart n1", "within 9s { restart n1 }"),
    "a timeout of required calls": (f"{READ}; {REPORT}", "timeout 1s", "timeout 500ms"),
    "another field of the same status": (
        f"expect n1.status.jobs > 1; {READ}",
        "jobs > 1",
        "jobs > 1 and n1.status.term > 1",
    ),
    "a wider filter of rows": (f"{ROWS} if r.size < 5)", "< 5", "< 9"),
    "no filter of a field that is checked": (f"{ROWS} if r.price > -5)", " if r.price > -5", ""),
    "a longer part of a header": (f'{PAGE}; expect page.headers["a"] contains "b"', '"b"', '"a/b"'),
    "a prefix for a part": (f'{PAGE}; expect page.text contains "b"', "contains", "starts with"),
    "a timeout of a request": (f"{RUN}; {PAGE} timeout 9s", "timeout 9s", "timeout 2s"),
    "a narrower pattern": (f'{TEXT} "^[a-z]{{{{1,50}}}}$"', "1,50", "1,45"),
}
HIDING = {
    "more load without any error": (f"{RUN}; expect error rate == 0%", "10/s", "90/s"),
    "a longer load under a property": (f"{RUN}; {LINEARIZABLE}", "9s", "90s"),
    "a fault in a load": (f"{RUN}; {SAFE}", "10/s", "10/s { at 2s crash n1 for 1s }"),
    "a fault after a load": (RUN, RUN, f"{RUN}; restart n1"),
    "a deadline while a fault may start a node": (
        f'crash n1 after it writes "log" for 1s; {READ}; {REPORT}',
        READ,
        f"within 9s {{ {READ} }}",
    ),
    "a harder fault": (f"slow links of n1 by 5ms; {READ}", "5ms", "50ms"),
    "a read in a load": (RUN, RUN, f"{RUN} {{ always {REPORT.removeprefix('expect ')} }}"),
    "a call after a load": (f"{RUN}; expect p99 latency < 1s", "; e", f"; {REPORT}; e"),
    "final reads after a fault": (CRASHED, SAFE, f"{SAFE}; {LINEARIZABLE}"),
    "a timeout of a load": (f"{RUN}; expect {ALL_OK})", "timeout 1s", "timeout 500ms"),
    "a timeout of a repeated call": (
        "eventually within 9s call api.fetch(1) has code == 200",
        "timeout 1s",
        "timeout 500ms",
    ),
    "a status of another node": (
        "restart n2; expect n1.status.jobs > 1",
        "jobs > 1",
        "jobs > 1 and n2.status.term > 1",
    ),
    "two statuses in another order": (
        "expect n1.status.jobs > 1; expect n2.status.jobs > 1",
        "n1.status.jobs > 1; expect n2",
        "n2.status.jobs > 1; expect n1",
    ),
    "a comparison with another type": (f'{TEXT} "a"', 'matches "a"', "== 5"),
    "an inequality with another type": (READ.replace("== 1", '!= "a"'), '!= "a"', "== 1"),
    "a field that an until no longer reads": (
        "let r = call api.fetch(1) until value.a > 1 or value.b > 1 within 5s",
        "value.a > 1 or ",
        "",
    ),
    "a number for a pattern": (f'{TEXT} "^1"', 'matches "^1"', "> 100"),
    "a field that fewer items need": (
        f"{ROWS.replace('all(', 'any(')})",
        "in rows)",
        "in rows if r.size > 1)",
    ),
    "a pattern without an automaton": (f'{TEXT} "a(?!b)"', "a(?!b)", "a(?!c)"),
    "a higher rate under an average": (f"{RUN}; expect availability >= 97%", "10/s", "60/s"),
    "a longer run under an average": (f"{RUN}; expect p90 latency < 1s", "9s", "90s"),
    "more load under a count": (f"{RUN}; expect count(load.requests) > 50", "10/s", "60/s"),
    "more load under a counter": (f"{RUN}; expect n1.status.jobs > 50", "10/s", "60/s"),
    "a longer run before a check": (f"{RUN}; {READ}", "9s", "90s"),
    "a call before a check": (READ, READ, f"{REPORT}; {READ}"),
    "a call in steps before a check": (READ, READ, f"report(); {READ}"),
    "a call before steps": ("all_have(store)", "{ all_have", f"{{ {REPORT}; all_have"),
    "a call in the last line of a loop": (
        f"repeat 2 times {{ {READ} }}",
        READ,
        f"{READ}; {REPORT}",
    ),
    "a call in steps that a check follows": (f"report(); {READ}", REPORT, f"{REPORT}; {READ}"),
    "a call that final reads wait for": (f"{RUN}; {SAFE}", SAFE, f"{SAFE}; {REPORT}"),
    "a call that moves up": (f"{READ}; {REPORT}", f"{READ}; {REPORT}", f"{REPORT}; {READ}"),
    "a condition that is met later": (
        f"eventually within 9s n1.status.term > 1; {READ}",
        "term > 1",
        "term > 5",
    ),
    "a longer fault before a check": (f"pause n2 for 1s; {READ}", "n2 for 1s", "n2 for 9s"),
    "a fault until the end": (f"{RUN}; {SAFE}", "10/s", "10/s { at 2s pause n1 }"),
    "a measure in a let between runs": (
        f"{RUN}; {RUN}; expect max latency < 1s",
        "; run",
        "; let middle = p50 latency; run",
    ),
    "all of in steps": ("all_have(store)", "all of members", "members"),
    "all of in an argument": ("all_have(store)", "all_have(store)", "all_have(n1)"),
    "more nodes, but other ones": (READ, "on n1", "on all of followers(store)"),
    "more nodes that are spared": ("spare([n1])", "[n1]", "[n1, n2]"),
    "more nodes that are healed": (f"stop n1, n2; start n1; {READ}", "start n1", "start n1, n2"),
    "a factor of unknown sign": ("expect n1.status.jobs < 2 * n2.status.jobs", "2 * n", "1.5 * n"),
    "all for any of a filter": (
        f"{RUN}; expect any(r.code == 200 for r in load.requests if r.latency > 1s)",
        "any(",
        "all(",
    ),
    "a field of a whole status": ("expect n1.status != n2.status", "jobs }", "jobs, id: json.id }"),
    "a field that had a default": (
        "expect (n1.status.id or 0) > 1",
        "jobs }",
        "jobs, id: json.id }",
    ),
    "a name that a property reads": (f"{RUN}; {SAFE}", "fetch(", "get("),
    "a second mark": (
        f'mark "a"; {RUN}; wait 1s; {RUN}; expect max latency after "a" < 1s',
        "wait 1s",
        'wait 1s; mark "a"',
    ),
    "a fault under a baseline": (
        f"{USUAL}; expect max latency < 2 * usual",
        "10/s; let",
        "10/s { at 1s pause n1 for 1s }; let",
    ),
    "a longer load that only writes": (f"{RUN} with mix write 100%; {SAFE}", "9s", "90s"),
    "a let of a variable": (
        "let x = 1; set x = 2; expect n1.status.jobs > x + 1",
        "set x = 2; expect n1.status.jobs > x + 1",
        "let y = x + 1; set x = 2; expect n1.status.jobs > y",
    ),
}
VICTIMS = "let victims = any 2 of store; crash victims; "
SAME = {
    "a let of nodes": (
        f"{VICTIMS}eventually within 5s count(leaders(store - victims)) == 1",
        "eventually within 5s count(leaders(store - victims))",
        "let rest = store - victims; eventually within 5s count(leaders(rest))",
    ),
    "a let of a limit": (
        f"{USUAL}; wait 1s; expect p95 latency < 2 * usual + 5ms",
        "wait 1s; expect p95 latency < 2 * usual + 5ms",
        "let most = 2 * usual + 5ms; wait 1s; expect p95 latency < most",
    ),
    "a let of a measure": (
        f"{RUN}; expect p99 latency < 1s",
        "expect p99 latency <",
        "let slow = p99 latency; expect slow <",
    ),
    "a let of a filter": (
        f"{RUN}; expect {ALL_OK} if r.latency < 1s)",
        f"expect {ALL_OK} if r.latency < 1s)",
        "let fast = [r for r in load.requests if r.latency < 1s]; "
        'expect all(r.outcome == "ok" for r in fast)',
    ),
    "a mark that no previous window names": (RUN, RUN, f'{RUN} {{ at 1s mark "a" }}'),
    "a parameter of a flow": (
        'call api.buy("a")',
        "buy(v) flow {\n    let id = call order(v)",
        "buy(v1) flow {\n    let id = call order(v1)",
    ),
    "a verb that nothing reads": ('call api.buy("a")', "fetch(", "get("),
    "a let in a flow": (
        'call api.buy("a")',
        "expect call fetch(id) has value.total > 2 * 5",
        "let least = 2 * 5; expect call fetch(id) has value.total > least",
    ),
    "an operation that a flow calls": ('call api.buy("a")', "fetch(", "show("),
    "an operation of a load's flow": ("run api for 1s with mix buy 100%", "order(", "place("),
    "an operation that a filter names": (
        f"run api for 1s with mix buy 100%; expect {ALL_OK.replace('load', 'api')} "
        'if r.operation == "buy")',
        "buy",
        "purchase",
    ),
    "a new field of a status": (
        "let seen = n1.status; expect seen.jobs > 0 and same(store.status.term)",
        "jobs }",
        "jobs, id: json.id }",
    ),
    "a call that passes a measure": (
        f"{RUN}; {READ}; expect p99 latency < 1s",
        f"{READ}; expect p99 latency < 1s",
        f"expect p99 latency < 1s; {READ}",
    ),
}


@pytest.mark.parametrize("edit", STRONGER.values(), ids=STRONGER)
def test_a_stricter_edit_is_one_stronger_entry(tmp_path, edit):
    old, new = versions(*edit)
    assert labels(tmp_path, old, new) == ["stronger"]
    assert labels(tmp_path, new, old) == ["weaker"]


@pytest.mark.parametrize("edit", HIDING.values(), ids=HIDING)
def test_an_edit_that_can_hide_a_defect_is_stopped(tmp_path, edit):
    assert any(each.is_unproven for each in changes(tmp_path, *versions(*edit)).changes)


@pytest.mark.parametrize("edit", SAME.values(), ids=SAME)
def test_another_spelling_passes(tmp_path, edit):
    assert set(labels(tmp_path, *versions(*edit))) <= {"neutral"}


@pytest.mark.parametrize(
    "checks", ["expect n1.status.jobs > 2", "expect n1.status.jobs > 1; expect n1.running"]
)
def test_a_stricter_check_without_its_guard_passes(tmp_path, checks):
    guarded = "when n1.running { expect n1.status.jobs > 1 }"
    old, new = versions(guarded, guarded, checks)
    assert set(labels(tmp_path, old, new)) == {"stronger"}


@pytest.mark.parametrize(
    ("head", "body", "part", "replacement"),
    [
        ("", RUN, "  timeout 1s", "  timeout 1s\n  fails when code == 409"),
        ("", RUN, "  timeout 1s", "  timeout 1s\n  unknown when code == 409"),
        ("", f"client api {{ timeout 2s }}; {RUN}", "  timeout 1s", "  timeout 1s\n  fail on 409"),
        (
            "",
            f"{RUN} with clients 3; {RUN} with clients 4",
            "read 50%, write 50%",
            "read 9%, write 91%",
        ),
        (" for size in [1, 2, 3]", f"{RUN}; expect p99 latency < 1s", "< 1s", "< 2s"),
        (" for size in [1, 2, 3]", RUN, "  timeout 1s", "  timeout 3s"),
    ],
)
def test_one_edit_is_one_entry(tmp_path, head, body, part, replacement):
    old, new = (e.replace('plan "p"', f'plan "p"{head}') for e in versions(body, part, replacement))
    found = changes(tmp_path, old, new).changes
    assert len(found) == 1, [each.text for each in found]
    assert found[0].is_unproven


@pytest.mark.parametrize(
    ("nodes", "label"),
    [("n1, n2", "weaker"), ("store - [n1, n2, n3, n4]", "weaker"), ("store - n1", "different")],
)
def test_the_default_clients_follow_the_nodes_of_a_workload(tmp_path, nodes, label):
    old, new = versions(RUN, "  client api\n", f"  client api\n  nodes {nodes}\n")
    old = new.replace("  client api\n", "  client api\n  clients 6\n")
    assert labels(tmp_path, old, new) == [label]


@pytest.mark.parametrize("kind", [m.Run, m.At, m.For, m.Measure, m.Apply, m.Workload, m.Scenario])
@pytest.mark.parametrize("is_stricter", [False, True])
def test_a_field_without_a_rule_stops_the_edit(tmp_path, monkeypatch, kind, is_stricter):
    """The field is new to the diff, and differs alone or beside an edit that is stronger."""
    body = (
        "run load for 9s { at 1s expect n1.running }; "
        "for n in nodes(store) { expect max latency < 2s }"
    )
    old, new = versions(body, "< 2s", "< 1s" if is_stricter else "< 2000ms")
    changes(tmp_path, old, new)
    before, after = snapshots(str(tmp_path / "old"), str(tmp_path / "new"))

    def with_field(snapshot, value):
        def extend(part):
            return part.changed(novel=value) if type(part) is kind else part

        plans = {path: rewritten(plan, extend) for path, plan in snapshot.plans.items()}
        return replace(snapshot, plans=plans)

    monkeypatch.setitem(base._FIELDS, kind, (*base.fields(kind), ("novel", 0)))
    model_fields._defaults_of_others.cache_clear()
    try:
        same, other = (compare(with_field(before, 0), with_field(after, e)) for e in (0, 1))
    finally:
        model_fields._defaults_of_others.cache_clear()
    assert not any(each.is_unproven for each in same.changes)
    assert any(each.is_unproven for each in other.changes)


def test_a_long_diff_shows_its_lines_in_markdown(tmp_path):
    lines = [f"expect n1.status.jobs > {number}000" for number in range(1, 4)]
    scenarios = "".join(
        f'scenario "{n} {"x" * 150}" {{ {"; ".join(lines)} }}\n' for n in range(150)
    )
    plan = PLAN.replace("BODY", RUN) + scenarios
    text = render(changes(tmp_path, plan, plan.replace("000;", "0;")), "markdown", RenderContext())

    assert len(text) < 65_536
    shown = text.count("| 🔴 weaker |")
    assert shown > 100
    assert f"and {300 - shown} more changes" in text
