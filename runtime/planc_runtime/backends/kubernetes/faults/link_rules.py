"""The active link faults, and their translation into the rules of each pod's network agent."""

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from planc_runtime.backends.kubernetes.agent.link_end import LinkEndSpec
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.linux.netns.link_rule_merging import shape_of

RUNNER = "(runner)"
"""The one host that represents all clients, callers and mocks, because they share an address."""
Link = tuple[str, str]


@dataclass(eq=False, slots=True)
class LinkFault:
    number: int
    pairs: Pairs
    rule: LinkRule
    ports: Ports | None
    gaps: list[str] = field(default_factory=list)
    """One sentence for each time that packets may have escaped it."""

    def peers_of(self, host: str) -> set[str]:
        return {a if b == host else b for a, b in self.pairs if host in (a, b)}

    @property
    def hosts(self) -> set[str]:
        return {host for pair in self.pairs for host in pair}


@dataclass(frozen=True, slots=True)
class Host:
    """What an agent must know about one end of a link."""

    addresses: Sequence[str] = ()
    service_ports: Sequence[int] = ()
    probe_port: int = 0
    has_agent: bool = False


def effective_links(
    faults: Iterable[LinkFault], nodes: Container[str]
) -> dict[Link, list[LinkFault]]:
    """Return the faults of each link between two nodes, or between a node and the runner.

    The engine extends a fault to each new client by applying it again. On the runner's one address
    the copies would add up, so only the faults of the client with the most faults apply.
    """
    by_pair: dict[Link, list[LinkFault]] = {}
    for fault in faults:
        for pair in sorted(fault.pairs):
            by_pair.setdefault(pair, []).append(fault)
    links: dict[Link, list[LinkFault]] = {}
    for (a, b), found in by_pair.items():
        link = (a if a in nodes else RUNNER, b if b in nodes else RUNNER)
        if link != (RUNNER, RUNNER) and len(found) > len(links.get(link, ())):
            links[link] = found
    return links


def link_ends(
    node: str, links: Mapping[Link, Sequence[LinkFault]], hosts: Mapping[str, Host], seed: int
) -> Iterator[LinkEndSpec]:
    """Yield the rules of one node. Both ends of a link get each rule, because only the server of
    a connection through a Service sees the real address of its peer.
    """
    for (source, target), faults in links.items():
        if node not in (source, target):
            continue
        peer = target if node == source else source
        for fault in faults:
            yield LinkEndSpec(
                fault=fault.number,
                source=source,
                target=target,
                outbound=node == source,
                addresses=hosts[peer].addresses,
                peer_is_runner=peer == RUNNER,
                peer_has_agent=hosts[peer].has_agent,
                probe_port=hosts[source].probe_port,
                service_ports=(hosts[source].service_ports, hosts[target].service_ports),
                fault_ports=(
                    None
                    if fault.ports is None
                    else (fault.ports.get(source), fault.ports.get(target))
                ),
                cut=fault.rule.cut,
                lets_connect=fault.rule.lets_connect,
                refuse=fault.rule.refuse,
                shape=shape_of(fault.rule),
                seed=f"{seed}/{fault.number}/{node}",
            )


def counts_of(fault: LinkFault, counts: Mapping[str, Mapping[str, int]]) -> Counter[str]:
    """Add up one agent's packet counters of a fault, without its probes."""
    total: Counter[str] = Counter()
    for key, link_counts in counts.items():
        if key.startswith(f"{fault.number} "):
            total.update(link_counts)
    del total["probes"]
    return total
