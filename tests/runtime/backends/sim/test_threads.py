"""Threads of simulated nodes run concurrently in virtual time and can be awaited."""

import asyncio
import re
import sys
import textwrap
import threading
from typing import Any

import pytest

from planc_runtime.backends.sim.budgets import watchdog

HEAD = """
    import asyncio, concurrent.futures, queue, threading, time

    async def main(node):
        loop = asyncio.get_running_loop()
        began = time.monotonic()
"""


def program(lines: str) -> str:
    return HEAD + "".join(f"        {line}\n" for line in lines.strip().splitlines())


def run_and_log(stage: Any, lines: str, seconds: float = 10, seed: int = 7) -> str:
    async def scenario() -> None:
        await stage.start("n1", program(lines))
        await asyncio.sleep(seconds)

    stage.run(scenario, seed=seed)
    return str(stage.log("n1"))


LOST_UPDATE = """
total = 0
async def add():
    global total
    before = total
    await asyncio.to_thread(len, "")
    total = before + 1
async def later(number):
    await asyncio.sleep(number * 0.0005)
    await add()
await asyncio.gather(*(later(number) for number in range(50)))
print(total)
"""


def test_other_tasks_run_while_a_thread_is_awaited(stage: Any) -> None:
    lines = LOST_UPDATE.replace("global", "nonlocal")
    totals = [run_and_log(stage, lines, seed=seed) for seed in (1, 2, 1)]
    assert all(int(total) < 50 for total in totals)
    assert totals[0] == totals[2]


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("print(await asyncio.to_thread(lambda: threading.current_thread().name))", "asyncio_0"),
        (
            """
            q = queue.Queue()
            worker = asyncio.create_task(asyncio.to_thread(q.get))
            await asyncio.sleep(1)
            q.put(1)
            print(await worker, round(time.monotonic() - began, 1))
            """,
            "1 1.0",
        ),
        (
            """
            async def value(): return 1
            def ask(): return asyncio.run_coroutine_threadsafe(value(), loop).result()
            print(await asyncio.to_thread(ask))
            """,
            "1",
        ),
        (
            """
            threads = [threading.Thread(target=time.sleep, args=(n,)) for n in (3, 1, 2)]
            for thread in threads: thread.start()
            threads[1].join()
            print([thread.is_alive() for thread in threads], threading.active_count(), end=" ")
            threads[0].join(0.5)
            print(threads[0].is_alive(), round(time.monotonic() - began, 1))
            """,
            "[True, False, True] 3 True 1.5",
        ),
        (
            """
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                print(sum(pool.map(lambda n: time.sleep(1) or n, range(4))), end=" ")
            print(round(time.monotonic() - began, 1))
            """,
            "6 2.0",
        ),
        (
            """
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                print(await loop.run_in_executor(pool, lambda: 7))
            """,
            "7",
        ),
        (
            """
            threading.Timer(2, lambda: print(round(time.monotonic() - began))).start()
            await asyncio.sleep(1)
            print("meanwhile")
            await asyncio.sleep(2)
            """,
            "meanwhile\n2",
        ),
        (
            """
            while time.monotonic() < began + 0.05: pass
            while loop.time() < began + 0.1: pass
            print(round(time.monotonic() - began, 3))
            """,
            "0.1",
        ),
        (
            """
            thread = threading.Thread(target=lambda: 1 // 0, name="worker")
            thread.start()
            thread.join()
            print("on")
            """,
            "Exception in thread worker:",
        ),
    ],
)
def test_waits_for_threads_and_clocks_complete(stage: Any, lines: str, expected: str) -> None:
    log = run_and_log(stage, textwrap.dedent(lines))
    if "Exception" in expected:
        assert log.startswith(expected)
        assert re.search(r"ZeroDivisionError: .*\non\n$", log)
    else:
        assert log == expected + "\n"


def test_a_deadlocked_node_hangs_and_logs_the_line(stage: Any) -> None:
    source = program("""
loop.call_later(1, print, "never")
queue.Queue().get()
""")

    async def scenario() -> None:
        node = await stage.start("n1", source)
        await asyncio.sleep(10)
        assert node.running
        await node.kill()

    stage.run(scenario)
    log = stage.log("n1")
    assert "is deadlocked at" in log
    assert "queue.Queue().get()" in log
    assert "never" not in log


