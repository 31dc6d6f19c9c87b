"""Tests of `for X in N values like SCHEMA`: generation, shrinking and reporting."""

from typing import Any

import pytest
from hypothesis import given, seed, settings
from hypothesis import strategies as st

from planc_runtime.engine.inputs.generator_process import search_values
from planc_runtime.engine.inputs.schema_strategies import like, unlike
from planc_runtime.history.history import History
from planc_runtime.plan.schemas.schema import mismatches

pytestmark = pytest.mark.process

ORDER = {
    "type": "object",
    "properties": {
        "item": {"type": "string", "pattern": "^[a-z]+$"},
        "pieces": {"type": "integer", "minimum": 1, "maximum": 9},
        "tags": {"type": "array", "items": "string", "maxItems": 2},
    },
    "required": ["item", "pieces"],
    "additionalProperties": False,
}
SCHEMAS = [
    ORDER,
    {"name": "string", "age": "number"},
    "integer",
    {"enum": ["a", "b"]},
    {"const": 5},
    {"type": ["string", "null"], "minLength": 2, "maxLength": 3},
    {"type": "number", "minimum": 0.2, "maximum": 0.4},
    {"type": "array", "items": {"minimum": 3}, "minItems": 1},
]


@pytest.mark.parametrize("schema", SCHEMAS, ids=str)
def test_like_values_are_valid_and_unlike_values_are_invalid(schema: Any) -> None:
    @settings(max_examples=30, deadline=None, database=None)
    @given(like(schema), unlike(schema))
    def holds(right: Any, wrong: Any) -> None:
        assert not list(mismatches(right, schema))
        assert list(mismatches(wrong, schema))

    holds()


def test_most_invalid_values_violate_one_constraint() -> None:
    found: list[str] = []

    @settings(max_examples=100, deadline=None, database=None)
    @seed(1)
    @given(unlike(ORDER))
    def collect(wrong: Any) -> None:
        found.extend(list(mismatches(wrong, ORDER))[:1])

    collect()
    near = [why for why in found if not why.startswith("it is")]
    assert len(near) > 50
    for part in ("has no 'item'", "it.pieces is", "it.item is", "not expected"):
        assert any(part in why for why in near), part


def block(condition: str, described: str) -> str:
    return f"""
async for trial in s.generated("n", 100, {described}):
    async with trial as n:
        await s.expect({condition})
"""


def test_all_passing_trials_give_one_expectation(play: Any) -> None:
    summary = play(block("n < 1000", "like={'type': 'integer', 'maximum': 999}"))
    assert summary.verdict == "passed"
    [result] = summary.expectations
    assert result.measured == "it holds for 100 values"


def test_the_minimal_failing_value_is_reported(play: Any) -> None:
    summary = play(block("n < 1000", "like='integer'"))
    assert summary.verdict == "failed"
    [result] = summary.expectations
    assert result.measured == "with n = 1000 n was 1000"
    assert result.data["simplest"] == 1000


def test_a_failed_step_fails_the_trial(play: Any) -> None:
    summary = play(
        """
async for trial in s.generated("n", 100, like="integer"):
    async with trial as n:
        await s.wait_until(n < 10, within=0.1)
"""
    )
    assert summary.verdict == "failed"
    assert summary.expectations[0].data["simplest"] == 10


def test_python_may_describe_the_values(play: Any, project: Any) -> None:
    (project.plans / "inputs.py").write_text(
        "from hypothesis import strategies as st\n"
        "def even():\n    print('made')\n    return st.integers(0, 50).map(lambda n: 2 * n)\n"
        "SHAPE = {'type': 'integer', 'minimum': 7}\n"
    )
    summary = play(block("n < 51", "python='inputs:even'"))
    assert summary.expectations[0].data["simplest"] == 52


def test_an_unsatisfiable_schema_is_an_error(play: Any) -> None:
    summary = play(block("n == 1", "unlike={'title': 'anything'}"))
    assert summary.verdict == "error"
    assert "no values for `n`" in summary.because


REMEMBERING = """
seen = []

def poisoned(n):
    seen.append(n)
    assert max(seen) < 1000, "broken"

def once(n):
    assert n not in seen, "exists"
    seen.append(n)
    assert n < 1000, "too large"
"""


@pytest.mark.parametrize("function", ["poisoned", "once"])
def test_a_stateful_service_does_not_cause_a_wrong_shrunk_value(
    play: Any, project: Any, function: str
) -> None:
    (project.plans / "remembering.py").write_text(REMEMBERING)
    summary = play(
        f"""
async for trial in s.generated("n", 100, like="integer"):
    async with trial as n:
        await s.python("remembering:{function}", n)
"""
    )
    [result] = summary.expectations
    assert result.data["simplest"] == (1000 if function == "once" else result.data["first"])
    assert "answers depend on what was sent before" in result.evidence[-1]


def test_a_strategy_may_print_and_return_non_json_values(play: Any, project: Any) -> None:
    (project.plans / "inputs.py").write_text(
        "from hypothesis import strategies as st\nprint('a' * 200_000)\nDAYS = st.dates()\n"
    )
    summary = play(block("n == 'today'", "python='inputs:DAYS'"))
    assert summary.expectations[0].data["simplest"] == "2000-01-01"


def test_no_value_is_tried_twice() -> None:
    tried: list[str] = []
    search_values(
        st.integers().map(bool), lambda text: not tried.append(text), {"seed": 1, "count": 3}
    )
    assert sorted(tried) == ["false", "true"]


def test_a_load_writes_generated_values_and_reports_unexpected_outcomes(project: Any) -> None:
    path = project.module(
        """
wrong = planc.workload(
    "wrong", on=store, client=kv, mix={"write": 1.0}, operations=20,
    values=planc.generated(unlike={"type": "integer", "minimum": 0}),
)

@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
async def test_it_works(s: planc.Scenario) -> None:
    async with s.run(wrong):  # tiny.plan:11
        pass
"""
    )
    summary = project.run(path)
    history = History.read_jsonl(project.folder / "history.jsonl")
    written = [each.args[1] for each in history]
    assert len(set(map(repr, written))) == 20
    assert all(list(mismatches(each, {"type": "integer", "minimum": 0})) for each in written)
    assert summary.remarks[0].startswith("20 `write` of wrong ended ok; the shortest of their")
