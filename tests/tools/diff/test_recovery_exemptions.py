"""Tests that `planc diff` never calls an edit stronger if it switches the recovery check off."""

from pathlib import Path

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Verdict, compare
from planc.tools.diff.change import Change
from planc.tools.diff.recovery.comparison import caveat_of
from planc.tools.diff.recovery.exemption_rules import RULES
from planc_vocabulary import recovery_exemptions as table

DECIDED_BY_THE_SERVICE = frozenset(
    {
        table.NEVER_WORKED,
        table.USED_UP,
        table.THROTTLED,
        table.DEPENDS_ON_STATE,
        table.FINDS_NOTHING,
        table.NO_LOAD,
        table.NO_SESSION,
        table.RESULTS_EXPIRE,
    }
)
"""The exemptions that depend on the course of a run, so no edit is known to trigger them."""


PLAN = """plan "p" {
  tags shop
}
let outage = 1s
service app {
  python "app:main"
  ports  http 8000
  status GET "/status"
  role   leader when status.role == "leader"
}
client kv over http on port http {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
}
cluster store { nodes 3 of app }
workload load on store {
  client kv
  operations 1000
}
workload tests on store { command "pytest" }
fault down(time) { crash store.n1 for time * 2 }
scenario "s" {
  BODY
  expect n3.running
}
"""
READ = 'call kv.read("a")'
HTTP = 'http GET "{url(n1, http)}/a"'
FLIP = 'flip bits in "*" of'


def run(*statements: str) -> str:
    return "run load for 10s {\n" + "\n".join(statements) + "\n}\n"


CRASH = "at 2s crash n1 for 1s"
CRASHED = run(CRASH)
TABLE = "cases\n| d |\n| 1s |\n| 9s |\n"

Edit = tuple[str, str, str]
"""The body of the scenario, a text in the plan, and its replacement."""


def beside(statement: str, body: str = CRASHED) -> Edit:
    return body, CRASH, f"{CRASH}\n{statement}"


def after(statement: str, body: str = CRASHED) -> Edit:
    return body, "  expect n3", f"{statement}\n  expect n3"


EXEMPTING: dict[table.Exemption, list[Edit]] = {
    table.NEVER_HEALED: [
        (CRASHED, "n1 for 1s", "n1 for good"),
        (CRASHED + run(), "n1 for 1s", "n1 for good"),
        (run("at 2s isolate n1 for 1s"), "n1 for 1s", "n1 for good"),
        after("crash n1 for good"),
    ],
    table.DAMAGED_FILES: [
        beside(f"at 1s {FLIP} n1"),
        beside('at 1s truncate "*" of n1'),
        beside(f"at 1s {FLIP} n2", run(f"at 1s {FLIP} n1", CRASH)),
        beside(f"at 1s {FLIP} any 1 of store", run(f"at 1s {FLIP} any 1 of store", CRASH)),
        (run(f"at 1s {FLIP} n1"), "of n1", "of n1, n2"),
    ],
    table.SYNC_IN_DOUBT: [beside("at 5s fail fsync of n1 for 1s")],
    table.RESTARTED: [
        beside("at 5s restart n1"),
        beside("at 5s crash n2 for 1s"),
        after("restart n1", run("at 2s isolate n1 for 1s")),
    ],
}
ALREADY_REPORTED: list[tuple[table.Exemption, Edit]] = [
    (table.EXITED, (CRASHED, "run load", "mortal\nrun load")),
    (table.FOLLOWER, (CRASHED, "  operations", "  nodes n1\n  operations")),
    (table.SYNC_IN_DOUBT, (run("at 1s fail fsync of n1 for 500ms", CRASH), CRASH, "")),
    (table.ALLOWED, after('allow outage "it is ruined"')),
]
STRENGTHENING: list[Edit] = [
    (CRASHED, "n1 for 1s", "n1 for 7s"),
    (CRASHED, "n1 for 1s", "n1, n2 for 1s"),
    (CRASHED, "for 10s", "for 20s"),
    (CRASHED, "n1 for 1s", "n1"),
    (CRASHED + run(), "n1 for 1s", "n1"),
    (run("at 2s crash n1 for 9s"), "for 9s", "for 20s"),
    (run("at 2s crash n1 for d").replace("run", TABLE + "run"), "| 9s |", "| 9s |\n| 20s |"),
    ("run load for 10s", "for 10s", f"for 10s {{ at 1s {FLIP} n1\n at 2s crash n1 }}"),
    ("crash n1 for 1s", "n1 for 1s", "n1"),
    after("run load for 1s", "run tests { at 1s crash n1 for good }"),
    beside("at 5s crash n1 for 1s"),
    beside("at 1s isolate n2 for 500ms"),
    beside("at 5s isolate n2"),
    beside("at 5s fill disk of n1 for 1s"),
    beside(f"at 1500ms {FLIP} n1", run(f"at 1s {FLIP} n1", CRASH)),
    beside(f"at 2500ms expect {READ} fails"),
    after(f"expect {READ} has code == 500"),
    after(f"expect {HTTP} has status == 503"),
    after("expect availability after heal == 0%"),
]


