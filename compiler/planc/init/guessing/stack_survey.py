"""The survey as a whole: finds a stack's entry points, and records a session at each."""

import pickle
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from planc.analysis.expressions.schema_file_loader import load_document
from planc.init.guessing.account_login import Account, changes_account, logged_in
from planc.init.guessing.api_descriptions import api_through, served_description
from planc.init.guessing.guessed_session import GuessedSession
from planc.init.guessing.path_search import (
    LOG_IN,
    Candidate,
    PathProbe,
    described,
    search_paths,
)
from planc.init.guessing.source_hints import read_source_hints
from planc.init.guessing.visitor import Sender, Visitor
from planc.init.recording.survey.entries import MAX_ENTRIES, NEEDS_LOGIN, Guesses, SurveyedPort
from planc.init.recording.survey.openapi_requests import Api
from planc.init.recording.survey.responding_ports import (
    STARTS_WITHIN,
    open_ports,
    responding,
)
from planc.init.starting.survey_exchange import dumps
from planc_formats.compose.stack import plan_name
from planc_formats.json_schema import Document
from planc_host.node_networks import NodeNetworks, running_nodes
lazy from planc.init.guessing.grpc_methods import GrpcSender

_SECONDS_PER_ENTRY = 240.0
"""The time after which a sender gives up. The trials end sooner by themselves."""
_MAX_SURVEYED = 6
_MAY_START_WITHIN = 10.0
"""Seconds for a service that may never open a port."""


@dataclass(frozen=True)
class SurveyOrder:
    """What the files say about a stack. Services have their names in the Compose file."""

    root: Path
    services: list[str]
    """The long-running services, with the owners of networks first."""
    entries: list[SurveyedPort]
    """The published ports, most promising first. Port 0 stands for any port of the service."""
    own: list[str]
    """The services that run the project's own code."""
    sources: list[Path]
    health_paths: dict[str, list[str]]
    documents: dict[str, str]
    """The project's OpenAPI files, each with the service that probably serves it."""
    may_write: bool


def survey(order_file: str, *groups: Any) -> bool:
    """Survey the stack, and replace the pickled order with the pickled `Guesses`."""
    order: SurveyOrder = pickle.loads(Path(order_file).read_bytes())
    with closing(NodeNetworks(running_nodes(order.services, groups))) as networks:
        guesses = StackSurvey(order, networks).guesses()
    Path(order_file).write_bytes(dumps(guesses))
    return True


