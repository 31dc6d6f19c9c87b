"""Tests of the guard that stops a run with neighbours before it changes what they could see."""

import os
import socket
import sys
import tempfile
import uuid
from pathlib import Path

import pytest
lazy from tests.runtime.backends.local.conftest import line_in

from planc_runtime.backend_support.file_reads import may_have_been_read, records_reads
from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import HostCommand
from planc_runtime.linux.detection import network_mode
lazy from planc_runtime.interfaces.fault_rules import DiskRule

pytestmark = pytest.mark.process

PRELUDE = "import os, sys, _socket as s; os.chdir(sys.argv[1]); own = sys.argv[2]\n"
SHARING = {
    "a new file": ("open('new', 'w')", "new"),
    "a database": ("open('old', 'r+').write('x')", "old"),
    "a store that grows": ("open('old', 'a').write('x')", "old"),
    "a log that can be read": ("open('app.log', 'a+')", "app.log"),
    "a lock": ("open('lock', 'x')", "lock"),
    "an upload with a random name": ("os.open('f4x', os.O_CREAT | os.O_EXCL, 0o600)", "f4x"),
    "an atomic replacement": ("open(own + '/t', 'w'); os.replace(own + '/t', 'old')", "old"),
    "a lock on a file that is only read": ("import fcntl; fcntl.flock(open('old'), 2)", "old"),
    "a removal": ("os.unlink('old')", "old"),
    "a truncation": ("os.truncate('old', 0)", "old"),
    "a folder": ("os.mkdir('uploads')", "uploads"),
    "a pipe": ("os.mkfifo('pipe')", "pipe"),
    "a symbolic link": ("os.symlink(os.getcwd(), own + '/l'); open(own + '/l/x', 'w')", "x"),
    "a hard link": ("os.link('old', own + '/l'); open(own + '/l', 'w')", "old"),
    "a folder's descriptor": ("d = os.open('.', 0); os.chdir(own); os.mkdir('x', dir_fd=d)", "x"),
    "a socket": ("s.socket(s.AF_UNIX).bind('app.sock')", "app.sock"),
    "a server of this host": ("s.socket(s.AF_UNIX).connect('server')", "server"),
    "a child": ("os.system('echo 1 > app.pid')", "app.pid"),
}  # fmt: skip
HARMLESS = """
import ctypes, tempfile
open('old').read()
open(own + '/file', 'w')
open('/dev/null', 'w'), open('/dev/stdout', 'a')
os.makedirs(os.getcwd(), exist_ok=True)
os.mkdir('__pycache__'), open('__pycache__/a.pyc', 'w'), open('.coverage.host.1.x', 'w')
os.system('rm -f absent')
s.socket(s.AF_UNIX).connect_ex('absent')
s.socket(s.AF_UNIX).bind('\\0abstract')
s.socket().bind(('', 8000))
for parent in ('/tmp', '/dev/shm'):
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        open(folder + '/fixed', 'w')
    tempfile.NamedTemporaryFile(dir=parent).close()
assert ctypes.CDLL(None).mkdir(None, 0) == -1
"""


@pytest.fixture
def project(tmp_path):
    (folder := tmp_path / "project").mkdir()
    (folder / "old").write_text("old")
    return folder


@pytest.fixture
def session(tmp_path, monkeypatch):
    """The tenancies, of which the world gets the first."""
    (folder := tmp_path / "tenancies").mkdir()
    monkeypatch.setattr(Tenancy, "current", Tenancy.take(folder, "own"))
    return folder


@pytest.fixture
def execute(run, project, session):
    """Run Python statements in the project under the guard, and return the exit status."""
    if "refuse" not in network_mode.select().capabilities:
        pytest.skip("this host has no test network")

    def status_of(source):
        async def main(stage):
            own = stage.place("n1").placement.data
            argv = (sys.executable, "-I", "-S", "-c", PRELUDE + source, str(project), str(own))
            return await (await stage.world.exec_command("n1", HostCommand(argv, own / "o"))).wait()

        return run(main)

    return status_of


@pytest.mark.parametrize("case", SHARING)
def test_a_run_with_a_neighbour_is_stopped_before_it_shares(case, execute, project, session):
    source, name = SHARING[case]
    Tenancy.take(session, "neighbour")
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(f"/proc/self/fd/{(folder := os.open(project, os.O_PATH))}/server")
        os.close(folder)
        assert execute(source) == -9
    assert f" {project / name}, " in Tenancy.current.eviction
    assert sorted(os.listdir(project)) == ["old", "server"]
    assert (project / "old").read_text() == "old"


