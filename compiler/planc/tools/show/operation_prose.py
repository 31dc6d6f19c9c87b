"""Generator of English descriptions of the client operations that a plan's workloads use, for
`planc explain`.
"""

from collections.abc import Iterator

from planc import model as m
from planc_vocabulary.operation_semantics import parse_meaning
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.phrases import join_words


def explain_operations(plan: m.Plan) -> Iterator[str]:
    """Yield a line for each operation of the clients that the plan's workloads use."""
    declared = {each.key: each for each in plan.declarations}
    clients = {w.client.key: None for w in declared.values() if isinstance(w, m.Workload)}
    for key in clients:
        client = declared.get(key)
        if isinstance(client, m.Client):
            yield from (_operation(client, each) for each in client.operations)
            if client.has_sessions:
                yield (
                    f"- the locks of `{client.name}` belong to sessions with a timeout of "
                    f"{client.lease:g} s, and may expire after a fault or the end of a client"
                )


def _operation(client: m.Client, operation: m.Operation) -> str:
    meaning = parse_meaning(operation.means)
    verb = VERBS.get(meaning.verb)
    effect = f"{meaning.verb}: {verb.meaning}" if verb else "unknown to the checkers"
    if operation.calls:
        steps = f"a flow of {join_words([f'`{name}`' for name in operation.calls])}"
        effect = f"{steps}, as {effect}" if verb else steps
    pairs = zip(operation.parameters, meaning.roles, strict=True)
    parts = [f"`{name}` is {_describe_role(role)}" for name, role in pairs]
    signature = f"{client.name}.{operation.name}({', '.join(operation.parameters)})"
    return f"- `{signature}`: {effect}{'; ' if parts else ''}{join_words(parts)}"


def _describe_role(role: str) -> str:
    return {
        "part": "the rest of the address",
        "client": "the calling client",
        "other": "ignored by the checkers",
        "number": "the value, an integer",
        "old": "the expected value",
        "new": "the new value",
        "target": "the destination key",
        "sequence": "the client's sequence number",
        "ttl": "the time to live in seconds",
    }.get(role, f"the {role}")
