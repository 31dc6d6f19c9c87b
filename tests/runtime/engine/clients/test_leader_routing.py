"""Tests that `route leader` follows the leader that the service's status reports."""

import json
from typing import Any

import pytest

ROLES = 'roles={"leader": planc.var("status")["role"] == "leader"},'
LOAD = """
async with s.run(load, seconds=3.0): pass
await s.expect(planc.history().is_("linearizable"))
"""


@pytest.fixture
def alone(project: Any) -> Any:
    """Each node stores its own writes and never redirects. n2 reports that it is the leader."""
    tiny = project.plans / "systems" / "tiny.py"
    text = tiny.read_text().replace('case [_, "kv", key] if not self.leads', "case [None]")
    tiny.write_text(text.replace("node.index == 1", "node.index == 2"))
    return project


@pytest.mark.parametrize(("route", "result"), [("leader", "passed"), ("any", "failed")])
def test_all_operations_go_to_the_leader(alone: Any, route: str, result: str) -> None:
    module = alone.scenario(LOAD)
    routed = module.read_text().replace("timeout=1.0", f'timeout=1.0, route="{route}"')
    module.write_text(routed)
    assert alone.run(module).expectations[-1].result.value == result
    lines = (alone.folder / "history.jsonl").read_text().splitlines()
    asked = {json.loads(line)["node"] for line in lines}
    assert (asked == {"n2"}) == (route == "leader")


def test_a_service_without_a_leader_is_routed_as_usual(alone: Any) -> None:
    module = alone.scenario(LOAD)
    routed = module.read_text().replace("timeout=1.0", 'timeout=1.0, route="leader"')
    assert ROLES in routed
    module.write_text(routed.replace(ROLES, ""))
    assert alone.run(module).workloads[0].ok > 100


@pytest.mark.parametrize(("program", "asked"), [("helper", False), ("tiny", True)])
def test_another_service_with_a_port_of_that_name_is_not_asked(
    alone: Any, program: str, asked: bool
) -> None:
    tiny = alone.plans / "systems" / "tiny.py"
    tiny.with_name("helper.py").write_text(tiny.read_text())
    module = alone.scenario("async with s.run(load, seconds=3.0): pass")
    text = module.read_text()
    service = text[text.index("tiny = planc.service(") : text.index("kv = planc.client(")]
    other = service.replace("tiny = ", "helper = ").replace("tiny:main", f"{program}:main")
    text = text.replace("kv = planc.client(", other + "kv = planc.client(", 1)
    module.write_text(
        text.replace(
            "planc.nodes(3, tiny)", 'planc.nodes(3, tiny), planc.nodes(1, helper, name="w")'
        )
    )
    alone.run(module)
    lines = (alone.folder / "history.jsonl").read_text().splitlines()
    nodes = {json.loads(line)["node"] for line in lines}
    assert "n1" in nodes
    assert ("w" in nodes) is asked
