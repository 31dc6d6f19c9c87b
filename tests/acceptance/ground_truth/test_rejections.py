"""`fails` passes only if the service rejected the call, or if a fault explains its silence."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """private(k) GET "/private/{k}" returns json.secret
  declared() GET "/private/open" fails when code == 200
  timeout 1s"""
FEED = 'client live over sse on port gossip {\n feed() GET "/feed"\n timeout 1s\n}'
QUIET = 'call api.private("quiet")'
NOT_REJECTED = ("inconclusive", "[not_rejected]")

CASES = {
    "a rejection": ("healthy", 'expect call api.private("denied") fails', "passed", "403"),
    "a declared rejection": ("healthy", "expect call api.declared() fails", "passed", ""),
    "an accepted stream": ("healthy", "expect call live.feed() fails", *NOT_REJECTED),
    "an accepted stream that ends": (
        "closes_streams", "expect call live.feed() fails", *NOT_REJECTED,
    ),
    "an unavailable stream": (
        "refuses_streams", "expect call live.feed() fails",
        "inconclusive", 'error == "stream refused: 503"',
    ),
    "an expected 503 for a stream": (
        "refuses_streams", 'expect call live.feed() has error == "stream refused: 503"',
        "passed", "",
    ),
    "a timeout": ("healthy", f"expect {QUIET} on all of store fails", *NOT_REJECTED),
    "a timeout, eventually": ("healthy", f"eventually within 5s {QUIET} fails", *NOT_REJECTED),
    "a timeout of an http step": (
        "healthy", 'expect http GET "{url(n1, http)}/private/quiet" fails', *NOT_REJECTED,
    ),
    "an unreadable success": ("healthy", 'expect call api.private("open") fails', *NOT_REJECTED),
    "an expected timeout": ("healthy", f"expect {QUIET} times out", "passed", ""),
    "a timeout during a fault": (
        "healthy", 'pause n1\n expect call api.private("denied") on n1 fails', "passed", "",
    ),
    "a wait needs no rejection": (
        "healthy", f"wait until {QUIET} fails within 5s\n expect n1.running", "passed", "",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(tmp_path, behaviour, body, verdict, words):
    template = plan("conditional", CLIENT, "", body, nodes=2, declarations=FEED)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason


ANSWERS = """answer(s) GET "/answer/{s}"
  refusing() GET "/answer/500" fails when code == 500
  strict(s) GET "/answer/{s}" fails when code != 200
  within_flow(s) flow {
    call answer(s)
  }
  fail on 507
  timeout 1s"""
CLOSED = 'client closed over http on port unused {\n ask() GET "/"\n}'
URL = 'http GET "{url(n1, http)}/answer/'
CLOSED_URL = 'http GET "{url(n1, unused)}/"'
PASSED = ("passed", "")
ENDINGS = {
    **{str(s): (f"expect call api.answer({s}) fails", *PASSED) for s in (400, 401, 409, 429)},
    **{
        str(s): (f"expect call api.answer({s}) fails", "inconclusive", f"`has code == {s}`")
        for s in (500, 502, 503)
    },
    "500 in a flow": ("expect call api.within_flow(500) fails", *NOT_REJECTED),
    "500, eventually": ("eventually within 1s call api.answer(500) fails", *NOT_REJECTED),
    "500 for an http step": (f'expect {URL}500" fails', *NOT_REJECTED),
    "403 for an http step": (f'expect {URL}403" fails', *PASSED),
    "an expected 500": (f'expect {URL}500" has code == 500', *PASSED),
    "500 with `fails when`": ("expect call api.refusing() fails", *PASSED),
    "500 with a `fails when` for any error": ("expect call api.strict(500) fails", *NOT_REJECTED),
    "507 with `fail on`": ("expect call api.answer(507) fails", *PASSED),
    "500 during a fault": ("crash n2\n expect call api.answer(500) on n1 fails", *PASSED),
    "500 long after a fault": (
        "crash n2\n start n2\n wait 3s\n expect call api.answer(500) on n1 fails", *NOT_REJECTED,
    ),
    "a lost connection": ('expect call api.answer("reset") fails', *NOT_REJECTED),
    "a lost connection of an http step": (f'expect {URL}reset" fails', *NOT_REJECTED),
    "a closed port": (
        "expect call closed.ask() fails", "inconclusive", '`has error == "connection refused"`',
    ),
    "an expected closed port": (
        'expect call closed.ask() has error == "connection refused"', *PASSED,
    ),
    "a closed port for an http step": (
        f"expect {CLOSED_URL} fails", "inconclusive", '`has error == "connection refused"`',
    ),
    "an expected closed port for an http step": (
        f'expect {CLOSED_URL} has error == "connection refused"', *PASSED,
    ),
    "an open port that should be closed": (
        f'expect {URL}200" has error == "connection refused"', "failed", "",
    ),
    "a port that is closed to a host": ("expect call closed.ask() on n1 from n2 fails", *PASSED),
    "a crashed node": ("crash n1\n wait 3s\n expect call api.answer(200) on n1 fails", *PASSED),
}  # fmt: skip


@pytest.mark.parametrize(("body", "verdict", "words"), ENDINGS.values(), ids=ENDINGS)
def test_an_error_or_a_missing_connection_needs_a_cause(tmp_path, body, verdict, words):
    template = plan("guarded", ANSWERS, "mix answer 100%", body, nodes=2, declarations=CLOSED)
    template = template.replace("gossip 8001", "gossip 8001, unused 8002")

    found, reason = verdict_and_reason(tmp_path, template, "healthy")

    assert found == verdict, reason
    assert words in reason


@pytest.mark.parametrize(("path", "verdict"), [("pay", "passed"), ("price", "inconclusive")])
def test_only_a_mock_that_has_failed_explains_a_server_error(tmp_path, path, verdict):
    mock = 'mock billing {\n GET "/pay" -> 503\n GET "/price" -> 200\n}'
    body = f'let reply = http GET "{{billing.url}}/{path}"\n expect call api.answer(502) fails'
    setting = 'env BILLING = "{billing.url}"'
    template = plan("guarded", ANSWERS, "mix answer 100%", body, service=setting, declarations=mock)

    found, reason = verdict_and_reason(tmp_path, template, "healthy")

    assert found == verdict, reason
