"""When the answers to a crowd show that its calls have waited for each other."""

import asyncio

import pytest

from planc_runtime.races.act.whole_session import first_starved
from support.scripted_trials import json_reply


async def answer(status, turns):
    for _ in range(turns):
        await asyncio.sleep(0)
    return json_reply(status=status)


@pytest.mark.parametrize(
    ("prompt", "late", "is_starved"),
    [
        pytest.param([], [503, 200], True, id="a time limit ends the wait"),
        pytest.param([500], [503], True, id="the stall has also broken a call"),
        pytest.param([503, 503], [], False, id="the service sheds load"),
        pytest.param([200], [503], False, id="a call is served at once"),
        pytest.param([409], [503], False, id="a call is refused at once"),
        pytest.param([], [200, 503], False, id="the service is slow"),
    ],
)
def test_a_crowd_starves_if_an_error_ends_a_silence_before_any_success(prompt, late, is_starved):
    async def judge():
        crowd = [asyncio.create_task(answer(each, 0)) for each in prompt]
        crowd += (asyncio.create_task(answer(e, 10 * n)) for n, e in enumerate(late, 1))
        starved = await first_starved(crowd, patience=0)
        await asyncio.gather(*crowd)
        return starved and crowd.index(starved)

    assert asyncio.run(judge()) == (len(prompt) if is_starved else None)
