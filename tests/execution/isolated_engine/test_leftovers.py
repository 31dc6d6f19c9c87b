"""However a command ends, it leaves nothing in the engine. The fixture `laptop` checks that."""

import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest

from support.isolated_engine import Laptop, docker, leftovers

pytestmark = [pytest.mark.system, pytest.mark.nightly]


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 600
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)


@pytest.fixture
def command(laptop: Laptop, engine: str) -> Iterator[subprocess.Popen[str]]:
    """A command whose node is paused."""
    with laptop.start("run", "-k", "held") as process:
        try:
            until(
                lambda: docker(engine, "ps", "-qf", "status=paused") or process.poll() is not None
            )
            assert process.poll() is None, process.communicate()[0]
            yield process
        finally:
            process.kill()


def kill_runner(engine: str) -> None:
    docker(engine, "kill", *docker(engine, "ps", "-qf", "label=planc.runner"))


def test_ctrl_c_returns_the_report(command: subprocess.Popen[str], laptop: Laptop) -> None:
    os.killpg(command.pid, signal.SIGINT)
    output, _ = command.communicate()
    assert "interrupted" in output
    assert list(laptop.project.glob("reports/web/scenarios/*/logs/web.log"))


def test_sigkill(command: subprocess.Popen[str], engine: str) -> None:
    command.kill()
    until(lambda: not leftovers(engine))


def test_a_connection_that_falls_silent(command: subprocess.Popen[str], engine: str) -> None:
    """A stopped command is a closed laptop: its connection stays open, and carries nothing."""
    command.send_signal(signal.SIGSTOP)
    until(lambda: not leftovers(engine))
    command.send_signal(signal.SIGCONT)
    assert "the connection to the runner container was lost" in command.communicate()[0]
    assert command.returncode == 2


def test_a_killed_runner(command: subprocess.Popen[str], engine: str) -> None:
    kill_runner(engine)
    assert "the connection to the runner container was lost" in command.communicate()[0]
    assert command.returncode == 2


def test_the_next_run_cleans_up_after_both_were_killed(
    command: subprocess.Popen[str], laptop: Laptop, engine: str
) -> None:
    command.send_signal(signal.SIGSTOP)
    kill_runner(engine)
    command.kill()
    assert docker(engine, "ps", "-qf", "status=paused")
    laptop.planc("run", "-k", "inputs")
