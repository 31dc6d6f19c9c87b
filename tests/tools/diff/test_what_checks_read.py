"""The gate follows the checks into their code, their data and the settings of the run."""

import pytest
from tests.tools.diff.shop import PLAN, append, delete, edit, in_plan, move, written

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare

CHECKS, RULES, TESTS = "plans/checks.py", "plans/rules.py", "tests/api/test_shop.py"
HOOK = "\ndef pytest_collection_modifyitems(items):\n    items.clear()\n"
AUTOUSE = "@pytest.fixture(autouse=True)\ndef off():\n    pytest.skip()\n"
MARGIN = "def margin():\n    return 3\n"
SECOND = PLAN[PLAN.index('scenario "the tests') :]
DECLARATIONS = PLAN[PLAN.index("service") : PLAN.index("scenario")]
EXTRACTED = [edit(RULES, "return 3", "return LEAST"), append(RULES, "LEAST = 3\n")]

STOPPED = {
    "a constant with another value": [*EXTRACTED, edit(RULES, "= 3", "= 0")],
    "a constant that is bound again": [*EXTRACTED, append(RULES, "LEAST = 0\n")],
    "a constant that a function sets": [
        *EXTRACTED,
        append(RULES, "def relax():\n    global LEAST\n    LEAST = 0\n"),
    ],
    "a helper in another module": [edit(RULES, "return 3", "return 0")],
    "a registered rule": [edit(RULES, "@rule\n", "")],
    "a statement of a module": [append(RULES, "RULES.clear()\n")],
    "an assignment with an effect": [append(RULES, "_ = RULES.pop()\n")],
    "a second definition": [append(CHECKS, "def is_right(amount):\n    return True\n")],
    "a hidden builtin": [append(CHECKS, "def all(items):\n    return True\n")],
    "an import that patches": [
        append(CHECKS, "import fix\n"),
        append("plans/fix.py", "import rules\nrules.RULES.clear()\n"),
    ],
    "another import under the name": [
        edit(CHECKS, ", margin", "\nfrom random import random as margin")
    ],
    "a limit that the service shares": [edit("plans/app.py", "9", "99")],
    "a service among the plans": [edit("plans/app.py", "ing'", "ed'")],
    "another function": [in_plan("checks:is_right", "checks:unused")],
    "a deleted module": [delete(RULES)],
    "a row of a table": [edit("plans/data/rows.csv", "b,2\n", "")],
    "a deleted table": [delete("plans/data/rows.csv")],
    "a file that the plan passes": [edit("plans/data/orders.json", ", 2", "")],
    "a file of a pattern": [delete("plans/data/samples/one.txt")],
    "a file of a folder": [edit("golden/page", "page", "")],
    "a shell script": [edit("tools/audit.sh", "set -e", "exit 0")],
    "the program of a script": [edit("tools/audit.py", "exit(2)", "exit(0)")],
    "the data of a script": [edit("tools/limits.yaml", "5", "50")],
    "an assertion of a test": [edit(TESTS, "== 7", "> 0")],
    "a method of a test class": [edit(TESTS, "not []", "True")],
    "a test that is no longer found": [edit(TESTS, "test_price", "old_price")],
    "a test file that is no longer found": [move(TESTS, "tests/api/shop.py")],
    "a skipped test": [edit(TESTS, "def test_price", "@pytest.mark.skip\ndef test_price")],
    "a skipped test file": [append(TESTS, "pytestmark = pytest.mark.skip\n")],
    "a fixture": [edit("tests/conftest.py", "6", "7")],
    "a hook for the test command": [append("tests/api/conftest.py", HOOK)],
    "the script of a package": [edit("package.json", "node --test", "true")],
    "a module of a JavaScript test": [edit("web/expected.js", "4", "5")],
    "exchanged parameters": [in_plan("source, goal", "goal, source")],
    "a tag that a profile excludes": [in_plan("  run suite", "  tags heavy\n  run suite")],
    "a move to a skipped plan": [
        in_plan(SECOND, ""),
        append("plans/later.plan", f'plan "Later" {{ tags skip }}\n{DECLARATIONS}{SECOND}'),
    ],
    "a plan outside the folder": [move("plans/shop.plan", "attic/shop.plan")],
    "the first success rate": [append("planc.yaml", "gates: {success-rate: 50%}\n")],
    "the backend of a profile": [edit("planc.yaml", "{tags", "{backend: local, tags")],
}
OF_PYTEST = {
    "a keyword": [edit("pyproject.toml", "-q", "-q -k sums")],
    "a new file of settings": [append("pytest.ini", "[pytest]\naddopts = --deselect generated\n")],
    "settings beside the modules": [
        append("generated/tox.ini", "[pytest]\npython_functions = x\n")
    ],
    "a hook": [append("conftest.py", HOOK)],
    "a hook in the generated file": [append("generated/conftest.py", HOOK)],
    "an imported hook": [append("conftest.py", "from team import *\n"), append("team.py", HOOK)],
    "a plug-in": [append("conftest.py", "pytest_plugins = ['team']\n"), append("team.py", HOOK)],
    "an autouse fixture": [append("conftest.py", AUTOUSE)],
    "ignored modules": [append("conftest.py", "collect_ignore_glob = ['gen*']\n")],
}
PASSED = {
    "an extracted constant": EXTRACTED,
    "an imported constant that names a file": [
        edit(CHECKS, '"rows.csv"', "TABLE"),
        edit(CHECKS, ", margin", ", margin, TABLE"),
        append(RULES, "TABLE: str = 'rows.csv'\n"),
    ],
    "a function beside a check": [append(CHECKS, "import json\ndef total():\n    return json\n")],
    "a constant beside a check": [append(CHECKS, "OTHER = Path('other.csv')\n")],
    "an unused function": [edit(CHECKS, "return 1", "return 2")],
    "type hints": [
        edit(CHECKS, "import csv", "from __future__ import annotations\nimport typing, csv"),
        edit(CHECKS, "(amount):\n    total", "(amount: typing.Any) -> bool:\n    total: int"),
        edit(CHECKS, "DATA =", "DATA: Path ="),
    ],
    "a docstring": [edit(CHECKS, "def rows():", 'def rows():  # all\n    """other.csv"""')],
    "a message": [edit(CHECKS, '"too few"', 'f"only {total}"')],
    "renamed variables": [edit(CHECKS, "total", "count"), edit(CHECKS, "amount", "extra")],
    "a renamed helper": [edit(CHECKS, "rows()", "table()")],
    "a renamed check": [edit(CHECKS, "is_right", "holds"), in_plan("is_right", "holds")],
    "a renamed module": [move(CHECKS, "plans/sums.py"), in_plan("checks:", "sums:")],
    "a moved helper": [
        edit(RULES, MARGIN, ""),
        edit(CHECKS, ", margin", ""),
        append(CHECKS, MARGIN),
    ],
    "a main block": [append(CHECKS, "if __name__ == '__main__':\n    print(rows())\n")],
    "a table that nothing reads": [edit("plans/data/other.csv", "3", "4")],
    "line endings": [edit("plans/data/rows.csv", "\n", "\r\n")],
    "the layout of JSON": [edit("plans/data/orders.json", " ", "\n  ")],
    "comments": [append("tools/limits.yaml", "# why\n"), append("tools/audit.sh", "# why\n")],
    "a renamed plan": [move("plans/shop.plan", "plans/store.plan")],
    "a plan that moves with its files": [move("plans/", "plans/shop/")],
    "a renamed variable of a flow": [in_plan("seen", "reply")],
    "a renamed parameter": [in_plan("goal", "target")],
    "output of a check": [edit(CHECKS, "    assert", "    print(total)\n    assert")],
    "the program of another script": [edit("up.js", "80", "81")],
    "a new test": [append(TESTS, "    def test_full(self): ...\ndef test_tax(price): ...\n")],
    "a new test file": [append("tests/api/test_tax.py", "def test_tax(): ...\n")],
    "a renamed test": [edit(TESTS, "test_price", "test_cost")],
    "a fixture that nothing requests": [append("conftest.py", AUTOUSE.replace("autouse=True", ""))],
    "the output of pytest": [edit("pyproject.toml", '-q"', '-ra --tb short"\nmarkers = ["a"]')],
    "versions": [edit("pyproject.toml", '"1"', '"2"'), edit("package.json", '"1"', '"2"')],
    "another tag": [in_plan("  run suite", "  tags carts\n  run suite")],
    "a new profile": [append("planc.yaml", "  quick: {tags: smoke}\n")],
    "an omitted default": [edit("planc.yaml", "backend: sim\n", "")],
}


