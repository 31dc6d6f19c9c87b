"""A loss counts at any key and at any time, whatever the window and the length of the load."""

import pytest

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio
import time

from reference import Service


class Store(Service):
    def __init__(self, node):
        super().__init__(node)
        self.values = {} if self.has("forgets") else dict(self.recorded())
        self.has_restarted, self.tick = bool(self.recorded()), time.monotonic()
        if self.has("forgets_one_key"):
            self.values.pop("traffic-3", None)

    async def notice_stalls(self):
        while True:
            self.tick = time.monotonic()
            await asyncio.sleep(0.05)
            if self.has("forgets_in_a_stall") and time.monotonic() - self.tick > 0.5:
                self.values.pop("traffic-3", None)

    async def on_write(self, key, value):
        is_dropped = (self.has("drops_long_keys") and len(key) > 10) or (
            self.has("drops_after_restart") and self.has_restarted
        )
        if not is_dropped:
            self.values[key] = value
            self.record(key, value)

    async def on_read(self, key):
        is_hidden = self.has("hides_a_key") and key == "traffic-3" and 3 < self.elapsed() < 7
        return None if is_hidden else self.values.get(key)

    async def on_txn(self, key, value):
        for step in value:
            if step[0] == "r":
                step[2] = self.values.get(step[1], [])
            else:
                await self.on_write(step[1], [*self.values.get(step[1], []), step[2]])
        return value


async def main(node):
    store = Store(node)
    await asyncio.gather(store.run(), store.notice_stalls())
"""
TRANSACTIONS = 'txn(steps) POST "/txn/all" json { value: steps } returns json.value'
FEW_KEYS = "clients 4\n rate 30/s\n keys 4 uniform"
MANY_KEYS = "clients 4\n rate 20/s\n keys 5000 uniform"
RUN = "run traffic for 2s\n"
RESTART = "crash n1 for 300ms\n"
LINEARIZABLE = "expect history is linearizable"
DURABLE = "expect no acknowledged write is lost"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("losses")


def result(project, behaviour, body, load=FEW_KEYS, client=REGISTER):
    text = plan("lossy", client, load, body)
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")
    return run_plan(project, text, files={"lossy.py": SERVICE}).summary.expectations[0]


CASES = {
    # The defect, the body, the load and the client.
    "a window around a crash": (
        "forgets",
        f"run traffic for 4s {{ at 1s {RESTART} }}\n {LINEARIZABLE} outside faults",
        MANY_KEYS,
    ),
    "a window that opens after the load": (
        "forgets_one_key", f"{RUN}{RESTART}wait 2s\n{LINEARIZABLE} outside faults"
    ),
    "a restart after the load": ("forgets_one_key", RUN + RESTART + LINEARIZABLE),
    "another fault after the load": ("forgets_in_a_stall", f"{RUN}pause n1 for 1s\n{LINEARIZABLE}"),
    "calls": (
        "forgets_one_key",
        'call api.write("a", 1)\n call api.write("traffic-3", 1)\n'
        f'{RESTART} wait 100ms\n call api.read("a")\n {LINEARIZABLE}',
    ),
    "transactions": (
        "forgets", f"{RUN}{RESTART}expect history is strict-serializable", FEW_KEYS, TRANSACTIONS
    ),
    "a key that is back before the final reads": (
        "hides_a_key", f"run traffic for 8s\n {DURABLE}",
        "clients 4\n rate 20/s\n keys 4 uniform\n mix read 90%, write 10%",
    ),
}  # fmt: skip


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_loss_fails_and_its_healthy_twin_passes(project, case):
    defect, *parts = case

    assert result(project, defect, *parts).result == "failed"
    assert result(project, "healthy", *parts).result == "passed"


def test_a_closed_window_needs_its_own_evidence_for_a_restart_in_it(project):
    writes = 'call api.write("{0}", 1)\n call api.read("{0}")\n'.format
    body = f'mark "a"\n wait 10ms\n {writes("x")}{RESTART} wait 100ms\n {writes("y")} mark "b"\n'

    found = result(project, "forgets", f'{body}{LINEARIZABLE} between "a" and "b"')

    assert (found.result, "was read back after it" in found.measured) == ("inconclusive", True)


def test_a_window_that_ends_before_a_restart_says_nothing_about_it(project):
    found = result(project, "forgets", f"{RUN}{RESTART}{LINEARIZABLE} before faults")

    assert found.result == "passed"


@pytest.mark.parametrize(
    ("defect", "check", "key"),
    [
        ("drops_long_keys", DURABLE, "traffic-1000"),
        ("drops_long_keys", LINEARIZABLE, "traffic-1000"),
        ("drops_after_restart", DURABLE, "planc-probe"),
    ],
)
def test_dropped_writes_to_added_keys_support_no_pass(project, defect, check, key):
    found = result(project, defect, RUN + RESTART + check)

    assert found.result == "inconclusive"
    assert key in found.measured
