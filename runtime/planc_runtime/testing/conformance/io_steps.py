"""Conformance tests for tracing the I/O steps of nodes, and for holding a node at one."""

import asyncio
import errno

from planc_runtime.interfaces.backend import HasLinks
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.interfaces.io_steps import (
    ArmedTrigger,
    StepPattern,
    Trigger,
    Unseen,
    WatchesSteps,
)
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario
from planc_runtime.testing.conformance.links import BOTH
from planc_vocabulary.io_steps import AT_STEP, Moment, Verb


def _watcher(cluster: ClusterFixture) -> WatchesSteps:
    assert isinstance(cluster.world, WatchesSteps)
    return cluster.world


async def _arm(
    cluster: ClusterFixture, moment: Moment, verb: Verb, label: str, occurrence: int = 1
) -> ArmedTrigger:
    return await _watcher(cluster).arm(Trigger(moment, StepPattern("n1", verb, label), occurrence))


class TestSteps:
    @scenario(AT_STEP)
    async def test_a_trace_names_the_steps_of_all_nodes(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        trace = await _watcher(cluster).trace_steps("needle")
        for request in ("write log17 hay", "write log17 needle", "sync log17", "relay n2 needle"):
            await cluster.request("n1", request)
        await cluster.request("n1", "send n2 1")
        await trace.close()
        await cluster.request("n1", "write later x")
        found = await trace.read()
        assert [(str(step.pattern), step.ordinal, step.marked) for step in found.steps] == [
            ('n1 creates "log*"', 1, False),
            ('n1 writes "log*"', 1, False),
            ('n1 answers "data"', 1, False),
            ('n1 truncates "log*"', 1, False),
            ('n1 writes "log*"', 2, True),
            ('n1 answers "data"', 2, True),
            ('n1 syncs "log*"', 1, True),
            ('n1 answers "data"', 3, False),
            ('n1 sends "data" to n2', 1, True),
            ('n2 answers "data" to n1', 1, True),
            ('n1 answers "data"', 4, True),
            ('n1 answers "data"', 5, False),
        ]
        assert [(spot.kind, spot.subject) for spot in found.blind_spots] == [
            (Unseen.DATAGRAMS, "n2")
        ]

    @scenario(AT_STEP)
    async def test_a_node_is_killed_exactly_before_or_after_a_call(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        for moment, verb, left in (
            (Moment.BEFORE, Verb.TRUNCATES, b"old"),
            (Moment.AFTER, Verb.TRUNCATES, b""),
            (Moment.BEFORE, Verb.WRITES, b""),
            (Moment.AFTER, Verb.WRITES, b"new"),
        ):
            await cluster.request("n1", "write state old")
            armed = await _arm(cluster, moment, verb, "state")
            silent = asyncio.ensure_future(
                cluster.is_unresponsive("n1", "write state new", within=60)
            )
            await armed.reached()
            killed = await cluster.node("n1").kill()
            await armed.release()
            assert killed.hold is InjectionStatus.INSTALLED, killed.proof
            assert await silent
            assert cluster.node("n1").files.read("state") == left, (moment, verb)
            await cluster.restart("n1")

    @scenario(AT_STEP)
    async def test_occurrences_are_counted_across_a_restart(self, cluster: ClusterFixture) -> None:
        await cluster.create("n1")
        armed = await _arm(cluster, Moment.BEFORE, Verb.CREATES, "f*", occurrence=2)
        await cluster.restart("n1")
        await cluster.request("n1", "write f1 x")
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        await cluster.request("n1", "write other x")
        request = asyncio.ensure_future(cluster.request("n1", "write f2 x"))
        # In a container, the file's absolute path follows as a second name.
        assert (await armed.reached()).texts[0] == "f2"
        assert cluster.node("n1").files.glob("f*") == ["f1"]
        await armed.release()
        assert await request == "x"
        assert armed.seen[StepPattern("n1", Verb.CREATES, "other")] == 1

    @scenario(AT_STEP)
    async def test_a_refused_call_fails_once(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        armed = await _arm(cluster, Moment.BEFORE, Verb.CREATES, "*")
        request = asyncio.ensure_future(cluster.request("n1", "write state x"))
        await armed.reached()
        await armed.release(refuse=True)
        assert await request == f"error {errno.ENOSPC} OSError"
        assert await cluster.request("n1", "write state x") == "x"

    @scenario(AT_STEP, "cut")
    async def test_a_held_answer_is_lost_with_its_connection(self, cluster: ClusterFixture) -> None:
        assert isinstance(cluster.world, HasLinks)
        await cluster.start("n1", "n2")
        pattern = StepPattern("n2", Verb.ANSWERS, "*", frozenset({"n1"}))
        armed = await _watcher(cluster).arm(Trigger(Moment.BEFORE, pattern))
        assert await cluster.request("n2", "echo unaffected") == "unaffected"
        request = asyncio.ensure_future(cluster.request("n1", "relay n2 x"))
        await armed.reached()
        await (await cluster.world.impair(BOTH, LinkRule(reset=True))).heal()
        await armed.release()
        assert (await request).startswith("error")
        assert await cluster.request("n1", "relay n2 x") == "x"
