"""A server may close its idle connections, but not one whose request it has read."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio
import itertools
import os


async def main(node):
    numbers = itertools.count(1)

    async def serve(reader, writer):
        try:
            while True:
                await asyncio.wait_for(reader.readuntil(b"\\r\\n\\r\\n"), 1.0)
                if os.environ["BEHAVIOUR"] == "drops" and next(numbers) == 5:
                    break
                writer.write(b"HTTP/1.1 200 OK\\r\\nContent-Length: 0\\r\\n\\r\\n")
        except TimeoutError, EOFError, OSError:
            pass
        writer.close()

    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
"""
CLIENT = 'home() GET "/"\n  order() POST "/"'
LOAD = "run traffic for 12s\n expect error rate == 0%"
CALLS = "repeat 12 times {\n expect call api.order()\n wait 999500us\n }"


@pytest.mark.parametrize("body", [LOAD, CALLS], ids=["load", "calls"])
@pytest.mark.parametrize(("behaviour", "verdict"), [("healthy", "passed"), ("drops", "failed")])
def test_a_request_that_is_due_as_the_server_closes(tmp_path, body, behaviour, verdict):
    text = plan("impatient", CLIENT, "clients 4\n rate 4/s\n mix home 50%, order 50%", body)
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")

    summary = run_plan(tmp_path, text, files={"impatient.py": SERVICE}).summary

    assert summary.verdict == verdict, summary.because
