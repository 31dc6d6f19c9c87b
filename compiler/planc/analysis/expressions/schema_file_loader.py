"""Compile-time loader for `schema_file("openapi.yaml#/components/schemas/Order")`.

The schema is embedded in the generated module, so a change to the file is a change to the plan.
"""

import json
import re
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any, cast, get_args
from urllib.parse import quote, unquote

lazy import yaml

from planc import model as m
from planc.analysis.expressions.data_files import NotJson, find_data_file, literal_of
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.loading.file_path_resolver import PathError, resolve
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_formats.json_schema import BadSchema, Document
from planc_formats.json_schema.openapi_directions import Direction, for_direction
from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text

_SCALARS = {
    "null": "~|null|Null|NULL|",
    "bool": "true|True|TRUE|false|False|FALSE",
    "int": "[-+]?(0|[1-9][0-9]*)",
    "float": r"[-+]?(\.[0-9]+|(0|[1-9][0-9]*)(\.[0-9]*)?)([eE][-+]?[0-9]+)?",
    "merge": "<<",
}
"""The scalars that are not strings in YAML 1.2. PyYAML implements YAML 1.1."""
_PROJECT_BASE_URI = "file:///project/"
"""The base against which references to other files are resolved."""
_MAX_CACHED_DOCUMENTS = 32
_documents: dict[tuple[str, bytes], Any] = {}
"""Parsed files by suffix and content. A plan can name hundreds of schemas of one large file."""
_DIRECTIONS = get_args(Direction)


def schema_file(resolver: ResolverBase, node: n.Call) -> m.Expression:
    span = node.arguments[0].span
    text = resolver.plain(node.arguments[0], "the path")
    name, _, pointer = text.partition("#")
    if resolver.modules is None or (path := find_data_file(resolver, name, span)) is None:
        return resolver.placeholder(node.span)
    project = resolver.modules.project
    try:
        document = load_document(project.root, path, project.files[span.path].tried)
        contents = document.contents
        if not pointer and isinstance(contents, dict) and {"openapi", "swagger"} & set(contents):
            raise BadSchema("the file describes a whole API", _schema_hint(name, contents))
        schema, ignored = document.part(pointer)
        if direction := _direction(resolver, node):
            schema = for_direction(schema, direction)
        literal = _literal(schema, node.span)
    except BadSchema as schema_error:
        resolver.problems.report(
            "bad-schema", span, f"`{name}`: {schema_error}", help=schema_error.help
        )
        return resolver.placeholder(node.span)
    if ignored:
        message = f"`{name}`: planc does not know {', '.join(ignored)}, and accepts any value there"
        help = "JSON Schema treats it as an annotation; to check values, add a `pattern` or bounds"
        resolver.problems.report(
            "ignored-in-schema", span, message, help=help, severity=Severity.WARNING
        )
    return literal


def load_document(root: Path, path: str, tried: set[str]) -> Document:
    """Read a file of the project. `tried` collects the files that its references look up."""
    retrieve = partial(_load_referenced, root, tried)
    return Document(_document(root / path), _PROJECT_BASE_URI + quote(path), retrieve)


def _direction(resolver: ResolverBase, node: n.Call) -> Direction | None:
    text = [resolver.plain(each, "the direction") for each in node.arguments[1:]]
    if len(text) > 1 or not set(text) <= set(_DIRECTIONS):
        raise BadSchema(
            "the only argument allowed after the path is a direction", 'write "request"'
        )
    return cast(Direction, text[0]) if text else None


def _load_referenced(root: Path, tried: set[str], uri: str) -> Any:
    """Return the file of the project that a `$ref` names."""
    if not uri.startswith(_PROJECT_BASE_URI):
        raise BadSchema(
            f"the schema refers to {uri}, but planc does not fetch remote files",
            "copy that file into the project, and refer to it by a relative path",
        )
    name = unquote(uri.removeprefix(_PROJECT_BASE_URI))
    found = resolve(root, "", name)
    tried.update(found.tried)
    if isinstance(found, PathError):
        raise BadSchema(f"the schema refers to `{name}`, which is not a file in this project")
    return _document(root / found.path)


def _schema_hint(name: str, document: Mapping[str, Any]) -> str:
    section = "definitions" if "swagger" in document else "components/schemas"
    return f'name one of its schemas: "{name}#/{section}/NAME"'


def _document(path: Path) -> Any:
    try:
        key = path.suffix, path.read_bytes()
        if key not in _documents:
            if len(_documents) >= _MAX_CACHED_DOCUMENTS:
                _documents.clear()
            parse = parse_yaml if path.suffix in (".yaml", ".yml") else json.loads
            _documents[key] = parse(decode_text(key[1]))
        return _documents[key]
    except NotText as error:
        raise BadSchema(f"line {error.line} of `{path.name}` {error}", SAVE_AS_UTF8) from None
    except (OSError, ValueError, yaml.YAMLError, RecursionError) as error:
        text = " ".join(str(error).split())
        raise BadSchema(
            f"the file cannot be read: {text}",
            "it must be JSON, or YAML with the suffix .yaml or .yml",
        ) from None


def parse_yaml(text: str) -> Any:
    class Loader(yaml.SafeLoader):
        """Reads YAML as OpenAPI requires: `NO` and `2024-01-01` are strings, 1e3 is a number."""

        yaml_implicit_resolvers: dict[Any, Any] = {}  # noqa: RUF012

        def construct_mapping(self, node: Any, deep: bool = False) -> dict[Any, Any]:
            # A pointer names the response `200:` by a string.
            found = super().construct_mapping(node, deep)
            return {k if isinstance(k, str) else json.dumps(k): v for k, v in found.items()}

    for kind, pattern in _SCALARS.items():
        Loader.add_implicit_resolver(
            f"tag:yaml.org,2002:{kind}", re.compile(f"(?:{pattern})$"), None
        )
    return yaml.load(text, Loader)


def _literal(schema: Any, span: Span) -> m.Expression:
    try:
        return literal_of(schema, span)
    except NotJson as error:
        raise BadSchema(str(error)) from None
