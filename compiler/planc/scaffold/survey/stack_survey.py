"""The survey as a whole: finds a stack's entry points, tries them, and watches its connections."""

from __future__ import annotations

import pickle
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from planc.analysis.schema_file_loader import load_document
from planc.scaffold.openapi_requests import Api, with_varied_bodies
from planc.scaffold.stack_facts import MAX_ENTRIES, NEEDS_LOGIN, Entry, StackFacts
from planc.scaffold.survey.api_descriptions import api_through, served_description
from planc.scaffold.survey.http_sender import HttpSender
from planc.scaffold.survey.node_networks import NodeNetworks, RunningNode
from planc.scaffold.survey.operation_trials import OperationTrials
from planc.scaffold.survey.path_search import Candidate, PathProbe, search_paths
from planc.scaffold.survey.source_hints import read_source_hints
from planc_vocabulary.compose.ports import WELL_KNOWN_NAMES
from planc_vocabulary.json_schema import Document

SECONDS_PER_ENTRY = 90.0
_MAX_SURVEYED = 6
_RESPONDS_WITHIN = 60.0
"""Seconds for a proxy that is ready before the service behind it."""
_QUIET_SECONDS = 2.0
"""Seconds without requests, after which only lasting connections are still open."""
_STARTING = (502, 503, 504)


@dataclass(frozen=True)
class SurveyOrder:
    """What the files say about a stack. Services have their names in the Compose file."""

    root: Path
    services: list[str]
    """The long-running services, with the owners of networks first."""
    entries: list[Entry]
    """The published ports, most promising first. Port 0 stands for any port of the service."""
    own: list[str]
    """The services that run the project's own code."""
    sources: list[Path]
    health_paths: dict[str, list[str]]
    documents: dict[str, str]
    """The project's OpenAPI files, each with the service that probably serves it."""
    may_write: bool


def survey(order_file: str, *groups: Any) -> bool:
    """Survey the stack, and replace the pickled order with the pickled facts."""
    order: SurveyOrder = pickle.loads(Path(order_file).read_bytes())
    nodes, exited = [], []
    for service, group in zip(order.services, groups, strict=True):
        members = list(group)
        running = [each for each in members if each.pid]
        exited += [] if running or any(each.restarts for each in members) else [service]
        for each in running:
            addresses = (each.placement.address, each.placement.address6)
            nodes.append(RunningNode(service, tuple(filter(None, addresses)), each.pid))
    with closing(NodeNetworks(nodes)) as networks:
        facts = StackSurvey(order, nodes, networks).facts()
    facts.jobs = exited
    Path(order_file).write_bytes(pickle.dumps(facts))
    return True


