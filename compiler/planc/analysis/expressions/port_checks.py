"""Check of a port that a plan gives by its number."""

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.source.span import Span
from planc_vocabulary.port_selection import declares


def check_published_port(
    problems: DiagnosticSink, port: str, services: list[m.Service], span: Span
) -> None:
    """Report a port number that a Compose service has only on the host."""
    if any(declares(dict(each.ports), port) for each in services):
        return
    for each in services:
        if each.compose:
            for host, container in each.compose.published:
                if str(host) == port and host != container:
                    message = (
                        f"{port} is the host's port of `{each.name}`, which planc does not publish"
                    )
                    help = f"use the container's port: {container}"
                    problems.report("published-port", span, message, help=help)
                    return
