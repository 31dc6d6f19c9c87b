"""Bounds on the imports and the calls of the demo, so that it cannot get slower unnoticed."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from support.feature_packages import features_among

RECORDER = """
import atexit, cProfile, fcntl, json, os, sys

SERVER = "planc_runtime.forkserver.server"

def record(moment):
    profile.disable()
    own = {module.__file__ for name, module in sys.modules.items() if name.startswith("planc")}
    # Calls of libraries and of comprehensions depend on the versions that are installed.
    calls = sum(
        each.callcount
        for each in profile.getstats()
        if getattr(each.code, "co_filename", None) in own and each.code.co_name.isidentifier()
    )
    row = {"moment": moment, "modules": list(sys.modules), "calls": calls, "listed": listed}
    row["files"] = sum(os.path.basename(each) != "__init__.py" for each in own)
    os.write(records, json.dumps(row).encode() + b"\\n")
    profile.enable()

def audit(event, arguments):
    if event == "os.scandir":
        listed.append(str(arguments[0]))
    elif event == "subprocess.Popen" and SERVER in arguments[1]:
        record("before the session")

profile, listed = cProfile.Profile(builtins=False, subcalls=False), []
path = os.path.join(os.path.dirname(__file__), "records")
# A session renumbers its low descriptors.
records = fcntl.fcntl(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND), fcntl.F_DUPFD, 200)
atexit.register(record, "session" if SERVER in sys.orig_argv else "command")
sys.addaudithook(audit)
profile.enable()
"""
MOST_OWN_MODULES = {"before the session": 12, "command": 204, "session": 623}
"""Packages do not count. Import a new feature where it is used, instead of raising these."""
MOST_OWN_CALLS = {"command": 17_000, "session": 180_000}
"""The calls of planc's functions. tests/benchmarks/edit_loop.py measures the time."""
UNUSED = {
    "aiohttp",
    "coverage",
    "docker",
    "httpx",
    "hypothesis",
    "lark",
    "numpy",
    "selectolax",
    "yaml",
}


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_the_demo_imports_and_calls_only_what_it_needs(tmp_path: Path) -> None:
    demo = tmp_path / "demo"
    assert main(["init", str(demo)]) == 0
    assert main(["compile", str(demo / "plans")]) == 0
    (tmp_path / "sitecustomize.py").write_text(RECORDER)
    variables = {"PYTHONPATH": str(tmp_path), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    variables["PYTEST_ADDOPTS"] = "-p planc_runtime.pytest_plugin"
    command = [sys.executable, "-m", "planc", "run"]
    subprocess.run(command, cwd=demo, env=os.environ | variables, check=True)

    rows = [*map(json.loads, (tmp_path / "records").read_text().splitlines())]
    records = {each["moment"]: each for each in rows}
    modules = {moment: record["modules"] for moment, record in records.items()}
    counts = {moment: record["files"] for moment, record in records.items()}
    calls = {each: records[each]["calls"] for each in MOST_OWN_CALLS}
    print(f"modules: {counts}, calls: {calls}")
    assert {each: n for each, n in counts.items() if n > MOST_OWN_MODULES[each]} == {}
    assert {each: n for each, n in calls.items() if not 0 < n <= MOST_OWN_CALLS[each]} == {}
    assert UNUSED & {*modules["command"], *modules["session"]} == set()
    assert features_among(name for names in modules.values() for name in names) == set()
    assert {"dataclasses", "pydantic"} & {*modules["before the session"]} == set()
    assert {"jinja2", "rich"} & {*modules["session"]} == set()
    # The folders above a project, such as the user's home, may be large.
    assert {*map(Path, records["session"]["listed"])} & {*demo.resolve().parents} == set()
