"""An interrupt wakes an idle event loop, regardless of when it arrives."""

import signal
import subprocess
import sys

import pytest

pytestmark = [pytest.mark.process, pytest.mark.realtime]

WAITING = """
import asyncio, os, signal, threading, time
from planc_runtime.backend_support import interruptible_loop

waiting = f"/proc/self/task/{threading.get_native_id()}/status"

async def main():
    # The main thread does not get the signal itself, as when it comes just before the wait.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    threading.Thread(target=interrupt).start()
    try:
        await asyncio.Event().wait()
    finally:
        print("tidied up", flush=True)

def interrupt():
    signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
    seen, before = open(waiting).read(), ""
    while seen != before or "S (sleeping)" not in seen:
        time.sleep(0.1)
        seen, before = open(waiting).read(), seen
    os.kill(os.getpid(), signal.SIGINT)

interruptible_loop.run(main)
"""


def test_an_interrupt_on_another_thread_wakes_the_loop() -> None:
    ended = subprocess.run(
        [sys.executable, "-c", WAITING], capture_output=True, text=True, timeout=30, check=False
    )
    assert ended.stdout == "tidied up\n"
    assert ended.returncode in (-signal.SIGINT, 130), ended.stderr


def test_the_previous_wakeup_socket_is_restored() -> None:
    code = """
import signal, socket
from planc_runtime.backend_support import interruptible_loop
ours, theirs = socket.socketpair()
theirs.setblocking(False)
signal.set_wakeup_fd(theirs.fileno())

async def main():
    return signal.set_wakeup_fd(-1)

assert interruptible_loop.run(main) not in (-1, theirs.fileno())
print(signal.set_wakeup_fd(-1) == theirs.fileno())
"""
    ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert ended.stdout == "True\n"


INTERRUPTED_TWICE = """
import asyncio, signal, sys, threading
from planc_runtime.backend_support import interruptible_loop

def interrupt_before_callback(frame, event, _):
    if event == "call" and frame.f_code is asyncio.Handle._run.__code__:
        sys.setprofile(None)
        signal.getsignal(signal.SIGINT)(signal.SIGINT, frame)

async def between_steps():
    sys.setprofile(interrupt_before_callback)
    await asyncio.sleep(0)
    await asyncio.Event().wait()

async def blocking():
    signal.raise_signal(signal.SIGINT)
    threading.Event().wait()

async def main():
    try:
        signal.raise_signal(signal.SIGINT)
        await asyncio.Event().wait()
    finally:
        try:
            await asyncio.sleep(0)  # Now no other callback is due.
            await globals()[sys.argv[1]]()
        finally:
            print("tidied up")

try:
    interruptible_loop.run(main)
except KeyboardInterrupt:
    print(signal.getsignal(signal.SIGINT) is signal.default_int_handler)
"""


@pytest.mark.parametrize("teardown", ["between_steps", "blocking"])
def test_a_second_interrupt_ends_an_endless_teardown(teardown: str) -> None:
    command = [sys.executable, "-c", INTERRUPTED_TWICE, teardown]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)
    assert ended.stdout == "tidied up\nTrue\n", ended.stderr
