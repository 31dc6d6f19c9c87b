"""The translation of a learned plan into the names and texts of the plan that exists.

Afterwards, two declarations have the same name only if they have the same job.
"""

from __future__ import annotations

import itertools
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import TypeVar

from planc.commands.init.printing.draft import free_name
from planc.commands.init.printing.merging.operation_shapes import (
    HOLE,
    is_interchangeable,
    is_same_request,
    rewordings,
    shape,
)
from planc.commands.init.printing.merging.plan_index import (
    OperationName,
    PlanIndex,
    calls_of,
    named_by,
)
from planc.commands.init.printing.merging.plan_items import Author, Item, all_of, with_edits
from planc.syntax import nodes as n
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import text as text_node
from planc.syntax.printer.generated_nodes import verbatim

T = TypeVar("T")
_Edit = tuple[n.Node, str]


def paired(new: Iterable[T], old: Iterable[T], *tests: Callable[[T, T], object]) -> dict[T, T]:
    """Give each new thing the first old one that passes a test. The strictest test comes first."""
    found: dict[T, T] = {}
    free = list(old)
    for test, each in itertools.product(tests, new):
        if each not in found and (twin := next((e for e in free if test(each, e)), None)):
            found[each] = twin
            free.remove(twin)
    return found


def kind_of(line: Item) -> str:
    """Return what tells the lines about one operation apart."""
    check = line.node.expectation if isinstance(line.node, n.Expect) else line.node
    if isinstance(check, n.Let | n.CallStatement):
        return "call"
    return check.times if isinstance(check, n.ExpectAppears) else type(check).__name__


def translated(new: PlanIndex, old: PlanIndex, failing: Collection[OperationName]) -> PlanIndex:
    names = _declaration_names(new, old)
    nodes = tuple(each.node for each in new.declared())
    new = _edited(new, ((e, names[e.id]) for e in all_of(n.Name, nodes) if e.id in names))
    writes = _write_pairs(new, old, failing)
    new = _edited(new, _rewordings(new, old, writes))
    pairs = writes | _other_pairs(new, old, writes, failing)
    taken = {*old.operations, *new.operations}
    for each in (e for e in new.operations if e not in pairs and e in old.operations):
        uses = [f"after_{subject.name}" for subject, _ in _uses(new)[each] if subject != each]
        name = free_name(each.name, uses, lambda e, client=each.client: (client, e) not in taken)  # type: ignore[misc]
        pairs[each] = each._replace(name=name)
        taken.add(pairs[each])
    return _edited(new, ((node, pairs[e].name) for node, e in _mentions(new) if e in pairs))


def _declaration_names(new: PlanIndex, old: PlanIndex) -> dict[str, str]:
    def is_renamed(learned: Item, own: Item) -> bool:
        match learned.node, own.node:
            case _ if own.author is Author.INIT:
                return False
            case n.Client() as one, n.Client() as other if one.port == other.port:
                requests = itertools.product(all_of(n.Operation, one), all_of(n.Operation, other))
                return any(itertools.starmap(is_same_request, requests))
            case n.Workload(), n.Workload():
                clients = {names.get(each.client) for each in new.mix(learned)}
                return any(each.client in clients for each in old.mix(own)) and own.name in checked
            case n.FaultDeclaration() as block, n.FaultDeclaration() as twin:
                is_alike = len(block.parameters) == len(twin.parameters)
                return is_alike and new.job(learned) == old.job(own) != ""
        return False

    checked = {name.id for each in checked_runs(old) for name in each.workloads}
    names: dict[str, str] = {}
    for kind in (n.Client, n.Workload, n.FaultDeclaration):
        found = paired(
            new.declared(kind), old.declared(kind), lambda a, b: a.name == b.name, is_renamed
        )
        names |= {learned.name: own.name for learned, own in found.items()}
    return names


def checked_runs(plan: PlanIndex) -> list[n.Run]:
    """Return the `run` statements whose writes the final checks see."""
    scenarios = (each for each in plan.declared(n.Scenario) if plan.job(each) == "checks")
    loads = {each.name for each in plan.declared(n.Workload) if plan.mix(each)}
    runs = (run for each in scenarios for run in all_of(n.Run, plan.reached(each)))
    return [each for each in runs if any(name.id in loads for name in each.workloads)]


def _write_pairs(
    new: PlanIndex, old: PlanIndex, failing: Collection[OperationName]
) -> dict[OperationName, OperationName]:
    def is_same(learned: OperationName, own: OperationName) -> bool:
        nodes = new.operation(learned), old.operation(own)
        may_differ = old.operations[own].author is not Author.UNKNOWN
        is_usable = learned.client == own.client and (may_differ or is_interchangeable(*nodes))
        return is_usable and is_same_request(*nodes)

    def has_same_fields(learned: OperationName, own: OperationName) -> bool:
        return is_same(learned, own) and _fields(new, learned) == _fields(old, own)

    def has_changed(learned: OperationName, own: OperationName) -> bool:
        """Requests with no field in common are two, such as the updates of a name and a price."""
        is_related = _fields(new, learned) & _fields(old, own) or own in failing
        return is_same(learned, own) and bool(is_related or not _fields(old, own))

    return paired(
        _writes(new),
        _writes(old),
        lambda a, b: a == b and has_same_fields(a, b),
        has_same_fields,
        has_changed,
        lambda a, b: a == b and (b in failing or old.operations[b].author is Author.USER),
    )


