"""The link between two stacks while the first one watches, and when it sends the other away."""

import asyncio
import socket
from unittest.mock import Mock

import pytest

from planc_runtime.races.division import StackLost
from planc_runtime.races.stack_link import StackLink
from planc_runtime.races.stages import StudiedCall


async def linked():
    first, further = [
        StackLink(*await asyncio.open_connection(sock=each), {}, (), asyncio.Event())
        for each in socket.socketpair()
    ]
    return first, further


def new_entry():
    return StudiedCall(0, None, Mock(), None, 0, 0)


def test_only_a_message_that_names_a_call_waits_for_the_end_of_the_watch():
    async def run():
        first, further = await linked()
        for message in ("no alarm", new_entry()):
            await further.send(message)
        assert await first.receive() == "no alarm"
        alarm = asyncio.create_task(first.receive())
        await asyncio.sleep(0)
        first.entries[0] = new_entry()
        first.prepared.set()
        assert await alarm is first.entries[0]
        for each in (first, further):
            each.writer.close()

    asyncio.run(run())


def test_a_trial_ends_with_the_link():
    async def run():
        first, further = await linked()
        endless = asyncio.Future()
        first.writer.close()
        with pytest.raises(StackLost):
            await further.answer_with(endless)
        further.writer.close()
        assert endless.cancelled()

    asyncio.run(run())
