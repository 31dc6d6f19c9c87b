"""Semantic analysis of dialogues, the messages that open a WebSocket and keep it alive."""

from planc import model as m
from planc.analysis.calls.call_resolver import with_words
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.protocols import Protocol


def dialogue(
    client: SettingsBlock, protocol: Protocol, line: n.Operation, scope: Scope
) -> tuple[m.DialogueStep, ...]:
    """Resolve the dialogue of an operation, if it has one. `scope` is that of its request."""
    if not isinstance(line.action, n.HttpCall) or (node := line.action.dialogue) is None:
        return ()
    _check(client, protocol, line, node, is_request=line.action.method == "SEND")
    # The parameters hide the fields of a message.
    parameters = {each.id for each in line.parameters}
    received = with_words(scope, ("json", "text"), hidden=parameters)
    steps = []
    for step in node.steps:
        if isinstance(step, n.DialogueSend):
            steps.append(_send(client, step, received if step.when else scope))
        elif isinstance(step, n.DialogueWait):
            until = condition(client.resolver, step.until, received, "the condition after `until`")
            steps.append(m.DialogueStep(span=step.span, until=until))
            scope = received
    return tuple(steps)


def _send(client: SettingsBlock, step: n.DialogueSend, scope: Scope) -> m.DialogueStep:
    resolver, when, every = client.resolver, None, None
    if step.when is not None:
        when = condition(resolver, step.when, scope, "the condition after `when`")
    if step.every is not None:
        every = resolver.number(step.every, scope, "duration", "the interval", positive=True)
    return m.DialogueStep(
        span=step.span,
        json_body=resolver.json(step.json, scope) if step.json else None,
        body=resolver.inserted(step.body, scope) if step.body else None,
        when=when,
        every=every,
    )


def _check(
    client: SettingsBlock,
    protocol: Protocol,
    line: n.Operation,
    node: n.Dialogue,
    *,
    is_request: bool,
) -> None:
    if protocol.name != "websocket":
        message = f"only a WebSocket has a dialogue, and this client is over {protocol.name}"
        help = "to chain requests, declare another operation: `both() flow { call first() ... }`"
    elif not node.steps:
        message, help = "the dialogue has no steps", 'add a step such as `send body "hello"`'
    elif is_request and line.only_when is None:
        # Otherwise a heartbeat could acknowledge a write.
        message = f"any message of the dialogue could count as the response to `{line.name.id}`"
        help = 'identify the response, as in `only when json.type == "result"`'
    else:
        return
    client.problems.report("bad-flow", node.span, message, help=help)
