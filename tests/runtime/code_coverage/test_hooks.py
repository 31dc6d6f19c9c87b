"""A save must not wait for a thread that cannot go on."""

import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import contextmanager

import pytest

from planc_runtime.backend_support.launch.node_coverage import STARTUP
from planc_runtime.linux.coverage_snapshot.hooks import Hook
from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

NEEDS_ITS_HELPER = """
import os, pathlib, signal, sys, threading
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
helper = threading.Thread(target=lambda: (signal.sigwait([signal.SIGUSR1]), file.touch()))
helper.start()
file = pathlib.Path(sys.argv[1], str(os.getpid()))
file.write_text(f"Python 0 {os.getpid()} + {helper.native_id}")
print(flush=True)
helper.join()
input()
"""


@contextmanager
def hook_of(command, folder, **env):
    pipe, env = subprocess.PIPE, os.environ | env
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, env=env) as process:
        try:
            process.stdout.readline()
            yield Hook.find(ProcessStatus.read(process.pid), folder)
        finally:
            process.kill()


def test_the_helpers_of_a_stopped_process_run_during_its_save(tmp_path):
    with hook_of([sys.executable, "-c", NEEDS_ITS_HELPER, tmp_path], tmp_path) as hook:
        os.kill(hook.pid, signal.SIGSTOP)
        os.waitpid(hook.pid, os.WUNTRACED)
        hook.request()
        os.kill(hook.pid, signal.SIGUSR1)
        assert hook.run_alone(time.monotonic() + 60)


@pytest.mark.skipif(not shutil.which("node"), reason="node is missing")
def test_the_helpers_of_node_exclude_the_threads_that_work_for_the_service(tmp_path):
    script = 'require("fs").stat(".", () => console.log()); process.stdin.resume()'
    command = ["node", "--require", STARTUP / "save_on_request.cjs", "-e", script]
    env = {"PLANC_COVERAGE_SAVERS": str(tmp_path), "NODE_V8_COVERAGE": str(tmp_path / "v8")}
    with hook_of(command, tmp_path, UV_THREADPOOL_SIZE="7", UV_USE_IO_URING="0", **env) as hook:
        others = {*map(int, os.listdir(f"/proc/{hook.pid}/task"))} - {*hook.helpers, *hook.threads}
        assert hook.helpers
        assert len(others) == 7
