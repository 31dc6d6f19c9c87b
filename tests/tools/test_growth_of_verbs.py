"""Tests that the verbs do linear work on long plans, and that long chains cause no crash."""

import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest
from tests.benchmarks.growth.measurement import write_project
from tests.benchmarks.growth.system import scenario, system
from tests.benchmarks.growth.verbs import ROWS

from planc.cli.main import main
from planc.diagnostics import spelling
from support.call_counts import growth_of_calls


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.parametrize(
    ("name", "size"),
    [("diff-steps", 20), ("show-faults", 10), ("lint-faults", 15), ("lint-declarations", 10)],
)
def test_a_verb_is_linear(root: Path, name: str, size: int) -> None:
    (row,) = (each for each in ROWS if each.name == name)

    def work(size: int) -> None:
        shutil.rmtree(root / ".planc", ignore_errors=True)
        write_project(root, row, size, seed=1)
        assert main(row.command.split()) in row.statuses

    assert growth_of_calls(work, size) < 1.08


def test_a_suggestion_compares_few_names_in_full(monkeypatch: pytest.MonkeyPatch) -> None:
    rng, compared, distance = Random(1), [], spelling.distance
    names = ["".join(rng.choices("abcdefghijklmnopqrstuvwxyz", k=10)) for _ in range(1000)]
    monkeypatch.setattr(spelling, "distance", lambda a, b: compared.append(b) or distance(a, b))
    assert spelling.nearest(f"{names[7][:4]}_{names[7][5:]}", names) == names[7]
    assert len(compared) < 50


def chain(link: Callable[[int], str], length: int = 400) -> str:
    return "".join(f"{link(number)}\n" for number in range(1, length))


def write(root: Path, declarations: str, body: str) -> None:
    write_project(root, ROWS[0], 1, seed=1)
    text = f'plan "Long"\n{declarations}{system(Random(1))}{scenario("long", body)}'
    (root / "plans/main.plan").write_text(text)
    (root / "before/main.plan").write_text(text.replace("expect", "wait 1s\n  expect"))


@pytest.mark.parametrize(
    ("declarations", "body", "code"),
    [
        (
            "let a0 = count(stores)\n" + chain(lambda i: f"let a{i} = a{i - 1} + 1"),
            "expect a399 > 0",
            "PLC0152",
        ),
        (
            "steps s0() { expect n1.running }\n"
            + chain(lambda i: f"steps s{i}() {{ s{i - 1}() }}"),
            "s399()",
            "PLC0152",
        ),
        ("", "expect n1.restarts" + " < 1" * 400, "PLC0153"),
        ("", "expect [1" + " for x in [1]" * 400 + "] == [1]", "PLC0153"),
    ],
    ids=["let", "steps", "comparisons", "loops"],
)
def test_a_chain_that_would_be_expanded_is_refused(
    root: Path, capsys: pytest.CaptureFixture[str], declarations: str, body: str, code: str
) -> None:
    write(root, declarations, body)
    assert main(["compile"]) == 1
    assert f"error[{code}]" in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("first", "link"),
    [("stores", "running({})"), ('call kv.read("a")', "call kv.read({})")],
    ids=["nodes", "replies"],
)
def test_a_chain_of_local_names_has_no_limit(root: Path, first: str, link: str) -> None:
    lets = chain(lambda i: f"let a{i} = {link.format(f'a{i - 1}')}", 350)
    write(root, "", f"let a0 = {first}\n{lets}expect count(a349) > 0")
    assert main(["diff", "before/main.plan", "plans/main.plan"]) == 0


@pytest.mark.parametrize(("length", "status"), [(100, 0), (101, 1), (500, 1)])
def test_a_chain_of_libraries_has_a_limit(
    root: Path, capsys: pytest.CaptureFixture[str], length: int, status: int
) -> None:
    write(root, 'use "../lib/l1.plan"\n', "expect n1.running")
    (root / "lib").mkdir()
    for number in range(1, length + 1):
        use = f'use "l{number + 1}.plan"\n' * (number < length)
        (root / f"lib/l{number}.plan").write_text(f'library "Part"\n{use}')
    assert main(["check", "plans/main.plan"]) == status
    assert ("error[PLC0360]" in "".join(capsys.readouterr())) == bool(status)
