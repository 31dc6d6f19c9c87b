"""Outline of a Compose stack as plan text, from which the editor completes and finds its names."""

from pathlib import Path

from planc.analysis.compose.stack_loader import LoadedStack, load_used_stack
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.cache import Inputs
from planc.syntax import nodes as n
lazy from planc_formats.compose.stack import plan_name


def read_stack(root: str, user: str, node: n.UseStack) -> LoadedStack:
    return load_used_stack(Path(root), user, node, Inputs(root).data, DiagnosticSink())


def outline(used: LoadedStack) -> str:
    """Return one cluster for each service, in the line where the first file defines it."""
    lines: dict[int, str] = {}
    if used.stack:
        for service in used.stack.services.values():
            span, name = used.span(service.node.location), plan_name(service.name)
            line = span.line if span.path == used.files[0] else 1
            while line in lines:
                line += 1
            lines[line] = f"cluster {name} {{ nodes {service.replicas} of {name} as {name} }}"
    return "".join(f"{lines.get(line + 1, '')}\n" for line in range(max(lines, default=0)))
