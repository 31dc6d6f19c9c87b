"""Abstract base class of the expression type checker, which its helper modules import to avoid a
cycle.
"""

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions.expression_checks import ExpressionChecks
from planc.analysis.expressions.name_resolution import NameResolver
from planc.analysis.loading.python_module_checks import PythonModules
from planc.analysis.names.symbol_tables import Symbol
from planc.source.span import Span


class ResolverBase(ExpressionChecks):
    """Name resolution and checks, with `analyse` left abstract.

    The resolvers for operators, functions and members call `analyse` on their operands. They depend
    on this class, and not on `ExpressionResolver`, which dispatches to them.
    """

    def __init__(
        self, problems: DiagnosticSink, registry: dict[str, Symbol], modules: PythonModules | None
    ) -> None:
        super().__init__(problems)
        self.modules = modules
        self.compared_nodes: dict[Span, list[str]] = {}
        """The strings with which a request's `node` is compared. Only a scenario can check them."""
        self.names = NameResolver(self, problems, registry, modules.project if modules else None)

    def source_of(self, span: Span) -> str:
        """Return the text of an expression on one line, or "" if no file has it."""
        file = self.modules.project.files.get(span.path) if self.modules else None
        source = file.tree.source if file else None
        text = source.text[span.start : span.end] if source else ""
        return " ".join(line.strip() for line in text.split("\n"))
