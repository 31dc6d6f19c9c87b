"""Emitter of code in pieces that share one namespace, for the statements of a held cluster."""

from collections.abc import Iterable

from planc import model as m
from planc.emit.module_template_data import ModuleBuilder
from planc.emit.python_names import Names, identifier
from planc.emit.scenario_body import ScenarioBodyWriter
from planc.emit.syntax_allowlist import require_allowed


class Increments:
    """Emits each declaration once, because a client's connections belong to its object."""

    def __init__(self, path: str, scenario: m.Scenario) -> None:
        self._names = Names()
        self._module = ModuleBuilder(path, "", self._names, ())
        self.clusters: dict[str, str] = {}
        """The name of the running cluster that the runtime must assign to each variable."""
        columns = scenario.cases.columns if scenario.cases else ()
        for name in (*(loop.name for loop in scenario.loops), *columns):
            self._names.allocate(name, identifier(name))

    def emit(self, needed: Iterable[m.AnyDeclaration], body: tuple[m.Statement, ...]) -> str:
        """Return code with `await` at its top level."""
        names, lines = self._names, ["import planc_runtime.api as planc"]
        for each in needed:
            if isinstance(each, m.Cluster):
                self.clusters[names.allocate(each.key, identifier(each.name))] = each.name
            elif names.find(each.key) is None:
                lines += self._module.declaration(each).lines
        writer = ScenarioBodyWriter(names, names, self._module.marks)
        # A line that is typed later may `set` any variable.
        settable = (e.changed(is_mutable=True) if isinstance(e, m.Bind) else e for e in body)
        writer.statements(tuple(settable), 0)
        text = "\n".join([*lines, *writer.lines, ""])
        require_allowed(text, bound={"s", *names.taken})
        return text
