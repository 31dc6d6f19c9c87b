"""The diff follows the rules for names, blocks and measures in docs/reference/meaning.md."""

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare

PLAN = """plan "p"
service app {
  python "app:main"
  ports  http 8000
  status GET "/status" on http returns json
  role   leader when status.leads == true
}
client api over http on port http {
  read(k)     GET "/{k}" returns json
  write(k, v) PUT "/{k}" json { value: v }
}
cluster store { nodes 3 of app }
workload load on store { client api }
let victim = any 1 of store
steps bounce(node) { crash node; start node }
steps kill_one(node) { crash node for 1s }
steps is_small(number) { expect number < 9; expect number > 0 }
steps busy() { run load for 1s { always n3.running; at 0.5s restart n1 } }
steps judge() { expect p99 latency < 1s }
steps rest() { wait 5s }
mock mailer { POST "/send" -> 202 }
steps mailed(least) { expect count(mailer.requests) >= least }
scenario "s" { BODY }
"""
SUM = "let sum = 0; let other = 0; set other = 1; for i in 1..3 { set sum = sum + i }; "
SUM += "expect n1.status.count > sum + other"
READ = 'let a = call api.read("a")'
BOTH = f'{READ}; let b = call api.read("b")'
SWAPPED = 'let b = call api.read("a"); let a = call api.read("b")'
UNTIL = "repeat until n1.status.count > 3 within 5s { restart n2; expect n3.running }"
RUN, LIMIT = "run load for 1s", "expect availability >= 99%"
WRITE = 'expect call api.write("a", 1) has code == 200'
CHECK = 'expect call api.read("a") has code == 200'
COUNT = "n1.status.count"
SETS = f"let x = 1; set x = 2; expect {COUNT} > x"
HIDES = f"let x = 5; repeat 2 times {{ expect {COUNT} > x; let x = 1; expect {COUNT} != x }}"
AT_LEAST = "expect count(mailer.requests) >= 2"
MAILED = f'mock mailer {{ POST "/send" -> 503 }}; {RUN}; {AT_LEAST}'