def test_what_no_neighbour_sees_is_allowed(execute, session):
    Tenancy.take(session, "neighbour")
    assert (execute(HARMLESS), Tenancy.current.need) == (0, None)


HANDLE = "import fcntl, signal as g; handle = lambda number: g.signal(number, lambda *_: None)\n"


@pytest.mark.parametrize(
    "source",
    [
        "handle(g.SIGALRM); g.setitimer(0, 9, 9)",
        "g.setitimer(2, 9, 9); handle(g.SIGPROF)",
        "handle(g.SIGALRM); [g.setitimer(0, 9) for _ in range(20)]",
        "handle(g.SIGIO); fcntl.fcntl(os.pipe()[0], fcntl.F_SETOWN, os.getpid())",
        "handle(g.SIGRTMIN + 1)",
    ],
)
def test_frequent_signals_that_interrupt_calls_end_the_guard(source, execute):
    assert (execute(HANDLE + source), Tenancy.current.cause) == (-9, Cause.SIGNALS)


def test_the_handlers_of_nginx_and_of_coverage_do_not_end_the_guard(execute):
    source = """
handle(g.SIGALRM), handle(g.SIGIO), handle(g.SIGCHLD), g.pthread_sigmask(g.SIG_BLOCK, [g.SIGIO])
fcntl.fcntl(os.pipe()[0], fcntl.F_SETOWN, os.getpid()), g.setitimer(0, 9), handle(g.SIGRTMIN + 13)
"""
    assert (execute(HANDLE + source), Tenancy.current.need) == (0, None)
    assert "SIGCHLD" in Tenancy.current.interruptible


def test_a_run_without_neighbours_writes_and_keeps_them_away(execute, project, session):
    assert execute("open('old', 'w').write('new')") == 0
    assert (project / "old").read_text() == "new"
    assert Tenancy.current.eviction is None
    assert Tenancy.take(session, "neighbour") is None


@pytest.mark.parametrize("folder", ["/tmp", "/dev/shm"])
def test_a_fixed_temporary_name_is_shared(folder, execute, session):
    Tenancy.take(session, "neighbour")
    file = Path(folder, f"planc-test-{uuid.uuid4()}")
    assert execute(f"open('{file}', 'w')") == -9
    assert not file.exists()


def test_a_private_temporary_folder_of_a_neighbour_is_not_entered(execute, session):
    with tempfile.TemporaryDirectory(dir="/tmp") as lock:
        assert Tenancy.take(session, "neighbour").claim(lock, "")
        assert execute(f"os.makedirs('{lock}', 0o700, exist_ok=True)") == -9


def test_two_runs_do_not_use_one_key_of_system_v(execute, session):
    assert Tenancy.take(session, "neighbour").claim("the System V key 77 (shmget)", "")
    source = "import ctypes; get = ctypes.CDLL(None).shmget; get(76, 0, 0); get(77, 0, 0)"
    assert execute(source) == -9
    assert "key 77" in Tenancy.current.eviction


@pytest.mark.parametrize("exists", [False, True])
def test_a_log_is_harmless_until_it_is_read(exists, execute, project, session):
    if not records_reads(str(project)):
        pytest.skip("this file system records no reads")
    Tenancy.take(session, "neighbour")
    log = project / "app.log"
    if exists:
        log.write_text("earlier")
    assert execute("with open('app.log', 'a') as log: log.write('line')") == 0
    last_read = Tenancy.current.logs()[str(log)]
    assert not may_have_been_read(str(log), last_read)
    log.read_text()
    assert may_have_been_read(str(log), last_read)


@pytest.mark.parametrize("run", [("fill_disk", "exhaust_files")], indirect=True)
def test_a_fault_still_gets_the_calls_that_the_guard_has_seen(run, session):
    async def main(stage):
        node = await stage.shell("n1", "until ! mkdir $((i += 1)); do sleep 0.01; done; sleep 99")
        await stage.world.set_disk("n1", DiskRule(full=True))
        await line_in(node.placement.log, "No space left")

    Tenancy.take(session, "neighbour")
    run(main)
    assert Tenancy.current.need is None


def test_nodes_without_their_own_network_have_no_neighbours(run, session, loopback):
    Tenancy.take(session, "neighbour")
    with pytest.raises(CannotRun, match="no network of their own"):
        run(None)
