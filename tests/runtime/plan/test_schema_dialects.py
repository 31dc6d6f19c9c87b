"""Schemas of each dialect, compared with the `jsonschema` package, which planc does not use."""

import json
import random
from pathlib import Path

import jsonschema
import pytest
import yaml
from hypothesis import HealthCheck, given, seed, settings

from planc_formats.json_schema import BadSchema, Document
from planc_formats.json_schema.normal_form import DRAFT
from planc_formats.json_schema.normalizer import part_of
from planc_formats.json_schema.openapi_directions import for_direction
from planc_runtime.engine.inputs.schema_strategies import like, unlike
from planc_runtime.plan.schemas.schema import mismatches

PUBLIC = Path(__file__).parents[4] / "shared/cases/specs/public"
DRAFTS = {
    "4": "http://json-schema.org/draft-04/schema#",
    "7": "http://json-schema.org/draft-07/schema#",
    "2019": "https://json-schema.org/draft/2019-09/schema",
    "2020": DRAFT,
}
SCALARS = [None, True, False, 0, 1, 2, 2.5, -3, "", "a", "ab", "b1"]
NAMES = ["a", "b", "ab"]


def random_value(rng, depth=2):
    kind = rng.randrange(4) if depth else 0
    if kind == 2:
        return [random_value(rng, depth - 1) for _ in range(rng.randrange(4))]
    if kind == 3:
        return {name: random_value(rng, depth - 1) for name in rng.sample(NAMES, rng.randrange(4))}
    return rng.choice(SCALARS)


def random_schema(rng, draft, depth, references):
    def inner():
        return random_schema(rng, draft, depth - 1, references)

    keywords = {
        "type": lambda: rng.sample(["object", "array", "string", "integer", "number", "null"], 3),
        "minimum": lambda: 1,
        "maxLength": lambda: 1,
        "pattern": lambda: "^a",
        "required": lambda: [rng.choice(NAMES)],
        "uniqueItems": lambda: True,
        "maxItems": lambda: 2,
        "somethingElse": lambda: 1,
    }
    if references:
        keywords["$ref"] = lambda: rng.choice(references)
    if depth:
        keywords |= dict.fromkeys(("not", "items", "additionalProperties"), inner)
        keywords |= dict.fromkeys(("allOf", "anyOf", "oneOf"), lambda: [inner(), inner()])
        keywords["properties"] = lambda: {rng.choice(NAMES): inner()}
        keywords["patternProperties"] = lambda: {"b$": inner()}
    if depth and draft != "4":
        keywords |= dict.fromkeys(("if", "then", "else", "contains", "propertyNames"), inner)
    if depth and draft == "2020":
        keywords |= dict.fromkeys(("unevaluatedProperties", "unevaluatedItems"), inner)
        keywords["prefixItems"] = lambda: [inner()]
    return {word: keywords[word]() for word in rng.sample(sorted(keywords), rng.randint(1, 3))}


@pytest.mark.parametrize("draft", DRAFTS)
def test_generated_schemas_accept_what_the_reference_library_accepts(draft):
    rng, verdicts = random.Random(draft), []
    place = "definitions" if draft in ("4", "7") else "$defs"
    id_word = "id" if draft == "4" else "$id"
    for _ in range(150):
        # The same pointer means another schema inside the resource that has an id.
        bundled = {
            id_word: "urn:example:inner",
            place: {"leaf": random_schema(rng, draft, 1, [])},
            "allOf": [{"$ref": f"#/{place}/leaf"}],
        }
        schema = {
            "$schema": DRAFTS[draft],
            place: {"leaf": random_schema(rng, draft, 1, []), "bundled": bundled},
            "allOf": [random_schema(rng, draft, 2, [f"#/{place}/leaf", "urn:example:inner"])],
        }
        oracle, ours = jsonschema.validators.validator_for(schema)(schema), part_of(schema, "")
        for value in (random_value(rng) for _ in range(12)):
            verdicts.append(oracle.is_valid(value))
            assert (not list(mismatches(value, ours))) == verdicts[-1], json.dumps([schema, value])
    assert 0.25 < sum(verdicts) / len(verdicts) < 0.9