def test_threads_end_with_their_process(stage: Any) -> None:
    lines = """
def work():
    try:
        while True:
            time.sleep(1)
            (node.data / "ticks").open("a").write("x")
    finally:
        (node.data / "ticks").open("a").write("end")
threading.Thread(target=work).start()
asyncio.get_running_loop().run_in_executor(None, queue.Queue().get)
await asyncio.sleep(100)
"""
    before = threading.active_count()

    async def scenario() -> str:
        node = await stage.start("n1", program(lines))
        await asyncio.sleep(3.5)
        await node.kill()
        await asyncio.sleep(3)
        return (node.placement.data / "ticks").read_text()

    assert stage.run(scenario) == "xxx"
    assert (stage.node("n1").placement.data / "ticks").read_text() == "xxx"
    assert threading.active_count() == before


def test_a_paused_process_pauses_its_threads(stage: Any) -> None:
    lines = """
def work():
    while True:
        time.sleep(1)
        print("x", end="")
threading.Thread(target=work).start()
await asyncio.sleep(100)
"""

    async def scenario() -> list[int]:
        await stage.start("n1", program(lines))
        counts = []
        await asyncio.sleep(2.5)
        pause = await stage.world.pause("n1")
        for seconds in (5, 1.5):
            await asyncio.sleep(seconds)
            counts.append(len(stage.log("n1")))
            await pause.heal()
        return counts

    assert stage.run(scenario) == [2, 4]


def test_an_unsupported_call_is_recorded_even_if_the_service_catches_it(stage: Any) -> None:
    lines = """
import subprocess
try: subprocess.run(["true"])
except Exception: print("on")
"""

    async def scenario() -> list[str]:
        await stage.start("n1", program(lines))
        return [refusal.message for refusal in stage.world.refused]

    assert stage.run(scenario) == ["backend 'sim' cannot start a subprocess in node 'n1'"]
    assert stage.log("n1") == "on\n"


def test_threads_reach_other_nodes_by_blocking_sockets(stage: Any) -> None:
    lines = """
import socket
def ask(name, text):
    with socket.create_connection((name, 7000), 1) as sock:
        assert sock.getpeername()[1] == 7000
        sock.sendall(text)
        with sock.makefile("rb") as file: return file.readline()
def tried(name, text):
    try: return ask(name, text)
    except OSError as error: return type(error).__name__
print(await asyncio.to_thread(tried, "n2", b"hello\\n"))
print(await asyncio.to_thread(tried, "n3", b"hello\\n"))
print(await asyncio.to_thread(tried, "n2", b"no end"), round(time.monotonic() - began))
"""

    async def scenario() -> None:
        await stage.start("n2")
        stage.node("n3")
        await stage.start("n1", program(lines))
        await asyncio.sleep(5)

    stage.run(scenario)
    assert stage.log("n1") == "b'hello\\n'\nConnectionRefusedError\nTimeoutError 1\n"


def test_a_library_of_blocking_requests_runs_in_threads(stage: Any) -> None:
    serving = """
        import asyncio
        from starlette.applications import Starlette
        from starlette.responses import PlainTextResponse
        from starlette.routing import Route
        import uvicorn

        async def main(node):
            app = Starlette(routes=[Route("/", lambda request: PlainTextResponse("hello"))])
            await uvicorn.Server(uvicorn.Config(app, host=node.address, port=7000)).serve()
    """
    lines = """
import urllib.request
def ask(): return urllib.request.urlopen("http://n2:7000/", timeout=2).read()
print(await asyncio.gather(*(asyncio.to_thread(ask) for _ in range(20))) == [b"hello"] * 20)
"""

    async def scenario() -> None:
        await stage.start("n2", serving)
        await asyncio.sleep(1)
        await stage.start("n1", program(lines))
        await asyncio.sleep(5)

    stage.run(scenario)
    assert stage.log("n1") == "True\n"


def test_lines_of_threads_are_seen_by_coverage(stage: Any) -> None:
    seen = set()

    def trace(frame: Any, event: str, argument: object) -> None:
        seen.add(frame.f_code.co_name)

    before = threading.gettrace()
    threading.settrace(trace)
    try:
        run_and_log(stage, "def work(): return 1\nawait asyncio.to_thread(work)", seconds=1)
    finally:
        threading.settrace(before)  # type: ignore[arg-type]
    assert "work" in seen


def test_the_watchdog_ignores_a_node_in_a_debugger() -> None:
    debugger: dict[str, Any] = {"__name__": "pdb", "sys": sys}
    exec("def stops(): return sys._getframe()", debugger)
    assert watchdog._is_debugged(debugger["stops"]())
    assert not watchdog._is_debugged(sys._getframe())
