"""The change that removes a refused form is compared, although its previous plan has an error."""

from pathlib import Path

import pytest

from planc.cli.main import main
from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Comparison, compare

PLAN = """plan "p"
service member {{
  command "serve"
  ports http 8000
  status GET "/status" on http
  role leader when status.leads
}}
cluster store {{ nodes 3 of member }}
client kv over http on port http {{ read(k) GET "/kv/{{k}}" }}
workload traffic on store {{
  client kv
  rate 10/s
  mix read 100%
}}
{}
scenario "s" {{
  run traffic for 5s
  {}
  expect p99 latency < 1s
}}
"""
HOLDS = "steps holds({}) {{ eventually within 1s {} }}"
DEPOSE = "fault depose({}) {{ repeat every 1s {{ crash {} for 100ms }} }}"
UPGRADES = {
    "allow weaker in a plan": [('allow weaker "agreed"', ""), ("", "")],
    "allow weaker in a scenario": [("", 'allow weaker "agreed"'), ("", "")],
    "hidden field": [
        ("", 'let status = 200\nexpect call kv.read("a") has code == status'),
        ("", 'let wanted = 200\nexpect call kv.read("a") has code == wanted'),
    ],
    "hidden measure": [
        ("", "let downtime = 2s\nwait downtime\nexpect downtime < 1s"),
        ("", "let idle = 2s\nwait idle\nexpect downtime < 1s"),
    ],
    "name of the file": [
        ("let term = store.n1.status.term", "expect term > 0"),
        ("", "expect store.n1.status.term > 0"),
    ],
    "watched argument": [
        (HOLDS.format("claim", "claim"), "holds(n1.status.term > 0)"),
        (HOLDS.format("node", "node.status.term > 0"), "holds(n1)"),
    ],
    "repeated argument": [
        (DEPOSE.format("node", "node"), "over 3s { depose(leader(store)) }"),
        (DEPOSE.format("members", "leader(members)"), "over 3s { depose(store) }"),
    ],
    "line below a timed line": [
        ("", 'over 3s {\nat 1s crash n1 for 1s\ncall kv.read("a")\n}'),
        ("", 'over 3s {\nat 1s crash n1 for 1s\n}\ncall kv.read("a")'),
    ],
    "last invariant": [("", "never n1.killed"), ("", "never n1.killed\nwait 1s")],
    "dead node": [
        ("", "crash n1\nexpect same(nodes(store).status.term)"),
        ("", "crash n1\nexpect same(running(store).status.term)"),
    ],
    "impossible value": [
        ("", "expect leaders(store) != none"),
        ("", "expect count(leaders(store)) > 0"),
    ],
    "unknown role": [
        ("", 'expect n1.role in ["leader", "chief"]'),
        ("", 'expect n1.role in ["leader"]'),
    ],
}


def compared(folder: Path, old: str, new: str) -> Comparison:
    for side, text in (("old", old), ("new", new)):
        (folder / side / "plans").mkdir(parents=True)
        (folder / side / "plans/p.plan").write_text(text)
    return compare(*snapshots(str(folder / "old"), str(folder / "new")))


@pytest.mark.parametrize("sides", UPGRADES.values(), ids=UPGRADES)
def test_an_upgrade_hides_no_weakening(tmp_path: Path, sides: list[tuple[str, str]]) -> None:
    old, new = (PLAN.format(*each) for each in sides)

    found = compared(tmp_path, old, new.replace("latency < 1s", "latency < 9s"))

    assert found.broken == ()
    assert any("< 9s" in each.text and each.is_unaccepted for each in found.changes)


@pytest.mark.parametrize("sides", UPGRADES.values(), ids=UPGRADES)
def test_the_current_plan_is_refused(tmp_path: Path, sides: list[tuple[str, str]]) -> None:
    old, new = (PLAN.format(*each) for each in sides)

    assert [each.side for each in compared(tmp_path, new, old).broken] == ["current"]


@pytest.mark.parametrize("name", ["allow weaker in a plan", "hidden field", "hidden measure"])
def test_a_renaming_or_a_deleted_allowance_passes_the_gate(tmp_path: Path, name: str) -> None:
    assert not compared(tmp_path, *(PLAN.format(*each) for each in UPGRADES[name])).broken

    assert (
        main(["diff", str(tmp_path / "old"), str(tmp_path / "new"), "--fail-on", "unproven"]) == 0
    )
