"""Printer of the client for requests that come from a project's files, and were never sent."""

from planc.init.binding.template_nodes import numbered_text, numbered_value
from planc.init.learning.stack_facts import AssumedApi
from planc.init.printing.draft import Client, Draft, Probe, Workload
from planc.init.printing.load_printer import THINK_SECONDS
from planc.init.starting.stack_names import StackNames
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import GENERATED, text, value_node
from planc_formats.compose.stack import plan_name


def add_assumed_api(draft: Draft, api: AssumedApi, names: StackNames) -> None:
    service = plan_name(api.entry_point.service)
    client = Client.at(api.entry_point, f"{service}_client", names)
    client.settings.append("timeout 2s")
    for request, limit in api.requests:
        path = numbered_text(request.path)
        headers = tuple((text(key), numbered_text(each)) for key, each in request.headers.items())
        json = value_node(numbered_value(request.json[0])) if request.json else None
        body = None if request.text is None else numbered_text(request.text)
        action = n.HttpCall(GENERATED, request.method, path, headers, json, body)
        # With the role `value` or `number`, a workload would pass its `n` on to other operations.
        name = client.request(request.name, ["other n"] if request.is_unique else [], action)
        call = client.call(name, "unique_number()" if request.is_unique else "")
        draft.probes.append(Probe(f"{call} has code < {limit}"))
    draft.clients.append(client)
    weights = dict.fromkeys(client.texts, 1)
    draft.workloads.append(
        Workload(names.unique(f"{service}_traffic"), client, weights, 2, 2 * THINK_SECONDS)
    )
