"""Fixtures for scenarios on real processes that call user code in the project."""

import textwrap
from collections.abc import Callable
from typing import Any

import pytest

from planc_runtime.results.summary import ScenarioSummary

HEAD = """
import planc_runtime.api as planc

PLAN = planc.plan("Own", source="plans/demo/tiny.plan")  # tiny.plan:1

web = planc.service(
    "web",
    folder="plans/demo/systems",
    python="tiny:main",
    ports={"http": 8000},
    params={"greeting": "hello"},
    ready=planc.ready(planc.tcp_open("http"), within=10.0),
    STATUS
)  # tiny.plan:2

own = planc.client(
    "own",
    over="python",
    python="own:Client",
    port="http",
    operations=[planc.operation("read", ["k"]), planc.operation("write", ["k", "v"])],
    timeout=TIMEOUT,
)  # tiny.plan:3

store = planc.cluster("store", planc.nodes(1, web))  # tiny.plan:4

load = planc.workload(
    "load",
    on=store,
    client=own,
    clients=4,
    think=0.02,
    mix={"read": 1.0},
    keys=planc.keys(3),
)  # tiny.plan:5


"""

Play = Callable[..., ScenarioSummary]


@pytest.fixture
def user_code(project: Any) -> Play:
    """Run the statements of a scenario with `own.py` as the user's module."""

    def run(
        module: str,
        body: str,
        *,
        status: bool = False,
        patience: float = 5.0,
        backend: str = "local",
        **scenario: Any,
    ) -> ScenarioSummary:
        (project.plans / "systems" / "own.py").write_text(textwrap.dedent(module))
        expected = 'status=planc.status(planc.python("own:status")),' if status else ""
        head = HEAD.replace("STATUS", expected).replace("TIMEOUT", repr(patience))
        given = "".join(f", {name}={value!r}" for name, value in scenario.items())
        lines = textwrap.dedent(body).strip().splitlines()
        inner = "\n".join(f"    {line}  # tiny.plan:{n}" for n, line in enumerate(lines, start=11))
        text = (
            f'@planc.scenario(PLAN, "it works", clusters=[store]{given})  # tiny.plan:10\n'
            f"async def test_it_works(s: planc.Scenario) -> None:\n{inner}\n"
        )
        return project.run(project.module(text, head), backend=backend)

    return run
