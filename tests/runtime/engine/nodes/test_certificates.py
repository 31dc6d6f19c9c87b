"""Tests of TLS nodes: client authentication, server trust and the removal of keys."""

from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.nodes import certificates

SERVICE = (Path(__file__).parent / "tls_service.py").read_text(encoding="utf-8")
HEAD = """
import planc_runtime.api as planc

PLAN = planc.plan("Tiny", source="plans/demo/tiny.plan")  # tiny.plan:1

web = planc.service(
    "web",
    folder="plans/demo/systems",
    python="secured:main",
    ports={"https": 8443},
    tls=["https"],
    params={"shows": "SHOWS", "asks": "ASKS"},
    ready=planc.ready(planc.http("GET", "/", port="https"), within=1.0),
)  # systems/tiny.plan:1

who = planc.client(
    "who",
    over="http",
    port="https",
    operations=[
        planc.operation("am_i", [], planc.http("GET", "/"), returns=planc.var("text")),
    ],
    tls=TLS,
)

store = planc.cluster("store", planc.nodes(1, web))  # tiny.plan:3


"""


def expected(
    project: Any, part: str, tls: str, asks: str = "everybody", shows: str = "cert"
) -> str:
    """Request the client's identity from a node, and return the response as a plan sees it."""
    (project.plans / "systems" / "secured.py").write_text(SERVICE)
    head = HEAD.replace("SHOWS", shows).replace("ASKS", asks).replace("TLS", tls)
    summary = project.run(
        project.module(
            f"""
            @planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
            async def test_it_works(s: planc.Scenario) -> None:
                x = await s.call(who, "am_i")  # tiny.plan:11
                await s.expect(x{part} == "")  # tiny.plan:12
            """,
            head=head,
        )
    )
    return str(summary.expectations[0].measured if summary.expectations else summary.because)


@pytest.mark.parametrize(
    ("tls", "asks", "name"),
    [
        ("planc.tls(name='alice', shows='mutual')", "everybody", "alice"),
        ("planc.tls(shows='mutual')", "everybody", "who"),
        ("planc.tls(version='1.2')", "nobody", "nobody"),
        ("None", "nobody", "nobody"),
    ],
)
def test_a_server_sees_the_client_name_from_the_plan(
    project: Any, tls: str, asks: str, name: str
) -> None:
    assert expected(project, "", tls, asks) == f'x was "{name}"'


@pytest.mark.parametrize(
    ("tls", "reason"),
    [
        ("None", "the server wants a certificate, and none is shown"),
        ("planc.tls(version='1.2')", "the server wants a certificate, and none is shown"),
        ("planc.tls(shows='expired')", "certificate that is shown: it has expired"),
        ("planc.tls(shows='foreign')", "does not know the authority"),
        ("planc.tls(version='1.1')", "the server does not speak this version of TLS"),
    ],
)
def test_a_rejected_client_fails_with_the_reason(project: Any, tls: str, reason: str) -> None:
    assert expected(project, '["outcome"]', tls) == 'x.outcome was "fail"'
    assert reason in expected(project, '["error"]', tls)


@pytest.mark.parametrize(
    ("shows", "reason"),
    [
        ("expired", "the server's certificate has expired"),
        ("misnamed", "the server's certificate is for another name, not for 10."),
        ("foreign", "the server's certificate is not to be trusted"),
    ],
)
def test_a_server_that_cannot_be_trusted_is_never_ready(
    project: Any, shows: str, reason: str
) -> None:
    message = expected(project, "", "None", shows=shows)
    assert reason in message
    assert "systems/tiny.plan:1: start the server with {tls.cert}" in message


@pytest.mark.parametrize(
    "step",
    [
        'await s.call(who, "am_i")',
        'await s.http("GET", planc.text(planc.url(planc.nodes_of(store), "https"), "/"))',
    ],
)
def test_a_step_without_a_certificate_gets_a_hint(project: Any, step: str) -> None:
    head = HEAD.replace("SHOWS", "cert").replace("ASKS", "everybody").replace("TLS", "None")
    (project.plans / "systems" / "secured.py").write_text(SERVICE)
    summary = project.run(
        project.module(
            f"""
            @planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
            async def test_it_works(s: planc.Scenario) -> None:
                {step}  # tiny.plan:11
            """,
            head=head,
        )
    )
    failed = summary.expectations[0]
    assert failed.line == "tiny.plan:11"
    assert "no TLS: the server wants a certificate, and none is shown" in failed.measured
    assert "`tls mutual`" in failed.evidence[0]


def test_no_key_is_left_in_the_reports(project: Any) -> None:
    expected(project, "", "planc.tls(shows='mutual')")
    left = [path for path in project.folder.rglob("*") if path.is_file()]
    assert left
    assert not [path for path in left if b"PRIVATE KEY" in path.read_bytes()]


def test_a_key_is_readable_only_by_its_owner(tmp_path: Path) -> None:
    certificates.write(tmp_path, {"key.pem": "secret"})
    assert (tmp_path / "key.pem").stat().st_mode & 0o777 == 0o600


def test_the_same_seed_gives_the_same_run(project: Any) -> None:
    def events() -> list[str]:
        expected(project, "", "planc.tls(shows='mutual')")
        return (project.folder / "events.jsonl").read_text().splitlines()

    assert events() == events()
