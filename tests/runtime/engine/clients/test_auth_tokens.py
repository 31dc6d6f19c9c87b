"""Tests of clients that obtain a token on demand, and again when it is rejected."""

from pathlib import Path
from typing import Any

import pytest

SERVICE = (Path(__file__).parent / "token_service.py").read_text(encoding="utf-8")
HEAD = """
import planc_runtime.api as planc

PLAN = planc.plan("Tiny", source="plans/demo/tiny.plan")  # tiny.plan:1

guarded = planc.service(
    "guarded",
    folder="plans/demo/systems",
    python="guarded:main",
    ports={"http": 8000},
    ready=planc.ready(planc.http("GET", "/health", port="http"), within=1.0),
)  # systems/tiny.plan:1

session = planc.client(
    "session",
    over="http",
    operations=[
        planc.operation(
            "enter",
            ["password"],
            planc.http("POST", "/enter", json=planc.record({"password": planc.var("password")})),
            returns=planc.var("json")["token"],
        ),
        planc.operation("forget", [], planc.http("POST", "/forget")),
    ],
)

kv = planc.client(
    "kv",
    over="http",
    operations=[
        planc.operation(
            "read", ["k"], planc.http("GET", "/kv"), returns=planc.var("json")["value"]
        ),
    ],
    headers={"HEADER": planc.text("BEFORE", planc.var("token"))},
    token=planc.token(session, "enter", "PASSWORD"),
)

store = planc.cluster("store", planc.nodes(1, guarded))  # tiny.plan:3

load = planc.workload("load", on=store, client=kv, clients=2, operations=40)  # tiny.plan:5


"""


@pytest.fixture
def play(project: Any) -> Any:
    def run(body: str, *, password: str = "open sesame", header: str = "X-Session") -> Any:
        (project.plans / "systems" / "guarded.py").write_text(SERVICE)
        before = "" if header == "X-Session" else "Bearer "
        head = HEAD.replace("PASSWORD", password).replace("HEADER", header)
        path = project.scenario(body)
        text = path.read_text()
        scenario = text[text.index("@planc.scenario") :]
        return project.run(project.module(scenario, head=head.replace("BEFORE", before)))

    return run


@pytest.mark.parametrize("header", ["X-Session", "Authorization"])
def test_a_token_is_obtained_once_and_again_when_it_is_refused(play: Any, header: str) -> None:
    summary = play(
        """
        first = await s.call(kv, "read", "k")
        second = await s.call(kv, "read", "k")
        await s.call(session, "forget")
        third = await s.call(kv, "read", "k")
        await s.expect(first == "token 1")
        await s.expect(second == "token 1")
        await s.expect(third == "token 2")
        """,
        header=header,
    )
    assert [each.result.value for each in summary.expectations] == ["passed"] * 3


def test_each_client_of_a_load_has_a_token_before_it_begins(play: Any) -> None:
    summary = play(
        """
        async with s.run(load):
            pass
        last = await s.call(kv, "read", "k")
        await s.expect(last == "token 3")
        """
    )
    assert summary.because == ""
    assert summary.workloads[0].ok == 40


def test_without_a_token_no_request_is_sent_and_the_login_response_is_reported(play: Any) -> None:
    summary = play('await s.call(kv, "read", "k")', password="guess")
    message = summary.expectations[0].measured
    assert (
        'kv.read ended fail: no token: session.enter ended fail: 403, {"error": "wrong' in message
    )
    assert "auth call" in summary.expectations[0].evidence[0]
