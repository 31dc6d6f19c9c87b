"""Printer of the client that sets an application up and logs in, once in each scenario."""

from collections.abc import Sequence

from planc.init.binding.steps import BoundRequests, Given, Step
from planc.init.printing.draft import Client
from planc.init.printing.flow_values import FlowValues
from planc.init.recording.exchanges import GRPC
from planc.init.starting.stack_names import StackNames
from planc.syntax.printer import printed

_TIMEOUT = "10s"
"""A password hash is slow."""


def new_client(values: FlowValues, name: str, steps: Sequence[Step], names: StackNames) -> Client:
    """Add the client for some steps that go to one port."""
    client = Client.at(steps[-1].entry_point, name, names, is_grpc=steps[-1].method == GRPC)
    writes = (values.writes[each.index] for each in steps if each.index in values.writes)
    statuses = {e.answer.status for e in steps} | {e.acknowledgement.redirect for e in writes}
    client.accept_redirects(statuses)
    values.draft.clients.append(client)
    return client


def add_account(values: FlowValues, names: StackNames) -> str:
    """Declare the set-up and the login. Return the setting with which a client logs in, if any."""
    if not values.once:
        return ""
    bound, has_cookies = values.bound, values.learned_load.has_cookies
    set_up, login = _split(bound)
    if not (values.tokens or has_cookies):
        set_up, login = bound.closure(bound.account), []
    entry_point = bound.steps[max(login or set_up)].entry_point
    steps = [each for each in values.once if each.entry_point == entry_point]
    client = new_client(values, "account", steps, names)
    if has_cookies:
        client.settings.append("cookies")
    client.settings.append(f"timeout {_TIMEOUT}")
    if first := [each for each in steps if each.index in set_up]:
        call = client.call(_operation(values, client, "create_account", first, []))
        # If an attempt has timed out, the account may exist already.
        values.draft.set_up.append(call if first[1:] else f"{call} has code < 500")
    if not (last := [each for each in steps if each.index in login]):
        return ""
    name = _operation(values, client, "open_session", last, values.tokens)
    return f"auth once call {client.name}.{name}()"


def _split(bound: BoundRequests) -> tuple[list[int], list[int]]:
    """Return the steps of the set-up and those of the login, which is repeated if it is lost."""
    login = bound.closure(index for index in bound.account if index not in bound.sign_ups)
    # An administrator's sign-up of a user needs the logins before it.
    end = max(bound.sign_ups.intersection(bound.account), default=-1)
    return bound.closure(index for index in bound.account if index <= end), login


def _operation(
    values: FlowValues, client: Client, name: str, steps: Sequence[Step], results: Sequence[Given]
) -> str:
    """Declare some steps, and return the operation that sends them all."""
    lines = []
    for step in steps:
        operation = values.declare(client, step, values.printer(step, is_account=True).action(step))
        lines.append(values.call_step(step, operation, step))
    if not steps[1:] and list(results) in ([], values.gives(steps[0])):
        return operation
    returned = values.returned({each: values.in_result(each) for each in results})
    return client.flow(name, [], lines, printed(returned) if returned else "")
