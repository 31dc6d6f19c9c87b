"""Static checks for what the `kubernetes` backend cannot run, apart from missing capabilities."""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.source import Span
from planc.vocabulary import FAULTS

_PUSH = 'push the image to a registry, and name it with `image "NAME"`'


def unsupported_on_kubernetes(parts: Sequence[m.Part]) -> Iterator[tuple[Span, str, str]]:
    """Yield the location, the message and the fix of each problem in the parts of a scenario."""
    clusters = [part for part in parts if isinstance(part, m.Cluster)]
    started = {*each.node_services for each in clusters if each.pods is None}
    for part in parts:
        match part:
            case m.Service() if part.key in started:
                yield from _unsupported_service(part)
            case m.Version() if part.build or part.args:
                yield part.span, "`kubernetes` cannot build an image", _PUSH
            case m.FaultInjection() if _needs_release(part) and not any(c.pods for c in clusters):
                message = f"`{FAULTS[part.name].form}` needs pods that a controller replaces"
                yield part.span, message, "give the cluster a `statefulset` or a `deployment`"


def _needs_release(fault: m.FaultInjection) -> bool:
    return fault.name in FAULTS and FAULTS[fault.name].category == "pod"


def _unsupported_service(service: m.Service) -> Iterator[tuple[Span, str, str]]:
    if service.compose is not None:
        return
    if service.image is not None and service.image.name is None:
        yield service.image.span, f"`kubernetes` cannot build the image of `{service.name}`", _PUSH
    elif not service.has_program:
        message = f"`kubernetes` has nothing to run for the service `{service.name}`"
        yield service.span, message, "give it an `image`, or give its cluster a `statefulset`"
    elif service.image is None and (needs := [n for n in service.needs if n.form == "binary"]):
        message = f"`kubernetes` has no `{needs[0].name}` for the service `{service.name}`"
        yield needs[0].span, message, "give it an `image`, or give its cluster a `statefulset`"
