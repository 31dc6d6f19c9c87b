"""A load lets a write overtake a read that misses a cache."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = """read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }"""
LOAD = "rate 50/s\n clients 4\n keys 8 uniform\n mix read 80%, write 20%"


def verdict(project, behaviour, seed, seconds=30):
    body = f"run traffic for {seconds}s\n expect history is linearizable"
    text = plan("caching", CLIENT, LOAD, body)
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")
    folder = project / f"{behaviour}{seed}"
    folder.mkdir()
    return run_plan(folder, text, seed=seed).summary.verdict


def test_the_healthy_cache_passes(tmp_path):
    assert verdict(tmp_path, "healthy", 1) == "passed"


@pytest.mark.parametrize(("defect", "seconds"), [("fills_late", 10), ("shares_reads", 30)])
def test_the_defect_fails(tmp_path, defect, seconds):
    assert [verdict(tmp_path, defect, seed, seconds) for seed in (1, 2, 3)] == ["failed"] * 3
