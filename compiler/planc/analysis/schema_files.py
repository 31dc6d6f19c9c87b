"""`schema_file("openapi.yaml#/components/schemas/Order")`: read when the plan is compiled.

The schema stands in the module as if the plan said it: a change of the file is one of the plan.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc import model as m
from planc.analysis.paths import Refused, resolve
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.schemas import BadSchema, part_of

if TYPE_CHECKING:
    from planc.analysis.expressions import Expressions

_SCALARS = {
    "null": "~|null|Null|NULL|",
    "bool": "true|True|TRUE|false|False|FALSE",
    "int": "[-+]?(0|[1-9][0-9]*)",
    "float": r"[-+]?(\.[0-9]+|(0|[1-9][0-9]*)(\.[0-9]*)?)([eE][-+]?[0-9]+)?",
    "merge": "<<",
}
"""What is no text in YAML 1.2; PyYAML reads 1.1."""


def schema_file(of: Expressions, node: n.Call) -> m.Expression:
    span = node.arguments[0].span
    text = of.plain(node.arguments[0], "the path")
    if of.modules is None or span.path not in of.modules.project.files:
        return of.anything(node.span)  # A piece of an open buffer, which lies nowhere.
    name, _, pointer = text.partition("#")
    project = of.modules.project
    found = resolve(project.root, span.path, name)
    project.files[span.path].tried.update(found.tried)
    if isinstance(found, Refused):
        help = "a path begins at this file, or at the project's root, and stays below it"
        of.problems.report("missing-file", span, f"`{name}` is no file of this project", help=help)
        return of.anything(node.span)
    try:
        document = _document(project.root / found.path)
        if not pointer and isinstance(document, dict) and {"openapi", "swagger"} & set(document):
            raise BadSchema("it describes a whole API", _way_into(name, document))
        return _literal(part_of(document, pointer), node.span)
    except BadSchema as bad:
        of.problems.report("bad-schema", span, f"`{name}`: {bad}", help=bad.help)
        return of.anything(node.span)


def _way_into(name: str, document: Mapping[str, Any]) -> str:
    place = "definitions" if "swagger" in document else "components/schemas"
    return f'name one of its schemas: "{name}#/{place}/NAME"'


def _document(path: Path) -> Any:
    import yaml

    class Loader(yaml.SafeLoader):
        """Reads as OpenAPI asks for: `NO` and `2024-01-01` are texts, 1e3 is a number."""

        yaml_implicit_resolvers: dict[Any, Any] = {}  # noqa: RUF012

    for kind, pattern in _SCALARS.items():
        Loader.add_implicit_resolver(
            f"tag:yaml.org,2002:{kind}", re.compile(f"(?:{pattern})$"), None
        )
    try:
        data = path.read_bytes()
        return yaml.load(data, Loader) if path.suffix in (".yaml", ".yml") else json.loads(data)
    except (OSError, ValueError, yaml.YAMLError, RecursionError) as trouble:
        said = " ".join(str(trouble).split())
        raise BadSchema(f"it cannot be read: {said}", "it is JSON, or YAML if named so") from None


def _literal(value: Any, span: Span) -> m.Expression:
    match value:
        case Mapping():
            fields = tuple((str(name), _literal(each, span)) for name, each in value.items())
            return m.RecordOf(span=span, type="record", fields=fields)
        case list():
            items = tuple(_literal(each, span) for each in value)
            return m.ListOf(span=span, type="list", items=items)
        case None:
            return m.Constant(span=span, type="none", value=None)
        case bool():
            return m.Constant(span=span, type="bool", value=value)
        case str():
            return m.Constant(span=span, type="text", value=value)
        case int() | float() if abs(value) < math.inf:
            return m.Constant(span=span, type="number", value=value)
    raise BadSchema(f"{value!r} is no value of JSON")