# Each edit is a body, a part of it, and the replacement. An empty part is the whole body.
STOPPED = {
    "steps that ask less of the scenario's own mock": (MAILED, AT_LEAST, "mailed(1)"),
    "a deleted set": (SETS, "set x = 2; ", ""),
    "a moved set": (SETS, "", f"let x = 1; expect {COUNT} > x; set x = 2"),
    "another first value": (SUM, "sum = 0", "sum = -9"),
    "another variable is set": (SUM, "set sum", "set other"),
    "a set in a new check": (SETS, "expect", "when n1.running { expect x > 0; set x = 0 }; expect"),
    "a moved let that hides": (
        HIDES,
        f"expect {COUNT} > x; let x = 1",
        f"let x = 1; expect {COUNT} > x",
    ),
    "exchanged names": (f"{BOTH}; expect a.n < b.n", BOTH, SWAPPED),
    "exchanged names in together": (f"together {{ {BOTH} }}; expect a.n < b.n", BOTH, SWAPPED),
    "a constant of together": (
        f"together {{ let x = 5; restart n2 }}; expect {COUNT} > x",
        "5",
        "1",
    ),
    "an order below together": (
        "together { restart n2; repeat 2 times { restart n1; expect n1.running } }",
        "restart n1; expect n1.running",
        "expect n1.running; restart n1",
    ),
    "a shorter range": (f"for i in 1..9 {{ expect {COUNT} > i }}", "9", "2"),
    "an earlier end": (UNTIL, "> 3", "> 1"),
    "a later deadline": (UNTIL, "5s", "50s"),
    "a check of a round": (UNTIL, "; expect n3.running", ""),
    "a substituted argument": (
        "bounce(leader(store))",
        "",
        "crash leader(store); start leader(store)",
    ),
    "a substituted choice": ("restart victim; restart victim", "victim", "any 1 of store"),
    "a value that no longer changes": (
        f"stays for 1s {COUNT} > 0 and n2.running",
        "",
        f"let c = {COUNT}; stays for 1s c > 0 and n2.running",
    ),
    "a value that is taken later": (
        f"let c = {COUNT}; restart n1; expect n2.status.count == c",
        "",
        f"restart n1; expect n2.status.count == {COUNT}",
    ),
    "a measure between runs": (f"{RUN}; {RUN}; {LIMIT}", "; run", "; expect p99 latency < 1s; run"),
    "a measure in steps": (f"busy(); {RUN}; {LIMIT}", "; run", "; judge(); run"),
    "a measure in a loop": (f"repeat 3 times {{ {RUN} }}; {LIMIT}", " }", "; judge() }"),
    "a diluting run in steps": (f"{RUN}; {LIMIT}", "; ", "; busy(); "),
    "rounds in order": (f"repeat 2 times together {{ {WRITE} }}", " together", ""),
    "rounds over values in order": (f"for i in 1..2 together {{ {WRITE} }}", " together", ""),
    "concurrent rounds written out": (
        f"repeat 2 times together {{ {WRITE} }}",
        "",
        f"{WRITE}; {WRITE}",
    ),
    "a wait in steps": ("restart n1; expect n1.running", "; ", "; rest(); "),
    "a check that writes moves": (f"{CHECK}; {WRITE}", "", f"{WRITE}; {CHECK}"),
    "a check that takes time moves up": (
        f"expect n1.running; {CHECK}",
        "",
        f"{CHECK}; expect n1.running",
    ),
    "a new check that writes": (CHECK, "", f"{WRITE}; {CHECK}"),
    "a wider range of values": (f"expect {COUNT} in 1..5", "5", "9"),
}
PASSED = {
    "steps that read the scenario's own mock": (MAILED, AT_LEAST, "mailed(2)"),
    "a renamed variable": (SUM, "sum", "total"),
    "a renamed name of together": (
        f"together {{ let early = {COUNT}; restart n2 }}; expect early > 0",
        "early",
        "prior",
    ),
    "a range as a list": (SUM, "1..3", "[1, 2, 3]"),
    "a split check": ("expect n1.running and n2.running", " and", "; expect"),
    "a renamed mark": (
        f'mark "early"; {RUN}; mark "end"; expect availability between "early" and "end" > 9%',
        "early",
        "warm",
    ),
    "a longer range": (f"for i in 1..2 {{ expect {COUNT} > i }}", "2", "9"),
    "an earlier deadline": (UNTIL, "5s", "2s"),
    "a named argument": ("bounce(leader(store))", "", "let n = leader(store); crash n; start n"),
    "an argument with one use": ("crash leader(store) for 1s", "", "kill_one(leader(store))"),
    "a response as an argument": (
        f"{READ}; is_small(a.n)",
        "is_small(a.n)",
        "expect a.n < 9; expect a.n > 0",
    ),
    "a named value": (f"expect {COUNT} == 3", "", f"let c = {COUNT}; expect c == 3"),
    "a named field": (
        f"{READ}; expect a.n > 1; expect a.n < 5",
        "",
        f"{READ}; let n = a.n; expect n > 1; expect n < 5",
    ),
    "a named list": (f"expect {COUNT} == [1, 2]", "", f"let ids = [1, 2]; expect {COUNT} == ids"),
    "a run in steps": (
        f"busy(); {LIMIT}",
        "busy()",
        f"{RUN} {{ always n3.running; at 0.5s restart n1 }}",
    ),
    "a measure beside another": (f"{RUN}; {LIMIT}; {RUN}; {LIMIT}", "; run", "; judge(); run"),
    "checks that take no time move": (
        "expect n2.running; expect n1.running",
        "",
        "expect n1.running; expect n2.running",
    ),
    "a narrower range of values": (f"expect {COUNT} in 1..5", "5", "3"),
}


def unproven(folder, body, part, replacement):
    assert part in body
    for name, text in (("old", body), ("new", body.replace(part or body, replacement))):
        (folder / name).mkdir()
        (folder / name / "p.plan").write_text(PLAN.replace("BODY", text).replace("; ", "\n"))
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return [each.text for each in comparison.changes if each.is_unproven]


@pytest.mark.parametrize("edit", STOPPED.values(), ids=STOPPED)
def test_an_edit_that_can_hide_a_bug_is_stopped(tmp_path, edit):
    assert unproven(tmp_path, *edit)


@pytest.mark.parametrize("edit", PASSED.values(), ids=PASSED)
def test_a_safe_edit_passes(tmp_path, edit):
    assert unproven(tmp_path, *edit) == []
