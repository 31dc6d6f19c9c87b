"""Replacement of the blocks around a `run` by one pass through them, so that `planc hunt` can use
the load in a `repeat`, `for`, `find largest`, `pick`, `when` or `steps`. The blocks around checks
go too.

The pass through a loop is its first round. For a `when`, the hunt waits until the condition selects
the branch with the load.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.names.symbol_tables import FileSymbols
from planc.hunt.plans.syntax_node_helpers import (
    CHECKS,
    GENERATED,
    WATCHES,
    is_fault,
    name,
    names_in,
    number,
    quantity,
    unused_name,
)
from planc.hunt.scenarios.base_scenario import DEFAULT_LOAD_SECONDS
from planc.hunt.scenarios.fault_blocks import calls_in, has_load, own_block, steps_of
from planc.hunt.scenarios.fault_model import MIN_RECOVERY_SECONDS
from planc.hunt.scenarios.statement_filter import is_cross_service_check
from planc.hunt.scenarios.team_actions import ActionFinder
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.fault_loops import is_fault_loop, passes
from planc.syntax.traversal import substitute, walk, with_fields
from planc.syntax.variables import bound_names, definitions, with_clean_up_last, written_names


def with_loads_at_top(
    node: n.Scenario,
    model: m.Scenario,
    file: FileSymbols,
    reserved: Collection[str],
    actions: ActionFinder | None,
    uses: Mapping[Span, m.FaultUse],
) -> n.Scenario:
    """Unwrap the blocks with loads. Variables get distinct names that are not `reserved`."""
    unwrapper = _Unwrapper(node, model, file, reserved, actions, uses)
    return with_fields(node, body=tuple(unwrapper.block(with_clean_up_last(node.body))))


class _Unwrapper:
    def __init__(
        self,
        node: n.Scenario,
        model: m.Scenario,
        file: FileSymbols,
        reserved: Collection[str],
        actions: ActionFinder | None,
        uses: Mapping[Span, m.FaultUse],
    ) -> None:
        self._file = file
        self._uses = uses
        self._values: dict[str, n.Node] = {}
        self._actions = actions
        """Recognizes the blocks that stay in their load although they contain a check."""
        self._is_before_load = has_load(node, self._file)
        self._open_loads: set[tuple[n.Name, ...]] = set()
        self._repeated: set[n.Node] = set()
        """The blocks of checks that have followed an open-ended load already."""
        self._taken = set(reserved)
        self._written = set(names_in(node))
        self._has_own_load = any(
            isinstance(each, n.Run | n.FaultCall) and has_load(each, file)
            for line in node.body
            for each in (line.body if isinstance(line, n.TitledPart) else (line,))
        )
        # The model of a case has other offsets than its syntax, but the same order.
        starts = sorted(each.span.start for each in walk(node) if isinstance(each, n.When))
        # A loop over faults repeats its statements in the model.
        by_span = {each.span: each for each in m.walk(model) if isinstance(each, m.When)}
        whens = [by_span[each] for each in sorted(by_span)]
        self._constants = {
            start: bool(constant_folding.value_of(each.condition))
            for start, each in zip(starts, whens, strict=True)
            if constant_folding.known(each.condition)
        }

    def block(self, statements: Sequence[n.Node]) -> Iterator[n.Node]:
        pending = list(statements)
        while pending:
            statement = pending.pop(0)
            for each in list(definitions(statement)):
                old = new = each.name
                if old.id in self._taken:
                    new = self._new_name(old.id)
                    statement = _with_definition(statement, old, new)
                    pending = [_with_values(later, {old.id: new}) for later in pending]
                self._taken.add(new.id)
                self._values[new.id] = each.value
            if isinstance(statement, n.Run):
                yield from self._run(statement)
            elif isinstance(statement, n.TitledPart):
                yield from self.block(statement.body)
            elif isinstance(statement, n.FaultCall):
                yield from self._fault_block(statement)
            elif isinstance(statement, n.Together) and all(map(_is_bounded, statement.body)):
                yield from statement.body
            else:
                inner = self._one_pass(statement) if self._is_tested_load(statement) else None
                yield from (statement,) if inner is None else self.block(inner)

    def _new_name(self, wanted: str) -> n.Name:
        found = unused_name(wanted, self._taken | self._written)
        self._written.add(found)
        return name(found)

    def _run(self, run: n.Run) -> Iterator[n.Node]:
        """The variables of a timeline move before it, because a trial keeps only some lines."""
        lines = tuple(self._timeline(run.body))
        values = [each for each in lines if isinstance(each, n.Let | n.Assign)]
        rest = with_fields(run, body=tuple(each for each in lines if each not in values))
        return self.block((*values, rest)) if values else self._load(rest)

    def _timeline(self, lines: Sequence[n.Node]) -> Iterator[n.Node]:
        for line in lines:
            block = own_block(line, self._file)
            if isinstance(line, n.FaultCall) and block and _only_schedules(block.body):
                yield from self._timeline(self._inlined(line, block))
            else:
                yield line

    def _inlined(self, call: n.FaultCall, block: n.FaultDeclaration) -> Sequence[n.Node]:
        """Return the statements of a block, after a `let` for each argument that can change."""
        self._written.update(names_in(block))
        binders = (each for each in walk(block) if isinstance(each, n.Let | n.For))
        defined = {name.id for each in binders for name in bound_names(each.name)}
        taken = self._uses[call.span].taken if call.span in self._uses else ()
        lets, values = [], {}
        for parameter, argument in zip(block.parameters, call.arguments, strict=True):
            values[parameter.id] = argument
            if parameter.id in (*taken, *defined):
                values[parameter.id] = variable = self._new_name(parameter.id)
                lets.append(n.Let(GENERATED, variable, argument))
        # The block's own variables must not capture the names in an argument.
        for each in sorted(defined.intersection(names_in(call.arguments)) - values.keys()):
            values[each] = self._new_name(each)
        return (*lets, *(_with_values(each, values) for each in block.body))

    def _load(self, run: n.Run) -> Iterator[n.Node]:
        """Without its faults, a load that lasts as long as they do needs a duration, and is the
        same as the next such load. The blocks of checks between its faults then follow it.
        """
        self._is_before_load = False
        models = (
            getattr(self._file.find(each.id, "workload"), "model", None) for each in run.workloads
        )
        if run.duration or not any(isinstance(e, m.Workload) and not e.operations for e in models):
            yield run
            return
        has_only_faults = all(any(map(is_fault, walk(each))) for each in run.body)
        if not has_only_faults or run.workloads not in self._open_loads:
            self._open_loads.add(run.workloads)
            self._repeated.clear()
            yield with_fields(run, duration=quantity(DEFAULT_LOAD_SECONDS, "s"))
        for call in calls_in(run.body, self._file):
            if self._actions is not None and self._actions.is_action(call):
                continue
            if not call.arguments and steps_of(call, self._file, is_set_up=False):
                yield from self._fault_block(call)

    def _fault_block(self, call: n.FaultCall) -> Iterator[n.Node]:
        steps = steps_of(call, self._file, is_set_up=self._is_before_load)
        if steps and (block := own_block(call, self._file)):
            steps = self._inlined(call, block)
        if steps is None:
            yield call
        elif has_load(call, self._file):
            yield from self.block(steps)
        elif self._is_before_load:
            # The hunt checks nothing before the load, but must wait for the same conditions.
            for each in self.block(steps):
                yield _as_wait(each) if isinstance(each, n.Eventually) else each
        elif call not in self._repeated:
            self._repeated.update([call] if self._open_loads else ())
            yield from self.block(steps)

    def _is_tested_load(self, block: n.Node) -> bool:
        """Beside another load, a block without faults and checks is setup, and stays whole."""
        tests = any(is_fault(each) or isinstance(each, CHECKS) for each in walk(block))
        return has_load(block, self._file) and (tests or not self._has_own_load)

    def _one_pass(self, block: n.Node) -> Sequence[n.Node] | None:
        match block:
            case n.RepeatTimes() | n.RepeatUntil() | n.Within():
                return block.body
            case n.Pick():
                return next(each.body for each in block.choices if has_load(each, self._file))
            case n.For() if is_fault_loop(block):
                first = next(passes(block))
                word = with_fields(_first(first.values), span=GENERATED)
                return (n.Let(GENERATED, block.name, word), *first.body)
            case n.For(generated=None):
                return (*_lets(block.name, _first(self._as_range(block.values))), *block.body)
            case n.For():
                return tuple(
                    _independent(block.body, {each.id for each in bound_names(block.name)})
                )
            case n.When() if block.span.start in self._constants:
                return block.body if self._constants[block.span.start] else block.otherwise or ()
            case n.When() if not self._has_own_load:
                condition, branch = block.condition, block.body
                if not has_load(branch, self._file):
                    condition, branch = n.Unary(GENERATED, "not", condition), block.otherwise or ()
                # The plan expects the checks of a branch to hold only under its condition.
                within = quantity(round(MIN_RECOVERY_SECONDS), "s")
                self._has_own_load = any(isinstance(each, n.Run) for each in branch)
                return (n.WaitUntil(GENERATED, condition, within), *branch)
        return None

    def _as_range(self, values: n.Expr) -> n.Expr:
        """Replace the name of a range by the range, which cannot be indexed as a list can."""
        if not isinstance(values, n.Name):
            return values
        symbol = self._file.find(values.id)
        node = symbol.node if symbol and symbol.file.path == self._file.path else None
        found = node.value if isinstance(node, n.Let) else self._values.get(values.id)
        return found if isinstance(found, n.Range) else values


def _only_schedules(body: Sequence[n.Node]) -> bool:
    """Return whether no statement waits for another, so that all can be lines of a timeline."""
    return all(
        isinstance(each, (n.At, *WATCHES))
        or (isinstance(each, n.For) and _only_schedules(each.body))
        for each in body
    )


def _with_definition(statement: n.Node, old: n.Name, new: n.Name) -> n.Node:
    if isinstance(statement, n.Together):
        body = tuple(_with_definition(each, old, new) for each in statement.body)
        return with_fields(statement, body=body)
    is_old = isinstance(statement, n.Let) and statement.name == old
    return with_fields(statement, name=new) if is_old else statement


def _is_bounded(step: n.Node) -> bool:
    """Return whether a check waits by itself, so that it may as well follow another."""
    return isinstance(step, n.Eventually) or is_cross_service_check(step)


def _as_wait(check: n.Eventually) -> n.Node:
    return check if check.invariant else n.WaitUntil(GENERATED, check.condition, check.within)


def _with_values(statement: n.Node, values: Mapping[str, n.Node]) -> n.Node:
    # Workloads, clients and operations are not looked up among the variables.
    others: list[n.Node | None] = []
    for each in walk(statement):
        others += each.workloads if isinstance(each, n.Run) else ()
        others += (getattr(each, e, None) for e in ("workload", "client", "operation", "port"))
        others += [each.function] if isinstance(each, n.Call) else []
    kept = set(map(id, others))
    return substitute(
        statement,
        lambda e: values.get(e.id) if isinstance(e, n.Name) and id(e) not in kept else None,
    )


def _lets(name: n.Name, item: n.Expr) -> list[n.Let]:
    """Return the lines that give an item to the names after `for`."""
    if not isinstance(name, n.Unpacking):
        return [n.Let(GENERATED, name, item)]
    parts = enumerate(name.parts)
    return [*_lets(each, n.Index(GENERATED, item, number(at))) for at, each in parts]


def _first(values: n.Expr) -> n.Expr:
    match values:
        case n.ListLiteral(items=(first, *_)) | n.Range(low=first):
            return first
    return n.Index(GENERATED, values, number(0))


def _independent(statements: Sequence[n.Node], variables: set[str]) -> Iterator[n.Node]:
    """Drop what depends on a generated value, which exists only in its own block."""
    for each in statements:
        rest = each
        if isinstance(each, n.Run):
            rest = with_fields(each, body=tuple(_independent(each.body, variables)))
        if variables.isdisjoint(names_in(rest)):
            yield rest
        else:
            variables |= written_names(each)
