"""Check that the backend supports each kind of fault that a scenario uses."""

from collections.abc import Iterator
from contextlib import contextmanager

from planc_runtime.errors import NotSupported
from planc_runtime.faults.hook_faults import hook_names, no_hook
from planc_runtime.interfaces.backend import ReportsMissing, World
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.faults import FAULTS, HOOKED_FAULTS, HOOKS, ON_PORT, hook_for
from planc_vocabulary.io_steps import AT_STEP
from planc_vocabulary.scenario_facts import Feature
lazy from planc_vocabulary.spellings import name_of

CAPABILITIES = {
    kind: definition.capability
    for kind, definition in FAULTS.items()
    if definition.capability != HOOKS
} | {ON_PORT: ON_PORT, AT_STEP: AT_STEP}
"""Byzantine faults, such as `lie`, are missing here because they use hooks of the service."""


@contextmanager
def needed_by(kind: str) -> Iterator[None]:
    """Record on each NotSupported which kind of fault has caused it."""
    try:
        yield
    except NotSupported as error:
        error.fault = error.fault or kind
        raise


def require(kind: str, world: World) -> None:
    """Raise NotSupported unless a world can inject this kind of fault, with the reason if known."""
    capability = CAPABILITIES.get(kind)
    if capability is None or capability in world.capabilities:
        return
    options = {ON_PORT: "limit a fault to one port", AT_STEP: "trigger a fault by a step"}
    fault_name = options.get(kind, name_of(kind))
    reason = world.missing.get(capability) if isinstance(world, ReportsMissing) else None
    raise NotSupported(
        world.name,
        f"{fault_name} here: {reason}" if reason else fault_name,
        help=f"`{name_of(kind)}` needs a backend with the capability {capability!r}",
    )


def require_hook(kind: str, world: World, declaration: ScenarioDeclaration) -> None:
    """Raise NotSupported if a world needs a hook for a fault, and no service has one."""
    if kind not in HOOKED_FAULTS or not isinstance(world, InjectsThroughHooks):
        return
    services = (nodes.service for cluster in declaration.clusters for nodes in cluster.members)
    offered = any(hook_for(kind, hook_names(service.hooks)) for service in services)
    # The services of a scenario's own clusters are known only when it runs.
    if not offered and Feature.OWN_CLUSTER not in declaration.facts.features:
        raise no_hook(world.name, kind, "a node")


def fault_kinds_in(declaration: ScenarioDeclaration) -> list[str]:
    """Return the kinds of fault that a scenario uses, directly or through fault declarations.

    They allow an unsupported scenario to be refused before anything starts.
    """
    return [word for word in declaration.requirements.words if word in CAPABILITIES]
