"""A load lets a write overtake a read that misses a cache, or an earlier write."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = """read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }"""
LOAD = "rate 50/s\n clients 4\n keys 8 uniform\n mix read 80%, write 20%"


def verdict(project, behaviour, seed, seconds=30, expected="linearizable"):
    body = f"run traffic for {seconds}s\n expect history is {expected}"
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


@pytest.mark.parametrize(("behaviour", "wanted"), [("healthy", "passed"), ("reorders", "failed")])
def test_a_session_sees_two_quick_writes_in_the_wrong_order(tmp_path, behaviour, wanted):
    found = [verdict(tmp_path, behaviour, seed, 10, "monotonic-reads") for seed in (1, 2, 3)]

    assert found == [wanted] * 3
