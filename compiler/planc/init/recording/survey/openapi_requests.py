"""Converter from the operations of an OpenAPI 3 or Swagger 2 document to example requests."""

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import SplitResult, quote, urlencode, urlsplit

from planc.init.recording.survey.example_values import (
    NoExample,
    child,
    dereferenced,
    example_of,
    is_valid,
)
from planc.init.recording.survey.request_templates import (
    FORM,
    KEY,
    NUMBER,
    ExampleRequest,
    varied_bodies,
)
from planc_formats.json_schema import BadSchema, Document
from planc_formats.json_schema.ref_resolver import Target
from planc_vocabulary.operation_verbs import VERBS, canonical_verb

MAX_OPERATIONS = 40
_METHODS = ("get", "post", "put", "patch", "delete")
_SEPARATORS = {"csv": ",", "ssv": " ", "tsv": "\t", "pipes": "|"}
_SEPARATORS |= {"form": ",", "spaceDelimited": " ", "pipeDelimited": "|"}
_SCHEMA_KEYWORDS = re.compile(
    r"type|format|items|default|enum|pattern|uniqueItems|multipleOf|(exclusive)?(min|max).*", re.I
)
"""The keys of a Swagger 2 parameter that form its schema."""


@dataclass
class Api:
    requests: list[ExampleRequest] = field(default_factory=list)
    omitted: list[str] = field(default_factory=list)
    """One sentence for each operation that has no request."""


def server_urls(contents: Mapping[str, Any]) -> list[SplitResult]:
    """Return the URLs at which the document says that the API is served."""
    urls = [f"//{contents.get('host', '')}{contents.get('basePath', '')}"]
    if isinstance(servers := contents.get("servers"), list):
        urls = [_expanded(each) for each in servers if isinstance(each, Mapping)]
    found = []
    for url in urls:
        try:
            parts = urlsplit(url)
            _ = parts.port
        except ValueError:
            continue
        found.append(parts)
    return found


def _expanded(server: Mapping[str, Any]) -> str:
    url, variables = str(server.get("url", "")), server.get("variables")
    if isinstance(variables, Mapping):
        for name, variable in variables.items():
            if isinstance(variable, Mapping):
                url = url.replace(f"{{{name}}}", str(variable.get("default", "")))
    return url


def read_api(document: Document, prefix: str, limit: int = MAX_OPERATIONS) -> Api:
    """Return a request for each operation. `prefix` is the path of the server's URL."""
    api = Api()
    prefix = "/".join(("", *filter(None, prefix.split("/"))))
    for path, method, item in _operations(document, api):
        if len(api.requests) == limit:
            api.omitted.append(f"the operations after the first {limit}")
            break
        try:
            request = _request(document, item, method, path)
        except BadSchema as error:
            api.omitted.append(f"{method.upper()} {path}: {error}")
        except NoExample as error:
            reason = str(error) or "planc found no valid example value"
            api.omitted.append(f"{method.upper()} {path}: {reason}")
        except AttributeError, LookupError, TypeError, ValueError, RecursionError:
            api.omitted.append(f"{method.upper()} {path}: its description is malformed")
        else:
            while any(each.name == request.name for each in api.requests):
                request.name += "_2"
            api.requests.append(below(prefix, request))
    return api


def below(prefix: str, request: ExampleRequest) -> ExampleRequest:
    route = request.route and prefix + request.route
    return replace(request, path=prefix + request.path, route=route)


def with_varied_bodies(request: ExampleRequest) -> list[ExampleRequest]:
    """Return the ways to send a request, starting with the one in which most texts vary."""
    if request.text and "example" in request.text:
        return [replace(request, text=request.text.replace("example", f"example{NUMBER}")), request]
    return [replace(request, json=[each]) for each in request.bodies] or [request]


def _operations(document: Document, api: Api) -> Iterator[tuple[str, str, Target]]:
    paths = child(document.root, "paths")
    if isinstance(paths.schema, Mapping):
        for path in paths.schema:
            try:
                item = dereferenced(child(paths, path))
            except BadSchema as error:
                api.omitted.append(f"{path}: {error}")
                continue
            if path.startswith("/") and isinstance(item.schema, Mapping):
                yield from ((path, method, item) for method in item.schema if method in _METHODS)


