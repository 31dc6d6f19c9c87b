"""Operations on the text of findings: joining the plans of several scenarios into one file.

Each scenario has failed as a plan of its own. Joining must not change what any of them does, so it
is refused if two of them give one name different meanings.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from planc.analysis.names.symbol_tables import KINDS, SHARING_KINDS, can_share_name
from planc.hunt.plans.syntax_node_helpers import declared_name, names_in, unused_name
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse, printer
from planc.syntax.traversal import walk
from planc.tools.format import format_source

Library = Callable[[str], Sequence[n.Node]]
"""Returns the declarations of the project's file that a `use` names."""
_USES = (n.Use, n.UseStack)


@dataclass(frozen=True)
class ScenarioPlan:
    """A plan with one scenario, which is its last declaration."""

    text: str
    tree: n.File

    @staticmethod
    def parse(text: str) -> ScenarioPlan:
        return ScenarioPlan(text, parse(from_text(text, ""))[0])

    @property
    def uses(self) -> list[n.Use | n.UseStack]:
        return [each for each in self.tree.declarations if isinstance(each, _USES)]

    @property
    def declarations(self) -> list[n.Node]:
        return [each for each in self.tree.declarations[:-1] if not isinstance(each, _USES)]

    def source_of(self, node: n.Node) -> str:
        return self.text[node.span.start : node.span.end]


def literal(string: n.Text) -> str:
    return "".join(part for part in string.parts if isinstance(part, str))


def can_join(plans: Sequence[ScenarioPlan], library: Library) -> bool:
    meanings: dict[object, n.Node] = {}
    for plan in plans:
        for name, node in _meanings(plan, library):
            if meanings.setdefault(name, node) != node:
                return False
    return True


def join(
    plans: Sequence[ScenarioPlan],
    comments: Sequence[Sequence[str]],
    library: Library,
    title: str,
    heading: Sequence[str],
    allowed_rules: Sequence[tuple[str, str]] = (),
) -> str:
    """Return one formatted plan. `heading` precedes the file, and `comments` each scenario."""
    uses = {node: plan.source_of(node) for plan in plans for node in plan.uses}
    imported = (node for use in uses for node in library(literal(use.path)))
    declared = set(imported if plans[1:] else ())
    header = plans[0].tree.header
    assert header is not None
    settings = plans[0].text[header.title.span.end : header.span.end]
    blocks = [
        "\n".join((*map(printer.comment, heading), f"plan {printer.literal(title)}{settings}")),
        "\n".join(uses.values()),
        "\n".join(f"allow {rule} {printer.literal(reason)}" for rule, reason in allowed_rules),
    ]
    for plan, lines in zip(plans, comments, strict=True):
        # What only a later scenario needs does not stand before the first one.
        blocks += (plan.source_of(each) for each in plan.declarations if each not in declared)
        declared.update(plan.declarations)
        blocks.append(
            "\n".join((*map(printer.comment, lines), plan.source_of(plan.tree.declarations[-1])))
        )
    return format_source("\n\n".join(filter(None, blocks)) + "\n")


def fit_beside(
    plan: ScenarioPlan, others: Sequence[ScenarioPlan], library: Library
) -> ScenarioPlan:
    """Rename the workloads that other plans define differently, and move such clusters into the
    scenario. Names determine random choices, so the result may no longer fail.
    """
    taken: Mapping[object, n.Node] = dict(e for other in others for e in _meanings(other, library))
    names = {*filter(None, map(declared_name, taken.values())), *names_in(plan.tree.declarations)}
    edits: list[tuple[int, int, str]] = []
    scenario = plan.tree.declarations[-1]
    assert isinstance(scenario, n.Scenario)
    for node in plan.declarations:
        if all(taken.get(each, node) == node for each in _claims(node)):
            continue
        if isinstance(node, n.Workload):
            new = unused_name(node.name.id, names)
            spans = {each.span for each in _workload_names(plan.tree) if each == node.name}
            edits += ((each.start, each.end, new) for each in spans)
        elif isinstance(node, n.Cluster):
            start = scenario.body[0].span.start
            edits += [(node.span.start, node.span.end, "")]
            # Without indentation, the cluster would be parsed as the plan's next declaration.
            edits += [(start, start, plan.source_of(node).replace("\n", "\n  ") + "\n  ")]
    text = plan.text
    for start, end, new in sorted(edits, reverse=True):
        text = text[:start] + new + text[end:]
    return ScenarioPlan.parse(text)


def with_one_scenario(text: str, tree: n.File, kept: n.Scenario) -> str:
    """Return a file without its other scenarios, and with this one as its last declaration."""
    rest = text
    for each in reversed(tree.declarations):
        if isinstance(each, n.Scenario):
            rest = rest[: each.span.start] + rest[each.span.end :]
    return f"{rest.rstrip()}\n\n{text[kept.span.start : kept.span.end]}\n"


def _meanings(plan: ScenarioPlan, library: Library) -> Iterator[tuple[object, n.Node]]:
    """Yield the names that a plan declares or imports, and the options of each of its imports."""
    nodes = plan.declarations
    for use in plan.uses:
        yield (literal(use.path), use.alias), use
        if use.alias is None:
            nodes += library(literal(use.path))
    for node in nodes:
        yield from ((each, node) for each in _claims(node))


def _claims(node: n.Node) -> list[tuple[str, str]]:
    """Return the name of a declaration with each kind that can no longer have that name."""
    name, kind = declared_name(node), KINDS.get(type(node), "")
    return [(name, each) for each in SHARING_KINDS if name and not can_share_name(kind, each)]


def _workload_names(tree: n.File) -> Iterator[n.Name]:
    """Yield the names that mean a workload, and not a client or a cluster of the same name."""
    for node in walk(tree):
        if isinstance(node, n.Workload):
            yield node.name
        elif isinstance(node, n.Run):
            yield from node.workloads
        elif isinstance(name := getattr(node, "workload", None), n.Name):
            yield name
