"""The survey as a whole: finds a stack's entry points, tries them, and watches its connections."""

from __future__ import annotations

import pickle
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from planc.analysis.schema_file_loader import load_document
from planc.scaffold.openapi_requests import Api
from planc.scaffold.stack_facts import MAX_ENTRIES, NEEDS_LOGIN, Entry, StackFacts
from planc.scaffold.survey.account_login import AccountLogin, changes_account
from planc.scaffold.survey.api_descriptions import api_through, served_description
from planc.scaffold.survey.http_sender import HttpSender, Sender
from planc.scaffold.survey.node_networks import NodeNetworks, RunningNode
from planc.scaffold.survey.operation_trials import OperationTrials
from planc.scaffold.survey.path_search import Candidate, PathProbe, described, search_paths
from planc.scaffold.survey.source_hints import read_source_hints
from planc_vocabulary.compose.ports import WELL_KNOWN_NAMES
from planc_vocabulary.compose.stack import plan_name
from planc_vocabulary.json_schema import Document

_SECONDS_PER_ENTRY = 240.0
"""The time after which a sender gives up. The trials end sooner by themselves."""
_MAX_SURVEYED = 6
_STARTS_WITHIN, _MAY_START_WITHIN, _POLL_SECONDS = 60.0, 10.0, 0.25
"""Seconds for a published port, and for a service that may never open one."""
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
    """Survey the stack, and replace the pickled order with what `conclude` needs."""
    order: SurveyOrder = pickle.loads(Path(order_file).read_bytes())
    nodes = [
        RunningNode(name, tuple(filter(None, (e.placement.address, e.placement.address6))), e.pid)
        for name, group in zip(order.services, groups, strict=True)
        for e in group
        if e.pid or e.restarts
    ]
    with closing(NodeNetworks(nodes)) as networks:
        facts = StackSurvey(order, nodes, networks).facts()
    pairs = zip(order.services, groups, strict=True)
    facts.unsteady = [name for name, group in pairs if any(each.restarts for each in group)]
    Path(order_file).write_bytes(pickle.dumps((order.services, facts)))
    return True


