"""Lint rule for local names that shadow other names.

A scenario's `let` with the name of a cluster, or a fault parameter named `n1`, hides the usual
meaning of that name. The plan runs, but its reader must know the scoping rules to understand it.
`planc check` itself warns about a variable that hides another value, so this rule leaves that out.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from planc.analysis.names.symbol_tables import KINDS, SHARING_KINDS
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.source import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc.syntax.variables import bound_names

_NODE = re.compile(r"n[1-9][0-9]?")
_DECLARES = (
    n.Let, n.Service, n.Cluster, n.Client, n.Workload, n.FaultDeclaration, n.Mock, n.Machine,
    n.Schedule,
)  # fmt: skip


@rule(
    "shadowed-name",
    "A name that shadows a declaration, a node, a parameter or a column",
    bad="""
    fault crash_one(store) {
      crash any 1 of store for 2s
    }

    scenario "one crashes" {
      run registers for 10s {
        at 2s  crash_one(store)
      }
      expect history is linearizable
    }
    """,
    good="""
    fault crash_one(target) {
      crash any 1 of target for 2s
    }

    scenario "one crashes" {
      run registers for 10s {
        at 2s  crash_one(store)
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    declared = _declared(plan)
    # A scenario's cluster replaces the plan's cluster, also for workloads, so it shadows nothing.
    # It can share the name of a service, a client or a workload.
    without_clusters = _declared(plan, clusters=False)
    nodes = (node for file in plan.files.values() for node in file.tree.declarations)
    lets = {node.name.span for node in nodes if isinstance(node, n.Let)}
    values = {name for name, span in declared.items() if span in lets}
    for node in plan.file.tree.declarations:
        if isinstance(node, n.Scenario | n.FaultDeclaration):
            yield from _check_scope(node, declared, without_clusters, values)


def _declared(plan: Subject, *, clusters: bool = True) -> dict[str, Span]:
    """Return the names that are visible without an alias, with their locations."""
    unaliased = {plan.plan.path}
    pending = [plan.file]
    while pending:
        for node in pending.pop().tree.declarations:
            if isinstance(node, n.Use) and node.alias is None:
                name = "".join(each for each in node.path.parts if isinstance(each, str))
                for path, file in plan.files.items():
                    if path.endswith(name.lstrip("./")) and path not in unaliased:
                        unaliased.add(path)
                        pending.append(file)
    return {
        node.name.id: node.name.span
        for path in sorted(unaliased)
        for node in plan.files[path].tree.declarations
        if isinstance(node, _DECLARES) and (clusters or KINDS[type(node)] not in SHARING_KINDS)
    }


def _check_scope(
    node: n.Scenario | n.FaultDeclaration,
    declared: dict[str, Span],
    without_clusters: dict[str, Span],
    file_values: set[str],
) -> Iterator[Finding]:
    outer: dict[str, Span] = {}
    own = [each.name for each in node.body if isinstance(each, n.Cluster)]
    for name in [*_parameter_names(node), *own]:
        yield from _check_binding(name, without_clusters if name in own else declared, {})
        outer.setdefault(name.id, name.span)
    values = file_values | {name.id for name in _parameter_names(node)}
    for part in walk(node.body):
        for name in bound_names(part.name) if isinstance(part, n.Let | n.For) else ():
            for finding in _check_binding(name, declared, outer):
                yield replace(finding, is_compiler_warning=name.id in values)


def _parameter_names(node: n.Scenario | n.FaultDeclaration) -> list[n.Name]:
    """Return the names that are in scope throughout a scenario or fault."""
    if isinstance(node, n.FaultDeclaration):
        return list(node.parameters)
    columns = [*each.columns for each in node.body if isinstance(each, n.Cases)]
    return [*(name for loop in node.loops for name in bound_names(loop.name)), *columns]


def _check_binding(
    name: n.Name, declared: dict[str, Span], outer: dict[str, Span]
) -> Iterator[Finding]:
    shadowed = ""
    if name.id in outer:
        shadowed, location = "an outer name", outer[name.id]
    elif name.id in declared:
        shadowed, location = "a declaration", declared[name.id]
    elif _NODE.fullmatch(name.id):
        shadowed, location = "the node of that name", name.span
    if shadowed:
        yield Finding(
            name.span,
            f"`{name.id}` shadows {shadowed}",
            help="choose a different name",
            related=(Related(location, "the shadowed name"),) if location != name.span else (),
        )
