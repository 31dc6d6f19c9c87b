"""Capability checks of `planc check --on BACKEND`."""

import pytest
from tests.compiler.pipeline.conftest import PLAN, Files

from planc.pipeline import check
from planc.vocabulary.backends import BACKENDS, Backend, Mode
from planc_vocabulary.fault_definition import exact

PEERS = 'command """kv {peers "{ip6}" join ","}"""'
SLOW = PLAN.replace("crash leader(store) for 2s", "slow links of leader(store) by 50ms for 2s")


@pytest.fixture(autouse=True)
def bare_local(monkeypatch: pytest.MonkeyPatch) -> None:
    """Install a backend with few capabilities, independent of the built-in ones."""
    mode = Mode("local", "little", "nothing", {"crash": exact("SIGKILL")})
    monkeypatch.setitem(BACKENDS, "local", Backend("local", "little", (mode,)))


def codes(project: Files, *on: str) -> list[tuple[str, int]]:
    return [(each.code, each.span.line) for each in check(root=project.root, on=on).diagnostics]


def test_a_capable_backend_gives_no_diagnostic(project: Files) -> None:
    assert codes(project, "sim", "local") == []


def test_a_missing_capability_is_named(project: Files) -> None:
    project.write("plans/store/first.plan", SLOW)

    assert codes(project) == []
    assert codes(project, "sim") == []
    assert codes(project, "local") == [("PLC0601", 18)]
    first = next(iter(check(root=project.root, on=["local"]).diagnostics))
    assert "lacks the capability `slow`" in first.message
    assert "sim" in first.help


def test_a_declared_fault_requires_its_capabilities(project: Files) -> None:
    fault = "fault outages(t) {\n  slow links of t by 50ms for 2s\n}\n"
    plan = PLAN.replace("crash leader(store) for 2s", "outages(store)")
    project.write("plans/store/first.plan", plan + fault)

    assert codes(project, "local") == [("PLC0601", 23)]


def test_a_scenario_that_skips_the_backend_needs_nothing_of_it(project: Files) -> None:
    skipped = SLOW.replace("  covers", '  skip on local "no network faults"\n  covers')
    project.write("plans/store/first.plan", skipped)
    assert codes(project, "local") == []

    project.write("plans/store/first.plan", SLOW.replace("  covers", "  only on sim\n  covers"))
    assert codes(project, "local") == []


def test_baseline_link_settings_require_capabilities(project: Files) -> None:
    plan = PLAN.replace("cluster store {", "cluster store {\n  links 5ms loss 1%\n  retransmit 1s")
    assert plan != PLAN
    project.write("plans/store/first.plan", plan)

    found = check(root=project.root, on=["local"]).diagnostics

    assert [each.code for each in found] == ["PLC0601"] * 3
    lacking = ("`slow`", "`drop`", "`retransmit`")
    assert all(any(one in each.message for each in found) for one in lacking)


@pytest.mark.parametrize(
    ("place", "old", "new"),
    [
        ("systems/store.plan", 'python "raft_kv.server:main"', 'command "kv {node.ip6}"'),
        ("systems/store.plan", 'python "raft_kv.server:main"', PEERS),
        ("first.plan", "expect history", "expect store.n1.ip6 contains text(1)\n  expect history"),
    ],
)
def test_ipv6_addresses_require_a_capability(
    project: Files, place: str, old: str, new: str
) -> None:
    path = f"plans/store/{place}"
    text = (project.root / path).read_text("utf-8")
    project.write(path, text.replace(old, new))

    assert codes(project) == []
    (found,) = check(root=project.root, on=["sim"]).diagnostics
    assert found.code == "PLC0601"
    assert "cannot `{node.ip6}`: it lacks the capability `ipv6`" in found.message
    assert found.span.path == path


def test_a_backend_that_does_not_exist(project: Files) -> None:
    assert [code for code, _ in codes(project, "sym")] == ["PLC0603"]


@pytest.mark.parametrize(
    ("service", "pods", "statement", "message"),
    [
        ('image "db:1"', "", "crash n1 for 1s", None),
        ('command "db"\n  needs binary db from package "db"', 'statefulset "db"', "evict n1", None),
        ('image "db:1"', "", "skew n1 by 1s for 1s", "lacks the capability `skew`"),
        ('image "db:1"', "", "evict n1", "needs pods that a controller replaces"),
        ('build "."', "", "crash n1 for 1s", "cannot build the image"),
        ('command "db"\n  needs binary db from package "db"', "", "crash n1 for 1s", "has no `db`"),
    ],
)
def test_kubernetes_reports_what_it_cannot_run(
    project: Files, service: str, pods: str, statement: str, message: str | None
) -> None:
    project.write("plans/store/Dockerfile", "FROM scratch\n")
    project.write(
        "plans/store/first.plan",
        f'plan "Pods"\nservice db {{\n  {service}\n  ports sql 5432\n}}\n'
        f"cluster store {{\n  nodes 3 of db\n  {pods}\n}}\n"
        f'scenario "runs" {{\n  {statement}\n  expect ready(store)\n}}\n',
    )

    found = check(root=project.root, on=["kubernetes"]).diagnostics

    assert [bool(message and message in each.message) for each in found] == [True] * bool(message)
