"""Subscribers whose streams end early, or whose messages take long."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = 'publish(k, v) POST "/publish/{k}" json { value: v }'
LOAD = "rate 10/s\n keys 1 uniform\n subscribers 1 of live.feed"
FEED = 'client live over sse on port gossip { feed(k) GET "/{k}" returns text }'
RUN = "run traffic for 5s\n"
DELIVERED = f"{RUN}expect history is at-least-once\n"
LATENCY = "expect max delivery latency <"

CASES = {
    "closed streams": ("closes_streams", DELIVERED, "inconclusive", "[stream_interrupted]"),
    "refused streams": ("refuses_streams", DELIVERED, "inconclusive", "[stream_interrupted]"),
    "the latency of closed streams": (
        "closes_streams", f"{RUN}{LATENCY} 1s", "inconclusive", "could not be timed",
    ),
    "a stream that a fault closes": (
        "healthy", "run traffic for 5s { crash n1 for 1s }\n expect history is at-least-once",
        "passed", "were delivered",
    ),
    "a delay within the limit": ("digest", f"{DELIVERED}{LATENCY} 20s", "passed", "all 50"),
    "a computed limit": (
        "digest", f"let limit = 20s\n{DELIVERED}{LATENCY} limit", "passed", "all 50",
    ),
    "a delay beyond the limit": ("digest", f"{DELIVERED}{LATENCY} 11s", "failed", "lost of 50"),
    "a loss despite a long limit": (
        "never_delivers", f"{DELIVERED}{LATENCY} 90s", "failed", "50 lost",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(tmp_path, behaviour, body, verdict, words):
    template = plan("conditional", CLIENT, LOAD, body, declarations=FEED)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason


CRASH = "run traffic for 10s { at 2s crash n1 for 1s }\nexpect "
LIMITS = ("recovery after each fault < 2s", "downtime < 2s", "availability over time > 80%")
OUTAGES = {
    "healthy": "passed",
    "never_resumes": "failed",
    "resumes_late": "failed",
    "resumes_and_closes": "failed",
    "resumes_silently": "failed",
}


@pytest.mark.parametrize("limit", LIMITS)
@pytest.mark.parametrize(("behaviour", "verdict"), OUTAGES.items())
@pytest.mark.sampled(6)
def test_an_outage_lasts_until_subscribers_are_served(tmp_path, behaviour, verdict, limit):
    template = plan("conditional", CLIENT, LOAD, CRASH + limit, declarations=FEED)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason


@pytest.mark.parametrize(
    ("behaviour", "nodes", "body"),
    [
        ("never_resumes", 1, f"{CRASH}recovery after each fault of publish < 2s"),
        ("never_resumes", 1, f"{CRASH}downtime before faults < 100ms"),
        ("resumes_late", 1, f"{CRASH}recovery after each fault < 6s"),
        ("healthy", 2, CRASH.replace(" for 1s", "") + "recovery after each fault < 500ms"),
    ],
    ids=["another operation", "another window", "within the limit", "a node that stays down"],
)
def test_subscribers_add_no_outage_that_they_did_not_have(tmp_path, behaviour, nodes, body):
    body += '\n allow outage of feed "only the measure is under test"'
    template = plan("conditional", CLIENT, LOAD, body, nodes=nodes, declarations=FEED)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    is_lost = behaviour == "never_resumes"
    assert found == ("inconclusive" if is_lost else "passed"), reason
    assert reason.startswith("1 subscriber lacked messages") == is_lost, reason


RESTART = "run traffic for 3s { at 1s crash n1 for 500ms }\n"
RETURNS = {
    "healthy": ("healthy", RESTART, "passed"),
    "refused": ("never_resumes", RESTART, "failed"),
    "after the load": ("never_resumes", "run traffic for 1s\n restart n1", "failed"),
    "healthy after the load": ("healthy", "run traffic for 1s\n restart n1", "passed"),
    "allowed": ("never_resumes", RESTART + 'allow outage of feed on traffic "gone"', "passed"),
    "another allowed": ("never_resumes", RESTART + 'allow outage of publish "gone"', "failed"),
    "never healed": ("never_resumes", RESTART.replace("500ms", "good"), "passed"),
}


@pytest.mark.parametrize(("behaviour", "body", "verdict"), RETURNS.values(), ids=RETURNS)
def test_a_node_must_accept_streams_again_although_another_does(tmp_path, behaviour, body, verdict):
    load = LOAD.replace("10/s", "10/s\n nodes n2").replace("subscribers 1", "subscribers 2")
    body += "\n expect ready(n2)"
    template = plan("conditional", CLIENT, load, body, nodes=2, declarations=FEED)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert ("a subscription to `feed` on n1 still ends with" in reason) == (verdict == "failed")
