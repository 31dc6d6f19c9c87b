"""Static checks that predict run-time failures of a test's statements from their compile-time
values.
"""

from collections import ChainMap
from collections.abc import Sequence

from planc import model as m
from planc.analysis.preflight.evaluator import Evaluator
from planc.analysis.preflight.finding_collector import Reach
from planc.analysis.preflight.node_selector_evaluator import require_nodes
from planc.analysis.preflight.node_sets import Nodes, one, require_hook, require_port
from planc.analysis.preflight.static_values import (
    UNKNOWN,
    Names,
    Range,
    Record,
    Value,
    as_nodes,
    lowest,
    number,
)
from planc.analysis.preflight.workload_limit_checks import check_amount, check_run
from planc.model.blocks import definitions
from planc.source.span import Span
from planc.vocabulary import FAULTS
from planc_vocabulary import limits
from planc_vocabulary.phrases import available_names
from planc_vocabulary.port_selection import having_port
from planc_vocabulary.protocols import get_protocol

BUDGET = 200_000
"""The work budget for one scenario. Statements beyond it are checked at run time."""
_SAMPLE_SIZE = 64
"""The rows of a table or a loop that are checked besides its extremes, so that large ones compile
quickly. The runtime checks the limits of the others."""
_MIN_REPEAT_INTERVAL = 0.001
"""The runtime pauses at least this long between two rounds of `repeat every`."""


def sample[Row](rows: Sequence[Row]) -> list[Row]:
    """Return the first rows of a table, and those with the extreme numbers of each column."""
    if len(rows) <= _SAMPLE_SIZE:
        return list(rows)
    columns: dict[object, list[tuple[float, int]]] = {}
    for position, row in enumerate(rows):
        cells = row.fields.items() if isinstance(row, Record) else [(None, row)]
        for column, cell in cells:
            if (value := number(cell)) is not None:
                columns.setdefault(column, []).append((value, position))
    extremes = (pick(cells)[1] for cells in columns.values() for pick in (max, min))
    return [rows[position] for position in dict.fromkeys((*extremes, *range(_SAMPLE_SIZE)))]


