"""The timeline's earliest and latest times, against the rules and against a simulated run."""

from math import inf
from pathlib import Path

import pytest
from tests.support.running import ran

from planc import model as m
from planc.model.timeline import Constants, flattened, timed_statements
from planc.pipeline import models

SERVICE = "import asyncio\nasync def main(node): await asyncio.Event().wait()\n"
HEAD = """plan "Times"
service app { python "timeline_app:main" }
cluster store { nodes 3 of app }
steps nap(length) { wait length }
fault outage { crash store.n1 for 2s }
"""
HERE = "crash store.n3"
"""The statement whose start is measured. A run records the start of each fault."""
TIMES = {
    f"wait 1s; nap(2s); {HERE}": (3, 3),
    f"outage; {HERE}": (2, 2),
    f"crash store.n1 for good; {HERE}": (0, 0),
    f"crash store.n1 for 1s..3s; {HERE}": (1, 3),
    f"pause each of store for 1s; {HERE}": (1, inf),
    f"wait 1s; eventually within 5s store.n1.running; {HERE}": (1, 6),
    f"stays for 2s store.n1.running; {HERE}": (2, 2),
    f"repeat 3 times {{ nap(1s) }}; {HERE}": (3, 3),
    f"for i in 1..4 {{ wait 1s }}; {HERE}": (4, 4),
    f"repeat 3 times together {{ wait 1s }}; {HERE}": (1, 1),
    f"together {{; wait 1s; nap(4s); }}; {HERE}": (4, 4),
    f"pick one {{; weight 1 wait 1s; weight 1 wait 3s; }}; {HERE}": (1, 3),
    f"when store.n1.running {{ wait 2s }}; {HERE}": (0, 2),
    f"let n = 0; repeat until n == 1 within 1s {{; wait 3s; set n = 1; }}; {HERE}": (0, 4),
    f"wait 1s; over 9s {{; stays for 2s store.n1.running; {HERE}; }}": (1, 1),
    f"over 9s {{; at 2s {{; outage; nap(1s); {HERE}; }}; }}": (3, 3),
    f"over 3s {{ at 1s pause store.n1 }}; {HERE}": (3, 3),
}
SLACK = 0.3
"""The seconds that a simulated run may take for what the timeline counts as instant."""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/timeline_app.py").write_text(SERVICE)
    return tmp_path


def plan(bodies, head=HEAD):
    scenarios = (f'scenario "s{i}" {{; {body}\n}}\n' for i, body in enumerate(bodies))
    return head + "".join(scenarios).replace("; ", "\n  ")


def statements(project, text):
    Path("plans/small.plan").write_text(text)
    found, diagnostics = models([project / "plans/small.plan"], root=project)
    assert not diagnostics.has_errors, list(diagnostics)
    model = found["plans/small.plan"]
    return list(flattened(timed_statements(model.scenarios[0].body, model.find, Constants())))


@pytest.mark.parametrize(("body", "bounds"), TIMES.items())
def test_a_statement_has_its_earliest_and_latest_start(project, body, bounds):
    last = statements(project, plan([body]))[-1]

    assert (last.start.earliest, last.start.latest) == bounds


@pytest.mark.process
def test_a_run_starts_each_statement_within_its_bounds(project):
    bodies = [f"crash store.n2; start store.n2; {each}; expect store.n2.running" for each in TIMES]

    for result, (body, (earliest, latest)) in zip(
        ran(project, plan(bodies)), TIMES.items(), strict=True
    ):
        elapsed = result.faults[-1].start - result.faults[1].start
        assert result.faults[-1].name.endswith("n3"), body
        assert earliest - 1e-6 <= elapsed <= latest + SLACK, body


def test_blocks_that_double_each_other_are_cut_short(project):
    doubling = "".join(f"fault f{i + 1} {{\n  f{i}\n  f{i}\n}}\n" for i in range(22))
    text = plan(["f22; wait 1s"], head=f"{HEAD}fault f0 {{ heal }}\n{doubling}")

    found = statements(project, text)

    assert len(found) < 25_000
    assert isinstance(found[-1].statement, m.Wait)
