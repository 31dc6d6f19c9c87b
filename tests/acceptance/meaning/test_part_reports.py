"""Each titled part has its verdict in JUnit, the report and the terminal."""

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from planc_runtime.results.summary import ScenarioSummary
from support import launch

from .compiled import HEADER, Project

pytestmark = pytest.mark.process

GOOD, BAD, ENDS = "expect n1.running", "expect not n1.running", "call api.busy() on n1"
ADD, LOAD = "call api.add(1) on n1", "run calm for 1s; expect availability > 90%"
HEAD = """plan "Parts"
use "counters.plan"
steps stays_zero { always store.n1.status.count == 0 }
service brief { python "brief:main" }
cluster dying { nodes 1 of brief as brief }
service racy {; python "racy:main"; ports http 8000
}
cluster shaky { nodes 1 of racy as racy }
client kv over http on port http { write(k, v) PUT "/{k}/{v}" }
workload rare on shaky {; client kv; clients 8; rate 10/s
}
"""
RACY = """import asyncio
async def main(node):
    await asyncio.sleep(1)
    lock = asyncio.Lock()
    async def serve(reader, writer):
        while await reader.read(4096):
            if lock.locked():
                print("overlap")
            async with lock:
                await asyncio.sleep(0.001)
            writer.write(b"HTTP/1.1 204 -\\r\\n\\r\\n")
    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
"""
CASES = {
    # The scenario's own lines, its parts, and the result of each part. The scenario's own result
    # comes first, if no part has it.
    "healthy": ("", [GOOD, LOAD], "passed passed"),
    "check": ("", [BAD, GOOD], "failed passed"),
    "step": ("", [LOAD, ENDS, GOOD], "passed failed skipped"),
    "set-up": (ENDS, [GOOD], "failed skipped"),
    "timeout": (
        "timeout 1s",
        [GOOD, "wait until not n1.running within 9s", GOOD],
        "passed failed skipped",
    ),
    "abort": (
        "abort when n1.status.count > 0",
        [GOOD, f"{ADD}; wait 1s", GOOD],
        "passed inconclusive skipped",
    ),
    "outer invariant": ("stays_zero", [ADD], "failed passed"),
    "inner invariant": ("", ["stays_zero", ADD], "failed passed"),
    "exit": ("expect ready(dying)", ["wait 2s"], "failed passed"),
    "stress run": (
        "",
        ['run rare for 3s; expect no log line matches "overlap"', LOAD],
        "failed passed",
    ),
    "no evidence": (
        "",
        [f"for n in 1..n1.status.count {{ {GOOD} }}", GOOD],
        "inconclusive passed",
    ),
    "no evidence in the set-up": (
        f"for n in 1..n1.status.count {{ {ADD} }}",
        [GOOD, BAD],
        "inconclusive failed",
    ),
    "open leak check": (
        "",
        ["expect n1.status.count levels off", ENDS],
        "inconclusive failed",
    ),
    "known check": ("", [f'{BAD} xfail "bug"', GOOD], "xfailed passed"),
    "known scenario": ('xfail "bug"', [BAD, GOOD], "xfailed passed"),
    "healed": (
        "after scenario { call kv.write(1, 2) on shaky }",
        [f"crash shaky; {ENDS}"],
        "failed",
    ),
    "excluded": ("only on external", [GOOD], "skipped"),
    "clean-up": (f"after scenario {{ {ENDS} }}", [LOAD], "error passed"),
}


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    root, text = Project(tmp_path_factory.mktemp("parts")).root, HEAD
    for title, (own, bodies, _) in CASES.items():
        parts = "".join(f'; steps "<{at}>" {{; {body}; }}' for at, body in enumerate(bodies))
        text += f'scenario "{title}" {{; expect ready(store); {own}{parts}\n}}\n'
    (root / "plans/parts.plan").write_text(text.replace("; ", "\n  "))
    (root / "plans/brief.py").write_text(
        "import asyncio\nasync def main(node):\n    await asyncio.sleep(1)\n    raise OSError\n"
    )
    (root / "plans/racy.py").write_text(RACY)
    return root


def junit_results(root: Path) -> dict[str, str]:
    found: dict[str, list[str]] = {}
    scenarios = ElementTree.parse(next(root.glob("reports/*/junit.xml"))).getroot()[0]
    for case in scenarios.iter("testcase"):
        types = [each.attrib["type"] for each in case if each.tag != "system-out"]
        found.setdefault(case.attrib["name"].partition(" / ")[0], []).extend(types or ["passed"])
    return {title: " ".join(results) for title, results in found.items()}


@pytest.mark.parametrize("command", [("planc", "run"), ("pytest",)])
def test_each_part_is_reported(root: Path, command: tuple[str, ...]) -> None:
    done = launch.module(*command, cwd=root)

    assert done.returncode == 1, done.stdout + done.stderr
    assert junit_results(root) == {title: case[-1] for title, case in CASES.items()}, done.stdout
    assert "did not run <2>" in " ".join(done.stdout.replace(":", "").split())
    assert "note: this keeps a part from passing: parts.plan" in " ".join(done.stdout.split())
    assert re.search(r"inconclusive:? +<0>.*\n +parts\.plan:\d+: ", done.stdout)
    assert ScenarioSummary.read(root / "reports/parts/scenarios/test_stress_run").run == "stress"
    healed = ScenarioSummary.read(root / "reports/parts/scenarios/test_healed")
    assert [each.outcome for each in healed.clean_up] == ["done"]
    page = (root / "reports/parts/index.html").read_text()
    assert "did not run</span><span>&lt;2&gt;" in page


@pytest.mark.parametrize(
    ("command", "words"), [(("planc", "run"), "a refund does not fail"), (("pytest",), "refund")]
)
def test_the_title_of_a_part_selects_its_scenario(tmp_path, command, words):
    scenarios = (
        f'scenario "{title}" {{\n  steps "{part}" {{ {GOOD} }}\n}}\n'
        for title, part in (("one", "a refund does not fail"), ("two", "a login works"))
    )
    (Project(tmp_path).root / "plans/parts.plan").write_text(HEADER + "".join(scenarios))

    done = launch.module(*command, "-k", words, cwd=tmp_path)

    assert junit_results(tmp_path) == {"one": "passed"}, done.stdout + done.stderr


def test_an_ejected_module_keeps_its_parts_and_its_clean_up(tmp_path: Path) -> None:
    body = f'let node = n1; steps "a" {{ {GOOD} }}; after scenario {{ call api.busy() on node }}'
    plan = f'{HEADER}scenario "it" {{; {body}\n}}\n'.replace("; ", "\n  ")
    (Project(tmp_path).root / "plans/parts.plan").write_text(plan)
    assert launch.planc("eject", "it", cwd=tmp_path).returncode == 0
    (tmp_path / "plans/parts.plan").unlink()
    launch.pytest(cwd=tmp_path)
    assert junit_results(tmp_path) == {"it": "error passed"}
