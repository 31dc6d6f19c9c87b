"""Driver of the static checks that predict run-time failures in each test case of a plan."""

import math
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from itertools import product

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.preflight.checker_needs import check_needs
from planc.analysis.preflight.condition_checks import ConditionChecks
from planc.analysis.preflight.down_node_checks import DownNodeChecker
from planc.analysis.preflight.evaluator import Evaluator
from planc.analysis.preflight.finding_collector import Findings
from planc.analysis.preflight.idle_statements import FinalWatchers, check_blocks
from planc.analysis.preflight.node_sets import Nodes, one, place
from planc.analysis.preflight.statement_checks import BUDGET, StatementChecker, sample
from planc.analysis.preflight.static_values import UNKNOWN, Names, Record, Value, as_nodes, number
from planc.analysis.preflight.workload_limit_checks import check_amount, check_workload
from planc_vocabulary import limits

Declared = Callable[[str], m.Declaration | None]


def check_declarations(
    problems: DiagnosticSink, path: str, own: Iterable[str], declared: Declared
) -> None:
    """Check the declarations of one file, given by their keys."""
    evaluator = Evaluator(Findings(problems, path), declared)
    conditions = ConditionChecks(problems, declared)
    for key in own:
        declaration = declared(key)
        if declaration is not None:
            conditions.check(declaration)
            check_blocks(problems, declaration)
        if isinstance(declaration, m.Workload):
            evaluator.findings.visit(declaration.span)
            check_workload(evaluator, declaration)
        elif isinstance(declaration, m.Service | m.Client | m.Mock):
            for part in m.walk(declaration):
                if isinstance(part, m.HttpCall | m.MockReply):
                    time = part.timeout if isinstance(part, m.HttpCall) else part.after
                    check_amount(evaluator, limits.TIME_BOUND, time, {})
                elif isinstance(part, m.Metrics):
                    evaluator.findings.within(limits.INTERVAL, part.every, part.span)


def check_plan(
    problems: DiagnosticSink, plan: m.Plan, declared: Declared, *, strict: bool = False
) -> None:
    """Check every scenario of a plan that has no other errors."""
    checks = _ScenarioChecker(Evaluator(Findings(problems, plan.path, strict=strict), declared))
    conditions, watchers = ConditionChecks(problems, declared), FinalWatchers(problems, declared)
    tests = 0
    for scenario in plan.scenarios:
        tests += checks.scenario(scenario)
        check_needs(problems, plan, scenario)
        conditions.check(scenario)
        watchers.check(scenario)
        check_blocks(problems, scenario)
        if not checks.findings.within(limits.TESTS, tests, scenario.title.span):
            return


