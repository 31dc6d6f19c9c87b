"""The error for a `together` around one loop, and its fix, which starts the rounds at once."""

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Edit
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

_MESSAGE = "nothing runs concurrently, because the rounds of this loop run in order"


def check_serial_rounds(problems: DiagnosticSink, file: n.File) -> None:
    """Report each `together` whose only statement is a loop with rounds in order."""
    if file.source is None:
        return
    for block in walk(file.declarations):
        match block:
            case n.Together(body=(n.RepeatTimes(together=False) | n.For(together=False) as loop,)):
                _report(problems, file.source.text, block, loop)


def _report(
    problems: DiagnosticSink, text: str, block: n.Together, loop: n.RepeatTimes | n.For
) -> None:
    operand = loop.times if isinstance(loop, n.RepeatTimes) else loop.values
    brace = text.index("{", operand.span.end)
    head = f"{text[loop.span.start : brace].rstrip()} together"
    # Comments can stand before and after the loop.
    before = text[text.index("{", block.span.start) + 1 : loop.span.start].lstrip()
    after = text[brace : block.span.end - 1].rstrip()
    fixed = f"{before}{head} {after}"
    if '"""' not in fixed and loop.span.line > block.span.line:
        indent = " " * (loop.span.column - block.span.column)
        fixed = fixed.replace(f"\n{indent}", "\n")
    problems.report(
        "idle-statement",
        block.span,
        _MESSAGE,
        help=f"start the rounds at once: {' '.join(head.split())} {{ ... }}",
        fix=(Edit(block.span, fixed),),
    )
