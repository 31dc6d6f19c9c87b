"""A measured Python program behaves like an unmeasured one, and no end loses data unnoticed."""

import json
import signal
import subprocess
import sys

import coverage
import pytest

from planc_runtime.backend_support.launch.node_coverage import STARTUP
from planc_runtime.code_coverage.node_folder import SAVERS, UNSAVED, unsaved_languages
from planc_vocabulary.source_languages import Language

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]

PRELUDE = """import ctypes, glob, multiprocessing, os, pickle, signal, sys, threading, time
def until(pattern):
    while not glob.glob(pattern): time.sleep(0.01)
"""
FIRST = len(PRELUDE.splitlines()) + 1


def run(folder, source, every="1000"):
    """Run a script with the hook. Return its status, and the measured lines from 1."""
    for each in (SAVERS, UNSAVED):
        (folder / each).mkdir()
    settings = {"data": str(folder / "data"), "context": "", "omit": [f"{STARTUP}/*"]}
    (file := folder / "python.json").write_text(
        json.dumps(settings | {"packages": [], "concurrency": []})
    )
    env = {"PYTHONPATH": STARTUP, "PLANC_COVERAGE": file, "PLANC_COVERAGE_EVERY": every}
    env["PLANC_COVERAGE_SAVERS"] = folder / SAVERS
    (script := folder / "service.py").write_text(PRELUDE + source)
    ended = subprocess.run([sys.executable, script], cwd=folder, env=env)
    lines = set()
    for each in folder.glob("data.*"):
        data = coverage.CoverageData(str(each))
        data.read()
        lines.update(data.lines(str(script)) or ())
        data.close()
    return ended.returncode, {each - FIRST + 1 for each in lines if each >= FIRST}


def test_saves_are_invisible(tmp_path):
    source = """reader, writer = os.pipe2(os.O_NONBLOCK)
signal.set_wakeup_fd(writer)
until("data.*")
os.remove(announcement := f"savers/{os.getpid()}")
until(announcement)
os.write(writer, b".")
assert os.read(reader, 9) == b"."
assert signal.getsignal(signal.SIGTERM) is signal.SIG_DFL
assert threading.active_count() == 1
assert os.execve in os.supports_fd and pickle.loads(pickle.dumps(os.kill)) is os.kill
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
os.kill(os.getpid(), signal.SIGUSR1)
assert signal.sigwait([signal.SIGUSR1])
"""
    assert run(tmp_path, source, every="0.01") == (0, set(range(1, 14)))


@pytest.mark.parametrize(
    ("end", "status"),
    [
        ("os.execlp('true', 'true')", 0),
        ("os.execve('/bin/true', ['true'], {})", 0),
        ("os.kill(os.getpid(), signal.SIGKILL)", -signal.SIGKILL),
        ("signal.raise_signal(signal.SIGTERM)", -signal.SIGTERM),
        ("os.setsid(); os.killpg(0, signal.SIGTERM)", -signal.SIGTERM),
    ],
)
def test_an_end_without_atexit_keeps_the_lines(end, status, tmp_path):
    assert run(tmp_path, f"until('unsaved/*')\n{end}\n") == (status, {1, 2})
    assert not unsaved_languages(tmp_path)


def test_the_workers_of_a_terminated_pool_keep_their_lines(tmp_path):
    source = """def work():
    open("working", "w"), time.sleep(1000)
with multiprocessing.get_context("fork").Pool(1) as pool:
    pool.apply_async(work), until("working")
"""
    assert run(tmp_path, source) == (0, {1, 2, 3, 4})
    assert not unsaved_languages(tmp_path)


def test_an_end_that_cannot_save_leaves_a_marker(tmp_path):
    source = "until('unsaved/*')\nctypes.CDLL(None).kill(os.getpid(), 9)\n"
    assert run(tmp_path, source) == (-signal.SIGKILL, set())
    assert unsaved_languages(tmp_path) == [Language.PYTHON]