def conclude(order_file: str, *groups: Any) -> bool:
    """Add what the nodes' states after the survey show, and leave only the facts in the file."""
    services, facts = pickle.loads(Path(order_file).read_bytes())
    for name, group in zip(services, groups, strict=True):
        if not any(each.pid or each.restarts for each in group):
            facts.jobs.append(name)
    facts.links = [link for link in facts.links if set(link).isdisjoint(facts.jobs)]
    facts.entries = [each for each in facts.entries if each.service not in facts.jobs]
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
        self._facts = StackFacts(is_observed=True, published={e.service for e in order.entries})
        self._unused = dict.fromkeys(order.documents)
        self._served: dict[tuple[str, int], tuple[str, Document] | None] = {}

    def facts(self) -> StackFacts:
        facts, networks = self._facts, self._networks
        networks.sample()
        entries = list(self._responding(self._order.entries, _STARTS_WITHIN))
        facts.start_seconds = networks.ages()
        facts.start_work = networks.cpu_seconds()
        for entry in entries[:_MAX_SURVEYED]:
            self._explore(entry)
        if not any(each.operations or each.rejected for each in entries):
            tried = {each.service for each in entries}
            inner = [Entry(each, 0) for each in self._order.own if each not in tried]
            entries = list(self._responding(inner, _MAY_START_WITHIN))
            for entry in entries[:_MAX_SURVEYED]:
                self._explore(entry)
            if any(each.operations for each in entries):
                facts.notes.append("no published port responds, so requests go to an inner one")
        facts.entries = _without_repeats(entries[:_MAX_SURVEYED])
        if skipped := [*facts.entries[MAX_ENTRIES:], *entries[_MAX_SURVEYED:]]:
            names = ", ".join(f"{plan_name(each.service)}:{each.port}" for each in skipped)
            facts.notes.append(f"to keep the plan short, no request goes to {names}")
        del facts.entries[MAX_ENTRIES:]
        facts.notes += (
            f"{e} is not used, because no entry point has its paths" for e in self._unused
        )
        earlier = networks.sample()
        for _ in range(10):
            time.sleep(_QUIET_SECONDS / 10)
            earlier &= networks.sample()
        facts.lasting = {server for _, _, server in earlier}
        facts.links = sorted(networks.links)
        return facts

    def _responding(self, entries: Sequence[Entry], seconds: float) -> Iterator[Entry]:
        """Yield the entry points that speak HTTP or gRPC, after waiting for them to start."""
        deadline = time.monotonic() + seconds
        entries = [each for each in entries if each.service in self._addresses]
        # A service without a healthcheck may count as ready before it listens.
        services = {each.service for each in entries}
        while time.monotonic() < deadline and services - {
            each.service for each in entries if self._open_ports(each)
        }:
            time.sleep(_POLL_SECONDS)
            self._networks.sample()
        for wanted in entries:
            for port in self._open_ports(wanted):
                entry = replace(
                    wanted, port=port, operations=[], rejected=[], omitted=[], doubts=[]
                )
                while (status := self._sender(entry).get(f"{entry.prefix}/").status) in _STARTING:
                    if time.monotonic() > deadline:
                        break
                    time.sleep(_POLL_SECONDS)
                yield entry if status else replace(entry, protocol="grpc")

    def _open_ports(self, entry: Entry) -> list[int]:
        ports = self._networks.ports(entry.service)
        if entry.port:
            return [each for each in ports if each == entry.port]
        return [e for e in ports if WELL_KNOWN_NAMES.get(e, "http") in ("http", "grpc")][:3]

    def _explore_grpc(self, entry: Entry) -> None:
        if not find_spec("grpc"):
            self._facts.notes.append(
                f"port {entry.port} of {plan_name(entry.service)} does not speak HTTP/1; "
                "if it serves gRPC, install planc's extra `grpc` and generate the plan again"
            )
            return
        from planc.scaffold.survey.grpc_methods import GrpcSender

        address, deadline = self._addresses[entry.service], time.monotonic() + _SECONDS_PER_ENTRY
        with closing(GrpcSender(address, entry.port, deadline)) as sender:
            entry.source = "gRPC reflection"
            self._try(entry, sender, list(sender.candidates()))
        if not entry.operations and not entry.rejected:
            self._facts.notes.append(
                f"no request goes to port {entry.port} of {plan_name(entry.service)}, "
                "which offers neither plain HTTP nor gRPC reflection"
            )

    def _sender(self, entry: Entry) -> HttpSender:
        deadline = time.monotonic() + _SECONDS_PER_ENTRY
        return HttpSender(self._addresses[entry.service], entry.port, entry.host, deadline)

    def _explore(self, entry: Entry) -> None:
        (self._explore_grpc if entry.protocol == "grpc" else self._explore_http)(entry)

    def _explore_http(self, entry: Entry) -> None:
        probe = PathProbe(self._sender(entry))
        probe.get(f"{entry.prefix}/")
        self._networks.sample()
        candidates: dict[str, Candidate] = {}
        sources = []
        for source, api in self._descriptions(entry, probe):
            new = [each for each in api.requests if each.label not in candidates]
            sources += [source] if new else []
            entry.omitted += api.omitted if new else ()
            candidates |= {each.label: described(each, self._hints) for each in new}
        if candidates:
            entry.source = " and ".join(sources)
            sender = self._logged_in(entry, list(candidates.values()))
            self._try(entry, sender, list(candidates.values()))
        is_locked = any(status in NEEDS_LOGIN for _, status in entry.rejected)
        if not entry.operations and not is_locked:
            known = [f"{entry.prefix}/", *self._order.health_paths.get(entry.service, ())]
            known += [entry.prefix] if entry.prefix else []
            entry.source = "the paths that answer"
            found = search_paths(PathProbe(self._sender(entry)), self._hints, known)
            if (sender := self._logged_in(entry, found)).headers:
                found = search_paths(PathProbe(sender), self._hints, known)
            self._try(entry, sender, found)

    def _logged_in(self, entry: Entry, candidates: Sequence[Candidate]) -> HttpSender:
        """Return a sender for an entry point, with the session of a new account if possible."""
        account = AccountLogin(self._sender(entry), candidates)
        session = account.open_session() if self._may_write(entry) else None
        entry.login, headers = session or (None, {})
        return replace(self._sender(entry), headers=headers)

    def _may_write(self, entry: Entry) -> bool:
        # A tool such as a database's admin page is not the system under test.
        self._networks.sample()
        behind = {server for client, server in self._networks.links if client == entry.service}
        return self._order.may_write and bool({entry.service, *behind} & {*self._order.own})

    def _try(self, entry: Entry, sender: Sender, candidates: Sequence[Candidate]) -> None:
        firsts = [each.forms[0] for each in candidates]
        entry.omitted += (
            f"{each.label} (a stream, or it may stop the service)"
            for each in firsts
            if not each.is_harmless
        )
        harmless = [each for each in candidates if each.forms[0].is_harmless]
        if entry.login and entry.login.sign_up:
            risky = [each for each in harmless if changes_account(each.forms[0])]
            harmless = [each for each in harmless if each not in risky]
            labels = (each.forms[0].label for each in risky if each.is_documented)
            own = (entry.login.sign_up.label, entry.login.request.label)
            entry.omitted += (f"{e} (it may change the account)" for e in labels if e not in own)
        may_write = self._may_write(entry)
        self._facts.links = sorted(self._networks.links)
        has_worker = bool(set(self._facts.workers) - {entry.service})
        trials = OperationTrials(entry, sender, self._networks, has_worker=has_worker)
        trials.run(harmless, may_write=may_write)
        is_locked = any(status in NEEDS_LOGIN for _, status in entry.rejected)
        if is_locked and may_write and not entry.login and isinstance(sender, HttpSender):
            entry.login = login = AccountLogin(sender, harmless).template()
            others = [e for e in entry.rejected if not login or e[0].label != login.request.label]
            entry.rejected = others or entry.rejected

    def _descriptions(self, entry: Entry, probe: PathProbe) -> Iterator[tuple[str, Api]]:
        """Yield the descriptions whose operations an entry point serves, each with its origin."""
        prefixes = [entry.prefix, *self._hints.prefixes]
        may_write = self._may_write(entry)
        if served := served_description(probe, entry.prefix):
            path, document = served
            folder = path.rpartition("/")[0]
            yield f"its description at {path}", api_through(probe, document, [folder, *prefixes])[0]
        for service in (each for each in self._order.own if each in self._addresses):
            if service == entry.service:
                continue
            for port in self._open_ports(Entry(service, 0)):
                if (service, port) not in self._served:
                    inner = PathProbe(self._sender(Entry(service, port)))
                    self._served[service, port] = served_description(inner)
                if found := self._served[service, port]:
                    names = [f"/{service}", f"/api/{service}", *prefixes]
                    api, is_answered = api_through(probe, found[1], names, may_write=may_write)
                    if is_answered:
                        yield f"the description of {plan_name(service)}", api
        for path, service in self._order.documents.items():
            document = load_document(self._order.root, path, set())
            api, is_answered = api_through(probe, document, prefixes, may_write=may_write)
            if is_answered or service == entry.service:
                self._unused.pop(path, None)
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
    # A port that only answers 404, such as a debugger's, is of interest only if it is the last.
    notable = [
        each
        for each in ranked
        if each.operations or any(e in NEEDS_LOGIN or e >= 500 for _, e in each.rejected)
    ]
    return notable or [each for each in ranked if each.rejected]
