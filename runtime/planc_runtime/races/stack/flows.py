"""The sending of a flow, which notes its requests, or repeats those of an overlap."""

from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.record.flow_requests import FlowReply, FlowRequest, SentRequests

Invoke = Callable[[str, Sequence[Any]], Awaitable[Reply]]


class _OtherWrite(Exception):
    """A flow was about to begin with another write than in the overlap."""


async def send_flow(
    run: Callable[[Invoke], Awaitable[Reply]],
    invoke: Invoke,
    is_write: Callable[[str], bool],
    wanted: SentRequests | None,
) -> Reply:
    """Run a flow. With `wanted`, it fetches its pages, but then writes as in that overlap."""
    sent: list[FlowRequest] = []

    async def step(operation: str, values: Sequence[Any]) -> Reply:
        request = FlowRequest(operation, values)
        if wanted and not sent and is_write(operation):
            if (repeated := wanted.in_place_of(request)) is None:
                raise _OtherWrite
            request = repeated
        if sent or is_write(operation):
            sent.append(request)
        return await invoke(*request)

    try:
        reply = await run(step)
        if sent or wanted is None:
            return FlowReply.of(reply, sent)
    except _OtherWrite:
        assert wanted is not None
    # The page no longer offers the form, but a user who has it open can still submit it.
    for request in wanted.requests:
        reply = await invoke(*request)
    return FlowReply.of(reply, wanted.requests)
