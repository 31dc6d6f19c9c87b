"""Diagnostic for a statement of a scenario in a flow, with the reason why it cannot run there."""

from __future__ import annotations

from planc.diagnostics.diagnostic import Diagnostic
from planc.syntax.error_context import ErrorContext
from planc.syntax.expected_tokens import FLOW, line_keywords
from planc.syntax.foreign_syntax_rewrites import is_valid_in

_REASONS = {
    ("together",): (
        "a client sends one request at a time",
        "write the calls in order; a workload with several `clients` makes its flows overlap",
    ),
    ("pick",): (
        "the workload makes the random choices",
        "declare a flow for each choice, and give them shares with `mix`",
    ),
    ("eventually", "wait until", "always", "never", "stays"): (
        "its values change only when it calls an operation",
        "poll with `call OP(...) until CONDITION within 5s`, or put an `expect` into a loop",
    ),
    ("at", "over", "repeat every"): (
        "a flow has no timeline",
        "pause with `wait`, and loop with `repeat N times` or `repeat until`",
    ),
    ("call", "let", "set", "expect", "repeat until", "http", "exec", "python"): (
        "a flow calls only operations of its own client, and checks only their responses",
        "write `call OP(...)` or `expect call OP(...) has CONDITION`, without a node",
    ),
}
"""The reason and the help for the statements that begin with some words."""
_OF_SCENARIO = (
    "it concerns the whole scenario, and a load runs a flow many times at once",
    "move it to a scenario, or to a `steps` block that the scenario uses",
)


def statement_in_flow(context: ErrorContext) -> Diagnostic | None:
    """Explain a line of a flow that would be valid in a scenario."""
    line = context.line
    if context.facts.inside != FLOW or not (words := line.text.split()):
        return None
    is_statement = words[0] in line_keywords("fault") and is_valid_in(line.text, "fault")
    if not is_statement or is_valid_in(line.text, FLOW):
        return None
    starts = {words[0], " ".join(words[:2]), *({"together"} & set(words))}
    reason, help = next((_REASONS[each] for each in _REASONS if starts & set(each)), _OF_SCENARIO)
    return Diagnostic(
        "PLC0137",
        f"a flow cannot have this statement, because {reason}",
        line.source.span(line.start, line.end),
        label="wrong block",
        help=help,
    )
