"""Tests that clusters start in the order of the references in their settings."""

from typing import Any

import pytest

from planc_runtime.engine.startup.start_order import prerequisites
from planc_runtime.results.summary import ScenarioVerdict

SERVICE = '''
import asyncio
from urllib.parse import urlsplit


async def main(node):
    """A service that ends when one of those it is expected of is not there at its start."""
    expected = node.params["needs"]
    for address in [expected] if isinstance(expected, str) else expected:
        place = urlsplit(address)
        if place.port:
            _, writer = await asyncio.open_connection(place.hostname, place.port)
            writer.close()
    await asyncio.sleep(0.3)
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["http"])
    await server.serve_forever()
'''

HEAD = """
import planc_runtime.api as planc

PLAN = planc.plan("Order", source="plans/demo/tiny.plan")  # tiny.plan:1

needy = planc.service(
    "needy",
    folder="plans/demo/systems",
    python="needy:main",
    ports={"http": 8000},
    params={"needs": ""},
    ready=planc.ready(planc.tcp_open("http"), within=5.0),
)  # tiny.plan:2

"""


def play(project: Any, clusters: str, *statements: str) -> Any:
    (project.plans / "systems" / "needy.py").write_text(SERVICE)
    names = ", ".join(line.partition(" = ")[0] for line in clusters.strip().splitlines())
    lines = "".join(f"    {line}  # tiny.plan:{n}\n" for n, line in enumerate(statements, 11))
    scenario = (
        f'@planc.scenario(PLAN, "it works", clusters=[{names}])  # tiny.plan:10\n'
        f"async def test_it_works(s: planc.Scenario) -> None:\n{lines}"
    )
    return project.run(project.module(scenario, f"{HEAD}{clusters}\n\n"))


def test_a_cluster_starts_when_those_that_its_settings_name_are_ready(project: Any) -> None:
    clusters = """
data = planc.cluster("data", planc.nodes(2, needy))
stock = planc.cluster("stock", planc.nodes(1, needy), set={"needs": planc.url(data, "http")})
front = planc.cluster("front", planc.nodes(1, needy), set={"needs": planc.url(stock, "http")})
"""
    summary = play(project, clusters, "await s.expect(planc.count(planc.running(front)) == 1)")
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


def test_urls_of_several_nodes_are_a_list_and_in_a_text_separated_by_commas(project: Any) -> None:
    clusters = 'data = planc.cluster("data", planc.nodes(2, needy))'
    summary = play(
        project,
        clusters,
        'both = planc.url(data, "http")',
        "await s.expect(planc.len_(both) == 2)",
        'first, second = planc.node(data, "n1"), planc.node(data, "n2")',
        'await s.expect(both[1] == planc.url(second, "http"))',
        'joined = planc.text(planc.url(first, "http"), ",", planc.url(second, "http"))',
        'await s.expect(planc.text("--all=", both) == planc.text("--all=", joined))',
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


@pytest.mark.parametrize(
    ("expected", "first"),
    [
        ({"a": {"b"}, "b": set()}, ["b"]),
        ({"a": {"b"}, "b": {"a"}}, []),
        ({"a": {"b", "d"}, "b": {"c"}, "c": {"a"}, "d": set()}, ["d"]),
        ({"a": {"a", "elsewhere"}}, ["elsewhere"]),
    ],
)
def test_those_that_name_each_other_start_together(
    expected: dict[str, set[str]], first: list[str]
) -> None:
    assert prerequisites("a", expected) == first
