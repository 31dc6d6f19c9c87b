"""Lint rule for an `appears` whose id repeats among the operations of a workload.

A workload draws a key from a few values, and a parameter named `id` or `name` is a key. If several
operations have one id, planc cannot attribute a row to one of them, and the check is inconclusive.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc_vocabulary.operation_semantics import UNIQUE_ROLES, parse_meaning

_REPEATING_ROLES = frozenset({"key", "part", "target", "amount", "ttl", "client"})


@rule(
    "id-not-unique",
    "An `appears` that identifies operations by a value that repeats",
    bad="""
    scenario "every write is listed" {
      run registers for 10s
      expect every acknowledged kv_client.write by k appears exactly once in call kv_client.read("log") within 5s
    }
    """,  # noqa: E501
    good="""
    scenario "every write is listed" {
      run registers for 10s
      expect every acknowledged kv_client.write by v appears exactly once in call kv_client.read("log") within 5s
    }
    """,  # noqa: E501
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for _, expectation, _ in timeline.expectations(m.ExpectAppears):
            selection = expectation.selection
            generated = (
                roles
                for load in timeline.loads
                if load.client is not None
                and load.client.key == selection.client.key
                and (load.workload.keys is None or load.workload.keys.distribution != "sequential")
                and (selection.workload is None or selection.workload.key == load.workload.key)
                for roles in _generated_roles(load.client, load.workload, selection.operation)
            )
            used = [e.name for e in m.walk(expectation.id) if isinstance(e, m.Reference)]
            repeating = (e for e in generated if all(e.get(n) in _REPEATING_ROLES for n in used))
            if used and not expectation.shared_ids and (roles := next(repeating, None)):
                unique = [name for name, role in roles.items() if role in UNIQUE_ROLES]
                fix = f"write `by {unique[0]}`" if unique else f"declare it as `value {used[0]}`"
                yield Finding(
                    expectation.id.span,
                    f"the workload sends the same `{used[0]}` in several operations",
                    help=f"{fix}, or write `per {used[0]}` if they must produce one row",
                )


def _generated_roles(client: m.Client, workload: m.Workload, name: str) -> Iterator[dict[str, str]]:
    """Yield the roles by which a workload chooses an operation's arguments, for each way to it.

    In a flow, these are the roles of the flow's parameters, whatever the operation calls them.
    """
    called = {*each.calls for each in client.operations}
    chosen = dict(workload.mix) or {each.name for each in client.operations} - called
    if (operation := client.operation(name)) is None:
        return
    for sent in (each for each in client.operations if each.name in chosen and each.means):
        roles = dict(zip(sent.parameters, parse_meaning(sent.means).roles, strict=True))
        if sent is operation:
            yield roles
        if isinstance(sent.action, m.Flow):
            for step in sent.action.calls:
                if step.operation == name:
                    yield {
                        parameter: roles[argument.name]
                        for parameter, argument in zip(
                            operation.parameters, step.arguments, strict=True
                        )
                        if isinstance(argument, m.Reference) and argument.name in roles
                    }
