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
    "a refused stream": ("refuses_streams", "expect call live.feed() fails", "passed", "503"),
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
