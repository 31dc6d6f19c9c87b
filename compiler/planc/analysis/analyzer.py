"""Entry point of semantic analysis, which builds the model of each plan in a project.

    symbols of every file -> each declaration, on first use -> scenarios -> plan

One pass collects the errors of all files. A model is built even if there are errors, but it is
valid only if there are none.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc import model as m
from planc.analysis.allowance_checks import check_allowances
from planc.analysis.clients.client_resolver import client
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.loop_resolver import check_parts
from planc.analysis.loading.project_loader import Project, SourceTree
from planc.analysis.loading.python_module_checks import PythonModules
from planc.analysis.loading.used_stack import report_different_options
from planc.analysis.names.implied_declarations import (
    imply_clusters,
    imply_workloads,
    place_workloads,
)
from planc.analysis.names.scenario_dependencies import (
    bare_nodes,
    dependencies_of,
    mentioned_clusters,
)
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import OWN_NODES_HELP, Declared, FileSymbols, Symbol
from planc.analysis.preflight import check_declarations, check_plan
from planc.analysis.preflight.early_lines import check_early_lines
from planc.analysis.preflight.serial_rounds import check_serial_rounds
from planc.analysis.scenarios.idle_workers import check_unused_clusters
from planc.analysis.scenarios.scenario_resolver import (
    is_in_source,
    resolve_suppressions,
    scenario,
    seed,
    severity,
    simulator,
    stress,
    title_text,
)
from planc.analysis.services.cluster_resolver import cluster
from planc.analysis.services.service_resolver import service
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.statement_placement_rules import shared_context
from planc.analysis.statements.statement_resolver import StatementResolver
from planc.analysis.units.unit_checks import check_units
from planc.analysis.workloads.workload_resolver import workload
from planc.diagnostics import Severity
from planc.model.blocks import places_of
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
lazy from planc.analysis.clients.sql_interleaving_resolver import schedule
lazy from planc.analysis.clients.state_machine_resolver import machine
lazy from planc.analysis.compose.stack_resolver import declare_stack
lazy from planc.analysis.configurations import Configuration, configurations
lazy from planc.analysis.expressions.changing_values import (
    check_early_value,
    repeated_parameters,
    watched_parameters,
)
lazy from planc.analysis.parameter_checks import ParameterChecker
lazy from planc.analysis.services.extension_resolver import declare_extension
lazy from planc.analysis.services.mock_resolver import mock

_EMITTED_DECLARATIONS = (
    m.Let, m.Service, m.Cluster, m.Client, m.Workload, m.FaultDeclaration, m.Mock, m.StateMachine,
    m.Schedule, m.Suite,
)  # fmt: skip


class Analyzer:
    """Analyses the plans of a project, and reports diagnostics to `project.problems`."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.problems = project.problems
        self.registry: dict[str, Symbol] = {}
        self.resolver = ExpressionResolver(self.problems, self.registry, PythonModules(project))
        self.files: dict[str, FileSymbols] = {}
        """The names of each file. For a plan with configurations, they are those of the first."""
        self.configured: dict[str, list[tuple[Configuration, FileSymbols]]] = {}
        self.analysed_once: dict[str, set[int]] = {}
        """For each plan, the offsets of the scenarios that only its first configuration needs."""
        self.checked: set[str] = set()
        """The files whose declarations have been checked against the limits."""
        self.unused_values: set[Span] = set()
        """The values of parameters that have been reported, perhaps for another plan."""
        self.chains: dict[str, int] = {}
        """The length of the longest chain of `let`s, `steps` and faults that starts at each key."""

    def plan(self, path: str) -> m.Plan | None:
        """Analyse the plan at `path` and its libraries. Return None if the file is not a plan."""
        file = self.project.load(path)
        symbols = self.symbols(file)
        for each in file.reach():
            self.declarations(each)
        self.check_header(file)
        header = file.tree.header
        if header is not None and header.kind == "plan":
            plan = self.assemble(file, header, symbols)
            if self.is_error_free(file):
                check_plan(self.problems, plan, self.resolver.names.model)
                self.check_units(plan.scenarios)
                check_unused_clusters(self.problems, plan, self.registry)
                if (source := file.tree.source) is not None:
                    check_early_lines(self.problems, plan, source, self.resolver.names.model)
                self.check_parameters(file, plan)
            return plan
        if header is None:
            # The file may be incomplete. Errors in its scenarios are still reported.
            self.scenarios(file, symbols)
        return None

    # --- names ----------------------------------------------------------------------------------

    def symbols(self, file: SourceTree) -> FileSymbols:
        """Collect the symbols of a file and of its libraries."""
        if file.path in self.files:
            return self.files[file.path]
        header, self.files[file.path] = file.tree.header, FileSymbols(file.path)
        if header is None or not header.loops:
            return self.collect(file, self.files[file.path])
        plain = self.collect_values(file, self.files[file.path])
        found = self.configured[file.path] = []
        for each in configurations(self.resolver, self.project, header, plain):
            own = FileSymbols(file.path, suffix=each.suffix)
            for symbol in each.symbols(self.resolver, own):
                own.symbols[symbol.name] = self.registry[symbol.key] = symbol
            found.append((each, self.collect(file, own)))
        self.files[file.path] = found[0][1]
        return found[0][1]

    def versions(self, file: SourceTree) -> list[FileSymbols]:
        """Return the symbols of a file in each of its configurations."""
        first = self.symbols(file)
        return [symbols for _, symbols in self.configured.get(file.path, ())] or [first]

    def collect_values(self, file: SourceTree, file_symbols: FileSymbols) -> FileSymbols:
        """Collect what the `for` of a header can use: the file's `let`s and its libraries."""
        lets = tuple(each for each in file.tree.declarations if isinstance(each, n.Let))
        only_lets = replace(file, tree=with_fields(file.tree, declarations=lets), stacks=[])
        return self.collect(only_lets, file_symbols)

    def collect(self, file: SourceTree, file_symbols: FileSymbols) -> FileSymbols:
        broken = any(isinstance(node, n.Broken) for node in file.tree.declarations)
        check_allowances(self.problems, file.tree)
        file_symbols.incomplete = broken or file.incomplete or file.tree.header is None
        for node in file.tree.declarations:
            if isinstance(node, Declared):
                self.declare(file_symbols, node)
            if isinstance(node, n.Let):
                for part in _lets_of_parts(node.name):
                    self.declare(file_symbols, part)
        for used in file.uses:
            library = self.symbols(used.file)
            if used.node.alias:
                self.name_library(file_symbols, used.node.alias, library)
            else:
                self.import_names(file_symbols, used.node, library)
            self.import_groups(file_symbols, used.node, library)
        extensions = [node for node in file.tree.declarations if isinstance(node, n.Extend)]
        for stack in file.stacks:
            declare_stack(self.resolver.names, file_symbols, stack)
        imply_clusters(file_symbols, file.tree, self.registry)
        if extensions:
            for extension in extensions:
                declare_extension(self.resolver, file_symbols, extension)
        imply_workloads(file_symbols, file.tree, self.registry)
        place_workloads(file_symbols, file.tree)
        return file_symbols

    def import_groups(self, file: FileSymbols, node: n.Use, library: FileSymbols) -> None:
        """Take over a library's stacks and extensions, and keep the newest version of a cluster."""
        for path, stack in library.stacks.items():
            if (first := file.stacks.setdefault(path, stack)).options != stack.options:
                report_different_options(self.problems, node.span, first)
        for origin, symbol in library.groups.items():
            earlier = file.groups.setdefault(origin, symbol)
            if earlier.includes(symbol):
                continue
            if not symbol.includes(earlier):
                self.problems.report(
                    "bad-extension",
                    node.span,
                    f"`{earlier.file.path}` and `{symbol.file.path}` both extend `{symbol.name}`",
                    help="let one of the two libraries use the other",
                    first=earlier.span,
                )
            file.groups[origin] = symbol

    def declare(self, file: FileSymbols, node: Declared) -> None:
        symbol = Symbol(node.name.id, node, file, self.problems, self.declaration)
        if (earlier := file.rival(symbol.name, symbol.kind)) is not None:
            self.problems.report(
                "duplicate-name",
                symbol.span,
                f"`{symbol.name}` is already the name of a {earlier.kind}",
                first=earlier.span,
            )
            return
        symbol.label = file.label_for(symbol.name, symbol.kind)
        file.symbols[symbol.label] = symbol
        self.registry[symbol.key] = symbol

    def name_library(self, file: FileSymbols, alias: n.Name, library: FileSymbols) -> None:
        if alias.id in file.aliases or alias.id in file.symbols:
            self.problems.report(
                "duplicate-name", alias.span, f"the name `{alias.id}` is already in use"
            )
        file.aliases[alias.id] = library

    def import_names(self, file: FileSymbols, node: n.Use, library: FileSymbols) -> None:
        """Import a library's names, and report those that are already in use."""
        for symbol in library.symbols.values():
            name = symbol.name
            earlier = file.rival(name, symbol.kind)
            if earlier is None or earlier.gives_way or symbol.gives_way:
                continue
            if earlier.origin != symbol.origin:
                self.problems.report(
                    "name-clash",
                    node.span,
                    f"`{library.path}` declares a {symbol.kind} `{name}`, but that name is "
                    "already in use",
                    help=f'write `use "..." as NAME` and refer to it as NAME.{name}',
                    first=earlier.span,
                )
        file.used.append(library)
        file.incomplete = file.incomplete or library.incomplete

    # --- declarations ---------------------------------------------------------------------------

    def declarations(self, file: SourceTree) -> None:
        """Analyse every declaration of a file, including unused ones."""
        versions = self.versions(file)
        for symbol in (each for symbols in versions for each in symbols.own()):
            _ = symbol.model
        for symbol in (each for symbols in versions for each in symbols.extension_services):
            self.check_extension_cycle(symbol)
        if file.path not in self.checked and self.is_error_free(file):
            self.checked.add(file.path)
            own = [symbol.key for symbols in versions for symbol in symbols.own()]
            check_declarations(self.problems, file.path, own, self.resolver.names.model)
            self.check_units(map(self.resolver.names.model, own))
            check_serial_rounds(self.problems, file.tree)

    def check_units(self, roots: Iterable[m.Item | None]) -> None:
        check_units(self.problems, roots, self.resolver.names.model, self.resolver.required_types)

    def check_extension_cycle(self, extension: Symbol) -> None:
        """Report a `let` that an extension uses, but that needs the extended cluster itself."""
        for part in m.walk(extension.model):
            if isinstance(part, m.Reference) and part.means == "let" and not part.known:
                needed = dependencies_of([part.key], self.registry)
                if any(each.key == extension.key for each in needed):
                    message = f"`{part.name}` needs `{extension.name}`, which this line declares"
                    self.problems.report(
                        "endless-declaration", part.span, message, help=OWN_NODES_HELP
                    )

    def is_error_free(self, file: SourceTree) -> bool:
        """Return whether a file and its libraries are free of errors so far."""
        has_stacks = all(used.stack for each in file.reach() for used in each.stacks)
        return has_stacks and not self.problems.has_errors(each.path for each in file.reach())

    def declaration(self, symbol: Symbol) -> m.Declaration | None:
        resolver, node = self.resolver, symbol.node
        match node:
            case n.Let():
                return self.unless_too_deep(symbol, self.let(symbol, node))
            case n.Service():
                return service(resolver, symbol)
            case n.Cluster():
                resolved = cluster(resolver, node, symbol.key, Scope(symbol.file), own=False)
                return resolved.changed(is_implied=symbol.is_implied)
            case n.Client():
                return client(resolver, symbol)
            case n.Workload():
                return workload(resolver, symbol)
            case n.FaultDeclaration():
                return self.unless_too_deep(symbol, self.fault(symbol, node))
            case n.Mock():
                return mock(resolver, symbol)
            case n.Machine():
                return machine(resolver, symbol)
            case n.Schedule():
                return schedule(resolver, symbol, node)

    def unless_too_deep(
        self, symbol: Symbol, model: m.Let | m.FaultDeclaration | None
    ) -> m.Declaration | None:
        """Later passes expand these declarations where they are used. A constant ends a chain."""
        if isinstance(model, m.Let) and constant_folding.known(model.value):
            return model
        length = 1 + max((self.chains.get(key, 0) for key in m.references(model)), default=0)
        if not symbol.allows_chain(length):
            return None
        self.chains[symbol.key] = length
        return model

    def let(self, symbol: Symbol, node: n.Let) -> m.Let | None:
        if isinstance(node.value, n.ClientCall | n.HttpCall | n.ExecCall | n.PythonCall):
            self.problems.report(
                "call-outside-scenario",
                node.value.span,
                "a call is not allowed here, because nothing runs at compile time",
                help="move the call into a scenario",
            )
            return None
        value = self.resolver.analyse(node.value, Scope(symbol.file))
        check_parts(self.resolver, node.name, value)
        self.resolver.names.sizes[symbol.key] = self.resolver.names.size(value, Scope(symbol.file))
        check_early_value(self.resolver.names, symbol.name, value)
        return m.Let(span=node.span, key=symbol.key, name=symbol.name, value=value)

    def fault(self, symbol: Symbol, node: n.FaultDeclaration) -> m.FaultDeclaration:
        noun = "fault" if node.is_fault else "block"
        body = SettingsBlock(self.resolver, f"the {noun} `{symbol.name}`", ())
        body.unique(node.parameters, f"{body.what} declares the parameter")
        names = {each.id: Local("parameter", "any", each.span) for each in node.parameters}
        scope = Scope(symbol.file, dict(names))
        scope.nodes = bare_nodes(mentioned_clusters(node, symbol.file), symbol.file, self.registry)
        context = shared_context(body.what)
        resolved = StatementResolver(self.resolver).block(node.body, scope, context)
        if not node.body:
            self.problems.report("empty-fault", node.name.span, f"{body.what} has no statements")
        places = places_of(resolved)
        if len(places) > 1:
            self.problems.report(
                "at-outside-run",
                node.name.span,
                f"{body.what} has an `at`, which needs a run, and a statement that must run alone",
                help="move the `at` into a `run` or `over` of this block",
            )
        return m.FaultDeclaration(
            span=node.span,
            key=symbol.key,
            name=symbol.name,
            parameters=tuple(each.id for each in node.parameters),
            body=resolved,
            place=min(places, default=None),
            watched=watched_parameters(self.resolver.names, resolved),
            repeated=repeated_parameters(self.resolver.names, resolved),
        )

    # --- the plan -------------------------------------------------------------------------------

    def check_header(self, file: SourceTree) -> None:
        scenarios = [node for node in file.tree.declarations if isinstance(node, n.Scenario)]
        header = file.tree.header
        if header is None:
            return
        if header.kind == "library":
            for node in scenarios:
                self.problems.report(
                    "scenario-in-library",
                    node.title.span,
                    "a library cannot contain scenarios",
                    help='begin the file with `plan "..."`, or move the scenario into a plan',
                )
        elif not scenarios and not self.files[file.path].incomplete:
            self.problems.report(
                "no-scenarios",
                header.title.span,
                "the plan has no scenarios, so it tests nothing",
                severity=Severity.WARNING,
            )

    def check_parameters(self, file: SourceTree, plan: m.Plan) -> None:
        symbols = (
            symbol
            for used in file.reach()
            for each in self.versions(used)
            for symbol in (*each.own(), *each.extension_services, *each.groups.values())
        )
        declarations = [*filter(None, (each.model for each in symbols)), *plan.declarations]
        ParameterChecker(self.project, file, plan, declarations).check(self.unused_values)

    def assemble(self, file: SourceTree, header: n.Header, symbols: FileSymbols) -> m.Plan:
        body = SettingsBlock(self.resolver, "the plan", header.body)
        owner, about = body.setting("owner"), body.setting("about")
        title = self.resolver.plain(header.title, "the title of a plan")
        if not title.strip() and is_in_source(header.title):
            self.problems.report("empty-title", header.title.span, "the title is empty")
        configured, versions = self.configured.get(file.path, []), self.versions(file)
        scenarios = tuple(
            each.of(found) for each, own in configured for found in self.scenarios(file, own)
        )
        scenarios = scenarios if configured else self.scenarios(file, symbols)
        allows = [node for node in file.tree.declarations if isinstance(node, n.Allow)]
        declarations = self.used_declarations(versions, scenarios)
        used = (self.registry[each.key] for each in declarations)
        return m.Plan(
            path=file.path,
            line=header.span.line,
            title=title,
            owner=self.resolver.plain(owner, "the owner") if owner else "",
            tags=tuple(name.id for name in body.ids("tags")),
            severity=severity(self.resolver, body) or "medium",
            about=self.resolver.plain(about, "`about`") if about else "",
            seed=seed(self.resolver, body, Scope(symbols)),
            simulator=simulator(self.resolver, body, Scope(symbols)),
            stress=stress(self.resolver, body),
            allows=resolve_suppressions(self.resolver, allows),
            uses=tuple(sorted(each.path for each in file.reach() if each is not file)),
            compose_files=tuple(sorted(file.compose_files())),
            superseded=tuple(
                e.key
                for e in used
                if any(v.newest(e) is not e for v in versions)
                and not any(e in v.groups.values() for v in versions)
            ),
            configurations=tuple(
                tuple((e.name.id, e.text) for e in each.parameters) for each, _ in configured
            ),
            declarations=declarations,
            scenarios=scenarios,
        )

    def scenarios(self, file: SourceTree, symbols: FileSymbols) -> tuple[m.Scenario, ...]:
        nodes = [node for node in file.tree.declarations if isinstance(node, n.Scenario)]
        self.check_titles(nodes)
        is_first = symbols is self.files[file.path]
        omitted = () if is_first else self.analysed_once.get(file.path, ())
        return tuple(
            scenario(self.resolver, node, symbols, position)
            for position, node in enumerate(nodes)
            if node.span.start not in omitted
        )

    def check_titles(self, nodes: list[n.Scenario]) -> None:
        seen: dict[str, Span] = {}
        for node in nodes:
            title = title_text(node.title)
            if not title.strip():
                if is_in_source(node.title):
                    self.problems.report("empty-title", node.title.span, "the title is empty")
            elif title in seen:
                self.problems.report(
                    "duplicate-title",
                    node.title.span,
                    "another scenario has the same title",
                    first=seen[title],
                    help="change the title to say how this scenario differs",
                )
            seen.setdefault(title, node.title.span)

    def used_declarations(
        self, versions: list[FileSymbols], scenarios: tuple[m.Scenario, ...]
    ) -> tuple[m.AnyDeclaration, ...]:
        """Return the declarations that the plan owns or uses, in dependency order."""
        keys = [symbol.key for symbols in versions for symbol in symbols.own()]
        for each in scenarios:
            keys += [*m.references(each), *each.clusters, *each.mocks]
        own = {each.key for parent in scenarios for each in parent.own_clusters}
        order = dependencies_of(keys, self.registry)
        # `diff` compares an adjustment with its original.
        while originals := {e.adjusts for e in order} - {"", *keys}:
            keys += sorted(originals)
            order = dependencies_of(keys, self.registry)
        return tuple(
            each
            for each in order
            if isinstance(each, _EMITTED_DECLARATIONS) and each.key not in own
        )


def _lets_of_parts(name: n.Name) -> Iterator[n.Let]:
    """Yield a `let` for each of several names, which reads the one that has the whole list."""
    if not isinstance(name, n.Unpacking):
        return
    for position, part in enumerate(name.parts):
        yield n.Let(part.span, part, n.PartOf(part.span, name, position))
        yield from _lets_of_parts(part)
