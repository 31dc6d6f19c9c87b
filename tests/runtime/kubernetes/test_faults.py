"""Faults in real pods, checked by real connections and by the nodes' /proc."""

import asyncio
import signal
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import pytest

from planc_runtime.errors import CannotRun
from planc_runtime.faults.link_faults import both_ways
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.interfaces.node import StopPolicy
from planc_runtime.kubernetes_api.resources import PODS
from support.kubernetes import KubernetesCluster
from support.kubernetes_fault_check import Pod, find_faults
from support.kubernetes_probes import (
    OTHER_PORT,
    PORT,
    SERVICE_PORT,
    WITHIN,
    ProbePods,
    eventually,
    probe_pod,
    probe_pods,
    service,
)

pytestmark = [pytest.mark.system, pytest.mark.nightly]

Test = Callable[[ProbePods], Awaitable[None]]
Run = Callable[..., None]
CUT = LinkRule(cut=True)
A_TO_B, A_AND_B = frozenset({("a", "b")}), frozenset(both_ways("a", "b"))
INSTALLED, INDETERMINATE = InjectionStatus.INSTALLED, InjectionStatus.INDETERMINATE


@pytest.fixture(scope="module")
def namespace(cluster: KubernetesCluster) -> Iterator[str]:
    with cluster.namespace() as name:
        hosts = {"a": "node1", "b": "node2", "c": "node1"}
        pods = [probe_pod(pod, nodeName=host) for pod, host in hosts.items()]
        cluster.apply(name, *pods, *map(service, "abd"))
        yield name


@pytest.fixture
def run(cluster: KubernetesCluster, namespace: str, monkeypatch: pytest.MonkeyPatch) -> Run:
    monkeypatch.setenv("KUBECONFIG", str(cluster.kubeconfig))

    def run(test: Test, *own_pods: dict[str, Any], shared: str = "abc") -> None:
        names = [pod["metadata"]["name"] for pod in own_pods]

        async def main() -> None:
            async with probe_pods(cluster, namespace, [*shared, *names]) as pods:
                await test(pods)

        try:
            if own_pods:
                cluster.apply(namespace, *own_pods)
            with cluster.entered():
                asyncio.run(main())
        finally:
            if own_pods:
                cluster.kubectl("delete", "pod", "--ignore-not-found", "-n", namespace, *names)

    return run


async def through_service(pods: ProbePods, source: str, target: str, *, expected: bool) -> None:
    address = await pods.service_address(target)

    async def has_endpoint() -> bool:
        """kube-proxy refuses connections until it has learned of a pod that became ready."""
        answer = await pods.ask(source, "round_trips", address, SERVICE_PORT, 1, 1.0)
        return bool(answer != "ConnectionRefusedError")

    await eventually(has_endpoint)
    await pods.connects(source, address, SERVICE_PORT, expected=expected)


