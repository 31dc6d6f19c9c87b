"""The manual's tables list every property, measure, function, command and setting."""

import re
from pathlib import Path

from planc.analysis.expressions.member_access_resolver import MOCK_FIELDS, NODE_FIELDS
from planc.cli.main import VERBS
from planc.cli.run_options import run_parser
from planc.config.schema import File, Gates, Lint, Profile
from planc.vocabulary import HISTORY_PROPERTIES, MEASURES
from planc.vocabulary.expectations import MODELS, WINDOWS
from planc_runtime.checkers import HISTORY_CHECKS
from planc_vocabulary.verdict_tags import VERDICT_TAGS

PAGES = Path(__file__).parents[3] / "docs/reference"


def first_cells(page: str, heading: str = "") -> list[str]:
    """Return what is quoted in the first column of the tables of a page, or below a heading."""
    text = (PAGES / page).read_text("utf-8")
    if heading:
        text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    rows = [line.split(" | ")[0] for line in text.splitlines() if line.startswith("| `")]
    return [word for row in rows for word in re.findall(r"`([^`]+)`", row)]


def test_every_property_is_documented_once() -> None:
    documented = first_cells("properties.md")
    models = first_cells("properties.md", "Models")

    assert sorted(documented) == sorted([*HISTORY_CHECKS, *models])
    assert set(HISTORY_PROPERTIES) <= set(documented)
    assert sorted(models) == sorted(MODELS)


def test_every_measure_is_documented() -> None:
    documented = " ".join(first_cells("measures.md"))

    missing = [name for name in MEASURES if name not in documented]
    assert missing == []


def test_every_window_is_documented() -> None:
    documented = [re.sub(" [A-Z].*", "", e) for e in first_cells("expectations.md", "Windows")]

    # `before B` and `after A` are `between` with one open end.
    assert sorted(documented) == sorted([*WINDOWS, "after", "before"])


def test_every_field_of_nodes_and_mocks_is_named() -> None:
    text = (PAGES / "expressions.md").read_text("utf-8")
    rows = {line.split(" | ")[0]: line for line in text.splitlines() if line.startswith("| a ")}
    fields = {of: set(re.findall(r"`(\w+)`", row)) for of, row in rows.items()}

    assert set(NODE_FIELDS) <= fields["| a node, `n1.role`"]
    assert set(MOCK_FIELDS) <= fields["| a mock, `billing.url`"]


def test_the_manual_lists_each_tag_that_changes_a_verdict() -> None:
    documented = first_cells("README.md", "Tags that change a verdict")

    assert sorted(documented) == sorted([*VERDICT_TAGS, "failed-3-of-10"])


def test_every_command_is_named() -> None:
    table = (PAGES / "../command-line.md").read_text("utf-8").split("\n## ")[0]

    assert set(re.findall(r"`(\w+)`", table)) >= set(VERBS)


def test_the_run_options_that_the_manual_explains_exist() -> None:
    text = (PAGES / "../command-line.md").read_text("utf-8")
    section = text.split("\n## planc run\n")[1].split("\n## ")[0]
    options = set(re.findall(r"--[a-z][a-z-]*", section))

    assert options
    assert options <= set(run_parser().known_options())


def test_every_planc_yaml_setting_is_documented() -> None:
    settings = first_cells("../gates.md", "Settings")
    names = {_alias(File, field) for field in File.model_fields}

    assert {setting.partition(".")[0] for setting in settings} == names
    assert {f"lint.{_alias(Lint, field)}" for field in Lint.model_fields} <= set(settings)
    profile = first_cells("../gates.md", "Profiles")
    assert {_alias(Profile, field) for field in Profile.model_fields} <= set(profile)
    gates = first_cells("../gates.md", "Gates")
    assert {_alias(Gates, field) for field in Gates.model_fields} == set(gates)


def _alias(section: type[File | Lint | Profile | Gates], field: str) -> str:
    return section.model_fields[field].alias or field
