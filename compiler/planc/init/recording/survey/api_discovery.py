"""Search of a project's files for entry points: published ports, and OpenAPI descriptions."""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple
from urllib.parse import SplitResult

from planc.analysis.expressions.schema_file_loader import load_document
from planc.init.recording.survey.entries import SurveyedPort
from planc.init.recording.survey.openapi_requests import server_urls
from planc_formats.compose.ports import (
    WELL_KNOWN_NAMES,
    declared_ports,
    image_name,
    port_of_image,
)
from planc_formats.compose.service_links import host_names
from planc_formats.compose.stack import Stack, StackService
from planc_formats.json_schema import BadSchema, Document
from planc_host.text_files import decode_text
from planc_vocabulary.products import PRODUCTS

_SKIPPED = frozenset(
    {"node_modules", "vendor", "venv", "site-packages", "target", "dist", "testdata", "fixtures"}
)
_MAX_DEPTH, _MAX_FILES, _MAX_BYTES = 12, 20_000, 8 * 2**20
_VERSION = re.compile(r"""(?m)(?:^|["'])(?:openapi|swagger)["']?\s*:\s*["']?[23]""")
_LOCAL_URL = re.compile(r"(?:localhost|127\.0\.0\.1|0\.0\.0\.0)[\"']?[:,] ?(\d{2,5})\b")
_CHECKED_PATH = re.compile(r"(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::\d+)?(/[\w./-]*)", re.ASCII)
_BUNDLED = "|".join(name for each in PRODUCTS for name in (each.name, *each.images))
_DATABASE = re.compile(
    rf"(?<![a-z])(db|database|{_BUNDLED}|mssql|kafka|zookeeper|(elastic|open|meili)search|clickhouse"
    r"|cassandra|scylla|couchdb|neo4j|influxdb|minio|cockroach|qdrant)([_-]?(server|stack|\d+))?$"
)


class ApiFile(NamedTuple):
    path: str
    """Relative to the project root."""
    document: Document
    service: str = ""
    """The service that probably serves it, if the files show one."""
    port: int = 0
    prefix: str = ""


def api_files(
    root: Path, stack: Stack, services: Sequence[str], notes: list[str]
) -> Iterator[ApiFile]:
    """Yield the project's OpenAPI files. `notes` receives those that cannot be read."""
    candidates = [stack.services[name] for name in services]
    for file in project_files(root):
        if file.suffix in (".json", ".yaml", ".yml") and _declares_version(file):
            path = file.relative_to(root).as_posix()
            try:
                document = load_document(root, path, set())
            except BadSchema as error:
                notes.append(f"{path} is not used, because {error}")
                continue
            if isinstance(document.contents, dict) and "paths" in document.contents:
                server = _server(file, server_urls(document.contents), stack, candidates)
                yield ApiFile(path, document, *server) if server else ApiFile(path, document)


def published_entries(stack: Stack, services: Sequence[str]) -> list[SurveyedPort]:
    """Return the ports that users reach, except those of databases. Own services come first."""
    entries = [
        SurveyedPort(each.service, each.port or 0, each.host or "localhost", each.path.rstrip("/"))
        for each in stack.routes
        if stack.proxies and each.service in services and not each.tls
    ]
    for service in (stack.services[name] for name in services):
        for port in service.settings.get("ports", ()):
            is_tcp, target = port.get("protocol", "tcp") == "tcp", port["target"]
            if is_tcp and WELL_KNOWN_NAMES.get(target, "http") in ("http", "grpc"):
                entries.append(SurveyedPort(service.name, target))
        if service.settings.get("network_mode") == "host":
            entries.append(SurveyedPort(service.name, 0))
    distinct: dict[tuple[str, int], SurveyedPort] = {}
    for each in entries:
        distinct.setdefault((each.service, each.port), each)
    return sorted(
        distinct.values(), key=lambda e: "build" not in stack.services[e.service].settings
    )


