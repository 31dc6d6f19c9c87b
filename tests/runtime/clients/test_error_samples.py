"""The sample of errors is bounded, and its excerpts keep the cause and drop credentials."""

import pickle
import random
import string

import pytest

from planc_runtime.clients.error_samples import KINDS, ErrorSamples
from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.clients.status_classes import class_of_status
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.values.excerpts import WIDTH, excerpt


def reply(text, status=500):
    outcome = Outcome.UNKNOWN if status >= 500 else Outcome.FAIL
    fields = {"status": status, "text": text}
    return Reply(outcome, None, str(status), "n1", fields, class_of_status(status, outcome))


def test_the_latest_error_has_its_own_request_and_time():
    samples, forked = ErrorSamples(), ErrorSamples()
    for own, at in ((samples, 1), (forked, 2), (forked, 9), (samples, 5)):
        failed = reply("frozen")
        failed.request = lambda at=at: f"PUT /{at}"
        own.add("kv", "write", failed, at)
    samples.merge(pickle.loads(pickle.dumps(forked)))
    [latest], [first] = samples.latest(lambda _: True), samples.ranked(0)
    assert (latest.request, latest.first, latest.count) == ("PUT /9", 9, 1)
    assert (first.request, first.first, first.count) == ("PUT /1", 1, 4)


def test_varied_errors_displace_neither_a_frequent_nor_a_rare_kind():
    samples, rng = ErrorSamples(), random.Random(0)
    samples.add("kv", "write", reply("rare", 403), 0)
    for n in range(300):
        samples.add("kv", "write", reply(f"shard {n} is frozen"), n)
        samples.add("kv", "write", reply("".join(rng.choices(string.ascii_letters, k=999))), n)
    found = samples.ranked(0)
    assert len(found) == KINDS
    assert (found[0].response, found[0].count) == ("500 shard 0 is frozen", 300)
    assert "403 rare" in [each.response for each in found]
    assert max(len(each.response) for each in found) == WIDTH


@pytest.mark.parametrize(
    ("fields", "shown"),
    [
        ({"status": "READONLY", "reply": None, "text": "READONLY no"}, "READONLY no"),
        ({"reply": None}, "(nil)"),
        ({"status": "INTERNAL", "details": "it broke"}, "INTERNAL it broke"),
        ({"reply": "ERR \udcff"}, "ERR \\udcff"),
        ({"exit": 1, "output": "", "errors": f"Trace\n{'x' * 999}\nCause"}, "exit 1 Trace … Cause"),
        ({"status": 500, "text": f"<html><style>{'x' * 999}</style><p>a &lt; b"}, "500 a < b"),
    ],
)
def test_the_response_of_each_protocol(fields, shown):
    assert exchange_of(Reply(Outcome.FAIL, fields=fields)).response == shown


@pytest.mark.parametrize(
    "form",
    [
        '{"access_token": "%s"}',
        "{'Authorization': 'Basic %s'}",
        "got Bearer %s from you",
        "/login?api_key=%s&a=b",
        "cannot reach postgres://app:%s@db/app",
    ],
)
def test_a_credential_is_masked(form):
    assert excerpt(form % "s3cr.et") == form % "***"


@pytest.mark.parametrize(
    "text",
    ["invalid token: expired", '{"password": ["is too short"]}', '{"token": 7}', "http://n1:80/a"],
)
def test_a_message_about_a_credential_stays(text):
    assert excerpt(text) == text


def test_an_undecodable_body_is_described():
    samples = ErrorSamples()
    samples.add("kv", "read", reply(Undecodable("it is not valid gzip")), 0)
    assert "it is not valid gzip" in samples.ranked(0)[0].response
