"""The table of measures, which must stay the only place that a new measure is declared in."""

from functools import cache
from pathlib import Path

import pytest

from planc.source.load import from_text
from planc.syntax.parser import parse
from planc_grammar.editors.generated_files import files
from planc_runtime import api
from planc_runtime.checkers.measures.registry import implementations
from planc_runtime.plan.statements.expectations import Measure
from planc_vocabulary.measures import MEASURES, MEASURES_BY_LABEL, METRIC

ROOT = Path(__file__).parents[3]
FOLDERS = (
    "compiler",
    "runtime",
    "grammar/planc_grammar",
    "grammar/planc_vocabulary",
    "grammar/tree-sitter/src",
)
SOURCE_SUFFIXES = {".py", ".lark", ".toml", ".js", ".j2", ".c", ".h"}
MAX_FILES = 4


@cache
def hand_written() -> dict[Path, str]:
    generated = {*files(), ROOT / "grammar/tree-sitter/src/parser.c"}
    return {
        path.relative_to(ROOT): path.read_text("utf-8").lower().replace("_", " ")
        for folder in FOLDERS
        for path in (ROOT / folder).rglob("*")
        if path.suffix in SOURCE_SUFFIXES and path not in generated
    }


# Words such as "latency" also occur in prose, so the test uses names that mean only the measure.
@pytest.mark.parametrize("name", ["staleness", "goodput", "throughput in bytes"])
def test_few_source_files_name_a_measure(name: str) -> None:
    naming = [str(path) for path, text in hand_written().items() if name in text]

    assert "grammar/planc_vocabulary/measures.py" in naming
    assert len(naming) <= MAX_FILES, naming


def test_every_row_has_exactly_one_implementation() -> None:
    assert implementations().keys() == MEASURES_BY_LABEL.keys() - {METRIC}


def test_rows_refer_only_to_rows_and_functions_that_exist() -> None:
    for row in MEASURES.values():
        assert {row.variant_of, row.at_most} <= {"", *MEASURES}
        assert (row.function or "measure") in api.__all__


def test_a_row_needs_no_function_of_its_own() -> None:
    generic, own = api.measure("latency", "p99", of="read"), api.latency("p99", "read")

    assert isinstance(generic, Measure)
    assert generic.describe() == own.describe() == "p99 latency of read"


@pytest.mark.parametrize("measure", ["error rate", "max latency", "mean latency", "goodput"])
def test_a_measure_can_cover_one_operation(measure: str) -> None:
    text = f'plan "x"\nscenario "a" {{\n  expect {measure} of write after heal < 1\n}}\n'

    assert parse(from_text(text))[1] == []
