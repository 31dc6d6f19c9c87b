"""Converter from any supported JSON Schema or OpenAPI dialect to one normalized schema form."""

import re
from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from planc_formats.json_schema.keyword_validation import (
    ANNOTATIONS,
    KEYWORDS,
    REFERENCES,
    check_keyword,
    is_record,
    modernize,
    settle_format,
)
from planc_formats.json_schema.normal_form import (
    ANYTHING,
    DEFINED,
    DRAFT,
    IN_PLACE,
    NOTHING,
    ONLY_IN,
    BadSchema,
    Shape,
    as_type_list,
    map_subschemas,
)
lazy from planc_formats.json_schema.ref_resolver import Target, document_root

_DRAFT_4 = "http://json-schema.org/draft-04/schema#"
"""The draft on which Swagger 2.0 and OpenAPI 3.0 are based."""


def normalize_schema(schema: Any) -> Shape:
    """Return the normal form of a schema that is written in a plan. Raises BadSchema.

    A schema with `$schema` is a separate document, even if it is nested, and has no short forms.
    """
    return _Bundle().whole(Document(schema).root, _Dialect(short=True))


def part_of(document: Any, pointer: str) -> Shape:
    """Return the schema at a JSON pointer of a document, with everything that it refers to."""
    return Document(document).part(pointer)[0]


@dataclass(frozen=True)
class Document:
    """A JSON Schema or OpenAPI document, which is indexed once for all of its parts."""

    contents: Any
    uri: str = "urn:planc:schema"
    retrieve: Callable[[str], Any] | None = None
    """Returns another document by its URI, or raises BadSchema."""

    @cached_property
    def root(self) -> Target:
        draft = _Dialect().of(self.contents).draft
        return document_root(self.contents, self.uri, draft, self.retrieve)

    def part(self, pointer: str) -> tuple[Shape, list[str]]:
        """Return the schema at a pointer, and the unknown keywords and formats that it ignores."""
        return self.normalized(self.root.follow("$ref", f"#{pointer}") if pointer else self.root)

    def normalized(self, target: Target) -> tuple[Shape, list[str]]:
        """Like `part`, for a schema that was reached from `root`."""
        bundle = _Bundle()
        found = bundle.whole(target, _Dialect().of(self.contents))
        return {"$schema": DRAFT, **found}, list(bundle.ignored)


@dataclass(frozen=True, slots=True)
class _Dialect:
    draft: str = DRAFT
    openapi: bool = False
    short: bool = False
    """Whether the schema is written in a plan, which allows the short forms."""

    def of(self, root: Any) -> _Dialect:
        """Return the dialect that a document declares, or else that of its referrer."""
        if not isinstance(root, Mapping):
            return self
        if version := root.get("openapi", root.get("swagger")):
            old = str(version).startswith(("2", "3.0")) or version == 3
            return _Dialect(_DRAFT_4 if old else DRAFT, openapi=True)
        if isinstance(root.get("$schema"), str) and not (self.short and is_record(root)):
            return _Dialect(root["$schema"], self.openapi)
        return self

    @property
    def ignores_siblings(self) -> bool:
        """Whether keywords next to a `$ref` are ignored, as they are up to draft 7."""
        return "draft-0" in self.draft


