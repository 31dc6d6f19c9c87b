"""Builder of the imports, declarations and test functions that fill the template of a generated
Python module.
"""

import shlex
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from planc import model as m
from planc.emit import literals
from planc.emit.action_lowering import Actions
from planc.emit.declaration_lowering import Declarations, constants
from planc.emit.expression_lowering import Expressions
from planc.emit.prerequisite_collector import (
    later_builds,
    needed_variables,
    pod_fault_targets,
    user_code,
)
from planc.emit.pretty_printer import Statement, fits, lay_out, spread
from planc.emit.python_names import (
    Names,
    identifier,
    is_defined_with,
    name_all,
    name_tests,
    name_with_libraries,
)
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    Dict,
    List,
    Tuple,
    Variable,
    entry,
    keyword,
    planc,
    positional,
    strings,
)
from planc.emit.scenario_body import ScenarioBodyWriter
from planc.emit.source_line_comments import SourceMarks, with_facts
from planc.emit.unit_literals import UNITS, units_of
from planc.model.scenario_facts import marked_reasons
from planc_host.bundled_libraries import is_bundled
from planc_vocabulary.format_versions import MODULE
from planc_vocabulary.simulator_versions import FIRST

LibraryPathOf = Callable[[str], str]
"""Maps a library's path to the path of its module, relative to the module that loads it.
It maps a plan to ""."""


@dataclass(frozen=True, slots=True)
class Block:
    """A top-level statement of the module."""

    lines: tuple[str, ...]
    function: bool = False
    space: int = 1
    """The number of blank lines above it, which is two around functions."""


@dataclass(frozen=True, slots=True)
class ModuleView:
    source: str
    command: str
    docstring: str
    start: tuple[str, ...]
    """The lines that declare the plan and load its libraries."""
    blocks: tuple[Block, ...]


@dataclass(frozen=True, slots=True)
class PlanView:
    """The view of a plan's module, and the names of its tests in order."""

    view: ModuleView
    tests: tuple[str, ...]


def view(
    plan: m.Plan, place: LibraryPathOf | None = None, *, states_facts: bool = True
) -> PlanView:
    """Lower a plan. Without `place`, the library declarations that it uses are inlined."""
    if place is None:
        names, tests = name_all(plan)
        return _PlanModule(plan, names, plan.declarations, states_facts).view(tests)
    # The module of a used plan holds its tests, so its declarations are inlined.
    inlined = {plan.path, *(path for path in plan.uses if not place(path))}
    names, libraries = name_with_libraries(inlined, plan.declarations, shared=False)
    own = tuple(e for e in plan.declarations if is_defined_with(inlined, e) or e.is_inline)
    module = _PlanModule(plan, names, own, states_facts, load_libraries(libraries, place))
    return module.view(name_tests(names, plan.scenarios))


def view_library(library: m.Library, place: LibraryPathOf) -> ModuleView:
    """Lower the declarations of a library."""
    names, libraries = name_with_libraries({library.path}, library.declarations, shared=True)
    own = tuple(each for each in library.declarations if is_defined_with({library.path}, each))
    return ModuleBuilder(
        library.path, f"Library {library.title}", names, own, load_libraries(libraries, place)
    ).build_view()


def load_libraries(libraries: Mapping[str, str], place: LibraryPathOf) -> tuple[str, ...]:
    """Return the lines that load the modules of libraries."""
    return tuple(
        line
        for path, name in libraries.items()
        for line in lay_out(Statement(planc("library", Constant(place(path))), f"{name} = "))
    )


