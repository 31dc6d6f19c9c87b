"""Diagnostics for conditions that need the status of a node that the plan has taken down.

`max(nodes(store).status.term)` has no value while one of those nodes is down. A check is
refused if the node is down in every run. Where that depends on the run, it gets a warning.
"""

from collections import ChainMap
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from math import inf

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.preflight.evaluator import Evaluator
from planc.analysis.preflight.finding_collector import Findings
from planc.analysis.preflight.node_sets import Node, Nodes, one
from planc.analysis.preflight.statement_checks import BUDGET, sample
from planc.analysis.preflight.static_values import UNKNOWN, Names, as_nodes, number
from planc_vocabulary.faults import DOWN_KINDS, FREEZING, HEALING_FAULTS, SELF_HEALING

_HELP = "write `running(...)` if only the running nodes are meant, or end the fault earlier"


class DownNodeChecker:
    """Follows the statements of one test, and the nodes that may be down at each."""

    def __init__(self, evaluator: Evaluator) -> None:
        self._findings = evaluator.findings
        # The errors of these expressions have been reported, with the right certainty.
        self._evaluator = Evaluator(Findings(DiagnosticSink(), ""), evaluator.declared)
        self._evaluator.clusters = evaluator.clusters
        self._evaluator.work = evaluator.work
        self._budget = evaluator
        """The evaluator that counts the work for all the tests of the scenario."""
        self._down: dict[Node, float] = {}
        """The nodes that may be down, each with the time on the timeline at which it returns."""
        self._surely_down: list[Nodes] = []
        """The targets of the faults that are active in every run that reaches the statement."""
        self._is_certain = True
        """False in branches and beside concurrent statements."""
        self._outlast: set[Node] = set()
        """The nodes that the end of the timeline does not bring back."""
        self._at: float | None = None
        """The time on the timeline, or None outside one."""
        self._invariants: list[tuple[m.Condition, Names]] = []

    def check(self, body: Sequence[m.Statement], names: Names) -> None:
        self._block(body, names)
        self._end_invariants(0)
        self._budget.work = self._evaluator.work

    def _block(self, body: Sequence[m.Statement], names: Names) -> None:
        inner = ChainMap({}, names)
        for statement in body:
            self._evaluator.work += 1
            if self._evaluator.work <= BUDGET:
                self._findings.visit(statement.span)
                self._statement(statement, inner)

    def _statement(self, statement: m.Statement, names: Names) -> None:
        value = self._evaluator.value
        match statement:
            case m.FaultInjection():
                self._fault(statement, names)
            case m.Heal(target=target):
                self._bring_back(() if target is None else (target,), names)
            case m.FaultUse():
                declared = self._evaluator.declared(statement.key)
                if isinstance(declared, m.FaultDeclaration):
                    given = (value(each, names) for each in statement.arguments)
                    self._block(declared.body, dict(zip(statement.parameters, given, strict=True)))
            case m.Run() | m.Over():
                with self._uncertain():
                    self._timeline(statement, names)
            case m.At():
                self._at = self._time_of(statement, names)
                self._block(statement.body, names)
            case m.For(together=True) | m.RepeatTimes(together=True) if self._is_certain:
                with self._uncertain():
                    self._statement(statement, names)
            case m.For():
                self._check_reads(statement.values, names)
                nodes = as_nodes(value(statement.values, names))
                for item in sample([*map(one, nodes.members)]) if nodes else (UNKNOWN,):
                    self._block(statement.body, ChainMap({statement.name: item}, names))
            case m.When():
                self._check_reads(statement.condition, names)
                self._branches((statement.body, statement.otherwise), names)
            case m.Pick():
                self._branches([choice.body for choice in statement.choices], names)
            case m.Always() | m.Never():
                self._invariants.append((statement.condition, dict(names)))
            case m.Bind():
                self._check_reads(statement, names)
                found = UNKNOWN if statement.is_mutable else value(statement.value, names)
                names[statement.name] = found
            case m.RepeatUntil():
                self._check_reads(statement.condition, names)
                self._block(statement.body, names)
            case m.RepeatTimes() | m.RepeatEvery() | m.Within():
                self._block(statement.body, names)
            case m.Together():
                with self._uncertain():
                    self._block(statement.body, names)
            case _:
                self._check_reads(statement, names)

    @contextmanager
    def _uncertain(self) -> Iterator[None]:
        before, self._is_certain = self._is_certain, False
        yield
        self._is_certain = before

    def _branches(self, bodies: Sequence[Sequence[m.Statement]], names: Names) -> None:
        """A node that one branch brings back counts as running: the condition may test for it."""
        before, taken_down, brought_back = self._down, dict[Node, float](), set[Node]()
        for body in bodies:
            self._down = dict(before)
            with self._uncertain():
                self._block(body, names)
            taken_down |= self._down
            brought_back |= before.keys() - self._down.keys()
        self._down = {node: end for node, end in taken_down.items() if node not in brought_back}

    def _timeline(self, block: m.Run | m.Over, names: Names) -> None:
        first_invariant, self._outlast, self._at = len(self._invariants), set(self._down), 0.0
        self._block(sorted(block.body, key=lambda each: self._time_of(each, names)), names)
        self._at = number(self._evaluator.value(block.duration, names)) or self._at
        self._check_reads(block.until if isinstance(block, m.Run) else None, names)
        self._end_invariants(first_invariant)
        self._down, self._at = dict.fromkeys(self._down.keys() & self._outlast, inf), None

    def _time_of(self, statement: m.Statement, names: Names) -> float:
        when = statement.when if isinstance(statement, m.At) else None
        return number(self._evaluator.value(when, names)) or 0.0

    # --- faults ---------------------------------------------------------------------------------

    def _fault(self, fault: m.FaultInjection, names: Names) -> None:
        # A further fault on a node, such as an upgrade, may start it.
        nodes = self._nodes(fault.targets, names)
        self._doubt(nodes.members if nodes else self._down)
        if fault.name in HEALING_FAULTS | SELF_HEALING:
            self._bring_back(fault.targets, names)
        elif fault.name in DOWN_KINDS | FREEZING and nodes:
            is_for_good = _function(fault.duration) == "for_good"
            self._outlast.update(nodes.members if is_for_good else ())
            if fault.duration is None or is_for_good:
                self._down |= dict.fromkeys(nodes.members, inf)
                if self._is_certain and fault.trigger is None:
                    self._surely_down.append(nodes)
            elif self._at is not None:
                end = self._at + (number(self._evaluator.value(fault.duration, names)) or 0.0)
                self._down = dict.fromkeys(nodes.members, end) | self._still_down()

    def _bring_back(self, targets: Sequence[m.Expression], names: Names) -> None:
        nodes = self._nodes(targets, names) if targets else None
        returning = nodes.members if nodes else list(self._down)
        self._doubt(returning)
        for node in returning:
            self._down.pop(node, None)

    def _doubt(self, nodes: Iterable[Node]) -> None:
        doubted = set(nodes)
        self._surely_down = [e for e in self._surely_down if doubted.isdisjoint(e.members)]

    def _nodes(self, targets: Sequence[m.Expression], names: Names) -> Nodes | None:
        return as_nodes(tuple(self._evaluator.value(each, names) for each in targets))

    def _still_down(self) -> dict[Node, float]:
        return {node: end for node, end in self._down.items() if end > (self._at or 0.0)}

    # --- conditions -----------------------------------------------------------------------------

    def _check_reads(self, part: m.Part | None, names: Names) -> None:
        """A run itself rejects `all`, `any` and the status of one node, if a node is down."""
        for read, nodes in self._reads_of_down_nodes(part, names):
            if nodes.single or _is_quantified(read, part):
                continue
            if self._surely_lacks(nodes) and _claims_each_node(part):
                message = "a node is down here, so this check cannot cover each node that it names"
                self._findings.refuse("down-node-left-out", read.span, message, _HELP)
            else:
                message = "a node may be down here, and this check then cannot cover it"
                self._findings.warn("down-node-left-out", read.span, message, _HELP)

    def _surely_lacks(self, read: Nodes) -> bool:
        """Of a target such as `leader(store)`, each possible node must be among those read."""
        return self._is_certain and any(
            (any if target.exact else all)(node in read.members for node in target.members)
            for target in self._surely_down
        )

    def _end_invariants(self, first: int) -> None:
        for condition, names in self._invariants[first:]:
            if not any(map(_allows_absence, m.walk(condition))):
                for read, _ in self._reads_of_down_nodes(condition, names):
                    message = "a node may stay down until this invariant ends, and is not checked"
                    self._findings.warn("down-node-left-out", read.span, message, _HELP)
        del self._invariants[first:]

    def _reads_of_down_nodes(
        self, part: m.Part | None, names: Names
    ) -> Iterator[tuple[m.Item, Nodes]]:
        down = self._still_down()
        if down:
            for read in m.walk(part):
                match read:
                    case (
                        m.Member(field="status", value=owner)
                        | m.Apply(function="status", arguments=(owner,))
                    ):
                        nodes = self._evaluator.nodes(owner, names)
                        is_named = nodes is not None and (
                            nodes.exact or _function(owner) == "nodes"
                        )
                        if nodes and is_named and not down.keys().isdisjoint(nodes.members):
                            yield read, nodes


def _function(part: m.Part | None) -> str:
    return part.function if isinstance(part, m.Apply) else ""


def _is_quantified(read: m.Part, whole: m.Part | None) -> bool:
    """Only its fields remember a list's absent nodes, so `all(distinct(...))` does not count."""
    for part in m.walk(whole):
        match part:
            case m.Apply(function="all" | "any", arguments=(items,)):
                is_per_item = part.item_condition or part.quantified
                if is_per_item and any(each is read for each in m.walk(items)):
                    return True
                while items is not read and isinstance(items, m.Member):
                    items = items.value
                if items is read:
                    return True
    return False


def _claims_each_node(part: m.Part | None) -> bool:
    is_check = isinstance(part, m.Expect | m.Eventually | m.Stays | m.WaitUntil)
    return is_check and not any(map(_allows_absence, m.walk(part)))


def _allows_absence(part: m.Part) -> bool:
    match part:
        case m.Member(field="running") | m.Operator(op="or_none" | "or_else"):
            return True
    return False
