"""A node's files behave as on the plain host, and where they do not, the node never fails."""

import json
import os
import runpy
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import pytest

from .host import PROBES, SECOND_GROUP, USER, Host, add_database, host_of

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(os.geteuid() != 0, reason="only root can make the files of other users"),
]
BACKENDS = pytest.mark.parametrize("backend", ["local", "sim"])
PLAN = """plan "Files"
service app {
  python "%s:main"
  ports  http 8000
  ready  tcp on http within 120s
}
scenario "it works" {
  expect %s
}
"""
SERVER = """import asyncio, mmap, os, signal, sqlite3
from pathlib import Path

FILES, SHARED = (Path(__file__).parents[1] / each / "0" for each in ("files", "storage"))

async def main(node):
    is_right = False
    try:
        is_right = probe(node.data)
    except OSError as error:
        print(error)

    async def answer(reader, writer):
        if await reader.read(1000):
            code = 200 if is_right else 500
            writer.write(b"HTTP/1.1 %d -\\r\\nContent-Length: 0\\r\\n\\r\\n" % code)
        writer.close()

    await (await asyncio.start_server(answer, node.ip, 8000)).serve_forever()

def probe(data):
"""
MAY_RAISE = {
    "replace_full_folder", "lock_before_write", "move_missing_file", "move_into_missing_folder",
    "move_file_onto_folder", "link_onto_file", "move_to_other_file_system",
    "write_into_closed_folder", "give_to_stranger",
}  # fmt: skip
"""Any other probe that raises on the plain host has tested nothing."""
DIFFERENCES = {
    "memory map that existed before": """
    global mapped
    with open(FILES / "file") as reader:
        mapped = mmap.mmap(reader.fileno(), 0, prot=mmap.PROT_READ)
    with open(FILES / "file", "r+") as writer:
        writer.write("X")
    return mapped[:1] == b"X"
""",
    "other hard links": """
    with open(FILES / "tree/leaf", "a") as writer:
        writer.write("X")
    return (FILES / "twin").read_text().endswith("X")
""",
    "instead of a hard link": """
    os.link(FILES / "file", data / "linked")
    (data / "linked").write_text("X")
    return (FILES / "file").read_text() == "X"
""",
    "which has another user or group": """
    with open(SHARED / "file") as reader:
        with open(SHARED / "file", "a") as writer:
            writer.write("X")
        return reader.read().endswith("X")
""",
    "to another user or group": f"""
    (data / "new").touch()
    os.chown(data / "new", -1, {SECOND_GROUP})
    return (data / "new").stat().st_gid == {SECOND_GROUP}
""",
}
"""The differences that remain, by the words in which planc reports them."""


@cache
def probe_module(name: str) -> dict:
    with patch.object(sys, "path", [str(PROBES), *sys.path]), patch.dict(sys.modules):
        return runpy.run_path(str(PROBES / f"{name}.py"))


@contextmanager
def template() -> Iterator[Path]:
    with TemporaryDirectory() as folder:
        probe_module("places")["fill"](Path(folder))
        add_database(Path(folder))
        yield Path(folder)


@cache
def places_of_probes() -> list[list[str]]:
    """Run each probe on throwaway folders, to learn which places it needs."""

    class Noting(dict):
        def __missing__(self, place: str) -> Path:
            return self.setdefault(place, files.copy(Path(top, place)))

    found = []
    with template() as files:
        for probe in probe_module("service")["PROBES"].values():
            with TemporaryDirectory() as top, patch("tempfile.tempdir", top), suppress(OSError):
                probe(places := Noting())
            found.append(list(places))
    return found


@contextmanager
def filled_host(user: int) -> Iterator[Host]:
    with host_of(user) as host, template() as files:
        for number, places in enumerate(places_of_probes()):
            host.add_probe(number, places, files)
        yield host


def results_in(output: str) -> dict[str, str]:
    return json.loads(output.partition("RESULTS ")[2].partition("\n")[0])


@cache
def on_plain_host(user: int) -> dict[str, str]:
    with filled_host(user) as host:
        done = host.run("plans/service.py", str(host.volumes))
    assert done.returncode == 0, done.stderr
    found = results_in(done.stdout)
    raised = {name.split()[0] for name, result in found.items() if result.startswith("raises")}
    assert raised <= MAY_RAISE
    return found


