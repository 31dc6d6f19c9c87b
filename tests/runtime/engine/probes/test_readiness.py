"""Tests that the error for a node that never became ready gives the probe and its result."""

from typing import Any

import pytest
from tests.runtime.engine.conftest import HEAD

from planc_runtime.results.summary import ScenarioVerdict

PROBE = 'planc.http("GET", "/health", port="http"), within=5.0'

HESITANT = """def soon(node):
    return False


def never(node):
    raise RuntimeError("not today")
"""


@pytest.mark.parametrize(
    ("probe", "expected"),
    [
        ('planc.http("GET", "/nowhere", port="http")', "GET /nowhere on http answered 404, "),
        (
            'planc.http("GET", "/health", port="http"), has=planc.var("json")["leads"]',
            'GET /health on http answered 200, {"ok": true}; wanted: json.leads',
        ),
        ('planc.tcp_open("spare")', ":9000"),
        ('planc.log_line("^open for business")', "no line of its log matches '^open for business'"),
        ('planc.python("hesitant:soon")', "hesitant:soon returned false"),
        ('planc.python("hesitant:never")', "raised RuntimeError: not today (hesitant.py:6)"),
    ],
)
def test_the_error_quotes_the_probe_and_the_response(
    project: Any, probe: str, expected: str
) -> None:
    (project.plans / "systems" / "hesitant.py").write_text(HESITANT)
    head = HEAD.replace(PROBE, f"{probe}, within=0.5").replace(
        'ports={"http": 8000}', 'ports={"http": 8000, "spare": 9000}'
    )
    body = "async def test_it_works(s: planc.Scenario) -> None:\n    await s.wait(0.1)\n"
    text = f'@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10\n{body}'
    summary = project.run(project.module(text, head))
    assert summary.verdict is ScenarioVerdict.ERROR
    first = summary.because.splitlines()[0]
    assert first.startswith("node n1 was not ready within 0.5 s: "), first
    assert expected in first


@pytest.mark.parametrize("probe", ['planc.tcp_open("http")', 'planc.log_line("serves")'])
def test_a_node_is_waited_for_until_it_is_ready_again(project: Any, probe: str) -> None:
    service = project.plans / "systems/tiny.py"
    first = "    tiny = Tiny(node)\n"
    service.write_text(service.read_text().replace(first, f"{first}    await asyncio.sleep(1)\n"))
    module = project.scenario(
        """
        await s.expect(planc.is_ready(store))
        await s.do(planc.crash(planc.node(store, "n1")))
        await s.expect(planc.negate(planc.is_ready(store)))
        await s.do(planc.start(planc.node(store, "n1")))
        await s.eventually(planc.is_ready(planc.node(store, "n1")), within=2.0)
        await s.expect(planc.is_ready(store))
        """
    )
    usual = 'planc.http("GET", "/health", port="http")'
    module.write_text(module.read_text().replace(usual, probe))
    summary = project.run(module)
    assert summary.verdict.value == "passed", summary
    assert summary.expectations[2].data["value"] > 0.9
