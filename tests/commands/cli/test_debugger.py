"""Tests of the debugger under `planc run`: `breakpoint()` in a simulated node, and `--pdb`."""

import os
import pty
import re
import select
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from .conftest import Planc

pytestmark = pytest.mark.process

PLAN = """
plan "A breakpoint"

service svc {
  python "svc:main"
  ports  a 8000
  ready  tcp on a within 5s
}

scenario "it starts" {
  timeout 10s
  cluster one {
    nodes 1 of svc
  }
  expect count(running(one)) == WANTED
}
"""
SERVICE = """
import asyncio
import time


async def main(node):
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["a"])
    before = time.monotonic()
    breakpoint()
    after = time.monotonic()
    print("waited", after - before)
    await server.serve_forever()
"""
_IN_A_TERMINAL = """
import fcntl, os, sys, termios
fcntl.ioctl(0, termios.TIOCSCTTY, 0)
os.execv(sys.executable, [sys.executable, "-m", "planc", *sys.argv[1:]])
"""
_PATIENCE = 120.0
"""Seconds to wait for output on the terminal."""


class Terminal:
    """A pseudo-terminal in which planc runs."""

    def __init__(self, folder: Path, *arguments: str) -> None:
        self._master, slave = pty.openpty()
        own = {name: text for name, text in os.environ.items()
               if name != "CI" and not name.startswith(("PYTEST_", "COV"))}  # fmt: skip
        self.process = subprocess.Popen(
            [sys.executable, "-c", _IN_A_TERMINAL, *arguments],
            stdin=slave, stdout=slave, stderr=slave, start_new_session=True, cwd=folder,
            env={**own, "TERM": "xterm", "COLUMNS": "200"},
        )  # fmt: skip
        os.close(slave)
        self.seen = ""

    def until(self, text: str) -> str:
        """Return what appears up to a text."""
        while text not in self.seen:
            assert select.select([self._master], [], [], _PATIENCE)[0], self.seen
            try:
                self.seen += os.read(self._master, 65536).decode("utf-8", "replace")
            except OSError:
                raise AssertionError(f"{text!r} never came: {self.seen}") from None
        before, _, self.seen = self.seen.partition(text)
        return before

    def type(self, line: str) -> None:
        os.write(self._master, f"{line}\n".encode())

    def end(self) -> int:
        """Read to the end and return the exit status."""
        with suppress(OSError):
            while data := os.read(self._master, 65536):
                self.seen += data.decode("utf-8", "replace")
        return self.process.wait()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        os.close(self._master)


@pytest.fixture
def svc(project: Path) -> Path:
    (project / "plans/small.plan").write_text(PLAN.replace("WANTED", "1"))
    (project / "plans/svc.py").write_text(SERVICE)
    return project


@pytest.fixture
def sit(svc: Path) -> Iterator[Callable[..., Terminal]]:
    made: list[Terminal] = []

    def begin(*arguments: str) -> Terminal:
        made.append(Terminal(svc, *arguments))
        return made[-1]

    yield begin
    for terminal in made:
        terminal.close()


def test_a_node_stops_and_virtual_time_with_it(svc: Path, sit: Callable[..., Terminal]) -> None:
    terminal = sit("run")
    assert "virtual time is stopped" in terminal.until("(Pdb) ")
    terminal.type("p node.name + '!', before == time.monotonic()")
    assert "('n1!', True)" in terminal.until("(Pdb) ")
    terminal.type("next")
    terminal.until("(Pdb) ")
    terminal.type("continue")
    assert terminal.end() == 0, terminal.seen
    assert "1 passed" in terminal.seen
    log = svc / "reports/small/scenarios/test_it_starts/logs/n1.log"
    assert log.read_text() == "waited 0.0\n"


def test_quitting_the_debugger_ends_the_run(sit: Callable[..., Terminal]) -> None:
    terminal = sit("run")
    terminal.until("(Pdb) ")
    terminal.type("q")
    assert terminal.end() == 2, terminal.seen
    assert "the run was interrupted" in terminal.seen


def test_pdb_stops_where_an_expectation_failed(svc: Path, sit: Callable[..., Terminal]) -> None:
    plan = PLAN.replace("  expect", "  let found = { ids: [7, 8] }\n  expect")
    later = "2\n  expect found.ids == [7, 8]"
    (svc / "plans/small.plan").write_text(plan.replace("WANTED", later))
    (svc / "plans/svc.py").write_text(SERVICE.replace("breakpoint()", "pass"))
    terminal = sit("run", "--pdb")
    assert "small.plan:" in terminal.until("(Pdb) ")
    terminal.type("p type(s).__name__")
    assert "Interpreter" in terminal.until("(Pdb) ")
    terminal.type("p len(found['ids']), found['ids'][0] + 1, found == {'ids': [7, 8]}")
    assert "(2, 8, True)" in terminal.until("(Pdb) ")
    terminal.type("list")
    assert re.search(r"->\s+await s.expect", terminal.until("(Pdb) "))
    terminal.type("c")
    assert terminal.end() == 1, terminal.seen
    assert "1 failed" in terminal.seen


@pytest.mark.nightly
@pytest.mark.system
def test_pdb_stops_where_a_step_failed_on_real_processes_too(
    svc: Path, sit: Callable[..., Terminal]
) -> None:
    plan = PLAN.replace(
        "expect count(running(one)) == WANTED",
        """let wanted = 2
  wait until count(running(one)) == wanted within 50ms""",
    )
    (svc / "plans/small.plan").write_text(plan)
    (svc / "plans/svc.py").write_text(SERVICE.replace("breakpoint()", "pass"))
    terminal = sit("run", "--pdb", "--on", "local")
    assert "small.plan:16: " in terminal.until("(Pdb) ")
    terminal.type("p 'still there:', one.describe()")
    assert "('still there:', 'one')" in terminal.until("(Pdb) ")
    terminal.type("c")
    assert terminal.end() == 1, terminal.seen
    assert "1 failed" in terminal.seen


def test_without_a_terminal_the_node_continues_with_a_note(svc: Path) -> None:
    command = [sys.executable, "-m", "planc", "run"]
    done = subprocess.run(command, cwd=svc, capture_output=True, text=True, check=False,
                          start_new_session=True, stdin=subprocess.DEVNULL)  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    said = " ".join(done.stdout.split())
    assert "n1 skipped the breakpoint at" in said
    assert "there is no terminal" in said


def test_several_processes_cannot_share_a_debugger(svc: Path, planc: Planc) -> None:
    done = planc("run", "--pdb", "-n", "2")
    assert done.status == 2
    assert "leave out `-n`" in done.err


def test_pdb_needs_a_terminal(svc: Path, planc: Planc) -> None:
    done = planc("run", "--", "--pdb")
    assert done.status == 2
    assert "there is no terminal for a debugger" in done.err
