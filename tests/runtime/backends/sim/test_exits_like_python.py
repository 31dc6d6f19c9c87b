"""A node that exits leaves the same files and status on the simulator as in a real interpreter."""

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.interfaces.node import NodeInfo, StopPolicy

PROGRAM = """
    import asyncio, atexit, concurrent.futures, contextvars, gc, logging.handlers, os, queue
    import signal, sqlite3, sys, tempfile, threading, time, weakref

    class Thing:
        pass

    def note(text):
        with open("notes", "a") as file:
            print(text, file=file)

    def fail():
        raise ValueError

    atexit.register(note, "registered at import")
    things = [Thing(), Thing(), Thing()]
    stopping = threading.Event()

    def slowly(text, until=stopping.wait):
        until()
        time.sleep(0.05)
        note(text)

    async def main(node):
        global unclosed, pool, database
        loop = asyncio.get_running_loop()
        weakref.finalize(things[0], note, "first finalizer")
        atexit.register(fail)
        atexit.register(sys.exit, 9)
        contextvars.Context().run(atexit.register, note, text="own context")
        weakref.finalize(things[1], note, "second finalizer")
        weakref.finalize(things[2], note, "not at exit").atexit = False
        atexit.unregister(atexit.register(lambda: note("unregistered")))
        atexit.register(lambda pid=os.getpid(): note(pid == os.getpid()))

        log = logging.Logger("service")
        log.addHandler(logging.handlers.MemoryHandler(9, target=logging.FileHandler("log")))
        atexit.register(log.warning, "at exit")
        log.warning("buffered")
        things.append(log)
        unclosed = open("unclosed", "w")
        unclosed.write("buffered")
        database = sqlite3.connect(":memory:")
        atexit.register(lambda: note(database.execute("select 'same thread'").fetchone()))

        variable = contextvars.ContextVar("variable", default="unset")
        variable.set("set")
        for context in (None, contextvars.copy_context()):
            thread = threading.Thread(target=lambda: note(variable.get()), context=context)
            thread.start()
            thread.join()

        def main_has_ended():
            while threading.main_thread().is_alive():
                time.sleep(0.01)

        loop.run_in_executor(None, slowly, "default executor")
        pool = concurrent.futures.ThreadPoolExecutor()
        pool.submit(int)
        threading.Thread(target=slowly, args=("no daemon", main_has_ended)).start()
        threading.Thread(target=threading.Event().wait, daemon=True).start()
        try:
            {ending}
            print("ready", flush=True)
            await asyncio.Event().wait()
        finally:
            note("finally")
            stopping.set()
"""
ENDINGS = {
    "return": ("return", None),
    "exception": ("raise KeyError", None),
    "sys.exit": ("sys.exit(3)", None),
    "sys.exit in a callback": ("loop.call_soon(sys.exit, 4)", None),
    "os._exit": ("os._exit(5)", None),
    "stop": ("pass", signal.SIGTERM),
    "own handler": ("loop.add_signal_handler(signal.SIGTERM, sys.exit, 6)", signal.SIGTERM),
    "other signal": ("pass", signal.SIGUSR1),
    "crash": ("pass", signal.SIGKILL),
}


def files(folder: Path) -> dict[str, str]:
    return {each.name: each.read_text() for each in folder.iterdir()}


def in_python(stage: Any, entry: str, number: int | None) -> tuple[int, dict[str, str]]:
    data = stage.folder / "real"
    data.mkdir()
    info = NodeInfo("n1", "127.0.0.1", {}, data, "test", 1, (), {})
    with subprocess.Popen(
        [sys.executable, "-m", "planc_runtime.backend_support.launch.python_node_main", entry],
        cwd=data,
        env=os.environ | {"PLANC_NODE": info.to_json(), "PYTHONPATH": str(stage.programs)},
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout is not None
        if process.stdout.readline() and number is not None:
            process.send_signal(number)
    return process.returncode, files(data)


@pytest.mark.process
@pytest.mark.cold
@pytest.mark.parametrize("name", ENDINGS)
def test_an_exit_has_the_same_effects(stage: Any, name: str) -> None:
    ending, number = ENDINGS[name]
    entry = stage.program("service", PROGRAM.replace("{ending}", ending))

    async def scenario() -> int:
        node = await stage.start("n1", entry=entry)
        await asyncio.sleep(1)
        if number == signal.SIGKILL:
            await node.kill()
        elif number is not None:
            node.incarnation.signal(number)
        return int(await asyncio.wait_for(node.wait_exit(), 5))

    status = stage.run(scenario)

    assert (status, files(stage.node("n1").placement.data)) == in_python(stage, entry, number)


def test_a_thread_that_never_ends_keeps_the_exit_handlers_from_running(stage: Any) -> None:
    source = """
        import asyncio, atexit, threading

        async def main(node):
            atexit.register(print, "saved")
            await asyncio.to_thread(threading.Event().wait)
    """

    async def scenario() -> int:
        node = await stage.start("n1", source, stop=StopPolicy(kill_after=2))
        await node.stop()
        return int(node.exit_status)

    assert stage.run(scenario) == -signal.SIGKILL
    assert stage.log("n1") == ""


@pytest.mark.parametrize("crashes", [False, True])
def test_the_collector_runs_a_nodes_finalizers_as_that_node_while_it_lives(
    stage: Any, crashes: bool
) -> None:
    source = """
        import asyncio, os, weakref

        def note(pid):
            with open(data / "notes", "a") as file:
                print(pid == os.getpid(), file=file)

        class Cycle:
            def __init__(self):
                self.itself, self.pid = self, os.getpid()
                weakref.finalize(self, note, self.pid)

            def __del__(self):
                note(self.pid)

        async def main(node):
            global data
            data = node.data
            Cycle()
            await asyncio.Event().wait()
    """

    async def scenario() -> None:
        node = await stage.start("n1", source)
        if crashes:
            await node.kill()
        await stage.start("n2", "import gc\nasync def main(): gc.collect()")

    stage.run(scenario)

    assert files(stage.node("n1").placement.data) == ({} if crashes else {"notes": "True\nTrue\n"})


def test_a_node_that_configures_logging_flushes_no_log_of_a_crashed_one(stage: Any) -> None:
    source = """
        import asyncio, logging.config, logging.handlers

        async def main(node):
            global log
            logging.config.dictConfig({"version": 1})
            log = logging.Logger("service")
            target = logging.StreamHandler()
            log.addHandler(logging.handlers.MemoryHandler(9, target=target))
            log.warning(node.name)
            await asyncio.Event().wait()
    """

    async def scenario() -> None:
        await (await stage.start("n1", source)).kill()
        await (await stage.start("n2", source)).stop()

    stage.run(scenario)

    assert (stage.log("n1"), stage.log("n2")) == ("", "n2\n")