class ModuleBuilder:
    """Builds a module of declarations. `start` holds its first lines."""

    def __init__(
        self,
        path: str,
        title: str,
        names: Names,
        declarations: tuple[m.AnyDeclaration, ...],
        start: tuple[str, ...] = (),
    ) -> None:
        self.path = path
        self.title = title
        self.names = names
        self.declarations = tuple(each for each in declarations if not each.is_inline)
        loads = (each for each in declarations if isinstance(each, m.Workload | m.Suite))
        names.inline |= {each.key: each for each in loads if each.is_inline}
        self.start = start
        self.marks = SourceMarks(path)
        self.exprs = Expressions(names)

    def build_view(self, *scenarios: Block) -> ModuleView:
        blocks = [*map(self.declaration, self.declarations), *scenarios]
        command = f"planc compile {shlex.quote(self.path)}"
        return ModuleView(
            source=literals.comment(self.path),
            command="make renew" if is_bundled(self.path) else literals.comment(command),
            docstring=literals.docstring(self.title),
            start=self.start,
            blocks=tuple(add_blank_lines(blocks)),
        )

    def declaration(self, node: m.AnyDeclaration) -> Block:
        if isinstance(node, m.FaultDeclaration):
            return Block(tuple(self.fault(node)), function=True)
        name = self.names.allocate(node.key, identifier(node.name))
        code: Code = Declarations(self.exprs, self.marks).lower(node)
        if not isinstance(node, m.Let):
            code = spread(code)
        comment = self.marks.comment(node)
        return Block(tuple(lay_out(Statement(code, f"{name} = ", comment=comment))))

    def names_inside(self, node: m.Item) -> Names:
        keys = [*m.references(node), *(node.unpacked_lets if isinstance(node, m.Scenario) else ())]
        loads = tuple(self.names.inline.get(key) for key in keys)
        return self.names.inside((*keys, *m.references(loads)))

    def fault(self, node: m.FaultDeclaration) -> list[str]:
        local = self.names_inside(node)
        parameters = [local.allocate(each, identifier(each)) for each in node.parameters]
        typed = [f"{each}: planc.Expr" for each in parameters]
        name = self.names.allocate(node.key, identifier(node.name))
        comment = self.marks.comment(node)
        if node.place == "scenario":
            writer = ScenarioBodyWriter(self.names, local, self.marks)
            writer.statements(node.body, 1)
            head = signature(f"async def {name}", ["s: planc.Scenario", *typed], "None")
            return [f"# {comment}", *head, *writer.lines]
        actions = Actions(Expressions(self.names, local), self.marks)
        code = planc("fault", Constant(node.name), *actions.arguments(node.body, node))
        body = lay_out(Statement(code, "return ", comment=comment), 1)
        return [f"# {comment}", *signature(f"def {name}", typed, "planc.Action"), *body]


class _PlanModule(ModuleBuilder):
    def __init__(
        self,
        plan: m.Plan,
        names: Names,
        declarations: tuple[m.AnyDeclaration, ...],
        states_facts: bool,
        loaded: tuple[str, ...] = (),
    ) -> None:
        super().__init__(plan.path, plan.title, names, declarations)
        self.plan = plan
        self.states_facts = states_facts
        self.start = (*self.header(), *(("", *loaded) if loaded else ()))

    def view(self, tests: tuple[str, ...]) -> PlanView:
        pairs = zip(self.plan.scenarios, tests, strict=True)
        return PlanView(
            self.build_view(*(self.scenario(each, test) for each, test in pairs)), tests
        )

    def header(self) -> list[str]:
        plan = self.plan
        arguments = [Argument(Constant(plan.title)), keyword("source", Constant(plan.path))]
        arguments += constants({"owner": plan.owner or None})
        arguments += [keyword("tags", strings(plan.tags))] if plan.tags else []
        arguments += constants({"severity": plan.severity})
        arguments += constants({"about": plan.about or None, "seed": plan.seed})
        arguments += constants(
            {"simulator": plan.simulator, "stress": plan.stress, "version": MODULE}
        )
        comment = self.marks.at(plan.path, plan.line)
        return lay_out(Statement(spread(planc("plan", *arguments)), "PLAN = ", comment=comment))

    def scenario(self, node: m.Scenario, test: str) -> Block:
        local = self.names_inside(node)
        columns = [*(loop.name for loop in node.loops), *(node.cases.columns if node.cases else ())]
        parameters = {each: local.allocate(each, identifier(each)) for each in columns}
        comment = self.marks.comment(node)
        typed = ["s: planc.Scenario", *(f"{each}: planc.Expr" for each in parameters.values())]
        function = signature(f"async def {test}", typed, "None")
        lets = [each for each in map(self.plan.find, node.unpacked_lets) if isinstance(each, m.Let)]
        body = ScenarioBodyWriter(self.names, local, self.marks).body(node, lets)
        function += with_facts(body, self.plan, node) if self.states_facts else body
        decorator = self.decorator(node, parameters)
        lines: list[str] = []
        for each in (decorator, *self.tables(node, parameters)):
            lines += lay_out(Statement(each, "@", comment=comment))
        return Block((*lines, *function), function=True)

    def decorator(self, node: m.Scenario, parameters: dict[str, str]) -> Code:
        title = _TitleExpressions(self.names, parameters).lower(node.title)
        arguments = [Argument(Variable("PLAN")), Argument(title)]
        for name, keys in (("clusters", node.clusters), ("mocks", node.mocks)):
            variables = [Variable(self.names.allocate(key, "x")) for key in keys]
            arguments += [keyword(name, List(positional(*variables)))] if variables else []
        for name, labels in (
            ("covers", node.covers),
            ("catches", node.catches),
            ("tags", node.tags),
            ("parts", tuple(each.title for each in node.parts)),
        ):
            arguments += [keyword(name, strings(labels))] if labels else []
        arguments += constants(
            {"severity": node.severity, "timeout": node.timeout, "seed": node.seed}
        )
        arguments += constants(
            {"simulator": _origin_of_seed(self.plan, node), "stress": node.stress}
        )
        arguments += [keyword("only_on", strings(node.only_on))] if node.only_on else []
        if node.skip_on:
            skipped = {name: entry(name, Constant(reason)) for name, reason in node.skip_on}
            arguments.append(keyword("skip_on", Dict(tuple(skipped.values()))))
        arguments += constants({"xfail": node.xfail or None, "mortal": node.mortal or None})
        if reasons := marked_reasons(self.plan, node):
            arguments.append(keyword("known_bugs", strings(tuple(reasons))))
        arguments += constants({"idle_faults": node.allows_idle_faults or None})
        if allows := [_allow(each) for each in node.allows_of_requests]:
            arguments.append(keyword("allows", List(positional(*allows))))
        if units := units_of(node):
            named = [entry(parameters[name], Constant(unit)) for name, unit in units.items()]
            arguments.append(keyword("units", Dict(tuple(named))))
        if targets := pod_fault_targets(self.plan, node):
            kinds = (entry(kind, strings(names)) for kind, names in targets.items())
            arguments.append(keyword("fault_targets", Dict(tuple(kinds))))
        if run := user_code(self.plan, node):
            arguments.append(keyword("user_code", List(positional(*map(self.run, run)))))
        if built := later_builds(self.plan, node):
            arguments.append(keyword("builds", List(positional(*map(self.run, built)))))
        if needed := needed_variables(self.plan, node):
            arguments.append(keyword("variables", strings(needed)))
        return spread(planc("scenario", *arguments))

    def run(self, function: str | m.Client | m.Service) -> Code:
        """Lower a Python reference, or the name of a client or service."""
        if isinstance(function, str):
            return Constant(function)
        return Variable(self.names.allocate(function.key, identifier(function.name)))

    def tables(self, node: m.Scenario, parameters: dict[str, str]) -> list[Call]:
        found = []
        for loop in node.loops:
            name = Constant(parameters[loop.name])
            found.append(planc("for_values", name, self.exprs.lower(loop.values)))
        if node.cases is not None:
            names = strings(tuple(parameters[each] for each in node.cases.columns))
            rows = map(self.row, node.cases.rows, node.cases.details, strict=False)
            found.append(planc("cases", names, spread(List(positional(*rows)))))
        return found

    def row(self, cells: tuple[m.Expression, ...], details: m.RowDetails) -> Code:
        values = positional(*map(self.exprs.lower, cells))
        marks = [keyword("tags", strings(details.tags))] if details.tags else []
        marks += constants({"xfail": details.xfail or None})
        return planc("marked_row", *values, *marks) if marks else row_of(values)