@dataclass(slots=True)
class _Bundle:
    """Builder of one normalized schema and of the definitions that it refers to."""

    defined: dict[str, Shape] = field(default_factory=dict)
    names: dict[Hashable, str] = field(default_factory=dict)
    ignored: dict[str, None] = field(default_factory=dict)

    def whole(self, target: Target, dialect: _Dialect) -> Shape:
        try:
            found = self._read(target, dialect, in_record=True)
            acyclic: set[str] = set()
            for name in self.defined:
                self._reject_cycle({"$ref": DEFINED + name}, (), acyclic)
        except RecursionError:
            raise BadSchema("the schema is nested too deeply") from None
        return {**found, "$defs": dict(sorted(self.defined.items()))} if self.defined else found

    def _read(self, target: Target, dialect: _Dialect, *, in_record: bool = False) -> Shape:
        schema = target.schema
        if isinstance(schema, bool):
            return ANYTHING if schema else NOTHING
        if isinstance(schema, str) and dialect.short:
            schema = {"type": schema}
        if not isinstance(schema, Mapping):
            raise BadSchema(f"{schema!r} is not a schema")
        if dialect.short and (schema or in_record) and is_record(schema):
            inner = {
                name: self._read(replace(target, schema=each), dialect, in_record=True)
                for name, each in schema.items()
            }
            return {"type": "object", "properties": inner, "required": list(schema)}
        if "$schema" in schema:
            target = Document(schema).root if dialect.short else target
            dialect = dialect.of(schema)
        if dialect.ignores_siblings and "$ref" in schema:
            schema = {"$ref": schema["$ref"]}
        keywords = self._keywords(schema, dialect)
        nullable = keywords.pop("nullable", False)
        found = map_subschemas(
            {
                keyword: check_keyword(keyword, value)
                for keyword, value in modernize(keywords).items()
            },
            lambda _, each: self._read(target.entered(each, dialect.draft), dialect),
        )
        self._resolve(found, target, dialect)
        if unknown := settle_format(found):
            self.ignored[f"the format `{unknown}`"] = None
        if nullable is True and "type" in found:
            return {**found, "type": list(dict.fromkeys([*as_type_list(found["type"]), "null"]))}
        if nullable is True and found:
            direction = {ONLY_IN: found.pop(ONLY_IN)} if ONLY_IN in found else {}
            return {"anyOf": [found, {"type": "null"}], **direction}
        return found

    def _keywords(self, schema: Shape, dialect: _Dialect) -> dict[str, Any]:
        """Return the keywords that constrain values."""
        unknown = sorted(
            str(w) for w in schema if w not in KEYWORDS and not str(w).startswith("x-")
        )
        if unknown and dialect.short and not dialect.openapi:
            raise BadSchema(
                f"the schema uses unknown keywords: {', '.join(unknown)}",
                "prefix a keyword with `x-` if it does not constrain values",
            )
        self.ignored.update(
            {f"the keyword `{keyword}`": None for keyword in unknown if keyword != "id"}
        )
        keywords = {
            w: value for w, value in schema.items() if w in KEYWORDS and w not in ANNOTATIONS
        }
        if dialect.openapi:
            for keyword, direction in (("readOnly", "response"), ("writeOnly", "request")):
                if schema.get(keyword) is True:
                    keywords[ONLY_IN] = direction
            if schema.get("x-nullable") is True:
                keywords["nullable"] = True
        return keywords

    def _resolve(self, shape: dict[str, Any], target: Target, dialect: _Dialect) -> None:
        """Replace each kind of reference with a `$ref` to a definition."""
        for keyword in REFERENCES:
            if keyword not in shape:
                continue
            name = self._define(target.follow(keyword, shape[keyword]), shape[keyword], dialect)
            if keyword != "$ref":
                del shape[keyword]
                shape["allOf"] = [*shape.get("allOf", ()), {"$ref": DEFINED + name}]
            else:
                shape[keyword] = DEFINED + name

    def _define(self, target: Target, reference: str, dialect: _Dialect) -> str:
        key = target.identity()
        if key not in self.names:
            name = re.sub(r"[^A-Za-z0-9_.-]", "_", reference.rpartition("/")[2])
            while not name or name in self.defined:
                name += "_"
            self.names[key], self.defined[name] = name, ANYTHING
            if reference.startswith("#/components/"):
                dialect = replace(dialect, openapi=True)
            if not reference.startswith("#"):
                dialect = dialect.of(target.root())
            self.defined[name] = self._read(target, dialect)
        return self.names[key]

    def _reject_cycle(self, shape: Shape, ancestors: tuple[str, ...], acyclic: set[str]) -> Shape:
        """Raise BadSchema if validating a value would recurse forever."""
        name = shape.get("$ref", "").removeprefix(DEFINED)
        if name in ancestors:
            raise BadSchema(f"the schema {name} is defined in terms of itself")
        if name and name not in acyclic:
            self._reject_cycle(self.defined[name], (*ancestors, name), acyclic)
            acyclic.add(name)
        return map_subschemas(
            shape,
            lambda keyword, subschema: (
                self._reject_cycle(subschema, ancestors, acyclic)
                if keyword in IN_PLACE
                else subschema
            ),
        )
