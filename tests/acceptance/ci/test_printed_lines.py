"""No printed line is a command to a CI server. The oracle restates the parsers of the servers."""

import io
import json
import os
import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc.cli.main import main
from planc_host.ci_commands import DisarmedStream, disarm_json
from support import launch

HOSTILE = "a" + " ::notice::x ##[error]y ##vso[task.z] ##teamcity[w]" * 6
PLAN = f"""plan "{HOSTILE}"
scenario "{HOSTILE}" {{
  expect "{HOSTILE}" == "other"
}}
scenario "it is known" {{
  xfail "{HOSTILE}"
  expect 1 == 2
}}
"""
PARTS = [":", "::", "#", "[", "vso", " ", "\xa0", "\r", "\n", "\x1b[1m", "section_end:", "1", "\\"]


def commands(output: str) -> list[str]:
    lines = re.split(r"[\r\n]", output.replace("\x1b[1m", ""))
    anywhere = re.compile(r"##(vso|teamcity)?\[|section_(start|end):\d")
    return [each for each in lines if each.lstrip().startswith("::") or anywhere.search(each)]


@given(st.lists(st.lists(st.sampled_from(PARTS)).map("".join)))
def test_no_sequence_of_writes_makes_a_command(writes: list[str]) -> None:
    stream = DisarmedStream(shown := io.StringIO())
    for each in writes:
        stream.write(each)
    assert commands(shown.getvalue()) == []
    assert shown.getvalue().replace(" ", "") == "".join(writes).replace(" ", "")


@given(st.lists(st.sampled_from(PARTS)).map("".join))
def test_json_keeps_its_value(text: str) -> None:
    stream = DisarmedStream(shown := io.StringIO())
    stream.write(disarm_json(json.dumps([text], indent=2, ensure_ascii=False)))
    assert (json.loads(shown.getvalue()), commands(shown.getvalue())) == ([text], [])


@pytest.fixture
def hostile(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/a.plan").write_text(PLAN)
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("CI", "true")


@pytest.mark.process
@pytest.mark.usefixtures("hostile")
@pytest.mark.parametrize(
    "line", ["run", "list", "explain plans/a.plan", "show", "list --format json", "x##[error]"]
)
def test_a_verb_prints_no_command(line: str, capfd: pytest.CaptureFixture[str]) -> None:
    main(line.split())
    output = "".join(capfd.readouterr())
    assert ("[error]" in output, commands(output)) == (True, [])
    if "json" in line:
        assert json.loads(output)[0]["title"] == HOSTILE


@pytest.mark.process
@pytest.mark.usefixtures("hostile")
@pytest.mark.parametrize("workers", ["0", "1"])
def test_plain_pytest_prints_only_the_commands_of_other_plugins(workers: str) -> None:
    Path("conftest.py").write_text(
        "def pytest_terminal_summary(terminalreporter):\n"
        "    terminalreporter.write_line('::notice::intended')\n"
    )
    plugins = "-p planc_runtime.pytest_plugin -p xdist.plugin"
    env = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": plugins}
    output = launch.pytest("-vv", "-rA", "-n", workers, "plans", env=env).stdout
    assert "1 failed, 1 xfailed" in output
    assert commands(output) == ["::notice::intended"]


@pytest.mark.process
@pytest.mark.usefixtures("hostile")
def test_plain_pytest_escapes_a_remark_with_the_text_of_a_service() -> None:
    Path("plans/a.plan").write_text(
        'plan "A"\nservice s { python "noisy:main" }\n'
        'scenario "it works" {\n  wait 2s\n  expect s.running\n}\n'
    )
    Path("plans/noisy.py").write_text(
        "import asyncio\n"
        "async def fail(): raise RuntimeError('##[error]x \\x1b]0;title\\x07\\n::error::y')\n"
        "async def main(node):\n"
        "    task = asyncio.create_task(fail())\n"
        "    await asyncio.Event().wait()\n"
    )
    output = launch.pytest("plans").stdout
    assert "1 passed" in output
    assert ("[error]x" in output, commands(output), "\x1b]" in output) == (True, [], False)
