"""Notes on the parts of a plan that behave differently on `docker` than on `local`."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence

from planc import model as m
from planc.diagnostics import Diagnostic, Severity
from planc.pipeline.project_diagnostics import code_of
from planc.source import Span
from planc.vocabulary.backends.docker_differences import DIFFERENCES
from planc_vocabulary.fault_definition import Calls
from planc_vocabulary.faults import DAMAGING, DOWN_KINDS, FAULTS, FREEZING, kinds_intercepting

_FILE_FAULTS = kinds_intercepting(Calls.CHANGES) | DAMAGING
_BACKGROUND = re.compile(
    r"\s--(?:daemonize|daemon|fork|background)\b(?![-=\s]*(?:no|false|off)\b|-)"
)


def difference_notes(
    scenarios: Iterable[Sequence[m.Part]], has_image: Callable[[m.Service], bool]
) -> list[Diagnostic]:
    """Return one note for each difference, at its first use. A scenario is given as its parts."""
    first: dict[str, Span] = {}
    for parts in scenarios:
        for name, span in _uses(parts, has_image):
            first.setdefault(name, span)
    return [
        Diagnostic(
            code_of("backend-differs"),
            f"on `docker`, {DIFFERENCES[name].subject} {DIFFERENCES[name].on_docker}",
            span,
            severity=Severity.NOTE,
            label=f"on `local`, they {DIFFERENCES[name].on_local}",
            help=DIFFERENCES[name].advice,
        )
        for name, span in first.items()
    ]


def _uses(
    parts: Sequence[m.Part], has_image: Callable[[m.Service], bool]
) -> Iterator[tuple[str, Span]]:
    services = [part for part in parts if isinstance(part, m.Service)]
    for service in services:
        yield from _of_service(service, has_image(service))
    if not any(map(has_image, services)):
        return
    faults = [part for part in parts if isinstance(part, m.FaultInjection)]
    for fault in faults:
        if fault.name in _FILE_FAULTS:
            yield "disk", fault.span
        if FAULTS[fault.name].intercepts or fault.trigger is not None:
            yield "privileges", fault.span
    for part in parts:
        if isinstance(part, m.Client) and part.over == "exec" and part.program is None:
            yield "exec-client", part.span
        elif isinstance(part, m.ExecCall) and part.on is not None:
            yield "programs", part.span
            if any(fault.capability in DOWN_KINDS | FREEZING for fault in faults):
                yield "stopped-node", part.span


def _of_service(service: m.Service, has_image: bool) -> Iterator[tuple[str, Span]]:
    if has_image and service.setup is not None:
        yield "stopped-node", service.setup.span
    if has_image and service.needs:
        yield "needs", service.needs[0].span
    if not has_image and service.cwd is not None:
        yield "host-files", service.cwd.span
    if service.command is not None and _BACKGROUND.search(_literal_text(service.command)):
        yield "daemon", service.command.span


def _literal_text(text: m.Expression) -> str:
    if isinstance(text, m.Template):
        return " ".join(part for part in text.parts if isinstance(part, str))
    return str(getattr(text, "value", ""))
