"""Lint rule for libraries that a plan imports but never uses.

An unnecessary `use` makes the plan depend on a file that it does not need. Changes to that file
count as changes to the plan, and readers search it for names that are declared elsewhere.
"""

from collections.abc import Iterator

from planc import model as m
from planc.diagnostics import Edit
from planc.lint.name_usage import deletion_span, used_names
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File, Subject
from planc.syntax import nodes as n


@rule(
    "unused-library",
    "A `use` of a library from which nothing is used",
    fixable=True,
    bad="""
    plan "An example"

    use "kv.plan"

    scenario "a moment passes" {
      wait 1s
    }
    """,
    good="""
    plan "An example"

    use "kv.plan"

    cluster store {
      nodes 3 of kv
    }

    scenario "a leader is elected" {
      eventually within 5s  count(leaders(store)) == 1
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    parts = (plan.file.tree.header, *plan.file.tree.declarations)
    names = used_names(each for each in parts if each and not isinstance(each, n.Use))
    needed = {key.partition("#")[0] for key in _keys(plan.plan)}
    for node in plan.file.tree.declarations:
        if not isinstance(node, n.Use):
            continue
        library = _library(plan, node)
        if library is None or library.path in needed:
            continue
        provided = {node.alias.id} if node.alias else _declared(library)
        if not provided & names:
            yield Finding(
                node.span,
                f"nothing from `{library.path}` is used",
                help="remove the line",
                fix=(Edit(deletion_span(plan.file, node.span), ""),),
            )


def _keys(plan: m.Plan) -> Iterator[str]:
    for scenario in plan.scenarios:
        yield from (*scenario.clusters, *scenario.mocks)
    for each in (*plan.declarations, *plan.scenarios):
        yield from m.references(each) if each.span.path == plan.path else ()


def _library(plan: Subject, node: n.Use) -> File | None:
    """Return the file that a `use` refers to, if its name identifies exactly one."""
    name = "".join(each for each in node.path.parts if isinstance(each, str))
    while name.startswith(("./", "../")):
        name = name.partition("/")[2]
    found = [file for path, file in plan.files.items() if f"/{path}".endswith(f"/{name}")]
    return found[0] if len(found) == 1 else None


def _declared(library: File) -> set[str]:
    return {
        node.name.id
        for node in library.tree.declarations
        if not isinstance(node, n.Use | n.Allow | n.Broken | n.Scenario) and hasattr(node, "name")
    }
