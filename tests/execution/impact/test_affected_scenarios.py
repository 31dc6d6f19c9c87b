"""Tests that `--changed-since` selects every scenario that a change can break, and no others."""

import subprocess
from pathlib import Path

import pytest
from coverage import CoverageData

from planc import pipeline
from planc.analysis import Analyzer
from planc.errors import UsageError
from planc.execution.impact.affected_scenarios import PlannedRun, analyze_impact
from planc.execution.impact.line_coverage_store import RunConditions, record_measurements
from planc.execution.impact.python_diff import first_executed_difference
from planc.project.project import CompiledPlan, Project, compiled_plans
from planc.tools.diff.files.referenced_code_discovery import imports
from planc_runtime.results.progress_messages import ScenarioResult

pytestmark = pytest.mark.process

PLAN = """plan "Systems"
service shop { python "shop.node:main" }
service mail { command "python -m mail" }
service cache {
  command "redis-server"
  needs   binary redis-server from package "redis"
  file    "conf" from "cache.conf"
}
service count {
  command "count"
  needs   binary count from path "../server/bin/count"
}
cluster shops { nodes 1 of shop }
cluster mails { nodes 1 of mail }
cluster caches { nodes 1 of cache }
cluster counts { nodes 1 of count }
scenario "buy" { expect count(running(shops)) == 1 }
scenario "sell" { expect count(running(shops)) >= 1 }
scenario "mail" { expect count(running(mails)) == 1 }
scenario "cache" { expect count(running(caches)) == 1 }
scenario "count" { expect count(running(counts)) == 1 }
"""
PRICES = "RATE = 1\ndef buy():\n    return 2\ndef sell():\n    return 3\n"
FILES = {
    "planc.yaml": "backend: sim\nprofiles: {ci: {repeat: 2}, night: {repeat: 9}}\n",
    "plans/systems.plan": PLAN,
    "plans/cache.conf": "a\n",
    "src/shop/__init__.py": "",
    "src/shop/node.py": "import os; from . import prices\nTABLE = 'table.csv'\n",
    "src/shop/prices.py": PRICES,
    "src/shop/table.csv": "1\n",
    "src/shop/idle.py": "a = 1\n",
    "../lib/mail/__init__.py": "",
    "../lib/mail/__main__.py": "import mail.send\n",
    "../lib/mail/send.py": "a = 1\n",
    "server/go.mod": "module server\n",
    "server/main.go": "package main\n",
}
SHOP = {"buy", "sell"}
OWN = {*SHOP, "mail", "count"}
ALL = {*OWN, "cache"}
SIM = RunConditions("sim")


def write(files: dict[str, str | None]) -> None:
    for path, text in files.items():
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        if text is None:
            Path(path).unlink()
        else:
            Path(path).write_bytes(text.encode())


def commit(files: dict[str, str | None]) -> None:
    write(files)
    for words in (("init", "-b", "main"), ("add", "."), ("commit", "-m", "x")):
        identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
        subprocess.run(["git", *identity, *words], cwd="..", check=True, capture_output=True)