def is_database(service: StackService) -> bool:
    """Return whether a service is a store or a broker, whichever ports it also has for HTTP."""
    ports = (port_of_image(service) or 0, *declared_ports(service))
    if any(WELL_KNOWN_NAMES.get(each, "http") not in ("http", "https", "grpc") for each in ports):
        return True
    is_stock = "build" not in service.settings and _DATABASE.search(image_name(service))
    return bool(is_stock or _DATABASE.fullmatch(service.name))


def health_paths(service: StackService) -> list[str]:
    """Return the paths that a service's healthcheck requests."""
    return _CHECKED_PATH.findall(" ".join(service.settings.get("healthcheck", {}).get("test", ())))


def project_files(root: Path) -> Iterator[Path]:
    """Yield the first files of a folder, without its dependencies and hidden folders."""
    seen = 0
    for folder, folders, names in os.walk(root):
        is_deepest = len(Path(folder).relative_to(root).parts) == _MAX_DEPTH
        kept = (name for name in folders if name not in _SKIPPED and not name.startswith("."))
        folders[:] = [] if is_deepest else sorted(kept)
        for name in sorted(names):
            if (seen := seen + 1) > _MAX_FILES:
                return
            yield Path(folder, name)


def _declares_version(path: Path) -> bool:
    try:
        if path.is_symlink() or not path.is_file() or path.stat().st_size > _MAX_BYTES:
            return False
        data = path.read_bytes()
    except OSError:
        return False
    return bool(_VERSION.search(decode_text(data, "replace")))


def _server(
    file: Path, urls: Sequence[SplitResult], stack: Stack, services: Sequence[StackService]
) -> tuple[str, int, str] | None:
    """Return the service, its port and the prefix of all paths."""
    services = [each for each in services if not is_database(each)]
    for url in urls:
        for service in services:
            for port in service.settings.get("ports", ()):
                if url.port and port.get("published") == str(url.port):
                    return service.name, port["target"], url.path
            if (url.hostname or "") in host_names(service):
                return service.name, url.port or _http_port(stack, service, urls) or 80, url.path
    ports = {each.name: _http_port(stack, each, urls) for each in services}
    serving = [each for each in services if ports[each.name]]
    ranks = [_likelihood(file, each) for each in serving]
    if not serving or ranks.count(max(ranks)) > 1:
        return None
    best = serving[ranks.index(max(ranks))]
    return best.name, ports[best.name], urls[0].path if urls else ""


def _likelihood(file: Path, service: StackService) -> tuple[int, ...]:
    """Rank a service by the evidence that a file describes it."""
    settings = service.settings
    sources = [settings.get("build", {}).get("context")]
    sources += [e.get("source") for e in settings.get("volumes", ()) if e["type"] == "bind"]
    # A viewer for API documentation mounts the file too.
    is_viewer = re.search("swagger|redoc", settings.get("image", ""))
    return (
        not is_viewer,
        max((len(Path(e).parts) for e in sources if e and file.is_relative_to(e)), default=0),
        service.name in (file.parent.name, *re.split(r"[._-]", file.stem)),
        re.split(r"[._-]", service.name)[-1] in file.parts[-4:-1],
        bool(re.search("api|backend", service.name)),
        not re.search("worker|consumer", service.name),
        "ports" in settings,
        "build" in settings,
    )


def _http_port(stack: Stack, service: StackService, urls: Sequence[SplitResult]) -> int:
    """Return the port on which a service is most likely to serve HTTP, or 0."""
    declared = list(stack.port_names.get(service.name, {}).values())
    check = " ".join(service.settings.get("healthcheck", {}).get("test", ()))
    variable = service.settings.get("environment", {}).get("PORT", "")
    candidates = [
        *(url.port for url in urls if url.port in declared),
        *(port for port in declared if WELL_KNOWN_NAMES.get(port) == "http"),
        *map(int, _LOCAL_URL.findall(check) if re.search("http|curl|wget", check) else ()),
        *declared,
        *([int(variable)] if re.fullmatch(r"[1-9][0-9]{1,3}", variable) else ()),
    ]
    return next((e for e in candidates if e and WELL_KNOWN_NAMES.get(e, "http") == "http"), 0)
