"""Check that each parameter which a project declares or sets has an effect."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from planc import model as m
from planc.diagnostics import Severity, did_you_mean
from planc.source.span import Span
from planc_host.bundled_libraries import is_bundled
lazy from planc.analysis.loading.project_loader import Project, SourceTree
lazy from planc.analysis.loading.python_parameter_reads import parameters_read

_Pairs = Iterable[tuple[str, m.Expression]]


class ParameterChecker:
    """Checks one plan. `declarations` are those of all its files, including the unused ones."""

    def __init__(
        self,
        project: Project,
        file: SourceTree,
        plan: m.Plan,
        declarations: Sequence[m.Declaration],
    ) -> None:
        self._project, self._file, self._plan = project, file, plan
        self._declarations = declarations
        self._services = {each.key: each for each in declarations if isinstance(each, m.Service)}

    def check(self, reported: set[Span]) -> None:
        """Warn about each place that is not yet in `reported`, which plans share."""
        for name, value, services in self._assignments():
            if value.span in reported or is_bundled(value.span.path) or not services:
                continue
            interpolated = [self._interpolated(each) for each in services]
            if any(each is None or name in each for each in interpolated):
                continue
            if self._read_by_python is None or name in self._read_by_python:
                continue
            used = self._read_by_python.union(*filter(None, interpolated))
            known = [each for s in services for each, _ in s.params if each in used]
            listed = ", ".join(f"`{each}`" for each in dict.fromkeys(known))
            fix = f"remove it, or write `{{param.{name}}}` in a setting of the service"
            reported.add(value.span)
            self._project.problems.report(
                "unused-parameter",
                value.span,
                f"nothing uses the parameter `{name}`, so this value has no effect",
                help=did_you_mean(name, known) or fix + (listed and f"; it uses {listed}"),
                severity=Severity.WARNING,
            )

    def _assignments(self) -> Iterator[tuple[str, m.Expression, list[m.Service]]]:
        """Yield each value of a parameter with the services that could use it."""
        parts = list(m.walk(self._plan.scenarios))
        parts += m.walk(tuple(e for e in self._declarations if isinstance(e, m.FaultDeclaration)))
        versions = [each for each in parts if isinstance(each, m.Version)]
        upgraded = self._named(each.service for each in versions if each.service)
        services = list(self._services.values())

        def each_of(
            pairs: _Pairs, users: list[m.Service]
        ) -> Iterator[tuple[str, m.Expression, list[m.Service]]]:
            return ((name, value, users) for name, value in pairs)

        for service in services:
            # An extension inherits the parameters and the planted bugs of its base.
            for name, value in service.params:
                yield name, value, [e for e in services if any(v is value for _, v in e.params)]
            for plant in service.plants:
                heirs = [e for e in services if any(each is plant for each in e.plants)]
                yield from each_of(plant.params, heirs)
        clusters = [e for e in (*self._declarations, *parts) if isinstance(e, m.Cluster)]
        for cluster in clusters:
            for name, value in cluster.settings:
                heirs_of = (e for e in clusters if any(v is value for _, v in e.settings))
                members = self._named(line.service for e in heirs_of for line in e.members)
                yield name, value, [*members, *upgraded]
        running = self._named(line.service for each in clusters for line in each.members)
        for version in versions:
            own = self._named([version.service]) if version.service else [*running, *upgraded]
            yield from each_of(version.params, own)

    def _named(self, references: Iterable[m.Reference]) -> list[m.Service]:
        return [self._services[each.key] for each in references if each.key in self._services]

    def _interpolated(self, service: m.Service) -> set[str] | None:
        """Return the parameters in a service's settings, or None if they use `param` as a whole."""
        releases = (
            each.release
            for each in (
                *self._declarations,
                *(c for s in self._plan.scenarios for c in s.own_clusters),
            )
            if isinstance(each, m.Cluster)
            and any(e.service.key == service.key for e in each.members)
        )
        parts = list(m.walk((service, *releases)))
        members = [each for each in parts if isinstance(each, m.Member) and _is_param(each.value)]
        if len(members) < sum(map(_is_param, parts)):
            return None
        return {each.field for each in members}

    @cached_property
    def _read_by_python(self) -> set[str] | None:
        own = (each for each in self._declarations if not is_bundled(each.span.path))
        parts = m.walk((*own, *self._plan.declarations, *self._plan.scenarios))
        references = {reference for each in parts if (reference := _python_of(each))}
        return parameters_read(self._project.root, self._file, references)


def _is_param(part: m.Part) -> bool:
    return isinstance(part, m.Reference) and (part.means, part.name) == ("word", "param")


def _python_of(part: m.Part) -> str | None:
    if isinstance(part, m.PythonCall):
        return part.reference
    return part.python if isinstance(part, m.Service | m.Client) else None