@BACKENDS
@pytest.mark.parametrize("user", [0, USER], ids=["root", "user"])
def test_each_probe_has_the_result_of_the_plain_host(user: int, backend: str):
    assert len(probe_module("operations")["OPERATIONS"]) >= 60
    assert len(probe_module("library_uses")["LIBRARY_USES"]) >= 30
    with filled_host(user) as host:
        before = host.contents()
        done = host.planc(PLAN % ("service", "count(running(app)) == 1"), backend)
        assert done.returncode == 0, done.stdout + done.stderr
        (log,) = host.project.glob("reports/*/scenarios/*/logs/n1.log")
        assert host.contents() == before
        found = results_in(log.read_text())
    plain = on_plain_host(user)
    assert {k: (plain[k], found[k]) for k in plain if plain[k] != found[k]} == {}


def run_probe(body: str, backend: str, user: int = USER) -> tuple[str, str]:
    """Return the verdict and the output for a service that answers 200 if a probe is true."""
    with host_of(user) as host, template() as files:
        host.add_probe(0, ("project", "shared"), files)
        os.link(host.places["project"] / "0/tree/leaf", host.places["project"] / "0/twin")
        os.truncate(host.places["project"] / "0/db", 2 << 20)
        (host.project / "plans/app.py").write_text(SERVER + body)
        done = host.planc(PLAN % ("app", 'http GET "/" has code == 200'), backend)
        (summary,) = host.project.glob("reports/*/scenarios/*/summary.json")
        return json.loads(summary.read_text())["verdict"], " ".join(done.stdout.split())


@BACKENDS
@pytest.mark.sampled(2)
@pytest.mark.parametrize("difference", DIFFERENCES)
def test_a_remaining_difference_is_inconclusive_and_names_the_view(difference: str, backend: str):
    verdict, output = run_probe(DIFFERENCES[difference], backend)
    assert verdict == "inconclusive", output
    assert "planc's private view of the files" in output
    assert difference in output


@BACKENDS
def test_a_broken_service_fails_after_exact_repairs(backend: str):
    body = """
    os.rename(FILES / "file", data / "moved")
    os.rename(SHARED / "tree", SHARED / "moved")
    return False
"""
    verdict, output = run_probe(body, backend)
    assert verdict == "failed", output
    assert "private view" not in output


def test_a_simulation_copies_a_large_database_only_when_it_writes():
    body = """
    def is_copied():
        return os.stat(FILES / "db").st_ctime_ns != created

    created = os.stat(FILES / "db").st_ctime_ns
    database = sqlite3.connect(FILES / "db")
    assert database.execute("select text from notes").fetchall() == [("ink",)]
    assert not is_copied()
    with database:
        database.execute("insert into notes values ('pen')")
    again = sqlite3.connect(FILES / "db").execute("select count(*) from notes")
    return is_copied() and again.fetchone() == (2,)
"""
    verdict, output = run_probe(body, "sim", user=0)
    assert verdict == "passed", output


def test_frequent_signals_fail_no_rename():
    body = """
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.0005, 0.0005)
    try:
        (data / "0").touch()
        for number in range(3000):
            os.rename(data / str(number), data / str(number + 1))
    finally:
        # planc learns of a dropped call from the next one that reaches it.
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
        signal.setitimer(signal.ITIMER_REAL, 0)
    return True
"""
    verdict, output = run_probe(body, "local", user=0)
    assert verdict == "passed", output


def test_a_failure_that_no_interruption_explains_does_not_become_a_pass():
    """The probe fails only while its calls are intercepted, as a rare bug might at random."""
    status = Path("/proc/self/status").read_text().splitlines()
    (filters,) = (each for each in status if each.startswith("Seccomp_filters"))
    body = f"""
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 600, 600)
    return {filters!r} in open("/proc/self/status").read()
"""
    verdict, output = run_probe(body, "local", user=0)
    assert verdict == "inconclusive", output
    assert "the scenario failed at first" in output