class StackSurvey:
    def __init__(
        self, order: SurveyOrder, nodes: Sequence[RunningNode], networks: NodeNetworks
    ) -> None:
        self._order = order
        self._addresses = {each.service: each.addresses[0] for each in reversed(nodes)}
        self._networks = networks
        self._hints = read_source_hints(order.sources)
        self._facts = StackFacts(is_observed=True)
        self._served: dict[tuple[str, int], tuple[str, Document] | None] = {}

    def facts(self) -> StackFacts:
        facts, networks = self._facts, self._networks
        networks.sample()
        entries = list(self._responding(self._order.entries))
        if not entries:
            entries = list(self._responding([Entry(each, 0) for each in self._order.own]))
            facts.notes += (
                f"no published port responds, so requests go to port {e.port} of {e.service}"
                for e in entries[:MAX_ENTRIES]
            )
        facts.start_seconds = networks.ages()
        for entry in entries[:_MAX_SURVEYED]:
            self._explore(entry)
        facts.entries = _without_repeats(entries[:_MAX_SURVEYED])
        if skipped := [*facts.entries[MAX_ENTRIES:], *entries[_MAX_SURVEYED:]]:
            names = ", ".join(f"{each.service}:{each.port}" for each in skipped)
            facts.notes.append(f"to keep the plan short, no request goes to {names}")
        del facts.entries[MAX_ENTRIES:]
        earlier = networks.sample()
        for _ in range(10):
            time.sleep(_QUIET_SECONDS / 10)
            earlier &= networks.sample()
        facts.lasting = {server for _, _, server in earlier}
        facts.links = sorted(networks.links)
        return facts

    def _responding(self, entries: Sequence[Entry]) -> Iterator[Entry]:
        deadline = time.monotonic() + _RESPONDS_WITHIN
        for wanted in (each for each in entries if each.service in self._addresses):
            for port in [wanted.port] if wanted.port else self._http_ports(wanted.service):
                entry = replace(wanted, port=port, operations=[], rejected=[], omitted=[])
                sender = self._sender(entry)
                while (status := sender.get(f"{entry.prefix}/").status) in _STARTING:
                    if time.monotonic() > deadline:
                        break
                    time.sleep(0.25)
                if status:
                    yield entry

    def _http_ports(self, service: str) -> list[int]:
        ports = self._networks.ports(service)
        return [each for each in ports if WELL_KNOWN_NAMES.get(each, "http") == "http"][:3]

    def _sender(self, entry: Entry) -> HttpSender:
        deadline = time.monotonic() + SECONDS_PER_ENTRY
        return HttpSender(self._addresses[entry.service], entry.port, entry.host, deadline)

    def _explore(self, entry: Entry) -> None:
        probe = PathProbe(self._sender(entry))
        probe.get(f"{entry.prefix}/")
        self._networks.sample()
        candidates: dict[str, Candidate] = {}
        sources = []
        for source, api in self._descriptions(entry, probe):
            new = [each for each in api.requests if each.label not in candidates]
            sources += [source] if new else []
            entry.omitted += api.omitted if new else ()
            for each in new:
                if each.is_harmless:
                    candidates[each.label] = Candidate(with_varied_bodies(each))
                else:
                    entry.omitted.append(f"{each.label} (a stream, or it may stop the service)")
        if candidates:
            entry.source = " and ".join(sources)
            self._try(entry, list(candidates.values()))
        is_locked = any(status in NEEDS_LOGIN for _, status in entry.rejected)
        if not entry.operations and not is_locked:
            known = [f"{entry.prefix}/", *self._order.health_paths.get(entry.service, ())]
            known += [entry.prefix] if entry.prefix else []
            entry.source = "the paths that answer"
            self._try(entry, search_paths(PathProbe(self._sender(entry)), self._hints, known))

    def _try(self, entry: Entry, candidates: Sequence[Candidate]) -> None:
        trials = OperationTrials(entry, self._sender(entry), self._networks)
        trials.run(candidates, may_write=self._order.may_write)

    def _descriptions(self, entry: Entry, probe: PathProbe) -> Iterator[tuple[str, Api]]:
        """Yield the descriptions whose operations an entry point serves, each with its origin."""
        prefixes = [entry.prefix, *self._hints.prefixes]
        if served := served_description(probe, entry.prefix):
            path, document = served
            folder = path.rpartition("/")[0]
            yield f"its description at {path}", api_through(probe, document, [folder, *prefixes])[0]
        for service in (each for each in self._order.own if each != entry.service):
            for port in self._http_ports(service):
                if (service, port) not in self._served:
                    inner = PathProbe(self._sender(Entry(service, port)))
                    self._served[service, port] = served_description(inner)
                if found := self._served[service, port]:
                    names = [f"/{service}", f"/api/{service}", *prefixes]
                    api, is_answered = api_through(probe, found[1], names)
                    if is_answered:
                        yield f"the description of {service}", api
        for path, service in self._order.documents.items():
            document = load_document(self._order.root, path, set())
            api, is_answered = api_through(probe, document, prefixes)
            if is_answered or service == entry.service:
                yield path, api


def _without_repeats(entries: Sequence[Entry]) -> list[Entry]:
    """Drop the operations that another entry point forwards to this one, and then empty entries."""
    for entry in entries:
        forwarded = {
            each.request.method + each.request.path
            for other in entries
            if other is not entry
            for each in other.operations
            if entry.service in each.reaches and other.service != entry.service
        }
        before = entry.operations
        entry.operations = [e for e in before if e.request.method + e.request.path not in forwarded]
        entry.rejected = entry.rejected if entry.operations or not before else []
    ranked = sorted(entries, key=lambda e: -len({n for o in e.operations for n in o.reaches}))
    return [each for each in ranked if each.operations or each.rejected]
