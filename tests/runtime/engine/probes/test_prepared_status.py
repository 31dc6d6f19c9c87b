"""Tests that the shortcuts of a status poll agree with the general evaluation, or decline."""

from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.probes.prepared_status import UNUSUAL, PreparedStatus
from planc_runtime.engine.probes.status import _http_status
from planc_runtime.plan.expressions.compound_expr import Record
from planc_runtime.plan.values.scope import Scope

GET = planc.http("GET", "/status")
JSON, NODE = planc.var("json"), planc.var("node")
BODIES = (b'{"role": "leader"}', b'\xef\xbb\xbf{"Role": 1}', b"{}", b"[1]", b"null", b"prose", b"")


def prepared(request: Any = GET, returns: Any = None, **roles: Any) -> PreparedStatus:
    status = planc.status(request, returns=returns)
    return PreparedStatus(planc.service("s", folder=".", status=status, roles=roles))


@pytest.mark.parametrize(
    ("returns", "has_shortcut"),
    [
        (None, True),
        (JSON["role"], True),
        (Record({"role": planc.or_none(JSON["role"])}), True),
        # Without `node` in its scope, `or none` would turn this field into none.
        (Record({"role": JSON["role"], "more": [{"name": planc.or_none(NODE)}]}), False),
    ],
)
def test_a_shortcut_gives_the_status_of_the_general_code(returns: Any, has_shortcut: bool) -> None:
    shortcuts = 0
    for response in (HttpResponse(code, {}, body) for code in (200, 503) for body in BODIES):
        try:
            expected = _http_status(response, GET, returns, Scope({"node": "n1"}))
        except ProbeFailed:
            expected = UNUSUAL
        status = prepared(returns=returns).status_of(response)
        assert status is UNUSUAL or status == expected
        shortcuts += status is not UNUSUAL
    assert bool(shortcuts) == has_shortcut


def test_only_a_request_without_variables_is_reused() -> None:
    assert prepared(planc.http("POST", "/status", json={"all": True})).request is not None
    for varying in ({"headers": {"to": planc.or_none(NODE)}}, {"json": [planc.or_none(NODE)]}):
        assert prepared(planc.http("POST", "/status", **varying)).request is None


def test_a_role_that_needs_more_than_the_status_has_no_shortcut() -> None:
    role = planc.var("status")["role"]
    statuses = ({"role": "a"}, {"role": "b"}, {})
    roles = [prepared(leader=role == "a").role_of(status) for status in statuses]
    assert roles == ["leader", "follower", UNUSUAL]
    assert prepared(leader=role == NODE).role_of({"role": "a"}) is UNUSUAL


@pytest.mark.parametrize("name", ["code", "status"])
@pytest.mark.parametrize("code", [200, 404, 503])
def test_a_status_that_reads_the_code_sees_any(name: str, code: int) -> None:
    returns, response = Record({"leads": planc.var(name) == 200}), HttpResponse(code, {}, b"no")

    assert _http_status(response, GET, returns, Scope()) == {"leads": code == 200}


@pytest.mark.parametrize("returns", [None, JSON, JSON["code"], planc.var("text")])
def test_any_other_status_is_unknown_after_an_error(returns: Any) -> None:
    with pytest.raises(ProbeFailed, match="answered 503"):
        _http_status(HttpResponse(503, {}, b'{"code": 1}'), GET, returns, Scope())
