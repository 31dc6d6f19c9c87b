"""The rules of two agents together, on a model of a network with Services."""

import itertools
import socket
import struct

import pytest

from planc_runtime.backends.kubernetes.agent.packet_filter import HOLD_LIMIT, PacketFilter
from planc_runtime.backends.kubernetes.agent.packet_queue import Packet, parse_packet
from planc_runtime.backends.kubernetes.faults.link_rules import (
    RUNNER,
    Host,
    LinkFault,
    effective_links,
    link_ends,
)
from planc_runtime.faults.link_faults import both_ways
from planc_runtime.interfaces.fault_rules import LinkRule

A, B, CLIENTS, SERVICE, STRANGER = "10.0.0.1", "10.0.0.2", "10.0.0.9", "10.96.0.5", "10.0.0.77"
HOSTS = {
    "a": Host([A], [2379], 1001, has_agent=True),
    "b": Host([B], [2379, 50051], 1002, has_agent=True),
    RUNNER: Host([CLIENTS], (), 1009),
}
DELAY, CUT = LinkRule(delay=1.0), LinkRule(cut=True)
SYN, ACK = 0x02, 0x10


def segment(
    outbound: bool,
    source: tuple[str, int],
    target: tuple[str, int],
    flags: int = ACK,
    ttl: int = 64,
) -> Packet:
    addresses = socket.inet_aton(source[0]) + socket.inet_aton(target[0])
    header = struct.pack("!B7xBB2x", 0x45, ttl, socket.IPPROTO_TCP) + addresses
    return parse_packet(0, outbound, header + struct.pack("!HH9xB6x", source[1], target[1], flags))


class Pod:
    def __init__(self, name: str, *faults: LinkFault) -> None:
        self.passed: list[Packet] = []
        self.accept = self.reinject = self.passed.append
        self.drop = self.refuse = lambda _: None
        self.filter = PacketFilter(self)
        self.rules = list(link_ends(name, effective_links(faults, {"a", "b"}), HOSTS, 1))
        self.filter.configure(self.rules, (False, False), (), 0.0)

    def delay_of(self, packet: Packet) -> float:
        """Return the seconds until a packet passes, which is infinite if it is dropped."""
        self.passed.clear()
        self.filter.handle(packet, now := 0.0)
        while not self.passed and (due := self.filter.release_due(now)) is not None:
            now = due
        return now if self.passed else float("inf")


def fault(pairs: set[tuple[str, str]], rule: LinkRule, number: int = 1) -> LinkFault:
    return LinkFault(number, frozenset(pairs), rule, None)


@pytest.mark.parametrize(("rule", "expected"), [(DELAY, 1.0), (CUT, float("inf"))])
@pytest.mark.parametrize("faulty", [("a", "b"), ("b", "a")])
@pytest.mark.parametrize("through_service", [False, True])
@pytest.mark.parametrize("server_port", [2379, 50051, 8080])
def test_each_direction_of_a_connection_is_affected_exactly_once(
    rule: LinkRule,
    expected: float,
    faulty: tuple[str, str],
    through_service: bool,
    server_port: int,
) -> None:
    a, b = (Pod(name, fault({faulty}, rule)) for name in "ab")
    client, server = (A, 40000), (B, server_port)
    dialled = (SERVICE, 80) if through_service else server

    request = a.delay_of(segment(True, client, dialled)) + b.delay_of(
        segment(False, client, server)
    )
    response = b.delay_of(segment(True, server, client)) + a.delay_of(
        segment(False, dialled, client)
    )

    assert (request, response) == ((expected, 0) if faulty == ("a", "b") else (0, expected))


def test_a_direct_packet_is_delayed_exactly_once_whatever_its_ports() -> None:
    a, b = (Pod(name, fault({("a", "b")}, DELAY)) for name in "ab")
    for ports in itertools.product((80, 2379, 40000, 50051), repeat=2):
        ends = (A, ports[0]), (B, ports[1])
        assert a.delay_of(segment(True, *ends)) + b.delay_of(segment(False, *ends)) == 1.0, ports


def test_the_extension_of_a_fault_to_a_new_client_does_not_double_it() -> None:
    first, extension = (fault(both_ways("a", [f"load-{n}"]), DELAY, n) for n in (1, 2))
    second = fault(both_ways("a", ["load-1", "load-2"]), DELAY, 3)
    request = segment(False, (CLIENTS, 40000), (A, 2379))

    assert Pod("a", first, extension).delay_of(request) == 1.0
    assert Pod("a", first, extension, second).delay_of(request) == 2.0


def test_status_probes_pass_until_a_client_reuses_their_port() -> None:
    a = Pod("a", fault({("a", "load")}, CUT))
    runner, server = (CLIENTS, 40000), (A, 2379)

    assert socket.inet_aton(CLIENTS) in a.filter.peers(outbound=False)
    a.delay_of(segment(False, runner, server, ttl=253))
    assert a.delay_of(segment(True, server, runner)) == 0
    a.delay_of(segment(False, runner, server))
    assert a.delay_of(segment(True, server, runner)) == float("inf")


def test_a_delayed_packet_does_not_cross_a_later_partition() -> None:
    slow = fault({("a", "b")}, DELAY)
    b = Pod("b", slow)
    b.filter.handle(segment(False, (A, 40000), (B, 2379)), 0.0)

    b.filter.configure(Pod("b", slow, fault({("a", "b")}, CUT, 2)).rules, (False, False), (), 0.5)

    assert (b.filter.release_due(2.0), b.passed) == (None, [])


def test_an_unknown_address_waits_until_it_is_identified_or_recorded() -> None:
    b = Pod("b", fault({("a", "b")}, CUT))
    b.filter.configure([], (True, False), (), 0.0)
    from_new_pod, from_stranger = (
        segment(False, (x, 40000), (B, 2379), SYN) for x in (A, STRANGER)
    )
    b.filter.handle(from_new_pod, 0.0)
    b.filter.handle(from_stranger, 0.0)

    b.filter.configure(b.rules, (True, False), {socket.inet_aton(A)}, 1.0)
    assert (b.filter.release_due(1.0), b.passed) == (HOLD_LIMIT, [])
    b.filter.release_due(HOLD_LIMIT)

    assert b.passed == [from_stranger]
    assert b.filter.passed == {(False, socket.inet_aton(STRANGER))}


@pytest.mark.parametrize(("lets_connect", "delay"), [(True, 0.0), (False, float("inf"))])
def test_a_cut_that_lets_clients_connect_spares_only_the_syn_ack(
    lets_connect: bool, delay: float
) -> None:
    pod = Pod("a", fault({("a", "client")}, LinkRule(cut=True, lets_connect=lets_connect)))

    assert pod.delay_of(segment(True, (A, 2379), (CLIENTS, 40000), SYN | ACK)) == delay
    assert pod.delay_of(segment(True, (A, 2379), (CLIENTS, 40000))) == float("inf")
