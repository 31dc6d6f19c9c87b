"""Tests of `planc gaps`: the untested functions, files and catalogue rows, and their ranking."""

import json
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from coverage import CoverageData

from planc.execution.impact.gaps.function_ranges import find_functions
from planc_formats.git_blob_hashes import blob_hash

Planc = Callable[..., Any]

NODE = """import os

class Store:
    def write(self):
        return 1

    async def forget(self):
        a = 1
        return a

def alone(): return 2
"""
GO = """package main

func main() {
	run()
}

func (s *Store) Write(key string) error { return nil }

func (Store) Read() {
	s := `
}
`
}
"""


def test_functions_of_python() -> None:
    found = [(each.name, each.first, each.last) for each in find_functions("a.py", NODE)]
    assert found == [("Store.write", 5, 5), ("Store.forget", 8, 9), ("alone", 11, 11)]
    assert find_functions("a.py", "def (") == []


def test_functions_of_go() -> None:
    found = [(each.name, each.first) for each in find_functions("a.go", GO)]
    assert found == [("main", 4), ("Store.Write", 7), ("Store.Read", 10)]
    assert find_functions("a.go", GO)[-1].last == 12
    assert [each.name for each in find_functions("a.go", "func a() {} // b\n")] == ["a"]


@pytest.mark.process
def test_code_and_rows_in_one_view(project: Path, planc: Planc) -> None:
    assert "measure it: planc run --coverage" in planc("gaps").err
    (project / "planc.yaml").write_text("catalogue: rows.yaml\n")
    (project / "rows.yaml").write_text("rows: {con-lifecycle: x, con-new: something new}\n")
    (project / "node.py").write_text(NODE)
    subprocess.run(["git", "init"], check=True, capture_output=True)
    reports = project / "reports/small"
    reports.mkdir(parents=True)
    lines = "".join(f'<line number="{n}" hits="{n % 2}"/>' for n in (1, 5, 8, 10))
    (reports / "coverage.xml").write_text(
        f"<coverage><sources><source>{project}</source></sources>"
        f'<class filename="node.py"><lines>{lines}</lines></class></coverage>'
    )

    done = planc("gaps")
    assert "50 % of 4 lines ran, in 1 file" in done.out
    assert "node.py:8  Store.forget" in done.out
    assert "con-new  something new" in done.out
    assert "con-lifecycle" not in done.out
    data = json.loads(planc("gaps", "--format", "json").out)
    assert [row["id"] for row in data["rows"]] == ["con-new"]
    assert [gap["name"] for gap in data["code"]] == ["Store.forget"]


def write(root: Path, files: dict[str, str]) -> None:
    for path, text in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)


def commit(*first: str) -> None:
    for words in (first or ("init",), ("add", "."), ("commit", "-m", "x")):
        identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
        subprocess.run(["git", *identity, *words], check=True, capture_output=True)


def measure(root: Path, path: str, hits: dict[int, int], plan: str = "small") -> None:
    lines = "".join(f'<line number="{line}" hits="{hit}"/>' for line, hit in hits.items())
    files = {
        "coverage.xml": f"<coverage><sources><source>/</source><source>{root}</source></sources>"
        f'<class filename="{path}"><lines>{lines}</lines></class></coverage>',
        "coverage/sources.json": json.dumps(
            {str(root / path): blob_hash((root / path).read_bytes())}
        ),
    }
    write(root / "reports" / plan, files)


def listed(planc: Planc) -> list[tuple[str, str]]:
    code = json.loads(planc("gaps", "--format", "json").out)["code"]
    return [(gap["path"], gap["name"]) for gap in code]


HITS = {1: 1, 3: 1, 4: 1, 5: 1, 7: 1, 8: 0, 9: 0, 11: 0}
OF_NODE = [("node.py", "Store.forget"), ("node.py", "alone")]


@pytest.mark.process
def test_large_and_frequently_changed_code_ranks_first(project: Path, planc: Planc) -> None:
    write(project, {"node.py": NODE, "tools/old.py": "a = 1\n", "tests/help.py": "a = 1\n"})
    write(project, {"env/pyvenv.cfg": "", "env/lib/a.py": "a = 1\n", "setup.py": "a = 1\n"})
    write(project, {"generated/a.py": "a = 1\n", "shop/__init__.py": '"""Words."""\n'})
    commit()
    for number in (2, 3):
        write(project, {"tools/old.py": f"a = {number}\n"})
        commit()
    commit("mv", "tools/old.py", "tools/idle.py")
    measure(project, "node.py", HITS)
    assert listed(planc) == [("tools/idle.py", ""), *OF_NODE]


@pytest.mark.process
def test_nested_and_one_line_functions(project: Path, planc: Planc) -> None:
    text = "\ufeffdef app():\n  def a():\n    x\n  return a\ndef b(): x\ndef c(): x\ndef d(): ...\n"
    write(project, {"node.py": text})
    measure(project, "node.py", {1: 1, 2: 1, 3: 0, 4: 1, 5: 1, 6: 1, 7: 1})
    folder = project / "reports/small/scenarios/a/coverage"
    folder.mkdir(parents=True)
    data = CoverageData(str(folder / ".coverage.sim"))
    data.add_arcs({str(project / "node.py"): [(5, 6), (-6, 6), (6, -6)]})
    data.close()
    assert listed(planc) == [("node.py", "app.a"), ("node.py", "b")]


@pytest.mark.process
def test_source_that_was_edited_since_it_was_measured(project: Path, planc: Planc) -> None:
    write(project, {"node.py": NODE})
    commit()
    measure(project, "node.py", HITS)
    write(project, {"node.py": "\n\n\ndef new():\n    return 1\n" + NODE})
    assert listed(planc) == [OF_NODE[0], ("node.py", "new"), OF_NODE[1]]
    assert "note: edited since the measurement: node.py" in planc("gaps").out
    shutil.rmtree(project / ".git")
    assert "node.py  edited since the measurement" in planc("gaps").out


@pytest.mark.process
def test_relocated_reports_and_reports_of_deleted_plans(project: Path, planc: Planc) -> None:
    write(project, {"node.py": NODE})
    measure(project, "node.py", dict.fromkeys(HITS, 1), "gone")
    measure(project, "node.py", HITS)
    assert listed(planc) == OF_NODE
    xml, sources = (
        project / "reports/small" / e for e in ("coverage.xml", "coverage/sources.json")
    )
    for file in (xml, sources):
        file.write_text(file.read_text().replace("<source>/<", "<source><"))
        file.write_text(file.read_text().replace(str(project), "/builds/7"))
    assert listed(planc) == OF_NODE


@pytest.mark.process
def test_unmeasured_code_is_noted(project: Path, planc: Planc) -> None:
    plan = """plan "x"
    service s { python "node:main" }
    cluster c { nodes 1 of s }
    scenario "it runs" { expect n1.running }
    """
    write(project, {"node.py": NODE, "plans/more.plan": plan, "server/main.go": GO})
    measure(project, "node.py", HITS)
    out = planc("gaps").out
    assert "1 of 1 scenarios were not measured (plans/more.plan:4)" in out
    assert "no Go code was measured, so these files are omitted: server/main.go" in out
    assert "planc.yaml has no `catalogue`" in out
