"""Lint rule for declarations that a plan never uses.

An unused cluster, workload or `let` makes readers search for its purpose. Remove it. Libraries
declare things for other files, so the rule checks only a plan's own declarations.
"""

from collections import Counter
from collections.abc import Iterator

from planc import model as m
from planc.analysis.names.symbol_tables import Declared
from planc.diagnostics import Edit
from planc.lint.name_usage import deletion_span, used_names
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.syntax.variables import bound_names


@rule(
    "unused-declaration",
    "A declaration that its plan never uses",
    fixable=True,
    bad="""
    let patience = 5s

    scenario "it is consistent" {
      run registers for 10s
      expect history is linearizable
    }
    """,
    good="""
    let patience = 5s

    scenario "it is consistent" {
      run registers for 10s
      eventually within patience  count(leaders(store)) == 1
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    keys = {key for each in plan.plan.scenarios for key in (*each.clusters, *each.mocks)}
    for scenario in plan.plan.scenarios:
        keys.update(each.original.key for each in scenario.own_clusters if each.original)
    # A default cluster or workload uses a declaration without a line that names it.
    for each in plan.plan.declarations:
        if isinstance(each, m.Cluster | m.Workload) and each.is_implied:
            keys.update(m.references(each))
    implied = {each.span for each in plan.plan.declarations if each.key in keys}
    uses = [used_names([node]) for node in plan.file.tree.declarations]
    header = plan.file.tree.header
    use_counts = Counter(name for names in uses for name in names)
    use_counts.update(used_names([header] if header else []))
    for node, own in zip(plan.file.tree.declarations, uses, strict=True):
        if not isinstance(node, Declared) or node.span in implied:
            continue
        if all(use_counts[each.id] == (each.id in own) for each in bound_names(node.name)):
            kind = type(node).__name__.removesuffix("Declaration").lower()
            yield Finding(
                node.name.span,
                f"nothing uses the {kind} `{node.name.id}`",
                help="remove it",
                fix=(Edit(deletion_span(plan.file, node.span, comments=True), ""),),
            )
