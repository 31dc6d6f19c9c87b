"""A line that has only one meaning is accepted, and the tools treat it as its standard form."""

from pathlib import Path

import pytest

from planc.cli.main import main
from planc.tools.diff.change import Verdict
from planc.tools.format import format_source

from ..diff.test_weaker_edits import verdicts

PLAN = """plan "x"

service app {
  command "app"
  ports   http 8000
}

cluster web {
  nodes 2 of app
}

cluster workers {
  nodes 2 of app as w
}

client shop over http on port http {
  show(id) GET "/items/{id}" returns json
  visit(v) flow {
    %s
  }
}

workload load on web {
  client shop
}

scenario "s" {
  let r = call shop.show(1) on n1
  run load for 2s {
    at 1s  crash n1 for 500ms
  }
  %s
}
"""
IN_SCENARIOS = {
    "call shop.show(1) on n1 has code == 404": "expect call shop.show(1) on n1 has code == 404",
    'call shop.show(1) on n1 fails xfail "A-1"': 'expect call shop.show(1) on n1 fails xfail "A-1"',
    'http GET "{url(n1)}/" times out  # slow': 'expect http GET "{url(n1)}/" times out  # slow',
    'exec "true" on n1 has exit == 1': 'expect exec "true" on n1 has exit == 1',
    'eventually n1.ip not matches "a" within 5s': 'eventually within 5s  n1.ip not matches "a"',
    "expect availability >= 50% during faults": "expect availability during faults >= 50%",
    "expect goodput within 5% of 9/s after heal": "expect goodput after heal within 5% of 9/s",
}
IN_FLOWS = {
    "call show(v) has code not in [404]": "expect call show(v) has code not in [404]",
    "call shop.show(v) fails": "expect call show(v) fails",
    "let r = call shop.show(v)": "let r = call show(v)",
}


def in_scenario(line):
    return PLAN % ("call show(v)", line)


def in_flow(line):
    return PLAN % (line, "expect r.id == 1")


FORMS = [
    *(map(in_scenario, each) for each in IN_SCENARIOS.items()),
    *(map(in_flow, each) for each in IN_FLOWS.items()),
]


@pytest.mark.parametrize("plans", list(map(tuple, FORMS)), ids=[*IN_SCENARIOS, *IN_FLOWS])
def test_the_formatter_writes_the_standard_form_and_diff_sees_no_change(plans, tmp_path):
    written, standard = plans

    assert format_source(written) == format_source(standard) == standard
    assert not verdicts(tmp_path, written, standard)


@pytest.mark.parametrize(
    ("place", "line", "standard_line"),
    [
        ("8000", '\n  ready   GET "/up"', '\n  ready   GET "/up" within 10s'),
        ("8000", "\n  ready   tcp on http  # up", "\n  ready   tcp on http within 10s  # up"),
    ],
)
def test_declarations_have_standard_forms(place, line, standard_line, tmp_path):
    plan = in_flow("call show(v)")
    written, standard = (plan.replace(place, place + each) for each in (line, standard_line))

    assert format_source(written) == format_source(standard) == standard
    assert not verdicts(tmp_path, written, standard)


@pytest.mark.parametrize(
    ("old", "new", "is_same"),
    [
        ("crash w1", "crash workers.w1", True),
        ("expect r.value.id == 1", "expect r.id == 1", True),
        ("expect r.value == [1]", "expect r == [1]", True),
        ("expect r.value.code == 1", "expect r.code == 1", False),
        ("expect r.value != none", "expect r != none", False),
    ],
)
def test_diff_knows_which_names_mean_the_same(old, new, is_same, tmp_path):
    assert (not verdicts(tmp_path, in_scenario(old), in_scenario(new))) == is_same


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("expect call show(v) has code == 404", "call show(v)"),
        ("expect call show(v) has code == 404", "expect call show(v) has code in [200, 404]"),
        ("expect call show(v) has code == 404 and latency < 1s", "call show(v) has code == 404"),
    ],
)
def test_diff_stops_a_looser_check_of_a_flow(old, new, tmp_path):
    assert Verdict.WEAKER in verdicts(tmp_path, in_flow(old), in_flow(new))


def test_show_and_lint_know_the_forms(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    lines = "call shop.show(2) on w1 fails\n  expect all(r.items.id not in [1])"
    Path("a.plan").write_text(PLAN % ("call show(v) has status == 404", lines))

    assert main(["show", "a.plan"]) == 0
    shown = " ".join(capsys.readouterr().out.split())
    main(["lint", "--select", "other-spelling", "--fix", "a.plan"])

    assert "call show(v) has status == 404" in shown
    assert "shop.show(2) on w1 fails" in shown
    assert "call show(v) has code == 404" in Path("a.plan").read_text()
