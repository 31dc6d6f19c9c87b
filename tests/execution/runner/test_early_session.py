"""The process that `planc run` starts before it has read its options."""

import os
import signal
from pathlib import Path

import pytest

from planc.execution.runner import forkserver_client
from planc.execution.runner.forkserver_client import session_started_early
from planc.execution.runner.purposes import LEARN
from planc.execution.runner.pytest_supervisor import PytestSession
from planc.execution.runner.request import RunRequest

pytestmark = [pytest.mark.cold, pytest.mark.process, pytest.mark.only_on("Linux")]
RECORDS_ITSELF = """
import os, pathlib, signal

def test_it():
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler
    facts = os.getpid(), os.environ["SET_LATER"], os.getcwd()
    pathlib.Path(__file__).with_name("facts").write_text(" ".join(map(str, facts)))
    assert False
"""


def early_pid() -> int:
    return forkserver_client._early[-1]._process.pid


@pytest.mark.parametrize(
    ("folder", "hash_seed", "is_used"), [(".", 0, True), (".", 1, False), ("other", 0, False)]
)
def test_it_becomes_the_session_only_if_its_settings_fit(
    folder: str, hash_seed: int, is_used: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    root = tmp_path / folder
    root.mkdir(exist_ok=True)
    (root / "test_it.py").write_text(RECORDS_ITSELF)
    request = RunRequest(root=root, reports=root / "reports", hash_seed=hash_seed, purpose=LEARN)

    # A background job of a shell starts like this.
    handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
    with session_started_early(tmp_path):
        signal.signal(signal.SIGINT, handler)
        early = early_pid()
        monkeypatch.setenv("SET_LATER", "yes")
        result = PytestSession(request).run()

    pid, *others = (root / "facts").read_text().split()
    assert (int(pid) == early, others, result.status) == (is_used, ["yes", str(root)], 1)
    assert "1 failed" in (root / "reports/pytest.log").read_text()
    with pytest.raises(ProcessLookupError):
        os.kill(early, 0)


def test_it_ends_with_a_command_that_runs_nothing(tmp_path: Path) -> None:
    with session_started_early(tmp_path):
        early = early_pid()

    with pytest.raises(ProcessLookupError):
        os.kill(early, 0)