@pytest.fixture(autouse=True)
def systems(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A project in a subfolder of its repository."""
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    commit({**FILES})


def plans() -> tuple[CompiledPlan, ...]:
    result = Project.find().check([])
    assert not result.has_errors
    return compiled_plans(result).plans


def chosen(manner: RunConditions = SIM) -> set[str]:
    project, (plan,) = Project.find(), plans()
    found = analyze_impact(project, "main", [plan], PlannedRun(project.reports(None), manner, "ci"))
    return {each.title for each in plan.scenarios if found.reason(plan.source, each.title)}


@pytest.mark.parametrize(
    ("path", "text", "titles"),
    [
        ("src/shop/prices.py", "RATE = 2\n", SHOP),
        ("src/shop/prices.py", None, SHOP),
        ("src/shop/prices.py", f"# words\n{PRICES}", set()),
        ("src/shop/idle.py", "a = 2\n", set()),
        ("src/shop/table.csv", "2\n", SHOP),
        ("../lib/mail/send.py", "a = 2\n", {"mail"}),
        ("../other/data.json", "2\n", set()),
        ("unknown.dat", "2\n", OWN),
        ("plans/cache.conf", "b\n", {"cache"}),
        ("server/new.go", "package main\n", {"count"}),
        ("server/main_test.go", "package main\n", set()),
        ("README.md", "words\n", set()),
        ("requirements.txt", "redis\n", ALL),
        ("planc.yaml", FILES["planc.yaml"].replace("2", "3"), ALL),
        ("planc.yaml", FILES["planc.yaml"].replace("9", "3"), set()),
        ("plans/systems.plan", PLAN + 'scenario "new" { wait 1s }\n', {"new"}),
    ],
)
@pytest.mark.sampled(8)
def test_scenarios_affected_by_a_file(path: str, text: str | None, titles: set[str]) -> None:
    write({path: text})
    assert chosen() == titles


@pytest.mark.parametrize(
    ("path", "text", "titles"),
    [
        ("src/shop/node.py", "import importlib\nimportlib.import_module(name)\n", SHOP),
        ("src/shop/node.py", "import uvicorn\nuvicorn.run('shop.idle:app')\n", SHOP),
        ("plans/systems.plan", PLAN.replace("python -m mail", "mail-server"), {"mail"}),
    ],
)
def test_dynamically_loaded_code(path: str, text: str, titles: set[str]) -> None:
    commit({path: text})
    write({"src/shop/idle.py": "a = 2\n"})
    assert chosen() == titles


def test_differences_in_git_storage_are_not_changes() -> None:
    commit({"planc.yaml": None, "planc.yml": "backend: sim\n", ".gitattributes": "* eol=crlf\n"})
    write({"src/shop/table.csv": "1\r\n"})
    assert chosen() == set()


def test_without_git() -> None:
    Path("../.git").rename("../gone")
    with pytest.raises(UsageError) as refused:
        chosen()
    assert refused.value.help == "omit `--changed-since`"


def measure(**lines: list[int]) -> None:
    """Store the coverage that a run of some scenarios of the shop would record."""
    project = Project.find()
    with record_measurements(project, project.reports(None), SIM, plans()) as outcomes:
        for title, ran in lines.items():
            folder = f"systems/scenarios/{title}"
            Path("reports", folder, "coverage").mkdir(parents=True, exist_ok=True)
            data = CoverageData(f"reports/{folder}/coverage/.coverage.sim")
            files = {"src/shop/prices.py": [1, 2, 4, *ran], "src/shop/node.py": [1, 2]}
            data.add_lines({str(project.root / path): each for path, each in files.items()})
            data.close()
            outcomes.append(
                ScenarioResult(f"test_{title}", "systems", "", "", "passed", "", 0, folder, "")
            )


def test_line_coverage_narrows_the_selection() -> None:
    measure(buy=[3])
    write({"src/shop/prices.py": "\n\n" + PRICES.replace("2", "7")})
    assert chosen() == SHOP, "nobody has measured `sell`"
    write({"src/shop/prices.py": PRICES})
    measure(sell=[5])
    write({"src/shop/prices.py": "\n\n" + PRICES.replace("2", "7")})
    assert chosen() == {"buy"}
    assert chosen(RunConditions("sim", seed=1)) == SHOP


def test_coverage_measured_at_an_earlier_commit() -> None:
    measure(buy=[3], sell=[5])
    calling = PRICES.replace("return 3", "return buy()")
    commit({"src/shop/prices.py": calling})
    write({"src/shop/prices.py": calling.replace("2", "7")})
    assert chosen() == SHOP, "`sell` has come to call `buy` since"


CODE = """LIMIT = 1
def f(a):
    b = max(
        a,
        LIMIT,
    )
    if b > 5:
        return 0
    return b
def g():
    return 2
"""


def test_first_executed_difference() -> None:
    def parts(old: str, new: str, ran: tuple[int, ...] = (1, 2, 3, 7, 9, 10)) -> int | None:
        return first_executed_difference(CODE.encode(), CODE.replace(old, new).encode(), ran)

    assert parts("LIMIT = 1", "LIMIT = 2") == 1
    assert parts("LIMIT,", "3,") == 3
    assert parts("    return b", "    b += 1\n    return b") == 9
    assert parts("return 0\n", "return 0\n    else:\n        b = 1\n") == 7
    assert parts("return 0", "return 1") is None
    assert parts("return 2", "a = 1\n    return a") is None
    assert parts("def g()", "def g(a=h())") == 10
    assert parts("return 0", "yield 0") == 2
    assert parts("return 0", "LIMIT = 0") == 2
    assert parts("return 2", "await h()") == 1
    assert parts("LIMIT = 1", "LIMIT = 2", (3, 7, 9)) == 1


def test_all_import_forms_are_found() -> None:
    text = "\ufeffimport a; import b\nif a: from c import (d,  # (e)\n f)\nfrom .g import \\\n h\n"
    assert {name for name, _ in imports(text.encode(), "x.py")} == {"a", "b", "c.d", "c.f", "g.h"}


def test_only_the_edited_plan_is_analysed(monkeypatch: pytest.MonkeyPatch) -> None:
    commit({"plans/other.plan": PLAN.replace("Systems", "Others")})
    project, analysed, analyse = Project.find(), list[str](), Analyzer.plan

    def affected() -> set[tuple[str, str]]:
        compiled = compiled_plans(pipeline.compile()).plans
        with monkeypatch.context() as patch:
            patch.setattr(
                Analyzer, "plan", lambda *given: analysed.append(given[1]) or analyse(*given)
            )
            return set(analyze_impact(project, "main", compiled).scenarios)

    write({"plans/systems.plan": PLAN.replace(">= 1", ">= 0")})
    assert affected() == {("plans/systems.plan", "sell")}
    first = analysed.count("plans/other.plan")
    write({"src/shop/table.csv": "2\n"})
    assert ("plans/other.plan", "buy") in affected()
    analysed.clear()
    assert ("plans/other.plan", "buy") in affected()
    # `diff` reads a plan that names a file, but its dependencies are not derived again.
    assert analysed.count("plans/other.plan") == first <= 2
