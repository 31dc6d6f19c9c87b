"""The clusters of a library, described like the services of a Compose file.

One survey, one learner and one printer then serve both.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from planc import model as m
from planc.live.statement_compiler import PlanSnapshot
from planc_formats.compose.problems import Location
from planc_formats.compose.stack import Stack, StackService
from planc_formats.compose.yaml_tree import Node


def library_stack(root: Path, path: str, unsaved: Mapping[str, str]) -> Stack:
    """Raises CompileError and UsageError."""
    plan = PlanSnapshot(root, path, unsaved).starting(()).plan
    stack, node = Stack(), Node({}, Location(str(root / path)))
    for cluster in map(plan.declaration, plan.scenarios[0].clusters):
        assert isinstance(cluster, m.Cluster)
        service = plan.declaration(cluster.node_services[0])
        assert isinstance(service, m.Service)
        settings = _settings(root, service)
        needed = (plan.declaration(each.cluster.key).name for each in cluster.depends)
        settings["depends_on"] = {each: {"condition": "service_healthy"} for each in needed}
        if not service.job:
            stack.services[cluster.name] = StackService(cluster.name, settings, node)
            stack.port_names[cluster.name] = dict(service.ports)
    return stack


def _settings(root: Path, service: m.Service) -> dict[str, Any]:
    numbers = [number for _, number in service.ports]
    settings: dict[str, Any] = {"environment": {}}
    if service.sandbox:
        settings["build"] = {"context": str(root)}
        settings["ports"] = [{"target": each, "published": str(each)} for each in numbers]
    else:
        settings["expose"] = [str(each) for each in numbers]
    if service.restart:
        settings["restart"] = service.restart.when
    match service.ready:
        case m.Ready(probe=m.HttpCall(url=m.Constant(value=str(path))), has=None):
            settings["healthcheck"] = {"test": [f"localhost{path}"]}
        case m.Ready():
            settings["healthcheck"] = {}
    return settings