def test_a_dynamic_reference_takes_the_outermost_anchor():
    tree = {
        "$id": "urn:example:tree",
        "$dynamicAnchor": "node",
        "properties": {"children": {"items": {"$dynamicRef": "#node"}}},
    }
    strict = {
        "$schema": DRAFT,
        "$id": "urn:example:strict",
        "$dynamicAnchor": "node",
        "$ref": "urn:example:tree",
        "unevaluatedProperties": False,
        "$defs": {"tree": tree},
    }
    assert list(mismatches({"children": [{"children": []}]}, strict)) == []
    assert list(mismatches({"children": [{"misspelt": []}]}, strict))


def component(version, name, **schemas):
    document = {"openapi": version, "components": {"schemas": schemas}}
    return part_of(document, f"/components/schemas/{name}")


def ref(name):
    return {"$ref": f"#/components/schemas/{name}"}


@pytest.mark.parametrize(("version", "applies"), [("3.0.3", False), ("3.1.0", True)])
def test_keywords_next_to_a_reference_apply_from_openapi_3_1(version, applies):
    short = component(
        version, "Short", Name={"type": "string"}, Short={**ref("Name"), "maxLength": 2}
    )
    assert bool(list(mismatches("long", short))) == applies


def test_a_definition_with_an_id_can_still_point_from_the_top():
    schemas = {"A": {"$id": "urn:a", "items": ref("B")}, "B": {"type": "null"}}
    assert list(mismatches([1], component("3.1.0", "A", **schemas)))
    with pytest.raises(BadSchema, match="nothing at"):
        component("3.1.0", "A", A=schemas["A"])


PROPERTIES = {
    "id": ref("Id"),
    "name": {"type": "string"},
    "pin": {"type": "string", "writeOnly": True},
}
REQUIRED = {"type": "object", "required": ["id", "name", "pin"]}


@pytest.fixture(
    params=[
        {**REQUIRED, "properties": PROPERTIES},
        {"allOf": [ref("Fields"), REQUIRED]},
        {"allOf": [ref("Required"), {"properties": PROPERTIES}]},
    ],
    ids=["plain", "inherited-properties", "inherited-required"],
)
def user(request):
    others = {"Id": {"type": "integer", "readOnly": True}, "Fields": {"properties": PROPERTIES}}
    return component("3.0.3", "User", User=request.param, Required=REQUIRED, **others)


def test_a_response_needs_what_is_read_only_and_a_request_what_is_write_only(user):
    response, request = {"id": 1, "name": "a"}, {"name": "a", "pin": "1"}
    assert list(mismatches(response, user)) == []
    assert list(mismatches(request, user)) == ["it has no 'id'"]
    assert list(mismatches(request, for_direction(user, "request"))) == []
    assert list(mismatches(response, for_direction(user, "request"))) == ["it has no 'pin'"]


def test_generated_values_are_requests(user):
    def valid(value):
        return isinstance(value, dict) and all(type(value.get(n)) is str for n in ("name", "pin"))

    @seed(1)
    @settings(max_examples=60, database=None, suppress_health_check=list(HealthCheck))
    @given(like(user), unlike(user))
    def check(right, wrong):
        assert valid(right)
        assert "id" not in right
        assert not valid(wrong)

    check()


@pytest.mark.parametrize(("name", "count"), [("alertmanager", 23), ("petstore", 6), ("hydra", 68)])
def test_every_schema_of_a_public_api_loads(name, count):
    if not PUBLIC.is_dir():
        pytest.skip("the public API descriptions are not here")
    contents = yaml.load((PUBLIC / f"{name}.yaml").read_bytes(), yaml.CSafeLoader)
    place = "/definitions" if "swagger" in contents else "/components/schemas"
    names = contents.get("definitions") or contents["components"]["schemas"]
    document = Document(contents)
    refusing = [n for n in names if list(mismatches(1.5, document.part(f"{place}/{n}")[0]))]
    assert len(names) == count
    assert len(refusing) > 0.8 * count
