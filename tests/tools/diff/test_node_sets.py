"""A fault that hits fewer nodes is weaker, however the nodes are written."""

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare
from planc.tools.diff.change import DIFFERENT, WEAKER

PLAN = """plan "p"
service app {
  python "app:main"
  ports  http 8000
  status GET "/status" on http returns json
  role   leader when status.leads == true
}
cluster store { nodes 10 of app }
scenario "s" {
  BODY for 1s
  expect ready(store)
}
"""


def verdicts(folder, old, new):
    for name, body in (("old", old), ("new", new)):
        (folder / name).mkdir(parents=True)
        (folder / name / "p.plan").write_text(PLAN.replace("BODY", body).replace("; ", "\n"))
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return {each.verdict for each in comparison.changes}


@pytest.mark.parametrize(
    ("more", "fewer"),
    [
        ("crash store", "crash store - n1"),
        ("crash store - n1", "crash nodes(store) - [n1, n2]"),
        ("crash followers(store)", "crash followers(store) - n2"),
        ("crash leader(store) + n2 + n3", "crash [n2, [leader(store)]]"),
        ("crash any 30% of store", "crash any 10% of store"),
        ("crash any 30% of store", "crash any 2 of store"),
        ("crash any (1 + 2) of store", "crash any 20% of store"),
        ("let hit = store - n1; crash hit", "let hit = store - n1 - n2; crash hit"),
        ("let kept = [n1]; crash store - kept", "let kept = [n1, n2]; crash store - kept"),
        ("crash store", "crash [n for n in store if n.index > 2]"),
        (
            "crash [n for n in store if n.index > 2]",
            "crash [m for m in store if m.index > 2 if m.running]",
        ),
    ],
)
def test_fewer_victims_are_weaker(tmp_path, more, fewer):
    assert verdicts(tmp_path / "less", more, fewer) == {WEAKER}
    assert verdicts(tmp_path / "more", fewer, more) == {DIFFERENT}


def test_a_sum_is_a_list(tmp_path):
    assert verdicts(tmp_path, "crash n1, n2, n3", "crash n3 + [n1, n2]") == set()
