"""A module outside the plans' folder is part of the test if only test doubles use it."""

import pytest
from tests.tools.diff.revisions import write

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare

PLAN = """plan "p"
service shop {
  SHOP
  env   BILLING = billing.url
  ports http 8000
}
service biller {
  DOUBLE
  ports http 9000
}
cluster billing { nodes 1 of biller as b }
cluster shops { nodes 1 of shop }
client api over http on port http { home() GET "/" }
workload visitors on shops { client api }
scenario "s" { run visitors for 1s }
"""
FILES = {
    "app.py": "import shared\nVALUE = 1\n",
    "shared.py": "VALUE = 1\n",
    "helpers/refusals.py": "VALUE = 1\n",
    "plans/launcher.py": "import app\n",
    "plans/double.py": "import shared\nfrom helpers import refusals\n",
}


@pytest.mark.parametrize("shop", ['python "app:main"', 'python "launcher:main"'])
@pytest.mark.parametrize(
    "double", ['python "double:main"', 'command "python3 {project}/plans/double.py"']
)
@pytest.mark.parametrize(
    ("path", "settings", "label"),
    [
        ("helpers/refusals.py", "", "different"),
        ("helpers/refusals.py", "sources: {biller: [helpers]}\n", "code"),
        ("shared.py", "", "code"),
        ("app.py", "", "code"),
    ],
)
def test_an_edited_module(tmp_path, shop, double, path, settings, label):
    plan = PLAN.replace("SHOP", shop).replace("DOUBLE", double)
    files = FILES | {"plans/p.plan": plan, "planc.yaml": f"backend: sim\n{settings}"}
    write(files, tmp_path / "old")
    write(files | {path: files[path].replace("1", "2")}, tmp_path / "new")

    found = compare(*snapshots(str(tmp_path / "old"), str(tmp_path / "new")))

    assert not found.broken
    assert {each.label for each in found.changes} == {label}