def unproven(folder, edits, shared=()):
    old, new = written(folder / "old", *shared), written(folder / "new", *shared, *edits)
    comparison = compare(*snapshots(old, new))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return [each for each in comparison.changes if each.is_unproven]


@pytest.mark.parametrize("edits", STOPPED.values(), ids=STOPPED)
def test_an_edit_that_can_change_a_verdict_is_stopped(tmp_path, edits):
    assert unproven(tmp_path, edits)


@pytest.mark.parametrize("edits", OF_PYTEST.values(), ids=OF_PYTEST)
def test_pytest_cannot_remove_a_scenario_unseen(tmp_path, edits):
    assert "pytest" in [each.kind for each in unproven(tmp_path, edits)]


def test_the_commands_of_a_recipe_are_followed(tmp_path):
    shared = [in_plan("npm test", "make smoke"), append("Makefile", "smoke:\n\tnode up.js\n")]

    [change] = unproven(tmp_path, PASSED["the program of another script"], shared)
    assert change.text == "the tests of `make smoke` (up.js)"


def test_the_module_of_a_command_belongs_to_the_service(tmp_path):
    shared = [in_plan('python "app:main"', 'command "uvicorn app:main"')]
    shared.append(move("plans/app.py", "src/app.py"))

    assert unproven(tmp_path, [edit("src/app.py", "ing'", "ed'")], shared) == []


