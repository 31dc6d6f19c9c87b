"""Verdicts of calls in `stays`, `always` and `never`, and of a variable that a measure hides."""

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc import init

pytestmark = pytest.mark.process

HEAD = """plan "Calls"
use "systems/register.plan"
cluster store {
  nodes 2 of register
}
workload traffic on store {
  client kv
  rate   20/s
}
"""
READ = 'call kv.read("a")'
WRITE = 'call kv.write("a", 1) on n2'
SCENARIOS = {
    f"{WRITE}\nstays for 1s {READ} on n2 has value == 1": "passed",
    f"{WRITE}\nstays for 1s {READ} on all of store has value == 1": "failed",
    f"over 3s {{\nstays for 1s {READ} on n1\nat 900ms pause n1\n}}": "failed",
    f"over 3s {{\nstays for 1s {READ} on n1 has value == none\nat 500ms crash n1\n}}": "failed",
    f"over 1s {{\nnever {READ} on all of store has value == 2\nat 500ms {WRITE}\n}}": "passed",
    f"over 1s {{\nnever {READ} on all of store has value == 1\nat 500ms {WRITE}\n}}": "failed",
    f"crash n1\nover 1s {{\nnever {READ} on n1 has value == 1\n}}": "inconclusive",
    f"crash n1\nover 1s {{\nnever {READ} on n1\n}}": "passed",
    f"never {READ} on all of store\nwait 1s": "failed",
    f"never {READ} on n1 fails\nwait 1s": "passed",
    f"never {READ} on all of store fails\nwait 1s\ncrash n2 for 300ms\nwait 1s": "failed",
    f"always {READ} on n1\nwait 1s\ncrash n1 for 300ms\nwait 1s": "failed",
    f"eventually {READ} on n1 within 1s\nwait until within 1s {READ} on n2": "passed",
}


def test_verdicts(project: Path, planc: Callable[..., Any]) -> None:
    shutil.copytree(Path(init.__file__).parent / "demo/plans/systems", project / "plans/systems")
    scenarios = (f'scenario "s{n}" {{\n{body}\n}}\n' for n, body in enumerate(SCENARIOS))
    (project / "plans/small.plan").write_text(HEAD + "".join(scenarios))

    done = planc("run", "--format", "json")

    document = json.loads(done.out)
    assert document["diagnostics"] == [], done.err
    found = {row["title"]: row["verdict"] for row in document["results"]["plans"][0]["scenarios"]}
    assert {body: found[f"s{n}"] for n, body in enumerate(SCENARIOS)} == SCENARIOS, done.err
