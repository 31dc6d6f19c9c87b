"""A serial run repeats what a flow has sent in an overlap, but with new tokens."""

import asyncio

import pytest

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.races.record.flow_requests import SentRequests
from planc_runtime.races.stack.flows import send_flow

PAGE = ("page", [])


def sent_by(steps, wanted=None):
    """Run a flow of fixed steps. Return its reply, and what the server has got."""
    received = []

    async def invoke(operation, values):
        received.append((operation, values))
        return Reply(Outcome.OK)

    async def run(step):
        return [await step(*each) for each in steps][-1]

    reply = asyncio.run(send_flow(run, invoke, lambda operation: operation != "page", wanted))
    return reply, received


def form(link, token):
    return "post", [{"link": link, "token": token}]


def of_overlap(steps, *in_series):
    return SentRequests.of(sent_by(steps)[0], [sent_by(each)[0] for each in in_series])


def test_another_token_is_the_same_request_and_another_id_is_not():
    wanted = of_overlap([PAGE, form(1, "a")], [PAGE, form(1, "b")], [PAGE, form(2, "c")])

    assert wanted.were_sent_by(sent_by([PAGE, form(1, "d")])[0])
    assert not wanted.were_sent_by(sent_by([PAGE, form(2, "d")])[0])
    assert sent_by([PAGE, form(2, "d")], wanted)[1] == [PAGE, form(1, "d")]


@pytest.mark.parametrize("steps", [[PAGE], [PAGE, ("create", [])]], ids=["none", "another"])
def test_a_form_is_submitted_although_the_page_no_longer_has_it(steps):
    wanted = of_overlap([PAGE, form(1, "a")], [PAGE, form(1, "b")])

    assert not wanted.were_sent_by(sent_by(steps)[0])
    assert sent_by(steps, wanted)[1] == [PAGE, form(1, "a")]


def test_a_later_write_keeps_the_id_of_the_row_that_the_flow_has_added():
    first, second = ([("create", []), ("fill", [row])] for row in (5, 6))

    assert sent_by(second, of_overlap(first, first, second))[1] == second
