"""Tests of loads that target some nodes, share keys, or run until a condition holds."""

from typing import Any

HEAD_END = "\n\n# tiny.plan:10\n@planc.scenario"


def run(project: Any, loads: str, body: str, **options: Any) -> Any:
    text = project.scenario(body).read_text()
    text = text.replace(HEAD_END, f"\n{loads}{HEAD_END}", 1)
    return project.run(project_module(project, text), **options)


def project_module(project: Any, text: str) -> Any:
    path = project.root / "generated" / "demo" / "test_tiny.py"
    path.write_text(text)
    return path


def test_a_load_uses_only_the_nodes_that_it_names(project: Any) -> None:
    loads = """
some = planc.workload(
    "some", on=store, client=kv, clients=4, operations=60, nodes=planc.followers(store)
)
"""
    body = """
    async with s.run(some):
        pass
    await s.expect(planc.share_of_requests() < 0.9)
    """
    summary = run(project, loads, body)
    assert summary.because == ""
    lines = (project.folder / "history.jsonl").read_text().splitlines()
    asked = {line.partition('"node":"')[2][:2] for line in lines}
    assert len(asked) == 2, asked


def test_a_load_without_a_target_is_reported(project: Any) -> None:
    loads = """
one = planc.cluster("one", planc.nodes(1, tiny))
lost = planc.workload("lost", on=store, client=kv, operations=1, nodes=planc.node(one, "n1"))
"""
    body = """
    async with s.run(lost):
        pass
    """
    summary = run(project, loads, body)
    assert "the step has no target" in summary.because


def test_loads_that_share_their_keys_are_checked_together(project: Any) -> None:
    loads = """
shared = planc.keys(2, name="accounts")
writes = planc.workload(
    "writes", on=store, client=kv, mix={"write": 1.0}, operations=30, keys=shared
)
reads = planc.workload(
    "reads", on=store, client=kv, mix={"read": 1.0}, operations=30, keys=shared
)
"""
    body = """
    async with s.run(writes, reads):
        pass
    await s.expect(planc.history(reads).is_("linearizable"))
    """
    summary = run(project, loads, body)
    text = (project.folder / "history.jsonl").read_text()
    assert '"args":["accounts-' in text
    assert "writes-" not in text
    assert summary.expectations[0].measured.startswith("60 operations on 2 registers"), summary


def test_a_fault_for_good_outlasts_its_block(project: Any) -> None:
    body = """
    async with s.over(1.0) as run:
        run.do(planc.crash(planc.node(store, "n1"), seconds=planc.for_good()))
        run.do(planc.crash(planc.node(store, "n2")))
    await s.expect(planc.negate(planc.node(store, "n1")["running"]))
    await s.expect(planc.node(store, "n2")["running"])
    await s.do(planc.start(planc.node(store, "n1")))
    await s.expect(planc.node(store, "n1")["running"])
    """
    summary = run(project, "", body)
    assert [each.result.value for each in summary.expectations] == ["passed"] * 3


READS = """
reads = planc.workload("reads", on=store, client=kv, mix={"read": 1.0}, clients=2, rate=20.0)
"""


def test_a_load_goes_on_until_a_condition_holds(project: Any) -> None:
    body = """
    gone = planc.negate(planc.node(store, "n1")["running"])
    async with s.run(reads, until=gone, seconds=60.0) as run:
        run.at(2.0, planc.crash(planc.node(store, "n1")))
        run.at(50.0, planc.crash(planc.node(store, "n2")))
    await s.expect(planc.node(store, "n1")["running"])
    await s.expect(planc.throughput() > 10.0)
    """
    summary = run(project, READS, body)
    assert "too soon for `crash n2`" in summary.because
    assert [each.result.value for each in summary.expectations] == ["passed", "passed"]
    lines = (project.folder / "history.jsonl").read_text().splitlines()
    assert 40 <= sum('"reads"' in line for line in lines) <= 80, len(lines)


def test_a_load_whose_condition_never_holds_fails_with_the_observed_values(project: Any) -> None:
    body = """
    async with s.run(reads, until=planc.node(store, "n1")["name"] == "n9", seconds=2.0):
        pass
    """
    summary = run(project, READS, body)
    assert "the condition did not become true within 2 s" in summary.because
    assert "n1" in summary.because


def test_reads_are_stale_by_the_writes_of_another_load(project: Any) -> None:
    loads = """
shared = planc.keys(1, name="accounts")
writes = planc.workload("writes", on=store, client=kv, mix={"write": 1}, operations=2, keys=shared)
reads = planc.workload("reads", on=store, client=kv, mix={"read": 1}, operations=3, keys=shared)
"""
    body = """
    async with s.run(writes):
        pass
    await s.do(planc.crash(planc.node(store, "n1"), seconds=1.0))
    async with s.run(reads):
        pass
    await s.expect(planc.staleness("max", on=reads) < 0.5)
    await s.expect(planc.staleness("max", on=writes) < 0.5)
    """
    summary = run(project, loads, body, plant="forgets")
    assert [each.result.value for each in summary.expectations] == ["failed", "inconclusive"]
