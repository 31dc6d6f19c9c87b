"""The rules on which real scenarios may run side by side, for the scheduler of a session.

What a declaration tells is decided here. Everything else shows while a scenario runs, and
`backend_support.tenancy` then keeps it from the neighbours.
"""

import itertools
from collections.abc import Collection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple, Self

from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options
from planc_runtime.engine.usercode.dispatcher import is_unguarded
from planc_runtime.engine.usercode.probe_function_listing import probe_functions
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
from planc_runtime.pytest_plugin.run_records import GuardReport
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.scenario_facts import Feature

_THROTTLE = "throttle_cpu"


class _Tenant(NamedTuple):
    plan: str
    builds: frozenset[Service]


class Neighbours:
    """The tenancies of one session. A reason is a clause that can follow "because"."""

    def __init__(self) -> None:
        self._folder = TemporaryDirectory(prefix="planc-tenancies-", ignore_cleanup_errors=True)
        self._numbers = itertools.count()
        self._tenants: dict[Path, _Tenant] = {}
        self._sharing: dict[str, str] = {}
        """The reason of each plan in which a scenario has needed the host."""
        self._logs: dict[str, dict[str, int]] = {}
        """The `Tenancy.logs` of each plan's runs, since the last moment at which nothing ran."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._folder.cleanup()

    def reason_to_run_alone(
        self, declaration: ScenarioDeclaration, options: Options, tags: Collection[str]
    ) -> str | None:
        declared = _declared_reason(declaration, options, tags)
        return declared or self._sharing.get(declaration.plan.source)

    def admit(self, declaration: ScenarioDeclaration) -> Path | None:
        """Return the value of `Options.tenancy`, or None if a running scenario must end first."""
        tenant = _Tenant(declaration.plan.source, _builds(declaration))
        # Another build could replace a program that a running scenario starts again.
        if any(each.builds != tenant.builds for each in self._tenants.values()):
            return None
        name = str(next(self._numbers))
        if (tenancy := Tenancy.take(Path(self._folder.name), name)) is None:
            return None
        self._tenants[tenancy.folder] = tenant
        return tenancy.folder

    def guard_report_so_far(self, tenancy: Path) -> GuardReport:
        return GuardReport.of(Tenancy(tenancy), {})

    def leave(self, tenancy: Path) -> GuardReport:
        """Free the tenancy of a run whose processes have all ended."""
        own, plan = Tenancy(tenancy), self._tenants[tenancy].plan
        guard_report = GuardReport.of(own, self._logs_of(plan))
        del self._tenants[tenancy]
        own.leave()
        if not self._tenants:
            self._logs.clear()
        if guard_report.reason is not None:
            self._sharing.setdefault(plan, guard_report.reason)
        return guard_report

    def _logs_of(self, plan: str) -> dict[str, int]:
        logs = self._logs.setdefault(plan, {})
        for tenancy in (tenancy for tenancy, each in self._tenants.items() if each.plan == plan):
            logs |= {
                path: min(at, logs.get(path, at)) for path, at in Tenancy(tenancy).logs().items()
            }
        return logs


def _declared_reason(
    declaration: ScenarioDeclaration, options: Options, tags: Collection[str]
) -> str | None:
    if EXCLUSIVE in tags:
        return f"it has the tag `{EXCLUSIVE}`"
    if not traits_of(options.backend).side_by_side:
        return f"scenarios on `{options.backend}` may share their servers"
    if (facts := declaration.stated_facts) is None:
        return "its module is edited or old, so its Python may write any file"
    if Feature.FIND_LARGEST in facts.features:
        return "it has `find largest`"
    if judged := sorted(each for each in facts.measures if MEASURES[each].is_of_speed):
        return f"it judges {judged[0]}"
    if Feature.STEP_LATENCY in facts.features:
        return "it judges the latency of a step"
    if _THROTTLE in facts.faults:
        return "a throttled node must get its share of the CPU"
    if Feature.HOST_PROGRAM in facts.features:
        return "it runs a program in the project, where that may write any file"
    if own := [each for each in _python_of(declaration) if is_unguarded(each, options.backend)]:
        return f"{own[0]} runs in the project, where it may write any file"
    return None


def _python_of(declaration: ScenarioDeclaration) -> list[str]:
    required = declaration.requirements
    clients = (each.python for each in required.clients if each.python and each.over != "sql")
    services = (each.service for cluster in declaration.clusters for each in cluster.members)
    return [*clients, *required.functions, *(e for s in services for e in probe_functions(s))]


def _builds(declaration: ScenarioDeclaration) -> frozenset[Service]:
    services = (each.service for cluster in declaration.clusters for each in cluster.members)
    return frozenset(e for e in (*services, *declaration.builds) if e.build_command is not None)