def _request(document: Document, item: Target, method: str, path: str) -> ExampleRequest:
    operation = child(item, method)
    inherited = {**document.contents, **operation.schema}
    responses = operation.schema.get("responses") or {}
    name = operation_name(str(operation.schema.get("operationId") or ""), method, path)
    request = ExampleRequest(
        name,
        method.upper(),
        path,
        own_name="" if name == operation_name("", method, path) else name,
        guesses_key="{" in path,
        streams="101" in responses
        or "event-stream" in repr((responses, inherited.get("produces"))),
        is_secured=any(inherited.get("security") or ()),
    )
    query: list[tuple[str, str]] = []
    form: list[tuple[str, str]] = []
    values: dict[str, str] = {}
    for (place, name), parameter in _parameters(item, operation).items():
        described = parameter.schema
        if place == "body":
            schema = child(parameter, "schema")
            _set_json(document, request, schema, example_of(document, schema))
        elif place == "path" or described.get("required"):
            if described.get("type") == "file":
                raise NoExample("it uploads a file")
            value = example_of(document, _schema_of(parameter), list(_examples(parameter)))
            if place == "path":
                values[name] = quote(_joined(value), safe=",")
            elif place == "header":
                request.headers[name] = _joined(value)
            elif place == "cookie":
                cookies = (request.headers.get("Cookie"), f"{name}={quote(_joined(value))}")
                request.headers["Cookie"] = "; ".join(filter(None, cookies))
            else:
                (query if place == "query" else form).extend(_pairs(name, value, described))
    parts = re.split(r"\{([^}]*)\}", path)
    parts[::2] = (quote(each, safe="/%:@!$&'()*+,;=?") for each in parts[::2])
    request.parameters = {name: values.get(name, "1") for name in parts[1::2]}
    parts[1::2] = request.parameters.values()
    parts[-1] += f"?{urlencode(query)}" if query else ""
    request.path = "".join(parts)
    request.route = KEY.join(parts[::2]) if parts[1:] else ""
    if form:
        request.text, request.headers["Content-Type"] = urlencode(form), FORM
    _add_body(document, request, dereferenced(child(operation, "requestBody")))
    return request


def _set_json(document: Document, request: ExampleRequest, schema: Target, value: Any) -> None:
    request.json = [value]
    request.bodies = varied_bodies(value, is_valid(document, schema))


def _parameters(item: Target, operation: Target) -> dict[tuple[str, str], Target]:
    """Return the parameters by place and name. The operation's override those of its path."""
    found = (
        dereferenced(child(owner, "parameters", index))
        for owner in (item, operation)
        for index in range(len(child(owner, "parameters").schema or ()))
    )
    return {(each.schema["in"], str(each.schema["name"])): each for each in found}


def _schema_of(parameter: Target) -> Target:
    described = parameter.schema
    if "schema" in described:
        return child(parameter, "schema")
    if "content" in described:
        return child(parameter, "content", next(iter(described["content"])), "schema")
    own = {key: value for key, value in described.items() if _SCHEMA_KEYWORDS.fullmatch(key)}
    return replace(parameter, schema=own)


def _examples(owner: Target) -> Iterator[Any]:
    """Yield the examples of a parameter or a media type."""
    yield from (owner.schema[key] for key in ("example", "x-example") if key in owner.schema)
    named = child(owner, "examples")
    if isinstance(named.schema, Mapping):
        for name in named.schema:
            example = dereferenced(child(named, name)).schema
            if isinstance(example, Mapping) and "value" in example:
                yield example["value"]


def _add_body(document: Document, request: ExampleRequest, body: Target) -> None:
    kinds = list(child(body, "content").schema)
    supported = [kind for kind in kinds if re.search(r"[/+]json\b|^\*/\*", kind)]
    supported += [kind for kind in kinds if kind.startswith((FORM, "text/plain"))]
    if not supported:
        if kinds and body.schema.get("required"):
            raise NoExample(f"its body is {kinds[0]}")
        return
    kind = supported[0]
    media = child(body, "content", kind)
    value = example_of(document, child(media, "schema"), list(_examples(media)))
    if kind.startswith(FORM):
        request.text = urlencode(list(_pairs("", value, {})))
    elif kind.startswith("text/plain"):
        request.text = _joined(value)
    else:
        schema = child(media, "schema")
        _set_json(document, request, schema, value if schema.schema or value != "example" else {})
    if kind not in ("application/json", "*/*"):
        request.headers["Content-Type"] = kind


def _pairs(name: str, value: Any, parameter: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Serialize a value for a query or a form, in the parameter's style."""
    is_swagger = "type" in parameter
    style = parameter.get("collectionFormat", "csv") if is_swagger else parameter.get("style")
    explodes = style == "multi" if is_swagger else parameter.get("explode", style in (None, "form"))
    if "content" in parameter:
        yield name, json.dumps(value)
    elif isinstance(value, dict) and style == "deepObject":
        yield from ((f"{name}[{key}]", _joined(each)) for key, each in value.items())
    elif isinstance(value, dict) and explodes:
        for key, each in value.items():
            items = each if isinstance(each, list) else [each]
            yield from ((key, _scalar(item)) for item in items)
    elif isinstance(value, list) and explodes:
        yield from ((name, _scalar(each)) for each in value)
    else:
        yield name, _joined(value, _SEPARATORS.get(str(style), ","))


def _joined(value: Any, separator: str = ",") -> str:
    if isinstance(value, dict):
        value = [*pair for pair in value.items()]
    return separator.join(map(_scalar, value)) if isinstance(value, list) else _scalar(value)


def _scalar(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def operation_name(operation_id: str, method: str, path: str) -> str:
    """Return a name that is neither a keyword nor a verb that the checkers interpret."""
    # FastAPI appends the path and the method to the name of the function.
    suffix = re.sub(r"\W", "_", f"{path}_{method}")
    words = _words(operation_id.removesuffix(suffix)) or [method, *(_words(path) or ["root"])]
    name = "_".join(words)
    if len(words) == 1 or name[0].isdigit() or canonical_verb(name) in VERBS:
        return f"{method}_{name}"
    return name


def _words(text: str) -> list[str]:
    return [word.lower() for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z0-9]+", text)]
