"""Tests that whole scenarios do linear work, on small inputs of tests/benchmarks/growth."""

import runpy
from collections.abc import Callable
from pathlib import Path

import pytest
from tests.benchmarks.growth.measurement import write_project
from tests.benchmarks.growth.scenarios import ROWS

from planc.cli.main import main
from planc_runtime.engine.options import Options, Test
from planc_runtime.results.summary import ScenarioSummary
from support.call_counts import growth_of_calls
from support.unforked import run_scenario

pytestmark = pytest.mark.process
Run = Callable[[int], ScenarioSummary]


def prepared(root: Path, name: str, sizes: list[int], edit: tuple[str, str] = ("", "")) -> Run:
    (row,) = (each for each in ROWS if each.name == name)
    texts = []
    for size in sizes:
        write_project(root, row, size, seed=1)
        texts.append((root / "plans/main.plan").read_text().replace(*edit))
    (root / "plans/main.plan").unlink()
    for size, text in zip(sizes, texts, strict=True):
        (root / f"plans/of_{size}.plan").write_text(text)
    assert main(["compile"]) == 0

    def run(size: int) -> ScenarioSummary:
        test = runpy.run_path(str(root / f"generated/test_of_{size}.py"))["test_it_works"]
        options = Options(backend="sim", reports=root / "reports", seed=1)
        return run_scenario(test.planc_scenario, {}, options, Test(f"test_{size}"))[0]

    return run


@pytest.mark.parametrize(
    ("name", "size"), [("run-watched-mock", 10), ("run-watched-load", 1), ("run-watched-fields", 1)]
)
def test_a_check_of_requests_is_linear(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, size: int
) -> None:
    monkeypatch.chdir(tmp_path)
    run = prepared(tmp_path, name, [size, 2 * size, 4 * size], ("always p99 latency < 1s", ""))

    def passes(size: int) -> None:
        assert run(size).verdict == "passed"

    assert growth_of_calls(passes, size) < 1.15


@pytest.mark.parametrize(
    ("name", "size", "edit"),
    [
        ("run-watched-mock", 40, ("r.code == 500", "r.code == 200 and r.json.id == 39")),
        ("run-watched-mock", 40, ('path: "/refunds"', "code: 200, json: { id: 39 }")),
        ("run-watched-load", 2, ('r.outcome != "fail"', 'r.outcome != "ok" or r.at < 1500ms')),
        (
            "run-watched-fields",
            2,
            ('"fail" in traffic.requests.outcome', "max([0s, *traffic.requests.at]) > 1500ms"),
        ),
        ("run-watched-log", 3, ('"PANIC"', '"PUT"')),
        ("run-watched-log", 3, ("ERROR", "done")),
    ],
)
def test_a_late_violation_is_seen(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, size: int, edit: tuple[str, str]
) -> None:
    monkeypatch.chdir(tmp_path)
    assert prepared(tmp_path, name, [size], edit)(size).verdict == "failed"