class StatementChecker:
    """Checks statements. Each method returns how many statements a run would execute."""

    def __init__(self, evaluator: Evaluator, home: Value = None) -> None:
        self.evaluator = evaluator
        self.findings = evaluator.findings
        self.home = home
        """The nodes that a call without `on` goes to, inside `after ready`."""
        self._marks: set[Value] = set()
        self._length: float | None = None
        """The duration of the enclosing `run` or `over`."""
        self._faults: dict[object, float] = {}

    def top(self, body: Sequence[m.Statement], names: Names) -> None:
        """Check the statements of a scenario, which are executed in their order."""
        inner = dict(names)
        for statement in body:
            self._check_and_count(statement, inner)
            # Within one statement, the order depends on timing, so any of its marks may come first.
            self._check_windows()

    def _block(self, body: Sequence[m.Statement], names: Names) -> float:
        inner = ChainMap({}, names)
        return sum(self._check_and_count(statement, inner) for statement in body)

    def _check_and_count(self, statement: m.Statement, names: Names) -> float:
        if self.evaluator.work > BUDGET:
            self._marks.add(UNKNOWN)
            return 0
        self.evaluator.work += 1
        self.findings.visit(statement.span)
        if isinstance(statement, m.Bind):
            value = self.evaluator.value(statement.value, names)
            self._check_call(statement.call, names)
            names[statement.name] = UNKNOWN if statement.is_mutable else value
            return 1
        count = self._statement(statement, names)
        self.findings.visit(statement.span)
        return count if self.findings.within(limits.STATEMENTS, round(count), statement.span) else 0

    def _statement(self, statement: m.Statement, names: Names) -> float:
        evaluator = self.evaluator
        match statement:
            case m.FaultInjection():
                return self._fault(statement, names)
            case m.FaultUse():
                return self._declared_fault(statement, names)
            case m.Run() | m.Over():
                return self._timeline(statement, names)
            case m.Together(body=body):
                count = sum(self._block((each,), names) for each in body)
                names.update({each.name: UNKNOWN for each in definitions(body)})
                return max(1, count)
            case m.AfterScenario(body=body):
                return self._block(body, names)
            case m.Within():
                check_amount(evaluator, limits.TIME_BOUND, statement.within, names)
                return 1 + self._block(statement.body, names)
            case m.RepeatUntil():
                check_amount(evaluator, limits.TIME_BOUND, statement.within, names)
                self._check_call(statement.condition, names)
                return 1 + self._block(statement.body, names)
            case m.At() | m.RepeatTimes() | m.RepeatEvery() | m.Pick() | m.When():
                return self._nested(statement, names)
            case m.For():
                return self._loop(statement, names)
            case (
                m.Invoke(call=subject) | m.Expect(expectation=m.ExpectCondition(condition=subject))
            ):
                self._check_call(subject, names)
                if isinstance(statement, m.Expect):
                    evaluator.visit(getattr(statement.expectation, "window", None), names)
            case m.Expect(expectation=m.ExpectAppears() | m.ExpectAgrees() as check):
                check_amount(evaluator, limits.TIME_BOUND, check.within, names)
                evaluator.visit(getattr(check, "values", None), names)
                for call in check.calls:
                    self._check_call(call, names)
            case m.WaitUntil() | m.Eventually():
                check_amount(evaluator, limits.TIME_BOUND, statement.within, names)
                self._check_call(statement.condition, names)
            case m.Always() | m.Never():
                self._check_call(statement.condition, names)
            case m.Stays():
                check_amount(evaluator, limits.DURATION, statement.duration, names)
                evaluator.visit(statement.duration, names)
                self._check_call(statement.condition, names)
            case m.Wait():
                check_amount(evaluator, limits.DURATION, statement.duration, names)
                evaluator.visit(statement, names)
            case m.Abort(condition=m.ExpectCondition(condition=subject)):
                self._check_call(subject, names)
            case m.Mark(name=name):
                self._marks.add(evaluator.value(name, names))
            case m.Explore():
                self._explore(statement)
                return check_amount(evaluator, limits.REPEATS, statement.steps, names) or 1
            case m.ExploreTogether():
                return self._explore_together(statement, ChainMap({}, names))
            case m.Play():
                self._check_reachable(statement.client, None, statement.span)
            case _:
                evaluator.visit(statement, names)
        return 1

    # --- blocks ---------------------------------------------------------------------------------

    def _timeline(self, block: m.Run | m.Over, names: Names) -> float:
        evaluator = self.evaluator
        until = block.until if isinstance(block, m.Run) else None
        seconds = check_amount(
            evaluator, limits.TIME_BOUND if until else limits.DURATION, block.duration, names
        )
        if isinstance(block, m.Run):
            declared = (evaluator.declared(each.key) for each in block.workloads)
            workloads = [each for each in declared if isinstance(each, m.Workload)]
            rate = check_amount(evaluator, limits.RATE, block.rate, names)
            if until is None and (seconds or block.duration is None):
                check_run(evaluator, workloads, seconds, rate, block.span)
            for each in workloads:
                self._check_reachable(
                    each.client,
                    evaluator.nodes(each.nodes or each.cluster, {}) or UNKNOWN,
                    block.span,
                )
            self._check_call(until, names)
        self._length = None if until else seconds
        return 1 + self._block(block.body, names)

    def _nested(
        self,
        block: m.At | m.RepeatTimes | m.RepeatEvery | m.Pick | m.When,
        names: Names,
    ) -> float:
        evaluator, rounds = self.evaluator, 1.0
        match block:
            case m.At():
                check_amount(evaluator, limits.DURATION, block.when, names)
            case m.RepeatTimes():
                limit = limits.CONCURRENT_ROUNDS if block.together else limits.REPEATS
                rounds = check_amount(evaluator, limit, block.times, names) or 1
            case m.RepeatEvery():
                if period := check_amount(evaluator, limits.INTERVAL, block.every, names):
                    rounds = max(1, (self._length or 0) / max(period, _MIN_REPEAT_INTERVAL))
            case m.Pick():
                with self.findings.reached(Reach.RANDOMLY):
                    return 1 + max((self._block(c.body, names) for c in block.choices), default=0)
            case m.When():
                test = evaluator.value(block.condition, names)
                if isinstance(test, bool):
                    return 1 + self._block(block.body if test else block.otherwise, names)
                with self.findings.reached(Reach.UNKNOWN):
                    return 1 + max(
                        self._block(each, names) for each in (block.body, block.otherwise)
                    )
        return rounds * max(1, self._block(block.body, names))

    def _loop(self, loop: m.For, names: Names) -> float:
        values = self.evaluator.value(loop.values, names)
        items: Sequence[Value] = [UNKNOWN]
        rounds, reach = 1.0, Reach.ALWAYS
        if loop.generated is not None:
            rounds = (
                check_amount(self.evaluator, limits.GENERATED, loop.generated.count, names) or 1
            )
        elif isinstance(values, Range):
            low, high = lowest(values), number(values)
            if low is not None and high is not None and not loop.largest:
                if self.findings.within(limits.REPEATS, high - low + 1, loop.values.span):
                    counted = range(int(low), int(high) + 1)
                    items, rounds = [*counted[:_SAMPLE_SIZE], *counted[-1:]], len(counted)
                self._marks.add(UNKNOWN)
            elif low is not None and high is not None:
                self.findings.within(limits.SEARCH_RANGE, high - low, loop.values.span)
                # A search reaches the large values only if the system sustains the smaller ones.
                items, reach = [low, (low + high) // 2], Reach.UNKNOWN
        elif isinstance(values, Nodes):
            items = [one(node) for node in values.members]
            rounds, reach = len(items), Reach.ALWAYS if values.exact else Reach.RANDOMLY
        elif type(values) is tuple:
            items, rounds = values, 1 if loop.largest else len(values)
        if loop.together:
            self.findings.within(limits.CONCURRENT_ROUNDS, rounds, loop.values.span)
        sampled = sample(items)
        if len(sampled) < len(items):
            self._marks.add(UNKNOWN)
        with self.findings.reached(reach):
            counts = [
                self._block(loop.body, ChainMap({loop.name: item}, names)) for item in sampled
            ]
        return rounds * max(1, sum(counts) / max(1, len(counts)))

    # --- faults ---------------------------------------------------------------------------------

    def _declared_fault(self, use: m.FaultUse, names: Names) -> float:
        arguments = tuple(self.evaluator.side(each, names) for each in use.arguments)
        fault = self.evaluator.declared(use.key)
        # Without this cache, faults that invoke each other repeatedly take exponential time.
        key = (use.key, arguments, self._length, self.findings.reach)
        if key not in self._faults and isinstance(fault, m.FaultDeclaration):
            self._faults[key] = self._block(
                fault.body, dict(zip(use.parameters, arguments, strict=True))
            )
        return self._faults.get(key, 1)

    def _fault(self, fault: m.FaultInjection, names: Names) -> float:
        evaluator, links = self.evaluator, fault.links
        check_amount(evaluator, limits.TIME_BOUND, fault.duration, names)
        check_amount(evaluator, limits.INTERVAL, fault.every, names)
        if limit := limits.of_fault(fault.name, FAULTS[fault.name].amount):
            amount = check_amount(evaluator, limit, fault.amount, names)
        targets = list(filter(None, (*fault.targets, *((links.a, links.b) if links else ()))))
        evaluate = evaluator.side if len(targets) > 1 else evaluator.value
        values = [evaluate(target, names) for target in targets]
        sides = [as_nodes(value) for value in values]
        takes_turns = fault.every or getattr(targets[0], "function", "") == "each"
        for target, value, nodes in zip(targets, values, sides, strict=True):
            if isinstance(target, m.Apply) and target.function == "others" and not takes_turns:
                self._check_others(target.span, sides)
            if (
                require_nodes(self.findings, value, target.span)
                and nodes
                and FAULTS[fault.name].category == "byzantine"
            ):
                require_hook(self.findings, nodes, fault.name, target.span)
        if fault.trigger:
            for named in (fault.trigger.subject, fault.trigger.peer):
                if named is not None:
                    require_nodes(self.findings, evaluator.value(named, names), named.span)
        if fault.name == "flap" and amount:
            duration = number(evaluator.value(fault.duration, names)) or self._length or 0
            return max(1, min(duration, self._length or duration) / amount)
        return 1

    def _check_others(self, span: Span, sides: list[Nodes | None]) -> None:
        """Report an `others` for which the other sides leave no node."""
        assigned = as_nodes(tuple(filter(None, sides)))
        if assigned is None or not assigned.exact or not assigned.members or sides.count(None) > 1:
            return
        clusters = dict.fromkeys(node.cluster for node in assigned.members)
        if not self.evaluator.dependants.isdisjoint(clusters):
            return
        everyone = as_nodes(tuple(self.evaluator.clusters[name] for name in clusters))
        if everyone is not None and len(everyone.members) == len(assigned.members):
            names = " and ".join(f"`{name}`" for name in clusters)
            message = (
                f"`others` selects no node, because the other sides include all nodes of {names}"
            )
            help = "`others` covers another cluster only after `depends on`; name that cluster"
            self.findings.failure("empty-target", span, message, help)

    # --- calls ----------------------------------------------------------------------------------

    def _check_call(self, subject: m.Call | m.Condition | None, names: Names) -> None:
        """Check a call, or a condition that may be a call outcome."""
        evaluator = self.evaluator
        call = subject.call if isinstance(subject, m.CallOutcome) else subject
        evaluator.visit(subject, names)
        if isinstance(call, m.ClientCall):
            on = None if call.on is None else evaluator.for_port(call.on, names) or UNKNOWN
            self._check_reachable(call.client, on, call.span)
        if isinstance(call, m.HttpCall):
            check_amount(evaluator, limits.TIME_BOUND, call.timeout, names)
        if isinstance(call, m.ClientCall | m.HttpCall) and call.origin is not None:
            self._check_one_node(call.origin, names, "a call must come from", "from")

    def _check_reachable(self, reference: m.Reference, on: Value, span: Span) -> None:
        """Check that a client finds its port on the given nodes, or on any if `on` is None."""
        client = self.evaluator.declared(reference.key)
        is_implicit = on is None and not self.home
        if on is None:
            on = self.home or as_nodes(tuple(self.evaluator.clusters.values()))
        if not isinstance(client, m.Client) or not isinstance(on, Nodes):
            return
        self.evaluator.visit(client.token and client.token.arguments, {})
        if not self.evaluator.clusters:
            message = f"the scenario starts no cluster that `{client.name}` could call"
            self.findings.failure(
                "which-cluster", span, message, "specify the target: call ... on NODES"
            )
        elif is_implicit and len(groups := _stack_groups(on, client)) > 1:
            message = f"`{client.name}` could call {available_names(groups)}"
            help = f"specify the target: call ... on {groups[0]}"
            self.findings.failure("which-cluster", span, message, help)
        elif client.port is not None:
            require_port(self.findings, on, client.port, span, "client-port")
        elif get_protocol(client.over).needs_port and {n.service.ports for n in on.members} == {()}:
            message = f"`{client.name}` needs a port, and there is none on {on}"
            self.findings.failure("client-port", span, message, "declare it: ports NAME NUMBER")

    def _explore(self, explore: m.Explore) -> None:
        machine = self.evaluator.declared(explore.machine.key)
        if not isinstance(machine, m.StateMachine):
            return
        nodes = as_nodes(tuple(self.evaluator.clusters.values()))
        if machine.cluster is not None:
            nodes = self.evaluator.nodes(machine.cluster, {})
        elif nodes is not None and (service := machine.service) is not None:
            nodes = nodes.where(lambda node: node.service.key == service.key)
            if not nodes.members:
                message = f"no node of this scenario runs `{service.name}`"
                help = f"declare a cluster of `{service.name}` in the scenario"
                self.findings.failure("empty-target", explore.span, message, help)
        if nodes is not None:
            # Each step chooses one of the nodes at random.
            self._check_reachable(machine.client, nodes.some(single=True), explore.span)

    def _explore_together(self, block: m.ExploreTogether, names: Names) -> float:
        for step in block.body:
            self._check_and_count(step, names)
            if isinstance(step, m.Expect):
                continue
            on = step.call.on if isinstance(step.call, m.ClientCall) else None
            # The client's `route` chooses one node of a cluster.
            if on is not None and on.type == "nodes":
                self._check_one_node(on, names, "an explored call must go to", "on")
        return len(block.body)

    def _check_one_node(self, target: m.Expression, names: Names, rule: str, word: str) -> None:
        nodes = self.evaluator.nodes(target, names)
        everyone = getattr(target, "function", "") in ("running", "nodes")
        is_sure = nodes is not None and (nodes.exact or nodes.several)
        if nodes is not None and len(nodes.members) > 1 and (is_sure or everyone):
            count = "several" if nodes.several else len(nodes.members)
            message = f"{rule} one node, but this selects {count}"
            help = f"write `{word} any 1 of ...`, or name the node"
            self.findings.failure("several-nodes", target.span, message, help, is_sure)

    def _check_windows(self) -> None:
        windows, self.evaluator.windows = self.evaluator.windows, []
        if UNKNOWN not in self._marks:
            for window, reach in windows:
                for name in (window.start, window.end):
                    if name is not None and name not in self._marks:
                        message = f'no mark "{name}" has been set when this is checked'
                        help = f'put `mark "{name}"` before the expectation'
                        with self.findings.reached(reach):
                            self.findings.failure("unknown-mark", window.span, message, help)


def _stack_groups(nodes: Nodes, client: m.Client) -> list[str]:
    """Return the clusters that a call without `on` could mean, if a Compose stack has one."""
    found = having_port(nodes.members, client.port, lambda node: dict(node.service.ports))
    has_stack = any(node.service.compose for node in found)
    return list(dict.fromkeys(node.cluster for node in found)) if has_stack else []
