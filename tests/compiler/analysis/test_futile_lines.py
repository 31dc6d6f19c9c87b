"""Tests that `planc check` reports the lines that cannot mean what they say, and no others."""

from collections.abc import Callable

import pytest

from planc.diagnostics import Diagnostic

Found = Callable[[str], list[Diagnostic]]
HEAD = """plan "x"
use "store.plan"
let server_errors = 500..599
steps watch { never count(leaders(store)) > 1 }
steps holds(claim) { expect claim }
"""
REPLY = 'let r = http GET "{url(n1)}/"'
READ = 'call kv.read("a")'
BODIES = {
    "error PLC0303": [
        "expect r.code != 500..599",
        "expect r.json.n < 5 +/- 1",
        "expect r.code != server_errors",
        "let bad = 1..2; expect not (bad == r.code)",
        "for bad in [1..2, 3..4] { expect r.code != bad }",
        "run load for 1s; expect availability != 1%..5%",
        'expect "a" in 1..5',
        "let n = 5; expect r.code in n",
        "expect nodes(store).status.term != 3",
        'expect not ("n1" in leaders(store))',
        "expect not ({ a: 1 } contains 1)",
        f'expect {READ} has code != "500"',
    ],
    "error PLC0305": [
        "expect nodes(store).running",
        "let up = store.status.healthy; expect n1.running and not up",
    ],
    "error PLC0330": ["expect r", "holds(r)"],
    "warning PLC0330": [
        "let healthy = r.json.healthy; expect healthy",
        "holds(r.json.healthy)",
        f"expect {READ} has value",
    ],
    "warning PLC0331": [
        "expect r.json.percent >= 99%",
    ],
    "error PLC0331": [
        "let limit = 2s; expect limit > n1.status.lag",
        "expect r.json.end - r.json.start in 1s..2s",
    ],
    "error PLC0332": [
        "expect not (count(r.json) < 0)",
        "expect leaders(store) != none",
    ],
    "error PLC0241": ['expect not (n1.role in ["laeder"])', 'expect "laeder" != n1.role'],
    "warning PLC0595": ["abort when n1.killed", "repeat 2 times { }", "together { heal }"],
    "error PLC0595": [
        "always n1.running",
        "never n1.killed; expect n2.running",
        "watch()",
        "for n in nodes(store) { when n.running { watch() } }",
        f"together {{ repeat 2 times {{ {READ} }} }}",
        "stays for 1s r.code == 200",
        "let term = n1.status.term; always term == 1; wait 1s",
    ],
    "warning PLC0596": [f"expect {READ} has r.code == 200"],
    "error PLC0280": [
        f"let value = 5; expect {READ} has json == value",
        f"for status in [200] {{ expect {READ} has code == status }}",
        'let output = "a"; wait until exec "ls" on n1 has output == "a" within 1s',
        f"let status = 200; expect {READ} has status == 200",
        f'for text in ["a"] {{ expect {READ} has text contains text }}',
    ],
    "": [
        "expect not (r.code in server_errors) and r.code in [200..299, 404]",
        "expect r.latency in 0s..1s and r.json.took * 1ms < 2s and r.json.share * 1% >= 99%",
        "expect r.json.healthy == true and not r.json.error and n1.status.healthy",
        "expect nodes(store).status.term == [1, 1, 1] and leader(store) != none",
        "watch(); crash n1",
        "repeat 2 times {; wait 1s; watch(); }",
        "abort when n1.killed; expect n2.running",
        "over 1s { watch() }",
        "together {; watch(); wait 1s; }",
        "let old = leader(store); stays for 1s old.running",
        "let n = 0; always n < 2; set n = 1; wait 1s",
        f"let value = 5; call kv.write(1, value); expect {READ} has code == 200",
    ],
}


def summary(diagnostics: list[Diagnostic]) -> str:
    return ", ".join(sorted({f"{each.severity.name.lower()} {each.code}" for each in diagnostics}))


@pytest.mark.parametrize(
    ("body", "expected"), [(body, key) for key, bodies in BODIES.items() for body in bodies]
)
def test_a_scenario(found: Found, body: str, expected: str) -> None:
    lines = "".join(f"  {line}\n" for line in (REPLY, *body.split("; ")))
    assert summary(found(f'{HEAD}scenario "a" {{\n{lines}}}\n')) == expected


@pytest.mark.parametrize(
    ("operation", "expected"),
    [
        ('echo(text) GET "/{text}" returns text', "`text` is the plan's name here"),
        ('echo() GET "/" returns headers', "`headers` is the field of the response here"),
        (
            "poll(code) flow {\n  call ping() until code == 200 within 1s\n  }",
            "`code` is the plan's name here",
        ),
        ('echo() GET "/" fails when code == 500..599', "a range cannot be compared"),
    ],
)
def test_an_operation(found: Found, operation: str, expected: str) -> None:
    client = f'client api over http on port http {{\n  ping() GET "/"\n  {operation}\n}}'
    [problem] = found(f'{HEAD}let headers = 1\n{client}\nscenario "a" {{ call api.ping() }}\n')
    assert problem.message.startswith(expected)


def test_a_scenario_over_a_named_empty_list_is_refused(found: Found) -> None:
    text = 'plan "x"\nlet sizes = []\nscenario "{size}" for size in sizes { expect size < 0 }\n'
    assert summary(found(text)) == "error PLC0524"
