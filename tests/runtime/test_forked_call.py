"""A call in a fork gives what the call would, and nothing else of it remains."""

import atexit
import os
import signal
import threading

import pytest

from planc_host.forked_call import ForkDied, call_in_fork, in_parent
from planc_runtime.errors import NotSupported, OutOfTime

pytestmark = pytest.mark.only_on("Linux", "macOS")


def fail_with(error):
    raise error


def test_only_the_result_and_the_calls_of_the_parent_come_back(tmp_path):
    seen, reported = [], []

    def work():
        seen.append("in the fork")
        atexit.register((tmp_path / "at exit").touch)
        in_parent(reported.append, "x" * 1_000_000)
        return in_parent(os.getpid), os.getpid()

    parent, fork = call_in_fork(work, callbacks=[reported.append])

    assert parent == os.getpid() != fork
    assert (seen, reported, list(tmp_path.iterdir())) == ([], ["x" * 1_000_000], [])


@pytest.mark.parametrize(
    "error", [KeyError("k"), OSError(2, "gone", "f"), NotSupported("sim", "fly"), OutOfTime(3)]
)
def test_an_exception_keeps_its_type_and_its_fields(error):
    with pytest.raises(type(error)) as raised:
        call_in_fork(lambda: fail_with(error))

    assert str(raised.value) == str(error)
    assert vars(error).items() <= vars(raised.value).items()
    assert "fail_with" in raised.value.__notes__[0]


def test_an_exception_without_a_pickle_keeps_its_text():
    with pytest.raises(RuntimeError, match=r"ValueError: .*lock"):
        call_in_fork(lambda: fail_with(ValueError(threading.Lock())))


def test_a_fork_that_dies_is_named():
    with pytest.raises(ForkDied, match="signal 9"):
        call_in_fork(lambda: os.kill(os.getpid(), signal.SIGKILL))


def test_a_signal_to_both_processes_interrupts_the_fork_once():
    interrupts = []

    def work():
        try:
            os.kill(os.getpid(), signal.SIGINT)
            os.kill(os.getppid(), signal.SIGINT)
            threading.Event().wait()
        except KeyboardInterrupt:
            in_parent(interrupts.append, "interrupted")

    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            call_in_fork(work, callbacks=[interrupts.append])
    finally:
        signal.signal(signal.SIGINT, before)

    assert interrupts == ["interrupted"]


def test_a_signal_that_another_thread_takes_interrupts_the_fork():
    reading, writing = os.pipe()

    def take_signal():
        os.read(reading, 1)
        signal.pthread_kill(threading.get_ident(), signal.SIGINT)

    def work():
        os.write(writing, b".")
        # A signal that comes just before a wait does not end it.
        while not threading.Event().wait(0.1):
            pass

    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    thread = threading.Thread(target=take_signal)
    thread.start()
    try:
        with pytest.raises(KeyboardInterrupt):
            call_in_fork(work)
    finally:
        thread.join()
        signal.signal(signal.SIGINT, before)
        os.close(reading)
        os.close(writing)
