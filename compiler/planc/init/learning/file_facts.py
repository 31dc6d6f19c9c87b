"""Guesses about a stack from its files, for a host on which it cannot be started."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from planc.init.learning.stack_facts import AssumedApi, StackFacts
from planc.init.recording.exchanges import EntryPoint
from planc.init.recording.survey.api_discovery import (
    ApiFile,
    api_files,
    health_paths,
    is_database,
    published_entries,
)
from planc.init.recording.survey.entries import MAX_ENTRIES, MAX_READS, MAX_WRITES
from planc.init.recording.survey.openapi_requests import (
    operation_name,
    read_api,
    with_varied_bodies,
)
from planc.init.recording.survey.request_templates import HEALTH, ExampleRequest
from planc.init.starting.stack_facts import long_running
from planc_formats.compose.ports import WELL_KNOWN_NAMES
from planc_formats.compose.service_links import service_links
from planc_formats.compose.stack import Stack, StackService

_NO_ERROR, _NO_SERVER_ERROR = 400, 500
_ONE_SHOT_WORDS = re.compile(
    r"migrat\w*|seed(er|s)?|init(db)?|setup|bootstrap|flyway|liquibase|alembic|create\w*|schema"
    r"|fixtures?|loaddata|collectstatic|psql|chown"
)
_LASTING_WORDS = re.compile(
    r"worker|(run)?server|serve|api|daemon|consumer|registry|watch|sleep|tail|exec|while|start"
)
_NOT_AN_ACTION = re.compile(r"(?<!\S)(\S*://\S*|--?(bootstrap|schema)\S*|\S*/)")
"""URLs, folders, and options such as `--bootstrap-server`."""


def file_facts(root: Path, stack: Stack) -> StackFacts:
    facts = StackFacts()
    facts.jobs = [e for e in long_running(stack) if _looks_like_job(stack, stack.services[e])]
    services = long_running(stack, facts.jobs)
    facts.links = declared_links(stack, services)
    facts.lasting = {server for _, server in facts.links}
    documented: dict[str, AssumedApi] = {}
    for file in api_files(root, stack, services, facts.notes):
        if not file.service:
            reason = "the files do not show which port serves it"
            facts.notes.append(f"{file.path} is not used, because {reason}")
        elif file.service not in documented and (api := _documented(file, facts.notes)).requests:
            documented[file.service] = api
    apis = list(documented.values() or _published(stack, services))
    facts.assumed = apis[:MAX_ENTRIES]
    return facts


def declared_links(stack: Stack, services: Sequence[str]) -> list[tuple[str, str]]:
    return [
        (client, server)
        for client, servers in service_links(stack).items()
        for server in servers
        if client in services and server in services
    ]


def _documented(file: ApiFile, notes: list[str]) -> AssumedApi:
    api = read_api(file.document, file.prefix)
    notes += (f"{file.path}: left out {operation}" for operation in api.omitted)
    usable = [each for each in api.requests if each.is_harmless and not each.is_removal]
    usable.sort(key=lambda each: (each.guesses_key, bool(HEALTH.search(each.path))))
    writes = [each for each in usable if not each.is_read][:MAX_WRITES]
    kept = writes + [each for each in usable if each.is_read][:MAX_READS]
    found = AssumedApi(EntryPoint(file.service, file.port), file.path, [])
    for each in kept:
        # A healthy service may reject any value that planc had to guess.
        is_guess = not each.is_read or each.guesses_key or each.is_secured or "?" in each.path
        limit = _NO_SERVER_ERROR if is_guess else _NO_ERROR
        found.requests.append((with_varied_bodies(each)[0], limit))
    found.omitted = [each.label for each in api.requests if each not in kept]
    return found


def _published(stack: Stack, services: Sequence[str]) -> Iterator[AssumedApi]:
    services = [each for each in services if not is_database(stack.services[each])]
    for entry in published_entries(stack, services):
        checked = health_paths(stack.services[entry.service])[:1]
        is_routed = bool(stack.proxies) and any(e.port == entry.port for e in stack.routes)
        if entry.port and (is_routed or checked or WELL_KNOWN_NAMES.get(entry.port) == "http"):
            paths = {entry.prefix or "/": _NO_SERVER_ERROR} | dict.fromkeys(checked, _NO_ERROR)
            requests = [
                (ExampleRequest(operation_name("", "get", path), "GET", path), limit)
                for path, limit in paths.items()
            ]
            yield AssumedApi(entry.entry_point, "its published port", requests)


def _last_command(arguments: Sequence[str]) -> list[str]:
    """Return the words of the last command in a chain, which decides whether a service stays up."""
    last = re.split(r"&&|;|\n", " ".join(arguments).strip("; \n"))[-1]
    return re.findall("[a-z]+", _NOT_AN_ACTION.sub(" ", last.lower()))


def _looks_like_job(stack: Stack, service: StackService) -> bool:
    """Return whether a service that nothing waits for is probably meant to exit."""
    settings = service.settings
    name = re.findall("[a-z]+", service.name.lower())
    # The last word of a name is its noun: `api-migrations` exits, and `migration-api` does not.
    words = name[-1:] if any(map(_ONE_SHOT_WORDS.fullmatch, name[-1:])) else name
    last = _last_command(settings.get("command") or settings.get("entrypoint", ()))
    words += last
    return (
        (last == ["exit"] or any(map(_ONE_SHOT_WORDS.fullmatch, words)))
        and not any(map(_LASTING_WORDS.fullmatch, words))
        and settings.get("restart", "no") not in ("always", "unless-stopped")
        and not {"ports", "expose", "healthcheck"} & settings.keys()
        and not any(
            each.dependencies.get(service.name, {}).get("condition") == "service_healthy"
            for each in stack.services.values()
        )
    )
