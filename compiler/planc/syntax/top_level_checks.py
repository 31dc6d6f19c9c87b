"""Checks that a plan file starts with exactly one header and has no calls outside a declaration."""

from collections.abc import Sequence

from planc.diagnostics.diagnostic import Related
from planc.syntax.nodes import Broken, ClientCall, ExecCall, Header, HttpCall, Let, Node, PythonCall
from planc.syntax.tree_builder.base import BuilderBase


def check_order(items: Sequence[Node], builder: BuilderBase) -> None:
    """Report a missing, duplicate or misplaced header, and calls outside a scenario."""
    headers = [item for item in items if isinstance(item, Header)]
    if not headers and not any(isinstance(item, Broken) for item in items):
        builder.report(
            "PLC0138",
            builder.span(0, 0),
            "the file has no header",
            label="expected a header here",
            help='write `plan "title"`, or `library "name"` if other plans use this file',
        )
    if headers and items[0] is not headers[0] and not isinstance(items[0], Broken):
        builder.report(
            "PLC0140",
            headers[0].span,
            f"`{headers[0].kind}` must come first in the file",
            label="another declaration precedes it",
            help="move it to the top",
        )
    for second in headers[1:]:
        builder.report(
            "PLC0139",
            second.span,
            "a file can have only one header",
            label="second header",
            help="split the file in two",
            related=(Related(headers[0].span, "first header"),),
        )
    for item in items:
        if isinstance(item, Let) and isinstance(
            item.value, ClientCall | HttpCall | ExecCall | PythonCall
        ):
            builder.report(
                "PLC0145",
                item.value.span,
                "a call is not allowed outside a scenario",
                label="top-level call",
                help="move the line into a scenario",
            )
