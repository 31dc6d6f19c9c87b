"""Printer of the client for requests that come from a project's files, and were never sent."""

from __future__ import annotations

from planc.commands.init.learning.stack_facts import AssumedApi
from planc.commands.init.printing.draft import Client, Draft, Probe, Workload
from planc.commands.init.printing.lesson_printer import THINK_SECONDS
from planc.commands.init.recording.survey.openapi_requests import operation_name
from planc.commands.init.starting.stack_names import StackNames
from planc.syntax import nodes as n
from planc.syntax.printer import literal
from planc.syntax.printer.generated_nodes import GENERATED, text
from planc_formats.compose.stack import plan_name


def add_assumed_api(draft: Draft, api: AssumedApi, names: StackNames) -> None:
    door, service = api.door, plan_name(api.door.service)
    settings = [f"header Host {literal(door.host)}", "timeout 2s"]
    group = names.group(door.service)
    client = Client(names.unique(f"{service}_client"), f"http on port {door.port}", group, settings)
    for path, limit in api.paths.items():
        action = n.HttpCall(GENERATED, "GET", text(path), ())
        name = client.request(operation_name("", "get", path), [], action)
        draft.probes.append(Probe(f"{client.call(name)} has code < {limit}"))
    draft.clients.append(client)
    weights = dict.fromkeys(client.texts, 1)
    draft.workloads.append(
        Workload(names.unique(f"{service}_traffic"), client, weights, 2, 2 * THINK_SECONDS)
    )