def _fields(plan: PlanIndex, name: OperationName) -> set[object]:
    return {key for e in all_of(n.Record, plan.operation(name).action) for key, _ in e.fields}


def _writes(plan: PlanIndex) -> list[OperationName]:
    """A check's query is no write, although it may be a POST."""
    queries = {
        e for each in plan.items() if isinstance(each.node, n.Expect) for e in calls_of(each.node)
    }
    selected = {plan.subject(each) for each in plan.items()}
    found = (e for e in plan.operations if plan.is_write(e) and (e in selected or e not in queries))
    return sorted(found, key=lambda each: each not in selected)


def _uses(plan: PlanIndex) -> Mapping[OperationName, list[tuple[OperationName, Item]]]:
    """Return the lines that use each operation, after their subjects."""
    found = defaultdict(list)
    for line in plan.items():
        if subject := plan.subject(line):
            for each in plan.sent(line.node):
                found[each].append((subject, line))
    return found


def _other_pairs(
    new: PlanIndex,
    old: PlanIndex,
    writes: Mapping[OperationName, OperationName],
    failing: Collection[OperationName],
) -> dict[OperationName, OperationName]:
    """Pair the reads, queries and flows. A name such as `notes` alone says too little."""
    new_uses, old_uses = _uses(new), _uses(old)
    subjects = {each: writes.get(each) for each in _writes(new)}
    for plan, uses in ((new, new_uses), (old, old_uses)):
        for load in plan.declared(n.Workload):
            for each in plan.mix(load):
                uses[each].append((plan.purpose(each), load))

    def served_writes(subject: OperationName, own: OperationName) -> set[OperationName | None]:
        """A broken query is also repaired if its write has moved to another client."""
        found = {subjects.get(subject, subject)}
        if own in failing and found == {None}:
            request = new.operation(subject)
            return {each for each in _writes(old) if is_same_request(request, old.operation(each))}
        return found

    def shared_uses(learned: OperationName, own: OperationName) -> list[Item]:
        nodes = new.operation(learned), old.operation(own)
        is_usable = old.operations[own].author is Author.INIT or is_interchangeable(*nodes)
        if not is_usable or learned.client != own.client:
            return []
        jobs = {
            (write, kind_of(line))
            for subject, line in new_uses[learned]
            for write in served_writes(subject, own)
        }
        return [each for subject, each in old_uses[own] if (subject, kind_of(each)) in jobs]

    def is_equal(learned: OperationName, own: OperationName) -> bool:
        texts = (e.words.partition("(")[2] for e in (new.operations[learned], old.operations[own]))
        is_flow = isinstance(old.operation(own).action, n.Flow)
        return learned.client == own.client and len({*texts}) == 1 and not is_flow

    def serves_kept_check(learned: OperationName, own: OperationName) -> bool:
        lines = shared_uses(learned, own)
        return any(isinstance(e.node, n.Expect) and e.author is not Author.INIT for e in lines)

    return paired(
        itertools.filterfalse(_writes(new).__contains__, new.operations),
        [each for each in old.operations if each not in writes.values()],
        lambda a, b: a == b and is_equal(a, b),
        is_equal,
        lambda a, b: a == b and shared_uses(a, b),
        serves_kept_check,
    )


def _rewordings(
    new: PlanIndex, old: PlanIndex, writes: Mapping[OperationName, OperationName]
) -> Iterator[_Edit]:
    """A check that remains looks for the text that its write has sent so far."""
    shapes: dict[str, str] = {}
    for learned, own in writes.items():
        shapes |= rewordings(new.operation(learned), old.operation(own))
    [source] = map(str, new.files.values())
    for text in all_of(n.Text, tuple(each.node for each in new.declared())):
        if before := max((each for each in shapes if each in shape(text)), key=len, default=""):
            spans = (each.span for each in text.parts if not isinstance(each, str))
            holes = [verbatim(source[each.start : each.end]) for each in spans]
            literals = shape(text).replace(before, shapes[before]).split(HOLE)
            parts = itertools.zip_longest(literals, holes, fillvalue="")
            if before != shapes[before]:
                yield text, printed(text_node(*itertools.chain(*parts)))


def _mentions(plan: PlanIndex) -> Iterator[tuple[n.Name, OperationName]]:
    for top in plan.declared():
        for node in all_of(n.Node, top.node):
            match node:
                case n.ClientCall() | n.OperationSelection():
                    yield node.operation, named_by(node)
                case n.FlowCall(operation=name) | n.Operation(name=name):
                    yield name, OperationName(top.name, name.id)
                case n.Mix():
                    yield from zip((name for name, _ in node.parts), plan.mix(top), strict=True)


def _edited(plan: PlanIndex, edits: Iterable[_Edit]) -> PlanIndex:
    [(path, file)] = plan.files.items()
    return PlanIndex({path: with_edits(str(file), edits)})
