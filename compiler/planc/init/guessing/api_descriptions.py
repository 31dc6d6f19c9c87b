"""Retrieval of the OpenAPI description that a running service publishes."""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import urljoin

lazy import yaml

from planc.analysis.expressions.schema_file_loader import parse_yaml
from planc.init.guessing.path_search import PathProbe
from planc.init.recording.survey.openapi_requests import Api, below, read_api, server_urls
from planc_formats.json_schema import Document

_DOCUMENTS = (
    "/openapi.json", "/v3/api-docs", "/v2/api-docs", "/api-json", "/docs-json", "/swagger-json",
    "/swagger.json", "/openapi.yaml", "/swagger/v1/swagger.json", "/swagger/doc.json",
    "/openapi/v1.json", "/q/openapi", "/schema/", "/apispec_1.json", "/documentation/json",
)  # fmt: skip
_VIEWERS = ("/docs/", "/docs", "/api-docs/", "/swagger/", "/")
_PREFIXES = ("", "/api", "/api/v1", "/v1")
_VIEWED = re.compile(r"""\b(?:url["']?: ?|spec-url=)["'](/[\w./-]+)["']""")
_EMBEDDED = re.compile(r'"swaggerDoc":\s*')
_MAX_OPERATIONS, _MAX_PREFIXES, _SAMPLE = 150, 12, 6


def served_description(probe: PathProbe, prefix: str = "") -> tuple[str, Document] | None:
    """Return the path and the contents of a server's description."""
    for path in _places(probe, prefix):
        if (response := probe.get(path)).is_ok:
            contents = response.json or _parsed(response.text)
            is_described = isinstance(contents, dict) and {"openapi", "swagger"} & contents.keys()
            if is_described and contents.get("paths"):
                return path, Document(contents)
    return None


def _places(probe: PathProbe, prefix: str) -> Iterator[str]:
    prefixes = dict.fromkeys((prefix, *_PREFIXES))
    yield from (start + path for start in prefixes for path in _DOCUMENTS)
    for page in (start + path for start in prefixes for path in _VIEWERS):
        if "swagger" in (text := probe.get(page).text).lower() or "redoc" in text:
            yield from _VIEWED.findall(text)[:2]
            # NestJS and Express embed the description in this script.
            yield urljoin(f"{page.rstrip('/')}/", "swagger-ui-init.js")


def _parsed(text: str) -> Any:
    try:
        if embedded := _EMBEDDED.search(text):
            return json.JSONDecoder().raw_decode(text, embedded.end())[0]
        return parse_yaml(text) if re.search(r"(?m)^(openapi|swagger):", text) else None
    except ValueError, RecursionError, yaml.YAMLError:
        return None


def api_through(
    probe: PathProbe, document: Document, prefixes: Sequence[str], *, may_write: bool = False
) -> tuple[Api, bool]:
    """Return a description's requests below the prefix at which a server answers most of them.

    Also return whether it answers any. A proxy often adds a prefix that the description lacks.
    """
    api = read_api(document, "", _MAX_OPERATIONS)
    urls = server_urls(document.contents)
    own = [url.path.rstrip("/") for url in urls if url.path.startswith("/")]
    tried = list(dict.fromkeys([*own, *_PREFIXES, *prefixes]))[:_MAX_PREFIXES]
    harmless = [e for e in api.requests if e.is_harmless and e.path != "/" and not e.is_removal]
    sample = sorted(harmless, key=lambda e: (e.guesses_key, not e.is_read))[:_SAMPLE]
    scores = {prefix: sum(probe.exists(prefix + e.path) for e in sample) for prefix in tried}
    if may_write and not any(scores.values()):
        # Many servers answer a GET of a path that takes only writes with 404.
        writes = [each for each in sample if not each.is_read][:2]
        scores = {prefix: sum(probe.accepts(below(prefix, e)) for e in writes) for prefix in tried}
    best = max(tried, key=scores.__getitem__)
    api.requests = [below(best, each) for each in api.requests]
    return api, scores[best] > 0
