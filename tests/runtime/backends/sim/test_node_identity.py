"""A node's code belongs to that node, however it was scheduled and whatever its `Context`."""

import asyncio
import gc
import itertools
import random
import uuid
from typing import Any

import pytest

PROGRAM = """
    import asyncio, concurrent.futures, contextvars, os, string, threading, time, uuid

    def as_coroutine(then):
        async def body():
            then()
        return body()

    def with_future(then, context):
        future = loop.create_future()
        future.add_done_callback(lambda _: then(), context=context)
        loop.call_later(0.1, future.set_result, None)

    def with_server(then, context):
        class Protocol(asyncio.Protocol):
            def data_received(self, data):
                then()
        async def body():
            server = await loop.create_server(Protocol, "127.0.0.1", 0)
            _, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
            writer.write(b"x")
            kept.append(writer)
        kept.append(loop.create_task(body(), context=context))

    def with_datagram(then, context):
        class Protocol(asyncio.DatagramProtocol):
            def datagram_received(self, data, address):
                then()
        async def body():
            transport, _ = await loop.create_datagram_endpoint(Protocol, ("127.0.0.1", 0))
            transport.sendto(b"x", transport.get_extra_info("sockname"))
        kept.append(loop.create_task(body(), context=context))

    def with_reader(then, context):
        def read():
            loop.remove_reader(near), os.close(near), os.close(far)
            then()
        near, far = os.pipe()
        context.copy().run(loop.add_reader, near, read)
        loop.call_later(0.1, os.write, far, b"x")

    def back(then):
        return lambda: loop.call_soon_threadsafe(then)

    WAYS = {
        "run": lambda then, context: context.copy().run(then),
        "soon": lambda then, context: loop.call_soon(then, context=context),
        "later": lambda then, context: loop.call_later(0.1, then, context=context),
        "at": lambda then, context: loop.call_at(loop.time() + 0.1, then, context=context),
        "task": lambda then, context: kept.append(
            loop.create_task(as_coroutine(then), context=context)),
        "eager": lambda then, context: kept.append(
            loop.create_task(as_coroutine(then), context=context.copy(), eager_start=True)),
        "bare_task": lambda then, context: kept.append(
            asyncio.Task(as_coroutine(then), context=context)),
        "future": with_future,
        "server": with_server,
        "datagram": with_datagram,
        "reader": with_reader,
        "thread": lambda then, context: threading.Thread(
            target=back(then), context=context.copy()).start(),
        "executor": lambda then, context: loop.run_in_executor(
            None, context.copy().run, back(then)),
        "pool": lambda then, context: pool.submit(context.copy().run, back(then)),
    }
    CONTEXTS = {
        "empty": contextvars.Context,
        "copy": contextvars.copy_context,
        # The standard library is shared, so the second node finds the first one's context.
        "kept": lambda: string.kept_context,
    }

    def follow(chain, name, steps):
        with open(name, "a") as file:
            print(os.getpid(), time.time(), uuid.uuid7().int >> 80, file=file)
        way, context = chain[steps % len(chain)]
        then = lambda: follow(chain, name, steps + 1)
        if steps % len(chain) == len(chain) - 1:
            WAYS[way](lambda: loop.call_later(0.1, then), CONTEXTS[context]())
        else:
            WAYS[way](then, CONTEXTS[context]())

    async def main(node):
        global loop, pool, kept
        loop, pool, kept = asyncio.get_running_loop(), concurrent.futures.ThreadPoolExecutor(), []
        string.kept_context = string.kept_context or contextvars.copy_context()
        for number, chain in enumerate(node.params["chains"]):
            follow(chain, node.data / str(number), 0)
        await asyncio.Event().wait()
"""
WAYS = (
    "run", "soon", "later", "at", "task", "eager", "bare_task", "future", "server", "datagram",
    "reader", "thread", "executor", "pool",
)  # fmt: skip
STEPS = list(itertools.product(WAYS, ("empty", "copy", "kept")))
SKEW = 3600


