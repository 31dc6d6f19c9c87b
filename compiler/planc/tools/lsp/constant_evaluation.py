"""Compile-time evaluation of a plan's constants, clusters and timings for hover text and inlay
hints.

Only the requested declaration and its dependencies are analysed. Offsets in the result are relative
to the analysed chunk.
"""

from collections.abc import Callable

from planc import model as m
from planc.analysis import Analyzer
from planc.analysis.scenarios.scenario_resolver import scenario
from planc.syntax import nodes as n
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.project_index import Project
from planc.tools.show.text_formatting import SourceText, seconds, share
from planc.tools.show.timeline_builder import Timeline, timeline

_FORMATTERS: dict[str, Callable[[float], str]] = {
    "duration": seconds,
    "percent": share,
    "size": lambda value: f"{value:,.0f} bytes",
    "rate": lambda value: f"{value:,.6g}/s",
    "bandwidth": lambda value: f"{value:,.6g} bit/s",
}


class Values:
    """On-demand analysis of the current version of one file."""

    def __init__(self, project: Project, document: Document) -> None:
        self.document = document
        self.analyzer: Analyzer = project.analyzer()
        self.file = self.analyzer.project.load(document.path)
        self.symbols = self.analyzer.symbols(self.file)

    def declaration(self, name: str, kind: str = "") -> m.Declaration | None:
        """Return the model of a declaration, with defaults applied."""
        symbol = self.symbols.find(name, kind)
        return symbol.model if symbol else None

    def scenario(self, positioned: PositionedChunk) -> tuple[m.Scenario, Timeline] | None:
        """Return the model and the timeline of the scenario in a chunk."""
        node = next((each for each in positioned.chunk.items if isinstance(each, n.Scenario)), None)
        if node is None:
            return None
        model = scenario(self.analyzer.resolver, node, self.symbols, positioned.index)
        plan = m.Plan(
            path=self.document.path,
            line=1,
            title="",
            declarations=self.analyzer.used_declarations([self.symbols], (model,)),
            scenarios=(model,),
        )
        source_text = SourceText({"": positioned.chunk.source})
        return model, timeline(plan, model, source_text)


def format_constant(expression: m.Expression) -> str:
    """Format the value of a constant expression, or return "" if it is not constant."""
    match expression:
        case m.Constant(value=value) | m.Reference(known=True, value=value):
            return scalar(value, expression.type)
        case m.ListOf(items=items):
            inside = [format_constant(item) for item in items]
            return f"[{', '.join(inside)}]" if all(inside) else ""
    return ""


def scalar(value: m.Scalar, kind: str) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, int | float):
        formatter = _FORMATTERS.get(kind)
        return formatter(value) if formatter else f"{value:.12g}"
    if isinstance(value, str):
        return f'"{value}"'
    return "none"
