"""The link between two stacks: the secrets that it carries, and its end during a trial."""

import asyncio
import socket

import pytest

from planc_runtime.races.search import stack_link
from planc_runtime.races.search.division import StackLost
from planc_runtime.races.search.stack_link import StackLink
from planc_runtime.results.known_secrets import KnownSecrets


async def linked():
    first, further = [
        StackLink(*await asyncio.open_connection(sock=each)) for each in socket.socketpair()
    ]
    return first, further


def test_the_first_stack_learns_the_secrets_of_a_further_one(monkeypatch):
    of_further, of_first = KnownSecrets(), KnownSecrets()
    for each in (of_further, of_first):
        each.begin_scenario(())
    of_further.add_issued(["made-up-token-17"])

    async def run():
        first, further = await linked()
        monkeypatch.setattr(stack_link, "SECRETS", of_further)
        await further.send("a record")
        monkeypatch.setattr(stack_link, "SECRETS", of_first)
        assert await first.receive() == "a record"
        for each in (first, further):
            each.writer.close()

    asyncio.run(run())

    assert "made-up" not in of_first.redactor().text("it has made-up-token-17")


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