class _TitleExpressions(Expressions):
    """Lowers a title, whose columns are looked up at run time by their Python names.

    Amounts are formatted with their units, because the values are plain numbers at run time.
    """

    def __init__(self, module: Names, parameters: dict[str, str]) -> None:
        super().__init__(module)
        self.parameters = parameters

    def reference(self, reference: m.Reference) -> Code:
        if reference.name in self.parameters and not reference.key:
            column = planc("var", Constant(self.parameters[reference.name]))
            unit = UNITS.get(reference.type)
            return planc("amount", column, Constant(unit)) if unit else column
        return super().reference(reference)


def row_of(cells: tuple[Argument, ...]) -> Code:
    """Lower a table row. A single cell becomes a list, which can be split over several lines."""
    return Tuple(cells) if len(cells) > 1 else List(cells)


def add_blank_lines(blocks: list[Block]) -> list[Block]:
    """Put two blank lines around each function."""
    before = [False, *(block.function for block in blocks)]
    return [
        replace(block, space=2 if block.function or above else 1)
        for block, above in zip(blocks, before, strict=False)
    ]


def signature(head: str, parameters: list[str], returns: str) -> list[str]:
    """Lay out the signature of a function."""
    line = f"{head}({', '.join(parameters)}) -> {returns}:"
    if fits(line) or not parameters:
        return [line]
    return [f"{head}(", *(f"    {each}," for each in parameters), f") -> {returns}:"]


def _allow(line: m.Suppression) -> Code:
    scope = constants({"of": line.operation, "on": line.workload})
    return planc("allow", Constant(line.rule), *scope)


def _origin_of_seed(plan: m.Plan, scenario: m.Scenario) -> int | None:
    """Return the simulator that a scenario's seed is from, unless the plan's header says that.

    `allow fixed-seed` marks a regression test. Without a version, as in the earliest findings,
    nothing shows that its seed still repeats its run.
    """
    if scenario.simulator or plan.simulator or (scenario.seed is None and plan.seed is None):
        return scenario.simulator
    is_saved = any(each.rule == "fixed-seed" for each in (*plan.allows, *scenario.allows))
    return FIRST if is_saved else None
