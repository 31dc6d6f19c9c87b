"""Lint rule for variables and fault parameters that are never read.

An unread `let` usually means that an expectation is missing. Otherwise, remove it. If it binds the
result of a call, keep the call and remove the name.
"""

from collections.abc import Iterator

from planc.lint.name_usage import used_names
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk
from planc.syntax.variables import written_names

_CALLS = (n.ClientCall, n.HttpCall, n.ExecCall, n.PythonCall)


@rule(
    "unused-variable",
    "A `let` or a fault parameter that nothing reads",
    scope="file",
    bad="""
    scenario "the answer is right" {
      let reply = call kv_client.read("a")
      expect count(running(store)) == 5
    }
    """,
    good="""
    scenario "the answer is right" {
      let reply = call kv_client.read("a")
      expect reply == none
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    for node in file.tree.declarations:
        if isinstance(node, n.FaultDeclaration):
            read = used_names(node.body)
            for name in node.parameters:
                if name.id not in read:
                    yield _finding(name, "the parameter")
        if isinstance(node, n.Scenario | n.FaultDeclaration):
            read = used_names([substitute(node, _without_own_reads)])
            for part in walk(node.body):
                # One name of several may be there only to take its part of the list.
                if isinstance(part, n.Let) and read.isdisjoint(written_names(part)):
                    yield _finding(part.name, "the value")


def _without_own_reads(node: n.Node) -> n.Node | None:
    """`set total = total + 1` makes no use of the total, but a call with it does."""
    if not isinstance(node, n.Assign) or isinstance(node.value, _CALLS):
        return None
    return substitute(node, lambda each: n.NoneLiteral(each.span) if each == node.name else None)


def _finding(name: n.Name, noun: str) -> Finding:
    return Finding(name.span, f"nothing reads {noun} `{name.id}`", help="use it, or remove it")
