"""Semantic analysis of `scenario` declarations: their parameter tables, settings and statements."""

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.implied_declarations import check_own_clusters
from planc.analysis.names.scenario_dependencies import bare_nodes, mentioned_clusters
from planc.analysis.names.scope import Local, Means, Scope
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.scenarios.changed_clusters import changed_cluster, original_of
from planc.analysis.scenarios.scenario_body_resolver import scenario_body, titled_parts
from planc.analysis.scenarios.scenario_checks import NOT_STEPS, check_scenario
from planc.analysis.services.cluster_resolver import cluster
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.known_bug_resolver import reason_of
from planc.syntax import nodes as n
from planc.vocabulary import BACKENDS
from planc.vocabulary.keywords import SEVERITIES
from planc_vocabulary.simulator_versions import CURRENT, FIRST, VERSIONS
lazy from planc.analysis.expressions.loop_resolver import check_unpacking, element_type, loop_names
lazy from planc.analysis.scenarios.case_file_loader import load_cases
lazy from planc.analysis.services.mock_resolver import own_mock
lazy from planc.analysis.workloads.adjustments import (
    Redirection,
    case_parameters,
    declare_in_scenario,
)
lazy from planc.vocabulary.backends.plugins import plugin_backends


def scenario(
    resolver: ExpressionResolver, node: n.Scenario, file: FileSymbols, position: int
) -> m.Scenario:
    """Resolve a scenario. `position` is its index in the file."""
    return _ScenarioResolver(resolver, node, file, position).model()


