"""The search for the workers of a scenario's clusters, which no step names."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from planc import model as m
from planc.analysis.names.scenario_dependencies import dependencies_of
from planc.analysis.names.symbol_tables import FileSymbols, Symbol


class Workers(NamedTuple):
    started: list[m.Cluster]
    """The workers that start, and the clusters that they need."""
    doubtful: list[m.Cluster]
    """The workers that do not start, although they need no other service."""


class ScenarioWorkers:
    """`may_get_requests` tells whether a step that names no nodes could choose a cluster."""

    def __init__(
        self,
        started: Sequence[m.Cluster],
        file: FileSymbols,
        registry: Mapping[str, Symbol],
        may_get_requests: Callable[[m.Cluster], bool],
    ) -> None:
        self._started = started
        self._file = file
        self._registry = registry
        self._may_get_requests = may_get_requests
        declared = (
            symbol.model for symbol in filter(None, map(file.find, file.of_kind("cluster")))
        )
        self._idle = [
            each for each in declared if isinstance(each, m.Cluster) and not self._is_started(each)
        ]

    def choose(self, *, through_mocks: bool) -> Workers:
        """A scenario that names a worker has chosen among them, and gets no others.

        With `through_mocks`, a worker also belongs to the clusters to which its mocks forward.
        """
        if any(each.depends and self._is_portless(each) for each in self._started):
            return Workers([], [])
        dependents = list(filter(self._needs_started, self._idle))
        workers = list(filter(self._is_worker, dependents))
        services = [each for each in dependents if each not in workers and self._has_ports(each)]
        # A worker that needs another service or its store, as of a second version, belongs to it.
        excluded = {
            needed.key
            for service in services
            for needed in self._with_needs(service)
            if needed not in workers
        }
        found: dict[str, m.Cluster] = {}
        doubtful = []
        for worker in workers if through_mocks else filter(self._is_linked, workers):
            further = {e.key: e for e in self._with_needs(worker) if not self._is_started(e)}
            listening = filter(self._has_ports, further.values())
            if excluded.isdisjoint(further) and not any(map(self._may_get_requests, listening)):
                found |= further
            elif not any(service.key in further for service in services):
                doubtful.append(worker)
        return Workers(list(found.values()), doubtful)

    def _is_linked(self, worker: m.Cluster) -> bool:
        """Return whether a worker needs a started cluster itself, and not just through a mock."""
        real = {key: each for key, each in self._registry.items() if each.kind != "mock"}
        needed = dependencies_of([worker.key], real)
        return any(isinstance(each, m.Cluster) and self._is_started(each) for each in needed)

    def _is_started(self, cluster: m.Cluster) -> bool:
        """An extension, or a scenario's cluster of the same name, replaces a cluster."""
        symbol = self._file.newest(self._registry[cluster.key])
        has_alias = self._file.find(cluster.name) is not symbol
        return any(
            each.key == symbol.key or (each.name == cluster.name and not has_alias)
            for each in self._started
        )

    def _with_needs(self, cluster: m.Cluster) -> list[m.Cluster]:
        needed = dependencies_of([cluster.key], self._registry)
        return [each for each in needed if isinstance(each, m.Cluster)]

    def _needs_started(self, cluster: m.Cluster) -> bool:
        return any(map(self._is_started, self._with_needs(cluster)))

    def _is_worker(self, cluster: m.Cluster) -> bool:
        """A second command of the project may have a port, as for its metrics."""
        commands = {each.name for each in self._started if self._is_command(each)}
        needed = {each.name for each in self._with_needs(cluster)}
        is_second_command = self._is_command(cluster) and bool(commands) and commands <= needed
        return is_second_command or self._is_portless(cluster)

    def _is_command(self, cluster: m.Cluster) -> bool:
        return all(each.sandbox and not each.job for each in self._services(cluster))

    def _has_ports(self, cluster: m.Cluster) -> bool:
        return any(each.ports for each in self._services(cluster))

    def _is_portless(self, cluster: m.Cluster) -> bool:
        return not any(each.ports or each.job for each in self._services(cluster))

    def _services(self, cluster: m.Cluster) -> list[m.Service]:
        models = (self._registry[member.service.key].model for member in cluster.members)
        return [each for each in models if isinstance(each, m.Service)]
