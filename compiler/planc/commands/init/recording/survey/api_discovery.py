"""Search of a project's files for entry points: published ports, and OpenAPI descriptions."""

from __future__ import annotations

import itertools
import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from planc.analysis.schema_file_loader import load_document
from planc.commands.init.recording.survey.entries import Entry
from planc_formats.compose.ports import (
    WELL_KNOWN_NAMES,
    declared_ports,
    image_name,
    port_of_image,
)
from planc_formats.compose.stack import Stack, StackService
from planc_formats.json_schema import BadSchema
from planc_vocabulary.products import PRODUCTS

_SKIPPED = frozenset(
    {"node_modules", "vendor", "venv", "site-packages", "target", "dist", "testdata", "fixtures"}
)
_MAX_DEPTH, _MAX_FILES, _MAX_BYTES, _MAX_DOCUMENTS = 12, 20_000, 8 * 2**20, 8
_VERSION = re.compile(rb"""(?m)(?:^|^\xef\xbb\xbf|["'])(?:openapi|swagger)["']?\s*:\s*["']?[23]""")
_CHECKED_PATH = re.compile(r"(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::\d+)?(/[\w./-]*)", re.ASCII)
_BUNDLED = "|".join(name for each in PRODUCTS for name in (each.name, *each.images))
_DATABASE = re.compile(
    rf"(?<![a-z])(db|database|{_BUNDLED}|mssql|kafka|zookeeper|(elastic|open|meili)search|clickhouse"
    r"|cassandra|scylla|couchdb|neo4j|influxdb|minio|cockroach|qdrant)([_-]?(server|stack|\d+))?$"
)


def described_apis(root: Path, notes: list[str]) -> list[str]:
    """Return the project's OpenAPI files. `notes` receives those that are invalid."""
    return list(itertools.islice(_documents(root, notes), _MAX_DOCUMENTS))


def published_entries(stack: Stack, services: Sequence[str]) -> list[Entry]:
    """Return the ports that users reach, except those of databases. Own services come first."""
    entries = [
        Entry(each.service, each.port or 0, each.host or "localhost", each.path.rstrip("/"))
        for each in stack.routes
        if stack.proxies and each.service in services and not each.tls
    ]
    for service in (stack.services[name] for name in services):
        for port in service.settings.get("ports", ()):
            is_tcp, target = port.get("protocol", "tcp") == "tcp", port["target"]
            if is_tcp and WELL_KNOWN_NAMES.get(target, "http") in ("http", "grpc"):
                entries.append(Entry(service.name, target))
        if service.settings.get("network_mode") == "host":
            entries.append(Entry(service.name, 0))
    distinct: dict[tuple[str, int], Entry] = {}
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


def _documents(root: Path, notes: list[str]) -> Iterator[str]:
    for file in project_files(root):
        if file.suffix in (".json", ".yaml", ".yml") and _declares_version(file):
            path = file.relative_to(root).as_posix()
            try:
                document = load_document(root, path, set())
            except BadSchema as error:
                notes.append(f"{path} is not used, because {error}")
                continue
            if isinstance(document.contents, dict) and "paths" in document.contents:
                yield path


def _declares_version(path: Path) -> bool:
    try:
        if path.is_symlink() or not path.is_file() or path.stat().st_size > _MAX_BYTES:
            return False
        data = path.read_bytes()
    except OSError:
        return False
    # In UTF-16, every second byte of ASCII text is zero.
    return bool(_VERSION.search(data.removeprefix(b"\xff\xfe").replace(b"\0", b"")))