class _ScenarioResolver:
    def __init__(
        self, resolver: ExpressionResolver, node: n.Scenario, file: FileSymbols, position: int
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.node = node
        self.position = position
        self.body = SettingsBlock(resolver, "the scenario", node.body)
        self.plan_symbols = file
        lets = tuple(each for each in node.body if isinstance(each, n.Let))
        self.visible = replace(file, symbols=dict(file.symbols), scenario_lets=lets)
        """The names that its mocks can use, which will include its parameters."""
        self.file = self.with_own_clusters(self.with_own_mocks(file))
        self.scope = Scope(self.file, incomplete=self.body.broken)

    def with_own_mocks(self, file: FileSymbols) -> FileSymbols:
        """Return the file's symbols, with the scenario's own mocks taking precedence."""
        lines = self.body.every(n.Mock)
        if not lines:
            return file
        own = replace(file, symbols=dict(file.symbols))
        clusters = {line.name.id: line.name for line in self.body.every(n.Cluster)}
        names = [*clusters.values(), *(line.name for line in lines)]
        self.body.unique(names, "the scenario declares")
        for line in lines:
            key, analyse = f"{self.position}/{line.name.id}", partial(own_mock, self.resolver)
            symbol = Symbol(line.name.id, line, self.visible, self.problems, analyse, label=key)
            own.symbols[line.name.id] = symbol
            self.resolver.names.registry[symbol.key] = symbol
        return own

    def with_own_clusters(self, file: FileSymbols) -> FileSymbols:
        """Return the file's symbols, with the scenario's own clusters taking precedence."""
        lines = self.body.every(n.Cluster)
        if not lines:
            return file
        own = replace(file, symbols=dict(file.symbols))
        self.body.unique([line.name for line in lines], "the scenario declares the cluster")
        for line in lines:
            key = f"{self.position}/{line.name.id}"
            symbol = Symbol(line.name.id, line, own, self.problems, self.own_cluster, label=key)
            own.symbols[own.label_for(line.name.id, "cluster")] = symbol
            self.resolver.names.registry[symbol.key] = symbol
        check_own_clusters(self.node, own)
        return own

    def declare_adjustments(self, columns: list[str]) -> dict[str, str]:
        """Declare its workloads and clients. Return their keys by those of the originals."""
        lines: list[n.Workload | n.Client] = [
            *self.body.every(n.Client),
            *self.body.every(n.Workload),
        ]
        if not lines and not (columns and self.body.every(n.Mock)):
            return {}
        for kind, word in ((n.Client, "client"), (n.Workload, "workload")):
            names = (each.name for each in lines if isinstance(each, kind))
            self.body.unique(names, f"the scenario declares the {word}")
        registry, own = self.resolver.names.registry, []
        keys: dict[str, str] = {}
        if self.file is self.plan_symbols:
            self.file = self.scope.file = replace(self.file, symbols=dict(self.file.symbols))
        lets = self.visible.scenario_lets
        visible = replace(self.file, symbols=dict(self.file.symbols), scenario_lets=lets)
        for symbol in case_parameters(self.resolver, self.scope, columns, self.position):
            registry[symbol.key] = visible.symbols[symbol.name] = symbol
            self.visible.symbols[symbol.name] = symbol
        for line in lines:
            files = (self.plan_symbols, visible)
            symbol, original = declare_in_scenario(self.resolver, line, files, self.position)
            registry[symbol.key] = symbol
            own.append(symbol)
            for file in (visible, self.file):
                file.symbols[file.label_for(symbol.name, symbol.kind)] = symbol
            keys |= {original.key: symbol.key} if original else {}
        for symbol in own:
            _ = symbol.model
        return keys

    def own_symbols(self) -> list[Symbol]:
        labels = (self.file.label_for(e.name.id, "cluster") for e in self.body.every(n.Cluster))
        return [self.file.symbols[each] for each in labels]

    def own_cluster(self, symbol: Symbol) -> m.Cluster | None:
        assert isinstance(symbol.node, n.Cluster)
        file = replace(self.scope.file, scenario_lets=self.visible.scenario_lets)
        scope = replace(self.scope, file=file)
        if original := original_of(symbol.node, self.plan_symbols):
            return changed_cluster(self.resolver, symbol.node, symbol.key, scope, original)
        return cluster(self.resolver, symbol.node, symbol.key, scope, own=True)

    # --- the scenario -----------------------------------------------------------------------------

    def model(self) -> m.Scenario:
        loops, cases = self.loops(), self.cases()
        columns = [*(each.name for each in loops), *(cases.columns if cases else ())]
        adjusted = self.declare_adjustments(columns)
        own = [each.model for each in self.own_symbols()]
        mocks = [self.file.symbols[each.name.id].model for each in self.body.every(n.Mock)]
        self.scope.nodes = self.node_names()
        steps = tuple(line for line in self.node.body if not isinstance(line, NOT_STEPS))
        resolved = m.Scenario(
            span=self.node.span,
            title=self.title(),
            name=title_text(self.node.title),
            loops=loops,
            cases=cases,
            covers=self.covers(),
            catches=tuple(name.id for name in self.body.ids("catches")),
            tags=tuple(name.id for name in self.body.ids("tags")),
            severity=severity(self.resolver, self.body),
            timeout=self.timeout(),
            seed=seed(self.resolver, self.body, self.scope),
            simulator=simulator(self.resolver, self.body, self.scope),
            stress=stress(self.resolver, self.body),
            only_on=tuple(name.id for name, _ in self.backends("only on")),
            skip_on=tuple((name.id, reason) for name, reason in self.backends("skip on")),
            xfail=self.known_bug(),
            mortal=self.body.has_flag("mortal"),
            allows=resolve_suppressions(self.resolver, self.body.every(n.Allow)),
            own_clusters=tuple(each for each in own if isinstance(each, m.Cluster)),
            own_mocks=tuple(each for each in mocks if isinstance(each, m.Mock)),
            parts=titled_parts(self.body),
            body=scenario_body(self.body, steps, self.scope),
        )
        if adjusted:
            resolved = Redirection(self.resolver, self.file, adjusted, self.position).of(resolved)
        return check_scenario(self.resolver, self.node, resolved, self.file, self.body)

    def title(self) -> m.Expression:
        """In the title of a case, a cluster stands for its name."""
        names = self.scope.names.items()
        texts = {name: Local(e.means, "text", e.span) for name, e in names if e.type == "cluster"}
        return self.resolver.template(self.node.title, self.scope.inner(texts))

    def known_bug(self) -> str:
        node = self.body.setting("xfail")
        return reason_of(self.resolver, node) if isinstance(node, n.Text) else ""

    def node_names(self) -> dict[str, list[str]]:
        """Return the nodes of the clusters that the scenario mentions or declares."""
        own = {each.name: each.key for each in self.own_symbols()}
        names = self.resolver.names
        keys = [
            key
            for key in mentioned_clusters(self.node, self.file)
            if own.get(names.short(key), key) == key
        ]
        declared = bare_nodes(own.values(), self.file, names.registry).items()
        free = {name: owners for name, owners in declared if self.file.is_free_for_node(name)}
        return free | bare_nodes(keys, self.file, names.registry)

    # --- the table ------------------------------------------------------------------------------

    def loops(self) -> tuple[m.Loop, ...]:
        found = []
        self.body.unique(
            [loop.name for loop in self.node.loops], "the scenario declares the loop variable"
        )
        for loop in self.node.loops:
            values = self.resolver.typed(
                loop.values, self.scope, "list", "the values of a scenario's `for`"
            )
            if isinstance(values, m.ListOf) and not values.items:
                self.problems.report(
                    "no-cases", loop.values.span, "the list is empty, so the scenario has no tests"
                )
            items = values.items if isinstance(values, m.ListOf) else ()
            # Each item is the value of one test, so a cluster among them stays whole.
            kind = element_type(values.changed(type="list") if values.type == "nodes" else values)
            check_unpacking(self.resolver, loop.name, values)
            self.scope.names |= loop_names(loop.name, self.local("loop", loop.name, kind, items))
            found.append(m.Loop(span=loop.span, name=loop.name.id, values=values))
        return tuple(found)

    def local(self, means: Means, name: n.Name, kind: str, items: Iterable[m.Expression]) -> Local:
        known = [
            number for item in items if (number := constant_folding.number_of(item)) is not None
        ]
        return Local(means, kind, name.span, values=tuple(known))

    def cases(self) -> m.Cases | None:
        table = self.body.only(n.Cases)
        if table is None:
            return None
        cases = self.stored_cases(table, table.path) if table.path else self.inline_cases(table)
        if cases is None:
            self.scope.incomplete = True
            return None
        columns = table.columns or [n.Name(table.span, each) for each in cases.columns]
        self.body.unique(columns, "the table has the column")
        for column in columns:
            if column.id in self.scope.names:
                self.body.unique(
                    [n.Name(self.node.span, column.id), column], "the scenario declares"
                )
        for index, column in enumerate(columns):
            cells = [row[index] for row in cases.rows]
            kinds = {cell.type for cell in cells}
            kind = kinds.pop() if len(kinds) == 1 else "any"
            self.scope.names[column.id] = self.local("column", column, kind, cells)
        return cases

    def stored_cases(self, table: n.Cases, path: n.Text) -> m.Cases | None:
        cases = load_cases(self.resolver, self.node, table.span, path)
        # A reader of the plan does not see the columns, so none may replace a name that it shows.
        if cases:
            for column in cases.columns:
                if self.file.find(column) is not None:
                    message = f"the file's column `{column}` hides a name of the plan"
                    self.problems.report(
                        "bad-case-file", path.span, message, help="rename one of them"
                    )
        return cases

    def inline_cases(self, table: n.Cases) -> m.Cases:
        if not table.rows:
            self.problems.report(
                "no-cases", table.span, "the table has no rows, so the scenario has no tests"
            )
        return m.Cases(
            span=table.span,
            columns=tuple(column.id for column in table.columns),
            rows=tuple(tuple(self.cell(cell) for cell in row) for row in table.rows),
            details=tuple(map(self.row_details, table.rows, table.marks, strict=False)),
        )

    def row_details(
        self, row: tuple[n.Expr, ...], marks: tuple[n.Ids | n.KnownBug, ...]
    ) -> m.RowDetails:
        reasons = (reason_of(self.resolver, e.reason) for e in marks if isinstance(e, n.KnownBug))
        return m.RowDetails(
            span=row[0].span.to(row[-1].span),
            tags=tuple(name.id for each in marks if isinstance(each, n.Ids) for name in each.ids),
            xfail="; ".join(reasons),
        )

    def cell(self, cell: n.Expr) -> m.Expression:
        """Resolve a table cell. A bare word that is not a declared name is a string."""
        if isinstance(cell, n.Name) and self.file.find(cell.id) is None:
            return m.Constant(span=cell.span, type="text", value=cell.id)
        return self.resolver.analyse(cell, self.scope)

    # --- settings -------------------------------------------------------------------------------

    def covers(self) -> tuple[str, ...]:
        names = self.body.ids("covers")
        for name in names:
            if not (name.id.strip() and name.id.isprintable()):
                self.problems.report(
                    "bad-cover",
                    name.span,
                    "an ID must be one line of plain text",
                    help="write the ID as your tracker does, such as `covers PROJ-123`",
                )
        return tuple(name.id for name in names)

    def timeout(self) -> float | None:
        node = self.body.setting("timeout")
        if node is None:
            return None
        return self.resolver.number(node, self.scope, "duration", "the timeout", positive=True)

    def backends(self, word: str) -> list[tuple[n.Name, str]]:
        """Read the names after `only on` or `skip on`, with the reason."""
        known = tuple(BACKENDS)
        found = []
        for line in self.body.every(n.Ids):
            if line.word != word:
                continue
            reason = self.resolver.plain(line.reason, "the reason") if line.reason else ""
            for name in line.ids:
                if name.id not in known and name.id not in (plugins := plugin_backends()):
                    message = f"there is no backend `{name.id}`"
                    available = (*known, *plugins)
                    self.problems.unknown("unknown-backend", name.span, message, name.id, available)
                found.append((name, reason))
        return found


def title_text(title: n.Text) -> str:
    """Return a title as written, including the names that it interpolates."""
    return "".join(
        part
        if isinstance(part, str)
        else "{" + (part.id if isinstance(part, n.Name) else "…") + "}"
        for part in title.parts
    )


def is_in_source(title: n.Text) -> bool:
    """Return whether a title is in the source, and is not a placeholder from error recovery."""
    return title.span.end > title.span.start


def severity(resolver: ExpressionResolver, body: SettingsBlock) -> str | None:
    """Read `severity high`."""
    node = body.setting("severity")
    if not isinstance(node, n.Name):
        return None
    if node.id not in SEVERITIES:
        message = f"there is no severity `{node.id}`"
        resolver.problems.unknown("unknown-choice", node.span, message, node.id, SEVERITIES)
    return node.id


def seed(resolver: ExpressionResolver, body: SettingsBlock, scope: Scope) -> int | None:
    """Read `seed 7`."""
    node = body.setting("seed")
    if node is None or (value := resolver.constant(node, scope, "number", "a seed")) is None:
        return None
    if not isinstance(value, int) or not 0 <= value < 2**63:
        resolver.problems.report(
            "bad-seed", node.span, "a seed must be a whole number from 0 to 2^63 - 1"
        )
        return None
    return value


def simulator(resolver: ExpressionResolver, body: SettingsBlock, scope: Scope) -> int | None:
    """Read `simulator 2`."""
    node = body.setting("simulator")
    if node is None or (value := resolver.constant(node, scope, "number", "the version")) is None:
        return None
    if isinstance(value, int) and value in VERSIONS:
        return value
    resolver.problems.report(
        "bad-simulator",
        node.span,
        f"the simulator version must be a whole number from {FIRST} to {CURRENT}",
        help=f"write `simulator {CURRENT}`, or update planc if a newer release wrote this plan",
    )
    return None


def stress(resolver: ExpressionResolver, body: SettingsBlock) -> bool | None:
    """Read `stress on` or `stress off`."""
    node = body.setting("stress")
    if not isinstance(node, n.Name):
        return None
    if node.id not in ("on", "off"):
        message = f"`stress` is `on` or `off`, not `{node.id}`"
        resolver.problems.unknown("unknown-choice", node.span, message, node.id, ("on", "off"))
    return node.id == "on"


def resolve_suppressions(
    resolver: ExpressionResolver, lines: Iterable[n.Allow]
) -> tuple[m.Suppression, ...]:
    """Read `allow RULE "reason"`."""
    return tuple(
        m.Suppression(
            span=line.span,
            rule=line.rule.id,
            reason=resolver.plain(line.reason, "the reason"),
            operation=line.operation.id if line.operation else None,
            workload=line.workload.id if line.workload else None,
        )
        for line in lines
    )
