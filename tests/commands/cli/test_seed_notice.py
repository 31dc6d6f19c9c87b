"""A `seed` without `simulator` selects the first simulator, and planc reports that."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.engine import options
from planc_runtime.engine.run import run_scenario
from support import launch

NOTICE = "`seed 7` without `simulator` selects simulator 1"
SERVER = """
import asyncio

async def main(node):
    await (await asyncio.start_server(lambda *_: None, node.ip, 7000)).serve_forever()
"""
PLAN = """\
plan "Seeds" {{
  {header}
}}
service app {{
  python "app:main"
  ports  line 7000
}}
cluster one {{
  nodes 1 of app
}}
scenario "runs" {{
  {setting}
  expect python "app:has_ip"(n1)
}}
"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("plans: plans\n")
    check = "\ndef has_ip(nodes):\n    return all(e.ip == e.placement.address for e in nodes)\n"
    Path("plans/app.py").write_text(SERVER + check)


def write(header: str, setting: str) -> None:
    Path("plans/a.plan").write_text(PLAN.format(header=header, setting=setting))


@pytest.mark.process
@pytest.mark.parametrize(
    ("header", "setting", "chosen", "line"),
    [
        ("seed 7", "", {}, 2),
        ("seed 3", "seed 7", {}, 12),
        ("", "seed 7", {"seed": 7}, 12),
        ("", "seed 7", {"seed": 8}, None),
        ("", "seed 7", {"simulator": 1}, None),
        ("", "", {"seed": 7}, None),
        ("simulator 1", "seed 7", {}, None),
    ],
)
def test_a_run_names_the_line_that_selected_the_simulator(header, setting, chosen, line):
    write(header, setting)
    assert main(["compile"]) == 0
    declaration = runpy.run_path(str(Path("generated/test_a.py").absolute()))[
        "test_runs"
    ].planc_scenario

    summary, _ = run_scenario(declaration, {}, options.Options(**chosen), options.Test("test_runs"))

    assert summary.verdict == "passed", summary.because
    notices = [each.partition(" on `sim`")[0] for each in summary.remarks if NOTICE in each]
    assert notices == ([f"a.plan:{line}: {NOTICE}"] if line else [])


@pytest.mark.parametrize(
    ("header", "setting", "line"),
    [
        ("seed 7", "", 2),
        ("seed 3", "seed 7", 12),
        ("simulator 8", "seed 7", None),
        ("seed 7", "simulator 1", None),
        ("seed 7", "only on local", None),
    ],
)
def test_check_has_a_note_and_passes(capsys, header, setting, line):
    write(header, setting)

    assert main(["check", "--output-format", "concise"]) == 0

    notes = [each for each in capsys.readouterr().out.splitlines() if "PLC0584" in each]
    assert [each.split(":")[1] for each in notes if NOTICE in each] == ([str(line)] if line else [])
    assert len(notes) <= 1


@pytest.mark.process
@pytest.mark.parametrize("command", [["planc", "run", "--on", "sim"], ["pytest", "generated"]])
def test_a_run_that_passes_prints_the_notice_once(command):
    write("seed 7", "")
    assert main(["compile"]) == 0

    done = launch.module(*command)

    assert done.returncode == 0, done.stdout + done.stderr
    assert (done.stdout + done.stderr).count("a.plan:2: `seed 7`") == 1
    assert "PLC0584" not in done.stdout
