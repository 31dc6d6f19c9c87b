"""Static checks of what a scenario needs from pods, addresses and hooks on one backend."""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.source import Span
from planc.vocabulary import FAULTS
from planc_host.platform_support import with_backend
from planc_vocabulary.faults import HOOKED_FAULTS, VERSION_CHANGES, hook_for
from planc_vocabulary.measures import MEASURES

Problem = tuple[Span, str, str]
"""A location, a message and a fix."""


def without_unused_hooks(parts: Sequence[m.Part], backend: str) -> list[m.Part]:
    """Remove the hooks that the scenario does not run on a backend, with their commands."""
    used: set[object] = set()
    for fault in (each for each in parts if isinstance(each, m.FaultInjection)):
        if fault.name == "inject_hook" and isinstance(fault.amount, m.Constant):
            used.add(fault.amount.value)
        elif fault.name not in HOOKED_FAULTS or backend == "external":
            used.update((fault.name, "stop") if fault.name == "restart" else (fault.name,))
    unused = (each for each in parts if isinstance(each, m.Hook) and each.name not in used)
    removed = {id(part) for hook in unused if hook.has_undo for part in m.walk(hook)}
    return [each for each in parts if id(each) not in removed]


def unsupported_on_external(
    clusters: Sequence[m.Cluster], services: Sequence[m.Service], parts: Sequence[m.Part]
) -> Iterator[Problem]:
    for cluster in (each for each in clusters if not each.addresses):
        message = f"`external` starts nothing, and the cluster `{cluster.name}` has no addresses"
        yield cluster.span, message, 'add `addresses "HOST:PORT"` to it'
    hooks = {hook.name for service in services for hook in service.hooks if hook.has_undo}
    for part in parts:
        match part:
            case m.FaultInjection(name=name) if name in HOOKED_FAULTS and not hook_for(name, hooks):
                message = f"`external` cannot `{FAULTS[name].form}` without a hook `{name}`"
                fix = f'declare it in the service: hook {name} exec "..." undo exec "..."'
                yield part.span, message, fix
            case m.FaultInjection(name=name) if name in VERSION_CHANGES:
                fix = "define the change as a hook, and `inject` it"
                yield part.span, f"`external` cannot `{FAULTS[name].form}`", fix
            case m.Mock():
                yield part.span, "`external` cannot run a mock", f"run it {with_backend('local')}"
            case m.ExpectNoLogLine() | m.ExpectReached() | m.Apply(function="log"):
                yield part.span, "`external` cannot read the logs of a server", "use its metrics"
            case m.Member(field="exit" | "killed") if part.value.type in ("nodes", "cluster"):
                yield part.span, "`external` cannot see how a server exits", "check it with `exec`"
            case m.Apply(function="children" | "connections" as name):
                yield (
                    part.span,
                    f"`external` cannot count the {name} of a server",
                    "use its metrics",
                )
            case m.Measure(name=name) if MEASURES[name].gauge:
                message = f"`external` cannot measure the {MEASURES[name].gauge} of a server"
                yield part.span, message, "use its metrics"


def without_program(services: Sequence[m.Service], backend: str) -> Iterator[Problem]:
    """Report the services that describe only pods or running servers."""
    for service in (each for each in services if not each.has_program):
        message = f"`{backend}` has no program to start for the service `{service.name}`"
        yield service.span, message, "give it a `command`, `python` or `image` too"
