"""Expansion of a plan with configurations into plain plans, whose parameters are `let`s."""

from collections.abc import Iterator

from planc import model as m
from planc.syntax import nodes as n


def plain_texts(plan: m.Plan, header: n.Header, text: str) -> Iterator[str]:
    """Yield the text of each configuration, in which each scenario keeps its line."""
    start, end = header.loops[0].span.start, header.loops[-1].span.end
    line_breaks = "\n" * text.count("\n", start, end)
    rest = text[:start] + text[end : header.span.end] + line_breaks + text[header.span.end :]
    for parameters in plan.configurations:
        yield rest + "".join(f"\nlet {name} = {value}\n" for name, value in parameters)
