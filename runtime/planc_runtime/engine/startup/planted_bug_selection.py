"""Validation and merging of the deliberate bugs that a mutation test enables in a service."""

from collections.abc import Mapping, Sequence
from typing import Any

from planc_runtime.engine.nodes.template_rendering import plain
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import PlantedBug, Service
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.values.scope import Scope


def planted(service: Service, wanted: Sequence[str]) -> PlantedBug | None:
    """Return the enabled bugs of a service as one. Raises CannotRun if they conflict."""
    plants = {name: service.plants[name] for name in wanted if name in service.plants}
    if len(plants) < 2:
        return next(iter(plants.values()), None)
    args = [piece for p in plants.values() if p.args is not None for piece in (p.args, " ")]
    return PlantedBug(
        "; ".join(plant.sentence for plant in plants.values()),
        env=_merged("env", {name: plant.env for name, plant in plants.items()}),
        args=Text(tuple(args)) if args else None,
        params=_merged("param", {name: plant.params for name, plant in plants.items()}),
    )


def _merged(setting: str, by_bug: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    first: dict[str, tuple[str, Any]] = {}
    for bug, values in by_bug.items():
        for name, value in values.items():
            other, earlier = first.setdefault(name, (bug, value))
            if describe(earlier) != describe(value):
                raise CannotRun(
                    f"the planted bugs `{other}` and `{bug}` set `{setting} {name}` differently",
                    help="plant them in separate runs",
                )
    return {name: value for name, (_, value) in first.items()}


def parameters(
    settings: Mapping[str, Any], service: Service, plant: PlantedBug | None, scope: Scope
) -> dict[str, Any]:
    """Return a service's parameters. A planted bug overrides the cluster, which overrides the
    service.
    """
    chosen: dict[str, Any] = dict(service.params)
    chosen.update({name: v for name, v in settings.items() if name in service.params})
    chosen.update(plant.params if plant else {})
    return {name: plain(value, scope) for name, value in chosen.items()}
