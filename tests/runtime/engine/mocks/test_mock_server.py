"""Tests of mocks: templated responses, broken connections and link faults."""

from typing import Any

import pytest

from planc_runtime.backends.sim.cluster_environment import SimWorld

MOCK = """
shop = planc.mock(
    "shop",
    [
        planc.route(
            "GET",
            "/orders/:id",
            planc.reply(200, json=planc.record({"id": planc.var("id")})),
        ),
        planc.route("GET", "/files/:path", planc.reply(200, text=planc.var("path"))),
        planc.route("GET", "/echo", planc.reply(200, text=planc.var("json")["word"])),
        planc.route("GET", "/gone", planc.reply(None)),
        planc.route("GET", "/half", planc.reply(200, text="0123456789", cut=0.5)),
    ],
)


@planc.scenario"""


def run(project: Any, body: str) -> Any:
    text = project.scenario(body).read_text()
    text = text.replace("\n\n# tiny.plan:10\n@planc.scenario", MOCK, 1).replace(
        "clusters=[store]", "clusters=[store], mocks=[shop]"
    )
    path = project.root / "generated" / "demo" / "test_tiny.py"
    path.write_text(text)
    return project.run(path)


def asked(path: str) -> str:
    return f'planc.do_http("GET", planc.text(shop["url"], "{path}"), timeout=0.5)'


def test_answers_and_broken_connections(project: Any) -> None:
    summary = run(
        project,
        f"""
        await s.expect(planc.answers({asked("/orders/17")}, planc.var("json")["id"] == "17"))
        await s.expect(planc.fails({asked("/gone")}))
        await s.expect(planc.fails({asked("/half")}))
        await s.expect(planc.succeeds({asked("/orders/18")}))
        """,
    )
    assert [each.result.value for each in summary.expectations] == ["passed"] * 4


def test_link_faults_apply_to_a_mock(project: Any) -> None:
    summary = run(
        project,
        f"""
        async with s.over(3.0) as run:
            run.do(planc.isolate(shop, seconds=2.0))
            run.at(0.5, planc.do_expect(planc.times_out({asked("/orders/1")})))
            run.at(2.1, planc.do_eventually(planc.succeeds({asked("/orders/1")}), within=0.9))
        """,
    )
    assert [each.result.value for each in summary.expectations] == ["passed"] * 2
    assert summary.faults[0].targets == ["shop"]
    assert summary.verdict.value == "passed", summary.because


def test_a_link_fault_of_a_mock_is_skipped_if_clients_share_its_address(
    project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(SimWorld, "shares_client_address", True, raising=False)
    summary = run(project, "await s.do(planc.isolate(shop, seconds=2.0))")
    assert (summary.verdict, summary.skip) == ("inconclusive", "unavailable")
    assert "shop: it shares its address with all clients" in summary.because


@pytest.mark.parametrize(
    ("path", "message"),
    [("/orders/a%20b", "a b"), ("/files/x", "^x$"), ("/echo", "shop cannot answer GET.*word")],
)
def test_responses_can_use_the_request(project: Any, path: str, message: str) -> None:
    has = f'planc.matches(planc.var("text"), {message!r})'
    summary = run(project, f"await s.expect(planc.answers({asked(path)}, {has}))")
    assert summary.verdict.value == "passed", summary.expectations
