"""A short write and a single failure look alike to a program on sim and on Linux."""

import asyncio
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.backends.sim.conftest import Stage as SimStage
from tests.runtime.linux.host_faults.conftest import Stage
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world

from planc_runtime.backend_support.disk_errors import DiskErrors, error_state
from planc_runtime.interfaces.fault_rules import DiskRule
from planc_vocabulary.disk_outcomes import DiskOutcome

PROGRAM = """
import asyncio, os

async def main(node):
    for number, (flags, call) in enumerate({calls}):
        while not os.path.exists(f"../go{{number}}"):
            await asyncio.sleep(0.01)
        n, results = os.open(f"f{{number}}", os.O_RDWR | os.O_CREAT | eval(flags)), []
        for _ in range(2):
            try:
                results.append(eval(call))
            except OSError as error:
                results.append(-error.errno)
        print(*results, os.lseek(n, 0, 1), os.pread(n, 8, 0).decode(), flush=True)
"""
SHORT, ONE = DiskOutcome.SHORT_WRITE, DiskOutcome.ONE_FAILURE
CASES = [
    (SHORT, "0", "os.write(n, b'abcdef')", "3 -28 3 abc"),
    (SHORT, "0", "os.write(n, b'a' * 1000)", "512 -28 512 aaaaaaaa"),
    (SHORT, "os.O_APPEND", "os.write(n, b'a' * 9000)", "4096 -28 4096 aaaaaaaa"),
    (SHORT, "0", "os.writev(n, [b'ab', b'', b'cd', b'ef'])", "3 -28 3 abc"),
    (SHORT, "os.O_DSYNC", "os.pwrite(n, b'abcdef', 0)", "3 -28 0 abc"),
    (SHORT, "0", "os.pwritev(n, [b'ab', b'cdef'], 0)", "3 -28 0 abc"),
    (SHORT, "0", "open(n, 'wb', 0, closefd=False).write(b'abcdef')", "3 -28 3 abc"),
    (ONE, "0", "os.write(n, b'abcdef')", "-28 6 6 abcdef"),
]
"""The last column has the results of two calls, the offset and the start of the file."""


@pytest.mark.system
def test_every_kind_of_write(tmp_path: Path, mark: str) -> None:
    source = PROGRAM.format(calls=[each[1:3] for each in CASES])

    async def play(world: Any, node: Any) -> list[str]:
        log = node.placement.log
        for number, (outcome, *_) in enumerate(CASES):
            fault = await world.set_disk("n1", DiskRule(full=True, outcome=outcome))
            (node.placement.data.parent / f"go{number}").touch()
            while log.read_text().count("\n") <= number:  # noqa: ASYNC110
                await asyncio.sleep(0.01)
            assert (await fault.heal()).effect.count == 1 + (outcome is SHORT), log.read_text()
        return list(log.read_text().splitlines())

    async def on_sim() -> list[str]:
        return await play(stage.world, await stage.start("n1", source))

    async def on_local(world: Any) -> list[str]:
        program = f"{source}\nasyncio.run(main(None)); import signal; signal.pause()"
        return await play(world, await Stage(world, mark).python("n1", program))

    stage, expected = SimStage(tmp_path), [each[3] for each in CASES]
    assert stage.run(on_sim) == expected
    assert in_watched_world(tmp_path / "local", "fill_disk", on_local) == expected


def test_each_rule_fails_one_call_and_waits_for_a_held_one() -> None:
    errors, rules = DiskErrors(), [DiskRule(fail_sync=True, outcome=ONE) for _ in range(2)]
    seen = []
    for is_held in (True, False, False, False):
        errors.set(error_state(rules))
        errors.is_reserved = is_held.__bool__
        seen.append(errors.fails_sync)
        if seen[-1]:
            errors.sync_failed()
    assert seen == [False, True, True, False]
