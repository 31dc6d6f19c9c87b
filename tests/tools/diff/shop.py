"""A project with every kind of file that can decide a verdict, and edits of it."""

from pathlib import Path

from tests.tools.diff.revisions import write

from planc.pipeline.missing_planc_guard import guard_text

PLAN = """plan "Shop"
service shop {
  python "app:main"
  ports http 8000
  env LEVEL = "info"
  file "shop.conf" from "shop.conf"
}
cluster web { nodes 2 of shop }
client api over http on port http {
  stats() GET "/stats" returns json
  move(source, goal) POST "/{source}/{goal}"
  visit() flow {
    let seen = call stats()
    expect seen.lost == 0
  }
}
workload suite on web { command "pytest tests/api" }
workload browser on web { command "npm test" }
scenario "the sums are right" {
  expect python "checks:is_right"(1)
  expect python "checks:has_rows"("orders.json")
  expect exec "sh {project}/tools/audit.sh" on n1 has exit == 0
  expect call api.stats() has value.lost == 0
  call api.visit()
}
scenario "the tests pass" {
  run suite
  run browser
}
"""
CHECKS = """import csv
import os
from pathlib import Path

import app
from rules import RULES, margin

DATA = Path(__file__).parent / "data"

def rows():
    return list(csv.reader((DATA / "rows.csv").open()))

def is_right(amount):
    total = len(rows()) + amount
    assert total > margin(), "too few"
    return all(rule(total) for rule in RULES) and total < app.LIMIT

def has_rows(name):
    samples = [each.read_text() for each in (DATA / "samples").glob("*.txt")]
    return open(name).read() and samples and os.listdir("golden")

def unused():
    return 1
"""
RULES = """RULES = []

def rule(function):
    RULES.append(function)

@rule
def is_even(number):
    return number % 2 == 0

def margin():
    return 3
"""
TESTS = """import pytest

def test_price(price):
    assert price == 7

class TestCart:
    def test_empty(self):
        assert not []
"""
FILES = {
    "planc.yaml": "backend: sim\nprofiles:\n  ci: {tags: not heavy}\n",
    "pyproject.toml": '[project]\nversion = "1"\n[tool.pytest.ini_options]\naddopts = "-q"\n',
    "conftest.py": "import pytest\n",
    "generated/conftest.py": guard_text(),
    "plans/shop.plan": PLAN,
    "plans/shop.conf": "workers = 1\n",
    "plans/app.py": "LIMIT = 9\nprint('starting')\ndef main(node):\n    return 'serving'\n",
    "plans/checks.py": CHECKS,
    "plans/rules.py": RULES,
    "plans/data/rows.csv": "a,1\nb,2\n",
    "plans/data/other.csv": "c,3\n",
    "plans/data/orders.json": '{"orders": [1, 2]}',
    "plans/data/samples/one.txt": "one\n",
    "golden/page": "page\n",
    "tools/audit.sh": 'set -e\npython3 "$HERE/audit.py" limits.yaml\n',
    "tools/audit.py": "def main():\n    exit(2)\nif __name__ == '__main__':\n    main()\n",
    "tools/limits.yaml": "most: 5\n",
    "tests/conftest.py": "import pytest\n@pytest.fixture\ndef price():\n    return 6\n",
    "tests/api/test_shop.py": TESTS,
    "package.json": '{"version": "1", "scripts": {"test": "node --test", "up": "node up.js"}}',
    "web/cart.test.js": 'require("./expected");\n',
    "up.js": "listen(80);\n",
    "web/expected.js": "exports.total = 4;\n",
}


def edit(path, old, new):
    def apply(files):
        assert old in files[path]
        files[path] = files[path].replace(old, new)

    return apply


def in_plan(old, new):
    return edit("plans/shop.plan", old, new)


def append(path, text):
    return lambda files: files.update({path: files.get(path, "") + text})


def delete(path):
    return lambda files: files.pop(path)


def move(old, new):
    def apply(files):
        for path in [each for each in files if each.startswith(old)]:
            files[path.replace(old, new, 1)] = files.pop(path)

    return apply


def written(folder: Path, *edits, files=FILES) -> str:
    files = dict(files)
    for apply in edits:
        apply(files)
    write(files, folder)
    return str(folder)