@pytest.mark.parametrize("seed", range(3))
def test_any_nesting_reads_the_nodes_clock_and_ends_with_its_crash(
    stage: Any, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    monkeypatch.setattr("string.kept_context", None, raising=False)
    draw = random.Random(seed)
    chains = [[first, *draw.choices(STEPS, k=draw.randrange(4))] for first in STEPS]

    def lines(name: str) -> list[list[str]]:
        data = stage.node(name).placement.data
        return [(data / str(n)).read_text().splitlines() for n in range(len(chains))]

    async def scenario() -> None:
        stage.node("n1").host.clock.offset += SKEW
        nodes = [await stage.start(n, PROGRAM, params={"chains": chains}) for n in ("n1", "n2")]
        await asyncio.sleep(1)
        for name, node in zip(("n1", "n2"), nodes, strict=True):
            now = node.incarnation.wall_now()
            await node.kill()
            at_crash = lines(name)
            await asyncio.sleep(1)

            assert stage.log(name) == ""
            assert lines(name) == at_crash
            for chain, written in zip(chains, at_crash, strict=True):
                assert len(written) > len(chain), chain
                assert float(written[-1].split()[1]) > now - 0.5, chain
                for pid, seconds, milliseconds in map(str.split, written):
                    assert int(pid) == node.incarnation.pid, chain
                    assert now - 3 < float(seconds) <= now, chain
                    assert abs(int(milliseconds) / 1000 - float(seconds)) < 0.01, chain

    stage.run(scenario, seed=seed)


DRAWS = """
    import asyncio, contextvars, datetime, email.utils, os, random, sched, secrets, ssl, tempfile
    import time, timeit, uuid

    def draw():
        values = [
            uuid.uuid1(), uuid.uuid4(), uuid.uuid6(), uuid.uuid7(), uuid.uuid7(), uuid.uuid8(),
            random.random(), random.Random().random(), random.SystemRandom().random(),
            secrets.token_hex(), os.urandom(8), ssl.RAND_bytes(8),
            os.path.basename(tempfile.mktemp()), email.utils.make_msgid(domain="test"),
            datetime.datetime.now(), datetime.datetime.today(), time.time_ns(),
            sched.scheduler().timefunc(), timeit.Timer().timer(),
        ]
        print(*values, sep="\\n")

    async def main(node):
        contextvars.Context().run(draw)
"""


def test_what_a_node_draws_depends_on_no_other_node_and_no_earlier_run(stage: Any) -> None:
    def draws(*, neighbour_draws: bool) -> list[str]:
        async def scenario() -> None:
            stage.node("n1").host.clock.offset += SKEW
            await stage.start("n1", DRAWS if neighbour_draws else "async def main(): pass")
            await stage.start("n2", DRAWS)

        stage.run(scenario)
        return list(stage.log("n2").splitlines())

    alone = draws(neighbour_draws=False)
    uuid.uuid6(node=1), uuid.uuid7()

    assert len(alone) == 19
    assert draws(neighbour_draws=True) == alone
    assert set(stage.log("n1").splitlines()).isdisjoint(alone)


@pytest.mark.parametrize(
    "start",
    [
        *(
            f"multiprocessing.get_context({method!r}).Process(target=print).start()"
            for method in ("fork", "spawn", "forkserver")
        ),
        "concurrent.futures.ProcessPoolExecutor(1).submit(print)",
        "concurrent.futures.InterpreterPoolExecutor(1).submit(print).result()",
        "concurrent.interpreters.create()",
        "multiprocessing.Pool(1)",
        "multiprocessing.Manager()",
        "multiprocessing.util.spawnv_passfds(b'/bin/true', ['true'], ())",
        "subprocess.run(['true'])",
        "os.popen('true')",
        "os.system('true')",
        "os.posix_spawn('/bin/true', ['true'], {})",
        "os.posix_spawnp('true', ['true'], {})",
        "os.spawnlp(os.P_WAIT, 'true', 'true')",
        "os.execlp('/no/such/program', 'program')",
        "posix.system('true')",
        "ctypes.CDLL(None).system(b'true')",
        "_thread.start_new_thread(int, ())",
        "_thread.start_joinable_thread(int)",
        "signal.alarm(100_000)",
        "signal.setitimer(signal.ITIMER_VIRTUAL, 100_000)",
    ],
)
def test_what_the_simulator_cannot_own_is_refused_even_if_caught(stage: Any, start: str) -> None:
    source = f"""
        import _thread, concurrent.futures, concurrent.interpreters, contextvars, ctypes
        import multiprocessing.util, os, posix, signal, subprocess

        async def main(node):
            try:
                contextvars.Context().run(lambda: {start})
            except BaseException:
                print("caught")
    """

    async def scenario() -> list[str]:
        await stage.start("n1", source)
        return [f"{each.message} {each.help}" for each in stage.world.refused]

    refusal, *_ = stage.run(scenario)

    assert "in node 'n1'" in refusal
    assert "local" in refusal
    assert "caught" in stage.log("n1")


@pytest.mark.parametrize("context", ["None", "contextvars.Context()"])
def test_a_crash_runs_no_cleanup_of_a_task_that_bypassed_the_loop(stage: Any, context: str) -> None:
    """aiohttp creates the task of each request in this way."""
    source = f"""
        import asyncio, contextvars

        async def handle(file):
            try:
                await asyncio.Future()
            finally:
                file.write_text("after the crash")

        async def main(node):
            asyncio.Task(handle(node.data / "file"), context={context})
            await asyncio.Event().wait()
    """

    async def scenario() -> None:
        await (await stage.start("n1", source)).kill()
        gc.collect()

    stage.run(scenario)

    assert not (stage.node("n1").placement.data / "file").exists()