def test_a_partition_holds_directly_and_through_services(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        await through_service(pods, "a", "b", expected=True)
        fault = await pods.faults.impair(A_AND_B, CUT)
        assert "intercepted on 2 links" in (await fault.proven()).proof
        for source, target in A_AND_B:
            await pods.connects(source, pods.address(target), expected=False)
            await through_service(pods, source, target, expected=False)
            await pods.connects("c", pods.address(target), expected=True)
            assert pods.tracker[source].ready, "kubelet's probes must pass"
        healed = await fault.heal()
        assert healed.hold is INSTALLED
        assert healed.effect.count >= 4
        await through_service(pods, "a", "b", expected=True)

    run(test)


def test_a_one_way_partition_leaves_the_other_direction(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(A_TO_B, CUT)
        assert await pods.datagrams("a", "b", 10) == []
        assert len(await pods.datagrams("b", "a", 10)) == 10
        # Only the sender sees that its responses through the Service go to b.
        await through_service(pods, "b", "a", expected=False)
        assert (await fault.heal()).effect.count > 10

    run(test)


def test_a_fault_without_traffic_has_no_effect(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(frozenset(both_ways("c", ["b", "client"])), CUT)
        assert (await fault.proven()).hold is INSTALLED
        await pods.ask("c", "identity")
        assert (await fault.heal()).effect.count == 0

    run(test)


def test_a_fault_on_one_port_leaves_the_others(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        ports = dict.fromkeys("ab", PORT)
        fault = await pods.faults.impair_port(A_AND_B, CUT, ports)
        await pods.connects("a", pods.address("b"), PORT, expected=False)
        await through_service(pods, "a", "b", expected=False)
        await pods.connects("a", pods.address("b"), OTHER_PORT, expected=True)
        assert (await fault.heal()).hold is INSTALLED

    run(test)


@pytest.mark.parametrize("pairs", [A_TO_B, frozenset({("b", "a")}), A_AND_B], ids=repr)
def test_a_delay_applies_once_directly_and_through_a_service(run: Run, pairs: Any) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(pairs, LinkRule(delay=0.2))
        expected = 0.2 * len(pairs)
        routes = [(pods.address("b"), PORT), (await pods.service_address("b"), SERVICE_PORT)]
        for address, port in routes:
            fastest = min(await pods.ask("a", "round_trips", address, port, 4, 30))
            assert expected <= fastest < expected + 0.19
        assert min(await pods.ask("c", "round_trips", *routes[0], 20, 30)) < 0.19
        assert (await fault.heal()).effect.count >= 8
        assert min(await pods.ask("a", "round_trips", *routes[0], 20, 30)) < 0.19

    run(test)


def test_a_delay_does_not_throttle_a_stream_of_responses(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        await pods.faults.impair(frozenset({("b", "a")}), LinkRule(delay=1.0))
        # TCP's initial congestion window has ten segments.
        latencies = await pods.ask("a", "stream_latencies", pods.address("b"), 8)
        assert min(latencies) >= 1.0
        assert max(latencies) < 1.6

    run(test)


def test_loss_duplication_and_reordering_match_what_arrives(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(A_TO_B, LinkRule(loss=0.3))
        arrived = await pods.datagrams("a", "b", 200)
        assert 110 < len(arrived) < 170
        assert (await fault.heal()).effect.count == 200 - len(arrived)
        fault = await pods.faults.impair(A_TO_B, LinkRule(duplicate=1.0))
        assert sorted(await pods.datagrams("a", "b", 10)) == sorted("0123456789" * 2)
        await fault.heal()
        await pods.faults.impair(A_TO_B, LinkRule(reorder=0.5))
        order = list(map(int, await pods.datagrams("a", "b", 100)))
        assert order != sorted(order) == list(range(100))

    run(test)


def test_connections_are_refused_and_reset(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(A_TO_B, LinkRule(refuse=True))
        attempt = ("round_trips", pods.address("b"), PORT, 1, 30)
        assert await pods.ask("a", *attempt) == "ConnectionRefusedError"
        await pods.connects("b", pods.address("a"), expected=True)
        assert (await fault.heal()).effect.count == 1
        reader, writer = await asyncio.open_connection(pods.address("b"), PORT)
        writer.write(b'["identity"]\n')
        await reader.readline()
        await pods.faults.impair(frozenset({("client", "b")}), LinkRule(reset=True))
        with pytest.raises(ConnectionResetError):
            await reader.readline()
        writer.close()

    run(test)


def test_clients_are_cut_off_but_status_probes_are_not(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(frozenset(both_ways("a", ["client"])), CUT)
        assert (await fault.proven()).hold is INSTALLED
        assert await pods.as_client("a", 1.0) == "TimeoutError"
        assert await pods.as_client("b", 30.0) == "ok"
        assert await pods.ask("a", "identity")
        assert (await fault.heal()).effect.count > 0
        assert await pods.as_client("a", 30.0) == "ok"

    run(test)


def test_a_partition_holds_for_a_replaced_pod(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        await pods.ask("c", "contact", await pods.service_address("d"))
        fault = await pods.faults.impair(frozenset(both_ways("d", "c")), CUT)
        await fault.proven()
        old = pods.tracker["d"]
        await pods.client.delete(PODS, "d", uid=old.uid)
        await pods.tracker.until(lambda: not pods.tracker["d"].uid)
        # The new pod connects from its first instant, long before its agent runs.
        await pods.client.create(PODS, probe_pod("d", pods.address("c")))
        await pods.tracker.until(lambda: pods.tracker["d"].ready)
        assert pods.address("d") != old.address
        service = await pods.service_address("d")

        async def is_served() -> bool:
            """kube-proxy refuses connections until it has learned of the new endpoint."""
            answer = await pods.ask("a", "round_trips", service, SERVICE_PORT, 1, 30.0)
            return isinstance(answer, list)

        await eventually(is_served)
        await through_service(pods, "c", "d", expected=False)
        await asyncio.sleep(5)
        escaped = await pods.ask("d", "reached")
        healed = await fault.heal()
        assert (escaped, healed.hold) == ({}, INSTALLED), healed.proof
        await eventually(lambda: pods.ask("d", "reached"))

    run(test, probe_pod("d"))


def test_a_replaced_pod_that_clients_could_reach_is_a_gap(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        fault = await pods.faults.impair(frozenset(both_ways("d", ["client"])), CUT)
        await pods.client.delete(PODS, "d", uid=pods.tracker["d"].uid)
        await pods.tracker.until(lambda: not pods.tracker["d"].uid)
        await pods.client.create(PODS, probe_pod("d"))
        await pods.tracker.until(lambda: pods.tracker["d"].ready)

        async def is_cut() -> bool:
            return await pods.as_client("d", 1.0) == "TimeoutError"

        await eventually(is_cut)
        assert "clients could reach" in pods.faults.remarks[0]
        healed = await fault.heal()
        assert healed.hold is INDETERMINATE
        assert "clients could reach the new pod of d" in healed.proof

    run(test, probe_pod("d"), shared="")


def test_a_pause_stops_every_thread_and_process(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        identity = await pods.ask("b", "identity")
        first, second = await pods.pause("b"), await pods.pause("b")
        await first.heal()
        states = await pods.thread_states("b")
        assert len(states) == 2
        assert set("".join(states.values())) == {"t"}
        assert await pods.as_client("b", 1.0) == "TimeoutError"
        assert (await second.heal()).hold is INSTALLED
        assert await pods.ask("b", "identity") == identity
        await pods.faults.signal("b", "HUP")
        await eventually(lambda: pods.ask("b", "signals"))
        assert await pods.ask("b", "signals") == [signal.SIGHUP]

    run(test)


@pytest.mark.parametrize("shared_pids", [False, True])
@pytest.mark.parametrize("how", ["crash", "crash while paused", "stop", "stop that is ignored"])
def test_a_node_stays_down_until_it_is_released(run: Run, how: str, shared_pids: bool) -> None:
    async def test(pods: ProbePods) -> None:
        before, identity = pods.tracker["d"], await pods.ask("d", "identity")
        reader, writer = await asyncio.open_connection(pods.address("d"), PORT)
        writer.write(b'["identity"]\n')
        await reader.readline()
        if how == "crash while paused":
            await pods.pause("d")
        policy = StopPolicy("SIGTERM", 30.0) if how == "stop" else StopPolicy("SIGHUP", 0.5)
        ending = pods.faults.stop("d", policy) if "stop" in how else pods.faults.kill("d")
        assert (await ending).hold is INSTALLED
        assert pods.faults.exit_status("d") == (7 if how == "stop" else -9)
        assert await reader.read() == b""
        writer.close()
        # kubelet would have restarted the container by now.
        await asyncio.sleep(4.0)
        assert await pods.as_client("d", 30.0) == "ConnectionRefusedError"
        assert pods.tracker["d"].restarts == 0
        await pods.faults.release("d")
        await pods.tracker.until(lambda: pods.tracker["d"].restarts == 1)
        await eventually(lambda: pods.responds("d"))
        assert await pods.ask("d", "identity") != identity
        ended = pods.tracker["d"].termination(before.container_id)
        assert ended["exitCode"] == (7 if how == "stop" else 137)
        await pods.tracker.until(lambda: pods.tracker["d"].running)
        assert (await pods.pause("d")).evidence.hold is INSTALLED

    run(test, probe_pod("d", shareProcessNamespace=shared_pids), shared="")


def test_a_liveness_probe_does_not_bring_a_crashed_node_back(run: Run) -> None:
    pod = probe_pod("d", terminationGracePeriodSeconds=1)
    probe = {"tcpSocket": {"port": PORT}, "periodSeconds": 1, "initialDelaySeconds": 5}
    pod["spec"]["containers"][0]["livenessProbe"] = probe

    async def test(pods: ProbePods) -> None:
        await pods.faults.kill("d")
        await asyncio.sleep(15)
        assert await pods.as_client("d", 30.0) == "ConnectionRefusedError"
        await pods.faults.release("d")
        await eventually(lambda: pods.responds("d"))

    run(test, pod, shared="")


@pytest.mark.parametrize("fault", ["crash", "pause", "partition"])
def test_a_fault_does_not_delay_the_deletion_of_its_pod(run: Run, fault: str) -> None:
    async def test(pods: ProbePods) -> None:
        if fault == "partition":
            await pods.faults.impair(frozenset(both_ways("d", ["client"])), CUT)
        else:
            await (pods.pause("d") if fault == "pause" else pods.faults.kill("d"))
        await pods.client.delete(PODS, "d", uid=pods.tracker["d"].uid)
        async with asyncio.timeout(120):
            await pods.tracker.until(lambda: not pods.tracker["d"].uid)

    run(test, probe_pod("d", terminationGracePeriodSeconds=200), shared="")


def test_every_fault_expires_when_the_runner_hangs_and_is_then_in_doubt(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        witnesses = [Pod.of(pods.tracker[name].body) for name in "abcd"]
        await pods.faults.prepare("cd", {"crash"})
        partition = await pods.faults.impair(A_AND_B, CUT)
        pause = await pods.pause("c")
        await pods.faults.kill("d")
        # From here on, the event loop does not run, so the connections stay open and silent.
        expected = {"a does not reach b quickly", "c has a stopped thread", "d does not respond"}
        assert expected <= set(find_faults(witnesses))
        deadline = time.monotonic() + WITHIN
        while found := find_faults(witnesses):
            assert time.monotonic() < deadline, found
            time.sleep(1)  # noqa: ASYNC251

        for healed in (await partition.heal(), await pause.heal()):
            assert healed.hold is INDETERMINATE
            assert "no heartbeat for 15 s" in healed.proof

        async def is_reported() -> bool:
            return "d did not stay down" in (pods.faults.broken or "")

        await eventually(is_reported)
        pods.expects_breakage = True

    run(test, probe_pod("d"))


def test_agents_are_reused_and_leave_no_rules(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        await pods.faults.prepare("a", {"crash", "partition"})
        await pods.faults.impair(A_AND_B, CUT)
        assert pods.address("b") in await pods.ruleset("a")

    async def check(pods: ProbePods) -> None:
        assert await pods.ruleset("a") == ""
        containers = pods.tracker["a"].body["spec"]["ephemeralContainers"]
        assert len(containers) == 2

    run(test)
    run(test)
    run(check)


def test_a_pod_on_the_hosts_network_needs_the_opt_in(run: Run) -> None:
    async def test(pods: ProbePods) -> None:
        with pytest.raises(CannotRun, match="uses hostNetwork"):
            await pods.faults.prepare("d", {"partition"})
        assert "ephemeralContainers" not in (await pods.client.get(PODS, "d"))["spec"]

    run(test, probe_pod("d", hostNetwork=True), shared="")
