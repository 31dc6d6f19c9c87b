"""Cases in which a store loses acknowledged writes or does not open.

strace injects crashes and errors at system calls. A power cut is only modelled: the case kills the
store, and changes bytes that no successful sync has covered.
"""

import os
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import wraps
from pathlib import Path

from tests.benchmarks.real_bugs.other_bugs.support import JAVA_APP, PYTHON_APP
from tests.benchmarks.real_bugs.reproduction import running

GO_APP = ("{lib}/app", "{address}")
VALUE = "x" * 16000
LOG = Path("data.db.wal")


def controlled(pair):
    """Run a case without its fault and then with it, each time on a small, empty file system."""

    def decorate(case):
        def attempt(site, is_faulty):
            site.mount("-t", "tmpfs", "-o", "size=32m", "tmpfs", site.folder)
            os.chdir(site.folder)
            return case(is_faulty)

        @wraps(case)
        def run(site):
            site.use(pair)
            assert attempt(site, False), "the control failed"
            return attempt(site, True)

        return run

    return decorate


def traced(command, file, injection, is_faulty=True):
    """Run a program under strace, which counts the calls on the file for each thread."""
    options = ["-e", f"inject={injection}"] if is_faulty else []
    paths = ("-P", os.path.abspath(file), "-P", os.fspath(file))
    return running("strace", "-Df", "-o", os.devnull, *paths, *options, *command)


def writes(store, key):
    return store.call("write", key, VALUE) is not None


def write_and_crash(command, key):
    with running(*command) as store:
        assert writes(store, key)


def keeps(command, *keys):
    with running(*command) as store:
        if store.process.poll() is not None:
            print("  The store does not open.")
            return False
        if lost := [key for key in keys if store.call("read", key) != VALUE]:
            print(f"  The store lost {len(lost)} of {len(keys)} writes, first {lost[0]!r}.")
        return not lost


def survives_zeros(command, file, kept_bytes, is_faulty):
    """Crash before a sync, and keep the file's new length but only the first of its new bytes."""
    write_and_crash(command, "old")
    with traced(command, file, "fsync:signal=KILL") as store:
        synced = os.path.getsize(file)
        assert not writes(store, "unacknowledged")
    size = os.path.getsize(file)
    assert size > synced + kept_bytes
    if is_faulty:
        os.truncate(file, max(synced, (synced + kept_bytes) // 512 * 512))
        os.truncate(file, size)
    return keeps(command, "old")


@controlled("buntdb")
def buntdb_failed_sync(is_faulty):
    """A commit ignores the error of its sync."""
    write_and_crash(GO_APP, "old")
    synced = os.path.getsize("data.db")
    with traced(GO_APP, "data.db", "fsync:error=EIO", is_faulty) as store:
        if not writes(store, "new"):
            return is_faulty
    if is_faulty:
        os.truncate("data.db", synced)
    return keeps(GO_APP, "old", "new")


@controlled("buntdb")
def buntdb_zeros(is_faulty):
    """The file does not open if its last command ends in zeros."""
    return survives_zeros(GO_APP, "data.db", len(VALUE) // 2, is_faulty)


@controlled("duckdb-checkpoint")
def duckdb_zeros(is_faulty):
    """The database does not open if zeros follow the last commit in its log."""
    # An insert causes a checkpoint here, whereas a change to an existing row goes to the log.
    with running(*PYTHON_APP) as store:
        for key in ("old", "unacknowledged"):
            assert store.call("write", key, "initial") is not None
    return survives_zeros(PYTHON_APP, LOG, 0, is_faulty)


@controlled("duckdb-wal")
def duckdb_first_start(is_faulty):
    """A crash before the first write leaves an empty file, which does not open."""
    with traced(PYTHON_APP, "data.db", "pwrite64:signal=KILL", is_faulty):
        pass
    return keeps(PYTHON_APP)


@controlled("duckdb-wal")
def duckdb_torn_commit(is_faulty):
    """Recovery leaves a torn entry in the log, so the next recovery misses all later commits."""
    write_and_crash(PYTHON_APP, "old")
    with traced(PYTHON_APP, LOG, "write:signal=KILL:when=2", is_faulty) as store:
        assert writes(store, "torn") != is_faulty
    write_and_crash(PYTHON_APP, "new")
    return keeps(PYTHON_APP, "old", "new")


@controlled("duckdb-wal")
def duckdb_plain_crashes(is_faulty):
    """A plain SIGKILL as the log grows can tear a commit too, without strace or a power cut."""
    keys = []
    for attempt in range(20):
        with running(*PYTHON_APP) as store, ThreadPoolExecutor(1) as background:
            keys.append(f"after-{attempt}-crashes")
            assert writes(store, keys[-1])
            size = LOG.stat().st_size
            # A large value lengthens the moment in which the commit is incomplete.
            write = background.submit(store.call, "write", f"torn-{attempt}", VALUE * 32)
            while is_faulty and not write.done():
                if LOG.stat().st_size > size:
                    store.process.kill()
    return keeps(PYTHON_APP, *keys)


@controlled("duckdb-wal")
def duckdb_full_disk(is_faulty):
    """A commit that meets a full disk damages the log, and recovery misses the later commits."""
    write_and_crash(PYTHON_APP, "old")
    with running(*PYTHON_APP) as store:
        with tempfile.TemporaryFile(dir=".") as filler:
            if is_faulty:
                os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(".").free - 4096)
            assert writes(store, "refused") != is_faulty
        assert writes(store, "new")
    return keeps(PYTHON_APP, "old", "new")


@controlled("mapdb")
def mapdb_first_start(is_faulty):
    """A crash at some of the writes of the first start leaves files that do not open, at once or
    after more writes.
    """
    opens = []
    for file, numbers in (("data", (2,)), ("data.p", range(1, 13))):
        for number in numbers:
            os.chdir(tempfile.mkdtemp(dir="."))
            with traced(JAVA_APP, file, f"pwrite64:signal=KILL:when={number}", is_faulty):
                pass
            with running(*JAVA_APP) as store:
                keys = [key for key in "abcd" if writes(store, key)]
            opens.append(keeps(JAVA_APP, *keys))
            if not is_faulty:
                return opens[0]
    return all(opens)


@controlled("goleveldb")
def goleveldb_first_start(is_faulty):
    """A crash between the first manifest and the file that names it leaves no way to open."""
    with traced(GO_APP, "db/CURRENT.0", "openat:signal=KILL", is_faulty):
        pass
    return keeps(GO_APP)
