"""Tests that each invalid example plan produces exactly its expected diagnostic."""

from importlib import resources
from pathlib import Path

import pytest

from planc.diagnostics import all_codes
from planc.pipeline import check
from planc_grammar.error_examples import ErrorExample, load_error_examples

RANGES = ("names", "types", "declarations", "scenarios", "backends", "compose")
MISTAKES = [mistake for name in RANGES for mistake in load_error_examples(name)]
STORE = resources.files("planc_grammar.error_examples").joinpath("store.plan").read_text("utf-8")
SHOWN_ELSEWHERE = {
    "PLC0233": "tests/compiler/analysis/test_file_paths.py",  # a symbolic link
    "PLC0234": "tests/compiler/golden/cases/use-cycle",
    "PLC0601": "tests/compiler/pipeline/test_backends.py",
    "PLC0603": "tests/compiler/pipeline/test_backends.py",
    "PLC0605": "tests/commands/cli/test_backend_availability.py",
    "PLC0660": "tests/acceptance/ground_truth/test_check_predicts_run.py",
    "PLC0669": "tests/compiler/pipeline/test_backend_differences.py",
    "PLC0661": "tests/acceptance/ground_truth/test_check_predicts_run.py",
}


@pytest.mark.parametrize(
    "mistake", MISTAKES, ids=[f"{each.code}-{i}" for i, each in enumerate(MISTAKES)]
)
def test_an_invalid_plan_gives_its_diagnostic(mistake: ErrorExample, tmp_path: Path) -> None:
    files = {"store.plan": STORE, **mistake.other, "example.plan": mistake.plan}
    for name, text in files.items():
        (tmp_path / name).write_text(text)

    found = [
        each
        for each in check([tmp_path / "example.plan"], root=tmp_path, cache=False).diagnostics
        if each.span.path in ("example.plan", "compose.yaml")
    ]

    reported = [(each.code, each.span.line, each.message, each.help) for each in found]
    matching = [each for each in found if each.code == mistake.code]
    assert matching, reported
    first = matching[0]
    assert first.span.line == mistake.line, reported
    assert mistake.contains in f"{first.message}\n{first.label}\n{first.help}", reported
    if mistake.only:
        assert len(found) == 1, reported


@pytest.mark.parametrize("number", range(len(load_error_examples("syntax"))))
def test_a_plan_with_syntax_errors_is_still_analysed(number: int, tmp_path: Path) -> None:
    mistake = load_error_examples("syntax")[number]
    (tmp_path / "store.plan").write_text(STORE)
    (tmp_path / "example.plan").write_text(mistake.plan, "utf-8")

    found = check([tmp_path / "example.plan"], root=tmp_path, cache=False).diagnostics

    assert (mistake.code, mistake.line) in [(each.code, each.span.line) for each in found]


def test_operations_over_an_unknown_protocol_are_not_checked(tmp_path: Path) -> None:
    lines = (
        'library "x"',
        "client a over http2 on port client {",
        '  read(k) GET "/{k}" returns strange fails when other == 1',
        "}",
        'client b over soap "m:C" {',
        "}",
    )
    (tmp_path / "x.plan").write_text("\n".join(lines) + "\n")

    found = check([tmp_path / "x.plan"], root=tmp_path, cache=False).diagnostics

    assert [(each.code, each.span.line) for each in found] == [("PLC0130", 2), ("PLC0130", 5)]


def test_every_code_has_an_example() -> None:
    codes = {code.code for code in all_codes().values() if code.range in RANGES}
    shown = {mistake.code for mistake in MISTAKES}

    assert codes - shown == set(SHOWN_ELSEWHERE)
