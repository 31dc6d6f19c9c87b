"""Installation and removal of the filters in the switch that cut replies short."""

from collections.abc import Sequence

from planc_runtime.linux.netns import tcp_reset
from planc_runtime.linux.netns.bridge import Bridge
from planc_runtime.linux.netns.silent_cuts import SilentCuts
from planc_runtime.linux.netns.traffic_steering import PortLink, Steering


class ReplyCuts:
    def __init__(self, bridge: Bridge, steering: Steering, silent_cuts: SilentCuts) -> None:
        self._bridge, self._steering, self._silent_cuts = bridge, steering, silent_cuts
        self._faults: dict[int, tuple[Sequence[PortLink], str]] = {}
        self._begun = 0

    def begin(self, fault: int, links: Sequence[PortLink], seed: str) -> None:
        # Traffic to a port of the receiver is no reply.
        links = [(a, b, own, None) for a, b, own, other in links if own or not other]
        self._faults[fault] = links, seed
        self._begun += 1
        self._steering.shape_port(fault, links, {}, seed)
        ports = {a: tcp_reset.listening_ports(self._bridge, a) for a in {e[0] for e in links}}
        for a, b, only, _ in links:
            own_seed = f"{seed}/replies/{self._begun}/{a}/{b}"
            self._steering.change_cutter(
                "add", fault, (a, b), listening=ports[a], only=only, seed=own_seed
            )

    def end(self, fault: int) -> int:
        """Discard the server's ends of the connections that were cut, and count the replies."""
        links, seed = self._faults.pop(fault)
        change = self._steering.change_cutter
        for a, b, _, _ in links:
            change("finish", fault, (a, b))
        for host in {each[0] for each in links}:
            ends, cut = tcp_reset.ends_of(self._bridge, host, tcp_reset.SENDING), []
            for peer in (b for a, b, _, _ in links if a == host):
                own = {end.ports: end for end in ends if end.peer == peer}
                cut += [own[x, y] for x, y in change("list", fault, (host, peer), among=[*own])]
            self._silent_cuts.forget(host, cut)
        count = sum(int(change("remove", fault, (a, b))) for a, b, _, _ in links)
        self._steering.shape_port(fault, links, None, seed)
        return count