class _ScenarioChecker:
    def __init__(self, evaluator: Evaluator) -> None:
        self.evaluator = evaluator
        self.findings = evaluator.findings
        self._node_sets: dict[tuple[str, tuple[float | None, ...]], Nodes] = {}
        self._uses = cache(self._uses_of)

    def scenario(self, scenario: m.Scenario) -> int:
        """Check a sample of the tests of a scenario, and return how many tests it has."""
        evaluator = self.evaluator
        evaluator.reset(set())
        self.findings.visit(scenario.title.span)
        tables = self._tables(scenario)
        tests = math.prod(len(rows) for _, rows in tables)
        if not self.findings.within(limits.CASES, tests, scenario.title.span):
            return 0
        shared = [
            each
            for key in scenario.clusters
            if isinstance(each := evaluator.declared(key), m.Cluster)
        ]
        mocks = [each for key in scenario.mocks if (each := evaluator.declared(key)) is not None]
        if not self._distinct(shared, scenario) or not self._distinct(mocks, scenario):
            return tests
        samples = [[_row_bindings(name, row) for row in sample(rows)] for name, rows in tables]
        evaluator.work = 0
        for rows in product(*samples):
            names = {name: value for row in rows for name, value in row.items()}
            self._test(scenario, shared, names)
            evaluator.work += 1
            if evaluator.work > BUDGET:
                break
        return tests

    def _tables(self, scenario: m.Scenario) -> list[tuple[str | None, Sequence[Value]]]:
        """Return the values of each loop by its name, and the rows of `cases` as records."""
        evaluator = self.evaluator
        tables: list[tuple[str | None, Sequence[Value]]] = []
        for loop in scenario.loops:
            values = self._tests_of(loop.values)
            if values == ():
                message = "the list is empty, so the scenario has no tests"
                help = "add a value, or remove the scenario"
                self.findings.failure("no-cases", loop.values.span, message, help)
            tables.append((loop.name, values if type(values) is tuple else (UNKNOWN,)))
        if (cases := scenario.cases) is not None:
            cells = ([evaluator.side(cell, {}) for cell in row] for row in cases.rows)
            tables.append(
                (None, [Record(dict(zip(cases.columns, c, strict=False))) for c in cells])
            )
        return tables

    def _tests_of(self, values: m.Expression) -> Value:
        """Each item is the value of one test, so the sets of nodes in the list stay apart."""
        if isinstance(values, m.Reference) and values.means == "let":
            declared = self.evaluator.declared(values.key)
            return self._tests_of(declared.value) if isinstance(declared, m.Let) else UNKNOWN
        if isinstance(values, m.ListOf):
            return tuple(self.evaluator.side(each, {}) for each in values.items)
        return self.evaluator.side(values, {})

    def _distinct(self, declarations: Sequence[m.Declaration], scenario: m.Scenario) -> bool:
        """Report two clusters or mocks with the same name, which a run cannot distinguish."""
        first: dict[str, m.Declaration] = {}
        for each in declarations:
            if (other := first.setdefault(each.name, each)) is not each:
                self.findings.failure(
                    "name-clash",
                    scenario.title.span,
                    f"the scenario starts the `{each.name}` of `{other.span.path}` and the "
                    f"`{each.name}` of `{each.span.path}`",
                    "rename one of them: a run identifies clusters and mocks by name only",
                )
        return len(first) == len(declarations)

    def _test(self, scenario: m.Scenario, shared: list[m.Cluster], names: Names) -> None:
        evaluator = self.evaluator
        evaluator.reset({each.name for each in scenario.own_clusters})
        total = 0.0
        for group in (shared, *([each] for each in scenario.own_clusters)):
            self.findings.visit(scenario.title.span)
            for cluster in group:
                counts = tuple(
                    number(evaluator.value(line.count, names)) for line in cluster.members
                )
                total += sum(count or 0 for count in counts)
                if not self.findings.within(limits.NODES, total, cluster.members[-1].count.span):
                    return
                evaluator.start(cluster, self._nodes(cluster, counts))
            for cluster in group:
                self._start(cluster, names)
        StatementChecker(evaluator).top(scenario.body, names)
        DownNodeChecker(evaluator).check(scenario.body, names)

    def _nodes(self, cluster: m.Cluster, counts: tuple[float | None, ...]) -> Value:
        if None in counts:
            return UNKNOWN
        if (cluster.key, counts) not in self._node_sets:
            lines = zip(cluster.members, self._services(cluster), counts, strict=True)
            node_groups = ((line, service, int(count or 0)) for line, service, count in lines)
            self._node_sets[cluster.key, counts] = place(cluster.name, node_groups)
        self.evaluator.work += len(self._node_sets[cluster.key, counts].members)
        return self._node_sets[cluster.key, counts]

    def _services(self, cluster: m.Cluster) -> list[m.Service]:
        found = (self.evaluator.declared(line.service.key) for line in cluster.members)
        return [each for each in found if isinstance(each, m.Service)]

    # --- cluster start ----------------------------------------------------------------------------

    def _start(self, cluster: m.Cluster, names: Names) -> None:
        evaluator = self.evaluator
        evaluator.visit(cluster.settings, names)
        nodes = as_nodes(evaluator.clusters[cluster.name])
        if nodes is None:
            return
        for service in {each.key: each for each in self._services(cluster)}.values():
            for use in self._uses(service.key):
                self._check_use(use, service)
            if service.after_ready is not None:
                own = Nodes(tuple(node for node in nodes.members if node.service is service))
                self._after_ready(service.after_ready, own, {})
        if cluster.after_ready is not None:
            self._after_ready(cluster.after_ready, nodes, names)

    def _after_ready(self, steps: m.AfterReady, nodes: Nodes, names: Names) -> None:
        active_nodes = nodes.where(lambda node: not node.spare)
        if active_nodes.members:
            StatementChecker(self.evaluator, active_nodes).top(
                steps.body, {**names, "node": one(active_nodes.members[0])}
            )

    def _uses_of(self, key: str) -> list[m.Part]:
        """Return the parts of a service's launch that depend on the other nodes of a scenario."""
        service = self.evaluator.declared(key)
        assert isinstance(service, m.Service)
        texts = (
            service.command,
            service.args,
            service.setup,
            service.cwd,
            service.env,
            service.files,
        )
        return [
            part
            for part in m.walk(texts)
            if isinstance(part, m.NodeReference)
            or (isinstance(part, m.Apply) and part.function in ("url", "endpoint"))
            or _word(part, "tls")
        ]

    def _check_use(self, use: m.Part, service: m.Service) -> None:
        if isinstance(use, m.Member):
            all_nodes = as_nodes(tuple(self.evaluator.clusters.values()))
            if all_nodes is not None and not any(node.service.tls for node in all_nodes.members):
                self.findings.failure(
                    "no-tls-port",
                    use.span,
                    f"`{service.name}` gets no certificate, because no port in the scenario uses "
                    "TLS",
                    "write `tls` after the port: ports http 8443 tls",
                )
        else:
            self.evaluator.visit(use, {})


def _row_bindings(name: str | None, row: Value) -> Names:
    return {name: row} if name is not None else row.fields


def _word(part: m.Part, word: str) -> bool:
    """Return whether a node is a field of a built-in name, as `port.http` is of `port`."""
    owner = part.value if isinstance(part, m.Member) else None
    return isinstance(owner, m.Reference) and (owner.means, owner.name) == ("word", word)
