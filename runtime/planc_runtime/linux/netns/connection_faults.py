"""Injection and healing of the faults that act on single connections, such as a silent cut."""

from dataclasses import replace

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.linux.netns.fault_verification import describe_links
from planc_runtime.linux.netns.link_fault_handle import LinkFaultHandle, inactive_handle
from planc_runtime.linux.netns.port_faults import FAULT_NUMBERS
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError


def cut_connections(
    rpc: NetnsClient, seed: str, pairs: Pairs, rule: LinkRule, ports: Ports
) -> LinkFaultHandle:
    """Apply a rule that `is_of_connections`. Without `ports`, it applies to all ports."""
    if not pairs:
        return inactive_handle(skipped("there is no link between these hosts"))
    fault, where = next(FAULT_NUMBERS), describe_links(pairs)
    where = fault_effect_reports.on_port(where, pairs, ports) if ports else where
    links = [(a, b, ports.get(a), ports.get(b)) for a, b in sorted(pairs)]
    try:
        if rule.forget:
            lost = rpc.request("begin_silent_cut", fault=fault, links=links)
            proof = f"the kernel drops the packets of {lost} connections on {where}"
        elif (refused := rule.refuse_requests) is not None:
            rpc.request("begin_refusals", fault=fault, links=links, refused=refused, seed=seed)
            proof = f"the switch refuses HTTP requests on {where}"
        else:
            rpc.request("begin_reply_cuts", fault=fault, links=links, seed=seed)
            proof = f"the switch cuts the replies on {where}"
    except NetnsError as error:
        return inactive_handle(indeterminate(f"the kernel refused it: {error.strerror}"))

    def remove() -> dict[str, int]:
        if rule.forget:
            rpc.request("end_silent_cut", fault=fault)
            return {"lost": lost}
        if rule.refuse_requests is not None:
            return {"refused": rpc.request("end_refusals", fault=fault)}
        return {"cut short": rpc.request("end_reply_cuts", fault=fault)}

    async def healed(counts: dict[str, int]) -> Evidence:
        evidence = installed(f"{where}: healed, as confirmed by the kernel", **counts)
        return replace(evidence, effect=fault_effect_reports.link_effect(rule, where, counts))

    return LinkFaultHandle(installed(proof), remove, healed)