def changes(folder: Path, edit: Edit) -> tuple[Change, ...]:
    body, old, new = edit
    plan = PLAN.replace("BODY", body)
    assert plan.count(old) == 1
    for name, text in (("old", plan), ("new", plan.replace(old, new))):
        (folder / name).mkdir()
        (folder / name / "p.plan").write_text(text)
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return comparison.changes


def test_every_exemption_has_a_rule_or_is_decided_by_the_service() -> None:
    assert RULES.keys() ^ DECIDED_BY_THE_SERVICE == set(table.EXEMPTIONS)


@pytest.mark.parametrize(
    ("exemption", "edit"), [(row, each) for row, edits in EXEMPTING.items() for each in edits]
)
def test_an_edit_that_adds_an_exemption_is_different(
    exemption: table.Exemption, edit: Edit, tmp_path: Path
) -> None:
    [change] = changes(tmp_path, edit)

    assert change.verdict is Verdict.DIFFERENT
    assert caveat_of(exemption) in change.subject


@pytest.mark.parametrize(("exemption", "edit"), ALREADY_REPORTED)
def test_a_weakening_names_the_exemption_that_it_adds(
    exemption: table.Exemption, edit: Edit, tmp_path: Path
) -> None:
    [change] = changes(tmp_path, edit)

    assert change.verdict in (Verdict.WEAKER, Verdict.DIFFERENT)
    assert caveat_of(exemption) in change.subject


@pytest.mark.parametrize("rule", ["outage", "stopped-flows"])
@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("", "allow RULE of write", Verdict.WEAKER),
        ("allow RULE of write on load", "allow RULE on load", Verdict.WEAKER),
        ("allow RULE", "allow RULE of read", Verdict.STRONGER),
        ("allow RULE on load", "", Verdict.STRONGER),
    ],
)
def test_a_wider_allow_is_weaker(
    rule: str, old: str, new: str, verdict: Verdict, tmp_path: Path
) -> None:
    before, now = (each and f'{each.replace("RULE", rule)} "why"' for each in (old, new))
    edit = (f"{before}\n{CRASHED}", f"{before}\nrun load", f"{now}\nrun load")

    assert [each.verdict for each in changes(tmp_path, edit)] == [verdict]


def test_removing_the_local_read_is_weaker(tmp_path: Path) -> None:
    local = 'local_read(k) GET "/local/{k}"'
    plan = PLAN.replace("BODY", CRASHED).replace("  read(k)", f"  {local}\n  read(k)", 1)
    for name, text in (("old", plan), ("new", plan.replace(local, ""))):
        (tmp_path / name).mkdir()
        (tmp_path / name / "p.plan").write_text(text)

    comparison = compare(*snapshots(str(tmp_path / "old"), str(tmp_path / "new")))

    assert {each.verdict for each in comparison.changes} - {Verdict.NEUTRAL} == {Verdict.WEAKER}


def test_a_fallback_of_triggers_is_weaker(tmp_path: Path) -> None:
    edit = (CRASHED, "run load", "tags neighbouring-steps\nrun load")

    assert [each.verdict for each in changes(tmp_path, edit)] == [Verdict.WEAKER]


@pytest.mark.parametrize("edit", STRENGTHENING)
def test_an_edit_that_adds_no_exemption_names_none(edit: Edit, tmp_path: Path) -> None:
    """It is stronger, unless it can hide a defect in another way, such as by taking time."""
    found = changes(tmp_path, edit)

    assert found
    assert all(each.verdict is Verdict.STRONGER or each.caveat for each in found)
    assert not any(caveat_of(row) in each.subject for each in found for row in RULES)


def test_only_the_responsible_change_gets_the_caveat(tmp_path: Path) -> None:
    found = changes(tmp_path, beside(f"at 1s {FLIP} n1\nat 5s isolate n2 for 1s"))

    assert [caveat_of(table.DAMAGED_FILES) in each.subject for each in found] == [True, False]
