"""A run is refused if C code starts a thread or a process, and never for what Python starts."""

import asyncio
import os
import subprocess
import sys
import threading

import pytest

from planc_host.forked_call import call_in_fork

pytestmark = [
    pytest.mark.process,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux lists a process's threads"),
]

PROGRAM = """
    import asyncio, cffi, os, threading, time

    ffi = cffi.FFI()
    ffi.cdef('''
        int pthread_create(unsigned long *, void *, void *, void *);
        int pthread_cancel(unsigned long);
        int pthread_join(unsigned long, void **);
        int system(const char *);
        int usleep(unsigned);
    ''')
    libc = ffi.dlopen(None)

    def native_thread():
        thread = ffi.new("unsigned long *")
        libc.pthread_create(thread, ffi.NULL, libc.usleep, ffi.cast("void *", 600_000_000))
        return thread[0]

    async def brief_thread():
        thread = native_thread()
        await asyncio.sleep(0.001)
        libc.pthread_cancel(thread)
        libc.pthread_join(thread, ffi.NULL)

    async def main(node):
        {start}
        await asyncio.sleep(100)
"""


def refusals(stage, start, *, own=lambda: None, crashes=True):
    async def scenario():
        await stage.start("n1", PROGRAM.format(start=start))
        own()
        await asyncio.sleep(1)
        if crashes:
            await stage.node("n1").kill()
        return [f"{each.message} {each.help}" for each in stage.world.refused]

    return stage.run(scenario)


@pytest.mark.parametrize("crashes", [True, False])
@pytest.mark.parametrize(
    ("start", "what"),
    [
        ("native_thread()", "thread"),
        ("await brief_thread()", "thread"),
        ("libc.system(b'true &')", "process"),
    ],
)
def test_what_c_code_starts_is_refused(stage, start, what, crashes):
    def in_fork():
        """The thread never ends, and must not outlive the test."""
        return refusals(stage, start, crashes=crashes)

    refusal, *_ = call_in_fork(in_fork)

    assert f"a {what} that C code has started" in refusal
    assert "local" in refusal


def run_thread():
    thread = threading.Thread(target=int)
    thread.start()
    thread.join()


@pytest.mark.parametrize(
    "own", [run_thread, lambda: subprocess.run(["true"], check=True), lambda: os.system("true")]
)
def test_the_scenarios_own_code_may_start_anything(stage, own):
    assert refusals(stage, "pass", own=own) == []


def test_a_running_program_of_the_scenario_is_not_refused(stage):
    programs = []

    def start():
        programs.append(subprocess.Popen(["cat"], stdin=subprocess.PIPE))

    try:
        assert refusals(stage, "pass", own=start) == []
    finally:
        programs[0].communicate()


def test_a_nodes_python_threads_are_not_refused(stage):
    start = "for _ in range(20): threading.Thread(target=time.sleep, args=(50,)).start()"
    assert refusals(stage, f"{start}\n        await asyncio.to_thread(int)") == []


def test_numpy_starts_no_threads(tmp_path):
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "plans/sums.py").write_text(
        "import asyncio, numpy\n"
        "async def main(node):\n"
        "    numpy.ones((300, 300)) @ numpy.ones((300, 300))\n"
        "    await asyncio.Event().wait()\n"
    )
    (tmp_path / "plans/sums.plan").write_text(
        'plan "Sums"\nservice sums { python "sums:main" }\ncluster one { nodes 1 of sums }\n'
        'scenario "it restarts" {\n  crash n1 for 1s\n  wait 2s\n  expect n1.running\n}\n'
    )
    command = [sys.executable, "-m", "planc", "run", "--on", "sim"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
