"""The suite plans/compose runs in containers that are built from this host's programs.

The nightly step `compose` tries its planted bugs.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.engine.nodes.program_lookup import REQUIRE_SYSTEMS
from support import launch
from support.docker import require_engine

ROOT = Path(__file__).parents[3]
SUITE = ROOT / "plans/compose"


@pytest.fixture
def stack(tmp_path: Path) -> Path:
    """Return a copy of the suite, whose base images exist."""
    require_engine()
    built = subprocess.run([sys.executable, SUITE / "base_images.py"], capture_output=True)
    if built.returncode:
        stop = pytest.fail if os.environ.get(REQUIRE_SYSTEMS) == "1" else pytest.skip
        stop(built.stderr.decode())
    return Path(shutil.copytree(SUITE, tmp_path / "shop"))


def planc(folder: Path, *arguments: str) -> tuple[str, list[str]]:
    """Return the output of a command, and the verdicts of its scenarios."""
    done = launch.planc(*arguments, cwd=folder, timeout=900)
    summaries = folder.glob("reports/**/scenarios/*/summary.json")
    return done.stdout + done.stderr, [json.loads(e.read_text())["verdict"] for e in summaries]


def test_the_plans_are_short_and_need_no_python() -> None:
    text = "".join(path.read_text() for path in SUITE.rglob("*.plan"))
    assert 0 < len(text.splitlines()) < 60
    assert "python" not in text


@pytest.mark.nightly
@pytest.mark.system
def test_the_healthy_stack_passes(stack: Path) -> None:
    output, verdicts = planc(stack, "run", "orders.plan")
    assert verdicts == ["passed"], output


@pytest.mark.system
@pytest.mark.nightly
def test_the_healthy_stack_passes_its_recording_and_gets_no_load(stack: Path) -> None:
    planc(stack, "init", "--record", "./use_shop.sh")
    output, verdicts = planc(stack, "run", "plans/stack.plan")
    assert verdicts == ["passed"], output
    assert not (stack / "plans/stack_load.plan").exists()
    manual = (ROOT / "docs/reference/learned-plans.md").read_text()
    assert (stack / "plans/stack.plan").read_text() in manual


@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.parametrize(
    ("service", "bug", "call", "incident", "harm"),
    [
        ("api", "NO_OUTBOX", "create_order", "restart cache", "partial-write"),
        ("gateway", "RETRY_WITHOUT_KEY", "create_order", "pause api for 6s", "double-write"),
        ("api", "NEVER_RECONNECT", "create_order", "restart db", "no-recovery"),
        ("api", "STALE_CACHE", "set_price_again", "isolate cache", "stale-read"),
    ],
)
def test_an_incident_of_the_recording_finds_each_bug(
    stack: Path, service: str, bug: str, call: str, incident: str, harm: str
) -> None:
    override = f"services: {{{service}: {{environment: {{{bug}: '1'}}}}}}\n"
    (stack / "compose.override.yaml").write_text(override)
    planc(stack, "init", "--record", "./use_shop.sh")
    plan = stack / "plans/stack.plan"
    text = plan.read_text()
    assert incident in text
    # The other incidents would only add minutes.
    plan.write_text(re.sub(r"(?s)crash gateway.*new container\.", incident, text))
    output, verdicts = planc(stack, "run", "plans/stack.plan", "--calls", f"gateway_client.{call}")
    assert verdicts == ["failed"], output
    assert f"xfail {harm} by" in output


@pytest.mark.system
@pytest.mark.nightly
def test_a_learned_load_finds_a_pool_that_never_reconnects(stack: Path) -> None:
    override = "services: {api: {environment: {NEVER_RECONNECT: '1'}}}\n"
    (stack / "compose.override.yaml").write_text(override)
    planc(stack, "init", "--load", "--record", "./use_shop.sh")
    # Each incident that the stack does not recover from costs a whole bound, so one must do.
    plan = stack / "plans/stack_load.plan"
    text = re.sub(r"for incident in \[.*\]", "for incident in [brief_outage]", plan.read_text())
    plan.write_text(re.sub(r"let patience = .*", "let patience = 20s", text))
    output, verdicts = planc(stack, "run", "plans/stack_load.plan", "-k", "db")
    assert verdicts == ["failed"], output
    assert "after `brief_outage` of db" in " ".join(output.split())


@pytest.mark.system
@pytest.mark.nightly
def test_the_generated_plan_finds_data_outside_a_volume(stack: Path) -> None:
    (stack / "compose.override.yaml").write_text("services: {db: {volumes: !reset []}}\n")
    output, _ = planc(stack, "init")
    assert "api -> cache, api -> db, gateway -> api, worker -> cache, worker -> db" in output
    assert "is shown by GET /orders/{id} as it is stored" in output
    output, verdicts = planc(stack, "run", "plans/stack.plan", "-k", "services")
    assert verdicts == ["failed"], output