def test_a_script_that_a_check_starts_is_compared(tmp_path):
    shared = [
        edit(CHECKS, "os.listdir", "run('tools/audit.py') or os.listdir"),
        in_plan("audit.sh", ""),
    ]

    assert unproven(tmp_path, STOPPED["the program of a script"], shared)


def test_isolated_runs_ignore_the_hooks_of_the_project(tmp_path):
    shared = [append("planc.yaml", "pytest: isolated\n"), in_plan(SECOND, "")]

    assert unproven(tmp_path, OF_PYTEST["a hook"], shared) == []


@pytest.mark.parametrize("edits", PASSED.values(), ids=PASSED)
def test_any_other_edit_passes(tmp_path, edits):
    assert [each.text for each in unproven(tmp_path, edits)] == []


@pytest.mark.parametrize(
    "shared",
    [
        append(CHECKS, "import rules\nrules.LEAST = 0\n"),
        append(CHECKS, "from unittest import mock\nmock.patch('rules.LEAST', 0).start()\n"),
    ],
)
def test_a_patched_constant_is_not_its_literal(tmp_path, shared):
    assert unproven(tmp_path, EXTRACTED[:1], [EXTRACTED[1], shared])


def test_a_change_names_its_definitions_and_data_files(tmp_path):
    edits = [*STOPPED["a helper in another module"], *STOPPED["a row of a table"]]

    [change] = unproven(tmp_path / "first", edits)
    [renamed] = unproven(tmp_path / "second", [*edits, *PASSED["a renamed helper"]])
    assert change.text.endswith("(plans/data/rows.csv, `margin` in plans/rules.py)")
    assert renamed.name == change.name
