"""When a client over exec looks up the project's environment."""

import asyncio
import random
import time

import pytest

from planc_host import project_environment
from planc_runtime.clients import ClientSpec, Command, Endpoint, OperationSpec, connect

pytestmark = pytest.mark.process


@pytest.mark.parametrize(("is_load", "seen"), [(True, ["1", "1", "1"]), (False, ["1", "2", "3"])])
def test_a_load_looks_it_up_once_and_a_call_each_time(monkeypatch, is_load, seen):
    lookups = iter("123")
    monkeypatch.setattr(project_environment, "variables", lambda *_: {"LOOKUP": next(lookups)})
    show = OperationSpec("show", (), lambda _: Command(("printenv", "LOOKUP")))
    spec = ClientSpec("tool", "exec", {"show": show}, timeout=60)
    nodes = [Endpoint("n1", "127.0.0.1", 1)]

    async def outputs():
        connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(0))
        if is_load:
            await connection.prepare()
        return [(await connection.invoke("show", ())).fields["output"].strip() for _ in seen]

    assert asyncio.run(outputs()) == seen
