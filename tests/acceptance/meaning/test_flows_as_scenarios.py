"""Some statements have the same verdict in a flow as in a scenario."""

import itertools
import re

import pytest

from .compiled import HEADER, Project

pytestmark = pytest.mark.process

CLIENT = """client work over http on port http {
total() GET "/total" returns json
account() GET "/account" returns json
rows() GET "/rows" returns json
page(cursor) GET "/page/{cursor}" returns json
busy() GET "/busy" returns json
FLOW
}
"""
CARRIERS = [
    "let r = call account(); CHECK",
    "let got = call account(); let r = got; CHECK",
    "let r = none; set r = call account(); CHECK",
    "let got = call account(); let rs = []; set rs = rs + [got]; for r in rs { CHECK }",
    "let got = call account(); let box = { it: none }; set box.it = got; let r = box.it; CHECK",
    "let got = call account(); let r, n = got, 1; CHECK",
    "let got = call account(); let r = first(sorted([got, got] by code)); CHECK",
    "let r = call account() until r.balance == 0 within 300ms; CHECK",
]
"""The ways in which a response reaches the name `r`."""
CHECKS = {
    "expect r.code == 200 and r.owner.name == r.json.owner.name and r.latency < 1s": "passed",
    'expect r.text contains "ann" and r.outcome == "ok"': "passed",
    "expect r.code > r.balance + 200": "failed",
    "expect r.open != 1": "failed",
    "expect r.owner.age > 1": "failed",
}
OTHERS = {
    "let r = call account(); expect r.code != str(r.balance)": "inconclusive",
    'let n = 1; set n = "a"; call total(); expect n != 2': "inconclusive",
    "let r = call account(); let word = r.open; expect not (word > 1)": "failed",
    "let r = call account(); for flag in r.flags { expect flag != 1 }": "failed",
    "let r = call account(); let good = r.flags; expect count(good) == 1": "inconclusive",
    "let rs = call rows(); let fine = all(r.id < 0 for r in rs); expect fine": "inconclusive",
    "let r = call account(); when r.gone > 1 { expect r.balance == 0 }": "failed",
    "let r = call account(); let gone = r.gone; expect gone == 1": "failed",
    "let r = call account(); for x in r.balance { expect x == 1 }": "failed",
    "let r = call account(); repeat r.open times { expect r.balance == 0 }": "failed",
    "let r = call account(); wait r.owner.name; expect r.balance == 0": "failed",
    "let r = call account(); wait r.balance * 1s; expect r.balance == 0": "passed",
    "let r = call account(); expect r.balance == 0; wait r.owner.name": "failed",
    "let r = call account(); repeat r.open times { call total() }; expect r.balance == 0": "failed",
    "let r = call account(); call total() until value == 0 within r.open; expect r.open": "failed",
    "let r = call account(); for x in r.balance { call total() }; expect r.open": "failed",
    "eventually within 1us call total() has value == 0": "failed",
    'let n = 1; set n = "1"; call total(); wait n; expect n != "2"': "inconclusive",
    "eventually within 300ms call rows() has all(r.id < 0 for r in value)": "inconclusive",
    "eventually within 300ms call account() has value.open != 1": "failed",
    "call account() until value.open != 1 within 300ms; expect call total()": "failed",
    'let n = 1; set n = "a"; eventually within 300ms call total() has code > n': "inconclusive",
    "let p = call page(2); repeat until p.items[1] == 2 within 1s { set p = call page(0) }; "
    "expect p.next == 1": "passed",
    "let r = call busy(); let rs = [r]; expect r.code == 503 and rs.code == [503]": "passed",
    "let r = call busy(); expect r.code == 503; expect r == none": "failed",
    "let r = call total(); let seen = { r, 1 }; expect seen == { 1, 0 }": "passed",
}


def cases():
    # Each carrier meets the first check, and each other check meets two carriers.
    first, *rest = CHECKS
    pairs = [(each, first) for each in CARRIERS]
    pairs += zip(itertools.cycle(CARRIERS), rest * 2)
    yield from ((carrier.replace("CHECK", check), CHECKS[check]) for carrier, check in pairs)
    yield from OTHERS.items()


def in_scenario(lines: str) -> str:
    body = re.sub(r"call (\w+\([^)]*\))", r"call work.\1 on n1", lines)
    return HEADER + CLIENT.replace("FLOW", "") + f'scenario "case" {{\n{body}\n}}\n'


def in_flow(lines: str) -> str:
    client = CLIENT.replace("FLOW", f"job() flow {{\n{lines}\n}}")
    load = "workload once on store {\n  client work\n  operations 1\n  mix job 100%\n}\n"
    return HEADER + client + load + 'scenario "case" {\nrun once\n}\n'


@pytest.mark.parametrize(("body", "verdict"), list(cases()))
def test_a_flow_has_the_verdict_of_a_scenario(project: Project, body: str, verdict: str) -> None:
    lines = body.replace("; ", "\n")

    scenario, flow = project.run([in_scenario(lines), in_flow(lines)])

    assert (scenario.verdict, flow.verdict) == (verdict, verdict), (
        scenario.messages,
        flow.messages,
    )
