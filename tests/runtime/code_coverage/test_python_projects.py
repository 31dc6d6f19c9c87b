"""The denominator of Python projects, against coverage.py's own report."""

import json
import re
import sys
import sysconfig
import venv

import pytest
from lxml import etree, html

from support.coverage_projects import PLAN, build, command_of, planc, reported, shell, write

SERVER = """import asyncio


async def main(node):
    total = sum(
        each
        for each in range(3)
    )
    for attempt in (1, 2):  # pragma: no branch
        if total > 5:
            print("large")
        elif total > 9:  # pragma: no cover
            print("huge")
    await asyncio.Event().wait()


def debug_dump():
    print(1)
"""
UNUSED = "def unused(a):\n    if a:\n        return 1\n    return 2\n"
FILES = {
    "planc.yaml": "gates: {code-coverage: 1%}\n",
    "src/shop/__init__.py": "",
    "src/shop/server.py": SERVER,
    "src/shop/billing.py": UNUSED,
    "src/shop/vendored/old.py": UNUSED,
    "src/shop/not_python_3.py": "print 1\n",
    "scripts/migrate.py": UNUSED,
    "tests/test_unit.py": UNUSED,
    "env/pyvenv.cfg": "",
    "env/lib/module.py": UNUSED,
    "plans/systems/shop.plan": 'library "shop"\nservice shop {\n  python "shop.server:main"\n}\n',
    "plans/systems/checks.py": "import support\n\n\ndef fine():\n    return support.YES\n",
    "plans/systems/support.py": "YES = True\n",
    "plans/systems/other_checks.py": UNUSED,
    "plans/other.plan": """plan "other"
scenario "not run" { let found = python "other_checks:unused"(1) }
""",
    "plans/up.plan": """plan "up"
use "systems/shop.plan"
cluster one { nodes 1 of shop }
scenario "it runs" {
  wait 1s
  expect n1.running
  let found = python "checks:fine"()
  expect found == true
}
""",
}
PYTEST = '[tool.pytest.ini_options]\npythonpath = ["src"]\n'


def files_of(root):
    return sorted({path for path, _ in reported(root)})


@pytest.mark.process
def test_without_settings_the_source_tree_counts_but_not_the_plans_own_code(tmp_path):
    write(tmp_path, FILES | {"pyproject.toml": PYTEST})

    status, output = planc(tmp_path, "run", "plans/up.plan")

    assert status == 0, output
    assert files_of(tmp_path) == [
        "scripts/migrate.py",
        "src/shop/billing.py",
        "src/shop/server.py",
        "src/shop/vendored/old.py",
    ]
    (figure,) = set(re.findall(r"([\d.]+ %) of 21 lines", output))
    # The plan is not charged with the script.
    (own,) = set(re.findall(r"([\d.]+ %) of 17 lines", output))
    for pages, shown in (
        (("index.html", "_coverage/index.html"), figure),
        (("up/index.html", "up/coverage/index.html"), own),
    ):
        for page in pages:
            assert shown in html.parse(tmp_path / "reports" / page).getroot().text_content()
    assert f"| all | 21 | {figure} |" in (tmp_path / "reports/summary.md").read_text()


@pytest.mark.process
@pytest.mark.parametrize(
    ("name", "settings"),
    [
        (
            "pyproject.toml",
            '[tool.coverage.run]\nsource = ["shop"]\nomit = ["*/vendored/*"]\n'
            '[tool.coverage.report]\nexclude_also = ["def debug_"]\n',
        ),
        (".coveragerc", "[run]\r\nsource = src/shop\r\n[report]\r\nomit = src/shop/vendored/*\r\n"),
    ],
)
def test_lines_and_branches_equal_those_of_coverage_py(name, settings, tmp_path):
    write(tmp_path, FILES | {"pytest.ini": "[pytest]\npythonpath = src\n", name: settings})
    serve = "import asyncio, shop.server as s\nasyncio.run(asyncio.wait_for(s.main(0), 0.01))\n"
    write(tmp_path, {"tests/serve.py": serve})
    coverage = f"PYTHONPATH=src {sys.executable} -m coverage"
    shell(f"{coverage} run --branch tests/serve.py; {coverage} json -i", tmp_path)
    own = json.loads((tmp_path / "coverage.json").read_text())

    status, output = planc(tmp_path, "run", "plans/up.plan")

    assert status == 0, output
    expected = {
        (path, line): kind == "executed_lines"
        for path, file in own["files"].items()
        for kind in ("executed_lines", "missing_lines")
        for line in file[kind]
        if line not in file["excluded_lines"]
    }
    assert reported(tmp_path) == expected
    totals = etree.parse(tmp_path / "reports/_coverage/coverage.xml").getroot().attrib
    assert int(totals["branches-valid"]) == own["totals"]["num_branches"]
    assert int(totals["branches-covered"]) == own["totals"]["covered_branches"]


@pytest.mark.process
def test_invalid_settings_are_named_and_the_gate_cannot_pass(tmp_path):
    write(tmp_path, FILES | {"pyproject.toml": PYTEST, ".coveragerc": "[run]\nbranch = maybe\n"})

    status, output = planc(tmp_path, "run", "plans/up.plan")

    assert status == 3, output
    assert "coverage.py rejects the project's settings" in output
    assert "1 passed" in output


@pytest.mark.system
def test_an_installed_copy_in_an_environment_without_coverage(tmp_path):
    root = build("python", tmp_path)
    venv.create(root / ".venv")
    packages = sysconfig.get_path("purelib", vars={"base": str(root / ".venv")})
    shell(f"cp -R shop {packages}", root)
    command = f'command "{root}/.venv/bin/python -m shop.server {{node.ip}}"\n  env PYTHONPATH = ""'
    scenario = 'scenario "calm" { expect call caller.ask("plain") has value == "1" }'
    write(root, {"plans/shop.plan": PLAN % (command, scenario)})
    # The project's root is on every node's import path, so the source must be elsewhere.
    shell("mkdir src && mv shop src", root)

    status, output = planc(root, "run", "--on", "local", "--coverage")

    assert status == 0, output
    assert reported(root)["src/shop/server.py", 7], output


IMPORT_BESIDE_A_THREAD = """import sys
from coverage import misc

# The tracer of another thread has listed the modules, and goes on in the middle of the import.
saved = misc.SysModuleSaver()
misc.SysModuleSaver = lambda: saved
sys.path.append("more")
"""


@pytest.mark.process
def test_the_tracer_unloads_no_module_that_is_being_imported(tmp_path):
    checks = "plans/systems/checks.py"
    racing = {checks: IMPORT_BESIDE_A_THREAD + FILES[checks]}
    write(tmp_path, FILES | racing | {"pyproject.toml": PYTEST})

    status, output = planc(tmp_path, "run", "plans/up.plan")

    assert status == 0, output


@pytest.mark.system
def test_the_tracer_of_a_real_node_unloads_no_module_either(tmp_path):
    root = build("python", tmp_path)
    imports = "import colorsys; sys.path.pop(); import tabnanny; assert 'colorsys' in sys.modules\n"
    server = IMPORT_BESIDE_A_THREAD + imports + (root / "shop/server.py").read_text()
    scenario = 'scenario "calm" { expect call caller.ask("plain") has value == "1" }'
    plan = PLAN % (command_of("python", root), scenario)
    write(root, {"shop/server.py": server, "plans/shop.plan": plan})

    status, output = planc(root, "run", "--on", "local", "--coverage")

    assert status == 0, output
