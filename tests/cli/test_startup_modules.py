"""Bounds on the modules that the demo imports, so that start-up cannot grow unnoticed."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from planc.cli.main import main

RECORDER = """
import atexit, json, os, sys

def record(moment):
    with open(os.path.join(os.path.dirname(__file__), moment), "w") as file:
        json.dump(list(sys.modules), file)

if "planc_runtime.forkserver" in sys.orig_argv:
    atexit.register(record, "session")
else:
    atexit.register(record, "command")
    sys.addaudithook(lambda event, _: event == "subprocess.Popen" and record("before the session"))
"""
MOST_OWN_MODULES = {"before the session": 25, "command": 228, "session": 678}
"""Import a new feature where it is used, instead of raising these."""
UNUSED = {"aiohttp", "coverage", "docker", "httpx", "hypothesis", "lark", "numpy", "yaml"}


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_the_demo_imports_only_what_it_needs(tmp_path: Path) -> None:
    demo = tmp_path / "demo"
    assert main(["init", str(demo)]) == 0
    assert main(["compile", str(demo / "plans")]) == 0
    (tmp_path / "sitecustomize.py").write_text(RECORDER)
    variables = {"PYTHONPATH": str(tmp_path), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    variables["PYTEST_ADDOPTS"] = "-p planc_runtime.pytest_plugin"
    command = [sys.executable, "-m", "planc", "run"]
    subprocess.run(command, cwd=demo, env=os.environ | variables, check=True)

    modules = {each: json.loads((tmp_path / each).read_text()) for each in MOST_OWN_MODULES}
    counts = {each: sum(n.startswith("planc") for n in names) for each, names in modules.items()}
    assert {each: n for each, n in counts.items() if n > MOST_OWN_MODULES[each]} == {}
    assert UNUSED & {*modules["command"], *modules["session"]} == set()
    assert "pydantic" not in modules["before the session"]
    assert {"jinja2", "rich"} & {*modules["session"]} == set()
