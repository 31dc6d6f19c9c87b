"""Tests for schema files and for workloads that write generated values."""

from collections.abc import Callable
from pathlib import Path

import pytest

from planc import model as m
from planc.analysis.expressions import schema_file_loader
from planc.diagnostics import Diagnostic
from planc.tools.diff.files.referenced_code_discovery import (
    code_references,
    included_files,
    with_schema_refs,
)

API = """\
openapi: 3.0.3
components:
  schemas:
    Land: {type: string, enum: [NO, 2024-01-01], description: of birth}
    Person:
      properties:
        land: {$ref: "#/components/schemas/Land"}
    Unused: {$ref: 'https://example.com/other.json'}
    Escapes: {$ref: '../../outside.json'}
    Vendor: {type: integer, format: epoch-seconds}
"""


def load(values: str, mix: str = "write") -> str:
    return f"""plan "x"
use "store.plan"
workload people on store {{
  client kv
  mix    {mix} 100%
  values {values}
}}
scenario "a" {{
  run people for 1s
  expect error rate < 1%
}}
"""


def test_a_schema_includes_only_the_definitions_that_it_refers_to(
    plan: Callable[[str], m.Plan], tmp_path: Path
) -> None:
    (tmp_path / "api.yaml").write_text(API, encoding="utf-8-sig", newline="\r\n")
    text = load('like schema_file("api.yaml#/components/schemas/Person")')
    [values] = [
        each for each in m.walk(plan(text)) if isinstance(each, m.Values) and each.described
    ]
    texts = [each.value for each in m.walk(values) if isinstance(each, m.Constant)]
    assert texts[1:] == ["#/$defs/Land", "string", "NO", "2024-01-01"]
    assert included_files(text.encode(), "") == {"api.yaml"}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (load('like schema_file("api.yaml")'), "api.yaml#/components/schemas/NAME"),
        (load('like schema_file("api.yaml#/components/schemas/Persn")'), "Land, Person, Unused"),
        (
            load('like schema_file("api.yaml#/components/schemas/Unused")'),
            "does not fetch remote files",
        ),
        (load('like schema_file("api.yaml#/components/schemas/Escapes")'), "outside.json"),
        (load('like schema_file("api.yaml#/components/schemas/Vendor")'), "epoch-seconds"),
        (load('like schema_file("api.yaml#/components/schemas/Land", "up")'), "direction"),
        (load('like schema_file("store.plan")'), "cannot be read"),
        (load('like schema_file("api.json")'), "not a file in this project"),
        (load('like "string"', mix="read"), "takes a generated value"),
    ],
    ids=range(9),
)
def test_invalid_schemas_are_reported(
    found: Callable[[str], list[Diagnostic]], tmp_path: Path, text: str, said: str
) -> None:
    (tmp_path / "api.yaml").write_text(API)
    [mistake] = found(text)
    assert said in f"{mistake.message} {mistake.help}"


def test_a_strategy_counts_as_user_code_of_its_plan(
    plan: Callable[[str], m.Plan], tmp_path: Path
) -> None:
    (tmp_path / "inputs.py").write_text("def people(): ...\n")
    named = code_references(plan(load('from python "inputs:people"')))
    assert "inputs" in [place.name for place, _ in named]


def test_a_reference_leads_to_another_file_of_the_project(plan, tmp_path: Path) -> None:
    (tmp_path / "api").mkdir()
    files = {
        "api/main.yaml": b"properties: {a: {$ref: 'parts/a.json#/$defs/a'}}",
        "api/parts/a.json": b'{"$defs": {"a": {"$ref": "../b.yml"}}}',
        "api/b.yml": b"const: found",
    }
    for name, data in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(data)
    compiled = plan(load('like schema_file("api/main.yaml")'))
    assert "found" in [each.value for each in m.walk(compiled) if isinstance(each, m.Constant)]
    assert with_schema_refs(["api/main.yaml"], files.get) == files.keys()


def test_a_file_is_parsed_once_for_all_its_schemas(plan, tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "api.yaml").write_text(f"{API}# {tmp_path}")
    parsed, parse = [], schema_file_loader.parse_yaml
    monkeypatch.setattr(
        schema_file_loader, "parse_yaml", lambda data: parsed.append(data) or parse(data)
    )
    lets = (
        f'let {n} = schema_file("api.yaml#/components/schemas/{n}")' for n in ("Land", "Person")
    )
    plan(load("like Land") + "\n".join(lets))
    assert len(parsed) == 1