class StackSurvey:
    def __init__(self, order: SurveyOrder, networks: NodeNetworks) -> None:
        self._order = order
        self._addresses = networks.addresses
        self._networks = networks
        self._hints = read_source_hints(order.sources)
        self._notes: list[str] = []
        self._has_written = False
        self._unused = dict.fromkeys(order.documents)
        self._served: dict[tuple[str, int], tuple[str, Document] | None] = {}

    def guesses(self) -> Guesses:
        entries = self._explored(self._order.entries, STARTS_WITHIN)
        if not any(each.exchanges or each.rejected for each in entries):
            tried = {each.service for each in entries}
            inner = [SurveyedPort(each, 0) for each in self._order.own if each not in tried]
            entries = self._explored(inner, _MAY_START_WITHIN)
            if any(each.exchanges for each in entries):
                self._notes.append("no published port responds, so requests go to an inner one")
        self._networks.sample()
        kept = _without_repeats(entries[:_MAX_SURVEYED], self._networks.links)
        if skipped := [*kept[MAX_ENTRIES:], *entries[_MAX_SURVEYED:]]:
            names = ", ".join(f"{plan_name(each.service)}:{each.port}" for each in skipped)
            self._notes.append(f"to keep the plan short, no request goes to {names}")
        self._notes += (
            f"{e} is not used, because no entry point has its paths" for e in self._unused
        )
        return Guesses(kept[:MAX_ENTRIES], self._notes)

    def _explored(self, wanted: Sequence[SurveyedPort], seconds: float) -> list[SurveyedPort]:
        entries = responding(wanted, self._networks, seconds)
        for entry in entries[:_MAX_SURVEYED]:
            (self._explore_grpc if entry.protocol == "grpc" else self._explore_http)(entry)
        return entries

    def _explore_grpc(self, entry: SurveyedPort) -> None:
        # A folder of the project named grpc/ has a spec too, but no origin.
        if not getattr(find_spec("grpc"), "origin", None):
            self._notes.append(
                f"port {entry.port} of {plan_name(entry.service)} does not speak HTTP/1; "
                "if it serves gRPC, install planc's extra `grpc` and generate the plan again"
            )
            return
        address, deadline = self._addresses[entry.service], time.monotonic() + _SECONDS_PER_ENTRY
        with closing(GrpcSender(address, entry.entry_point, deadline)) as sender:
            self._try(entry, sender, {}, list(sender.candidates()))
        if not entry.exchanges and not entry.rejected:
            self._notes.append(
                f"no request goes to port {entry.port} of {plan_name(entry.service)}, "
                "which offers neither plain HTTP nor gRPC reflection"
            )

    def _sender(self, entry: SurveyedPort) -> Visitor:
        return _renewed(Visitor(self._addresses[entry.service], entry.entry_point))

    def _explore_http(self, entry: SurveyedPort) -> None:
        probe = PathProbe(self._sender(entry))
        probe.get(f"{entry.prefix}/")
        self._networks.sample()
        candidates: dict[str, Candidate] = {}
        for api in self._descriptions(entry, probe):
            new = [each for each in api.requests if each.label not in candidates]
            entry.omitted += api.omitted if new else ()
            candidates |= {each.label: described(each, self._hints) for each in new}
        self._has_written |= probe.has_written
        if candidates:
            found = list(candidates.values())
            self._try(entry, *self._logged_in(entry, found), found)
        if not entry.exchanges and not entry.is_locked:
            known = [f"{entry.prefix}/", *self._order.health_paths.get(entry.service, ())]
            known += [entry.prefix] if entry.prefix else []
            found = search_paths(PathProbe(self._sender(entry)), self._hints, known)
            visitor, account = self._logged_in(entry, found)
            if account:
                found = search_paths(PathProbe(visitor), self._hints, known)
            self._try(entry, _renewed(visitor), account, found)

    def _logged_in(
        self, entry: SurveyedPort, candidates: Sequence[Candidate]
    ) -> tuple[Visitor, Account]:
        if not self._may_write(entry):
            return self._sender(entry), {}
        visitor, account = logged_in(self._sender(entry), candidates)
        return _renewed(visitor), account

    def _may_write(self, entry: SurveyedPort) -> bool:
        # A tool such as a database's admin page is not the system under test.
        self._networks.sample()
        behind = {server for client, server in self._networks.links if client == entry.service}
        return self._order.may_write and bool({entry.service, *behind} & {*self._order.own})

    def _try(
        self, entry: SurveyedPort, sender: Sender, account: Account, candidates: Sequence[Candidate]
    ) -> None:
        firsts = [each.request for each in candidates]
        entry.omitted += (
            f"{each.label} (a stream, or it may stop the service)"
            for each in firsts
            if not each.is_harmless
        )
        harmless = [each for each in candidates if each.request.is_harmless]
        if account:
            risky = [each for each in harmless if changes_account(each.request)]
            harmless = [each for each in harmless if each not in risky]
            labels = [each.request.label for each in risky if each.is_documented]
            entry.omitted += (
                f"{e} (it may change the account)" for e in labels if e not in account
            )
        may_write = self._may_write(entry)
        session = GuessedSession(entry, sender, harmless, account)
        session.record(may_write=may_write, is_fresh=not self._has_written)
        self._has_written |= may_write and not all(each.is_read for each in firsts)
        # A login refuses any guess, which says nothing about it.
        others = [e for e in entry.rejected if e[0].is_read or not LOG_IN.search(e[0].path)]
        entry.rejected = others or entry.rejected

    def _descriptions(self, entry: SurveyedPort, probe: PathProbe) -> Iterator[Api]:
        """Yield the descriptions whose operations an entry point serves."""
        prefixes = [entry.prefix, *self._hints.prefixes]
        may_write = self._may_write(entry)
        if served := served_description(probe, entry.prefix):
            path, document = served
            folder = path.rpartition("/")[0]
            yield api_through(probe, document, [folder, *prefixes])[0]
        for service in (each for each in self._order.own if each in self._addresses):
            if service == entry.service:
                continue
            for port in open_ports(SurveyedPort(service, 0), self._networks):
                if (service, port) not in self._served:
                    inner = PathProbe(self._sender(SurveyedPort(service, port)))
                    self._served[service, port] = served_description(inner)
                if found := self._served[service, port]:
                    names = [f"/{service}", f"/api/{service}", *prefixes]
                    api, is_answered = api_through(probe, found[1], names, may_write=may_write)
                    if is_answered:
                        yield api
        for path, service in self._order.documents.items():
            document = load_document(self._order.root, path, set())
            api, is_answered = api_through(probe, document, prefixes, may_write=may_write)
            if is_answered or service == entry.service:
                self._unused.pop(path, None)
                yield api


def _renewed(visitor: Visitor) -> Visitor:
    return replace(visitor, deadline=time.monotonic() + _SECONDS_PER_ENTRY)


def _without_repeats(
    entries: Sequence[SurveyedPort], links: Collection[tuple[str, str]]
) -> list[SurveyedPort]:
    """Drop the operations that another entry point forwards to this one, and then empty entries."""
    for entry in entries:
        proxies = [each for each in entries if (each.service, entry.service) in links]
        own = entry.exercised - {*each.exercised for each in proxies}
        # The requests of a session with writes depend on each other.
        if own != entry.exercised and all(each.startswith("GET ") for each in own):
            entry.exchanges = [
                each
                for each in entry.exchanges
                if f"{each.request.method} {each.request.target}" in own
                and not each.request.headers
            ]
            entry.exercised = {f"GET {each.request.target}" for each in entry.exchanges}
            entry.rejected = entry.rejected if entry.exchanges else []
    ranked = sorted(entries, key=lambda each: all(e.startswith("GET ") for e in each.exercised))
    # A port that only answers 404, such as a debugger's, is of interest only if it is the last.
    notable = [
        each
        for each in ranked
        if each.exchanges or any(e in NEEDS_LOGIN or e >= 500 for _, e in each.rejected)
    ]
    return notable or [each for each in ranked if each.rejected]
