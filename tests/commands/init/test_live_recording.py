"""A stack in a test network is recorded while a command or a person uses it."""

import os
import pty
import re
import select
import shlex
import shutil
import signal
import socket
import sys
import sysconfig
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx
import pytest
from tests.commands.init import browsed_shop, shop_session
from tests.support.base_image import import_image
from tests.support.docker import require_engine

from planc.config import Config
from planc.errors import UsageError
from planc.execution.runner.pytest_supervisor import SilentObserver
from planc.init.recording import live_recording
from planc.init.recording.exchanges import EntryPoint, Recording
from planc.init.recording.live_recording import await_answers, record
from planc.init.recording.sources import source_of
from planc.init.starting.held_stack import hold
from planc.init.starting.stack_session import NotObserved, StackSessions
from planc_formats.compose.loader import load_stack
from planc_runtime.backend_support.sandbox_request import Gaps

PYTHON = Path(sys.executable).resolve()
COMPOSE = """
x-base: &base {{image: planc-test-recording, stop_grace_period: 0s}}
services:
  the-shop:
    <<: *base
    command: {command}
    volumes: ["./shop.py:/shop.py"]
    ports: ["{port}:8000"]
  seed: {{<<: *base, command: "true"}}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    shutil.copy(browsed_shop.__file__, "shop.py")


@pytest.fixture(scope="module")
def image() -> None:
    require_engine()
    import_image("planc-test-recording", [str(PYTHON)], paths=[sysconfig.get_path("stdlib")])


@pytest.fixture
def taken() -> Iterator[socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server


@pytest.fixture
def keyboard(monkeypatch: pytest.MonkeyPatch) -> Iterator[int]:
    typing, terminal = pty.openpty()
    with open(terminal) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)
        yield typing
    os.close(typing)


def recorded(
    command: str | None,
    port: int = 0,
    show: Callable[[str], None] = print,
    server: str = f"{PYTHON} /shop.py 8000 0.0.0.0",
) -> Recording:
    Path("compose.yaml").write_text(COMPOSE.format(command=server, port=port))
    stack = load_stack(str(Path.cwd()), ["compose.yaml"])
    sessions = StackSessions(Path.cwd(), Config(), SilentObserver())
    source_of(Path.cwd(), (), command, is_update=True)
    kept = []

    def attend(cluster):
        record(
            Path.cwd(), cluster, stack, await_answers(cluster, stack), command, show, kept.append
        )

    hold(sessions, 'use "compose.yaml"', stack, attend)
    return kept[0]


@pytest.mark.parametrize(
    ("command", "words"),
    [
        (" ", "is empty.*PLANC_URL"),
        ("no-such-program --password hunter2", "`no-such-program` was not found.*PLANC_URL"),
        ("shop.py", "cannot run.*interpreter"),
        ("sh 'hunter2", "cannot split"),
        ("PASSWORD=hunter2 sh", "needs a shell"),
        ("sh reset.sh; true", "needs a shell"),
        ("true && true", "needs a shell"),
    ],
)
def test_a_source_that_cannot_work_is_refused_before_the_start(
    command: str | None, words: str
) -> None:
    with pytest.raises(UsageError) as raised:
        recorded(command)
    text = f"{raised.value.message} {raised.value.help}"
    assert re.search(words, text)
    assert "hunter2" not in text
    assert not Path(".planc").exists()


@pytest.mark.system
@pytest.mark.usefixtures("image")
def test_a_browser_is_recorded_at_the_published_port(taken: socket.socket) -> None:
    port = taken.getsockname()[1]
    Path("mine").touch()
    session = shlex.join([sys.executable, shop_session.__file__])
    script = f'rm mine && test "$PLANC_THE_SHOP_PORT_HTTP" = {port} && {session}; exit 3'
    recording = recorded(shlex.join(["sh", "-c", script]), port)
    sent = [(e.request.method, e.request.target, e.answer.status) for e in recording.exchanges]
    assert sent == shop_session.REQUESTS
    assert Path("mine").exists()
    assert not select.select([taken], [], [], 0)[0]
    assert {e.entry_point for e in recording.exchanges} == {
        EntryPoint("the-shop", 8000, f"localhost:{port}")
    }
    assert recording.exchanges[3].answer.text == '{"id": 41, "bytes": 15}'
    assert "streams and WebSockets (2)" in recording.notes[0]
    assert "`sh` exited with status 3" in recording.notes[1]
    assert not [e for e in Path().rglob("*") if e.is_file() and b"made+up" in e.read_bytes()]


@pytest.mark.system
@pytest.mark.usefixtures("image")
def test_a_person_ends_the_recording_with_enter(keyboard: int, taken: socket.socket) -> None:
    lines: list[str] = []

    def show(line: str) -> None:
        lines.append(line)
        if "press Enter" in line:
            url = f"{lines[1].split()[2]}/reset/0123456789abcdef0123?password=hunter2"
            httpx.post(url, trust_env=False)
            os.write(keyboard, b"\n")

    os.write(keyboard, b"\n")
    recording = recorded(None, taken.getsockname()[1], show)
    assert "is taken, perhaps by your own stack" in lines[0]
    assert lines[-1] == "  recorded POST /reset/... (201)"
    assert len(recording.exchanges) == 1


@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.usefixtures("image", "keyboard")
@pytest.mark.parametrize("command", [None, "sleep 1000"])
def test_an_interrupt_aborts(command: str | None) -> None:
    with pytest.raises(KeyboardInterrupt):
        recorded(
            command,
            show=lambda line: signal.raise_signal(signal.SIGINT) if "http" in line else None,
        )


@pytest.mark.system
@pytest.mark.usefixtures("image")
def test_a_command_without_a_sandbox_gets_a_warning_and_can_miss_the_proxy(taken, monkeypatch):
    monkeypatch.setattr(live_recording, "find_gaps", lambda _: Gaps("that needs Linux"))
    lines = []
    with pytest.raises(UsageError, match=r"sent no request.* is taken") as raised:
        recorded("true", taken.getsockname()[1], lines.append)
    assert "runs without a sandbox (that needs Linux), so it can" in lines[0]
    assert "reach your own databases" in lines[0]
    assert "PLANC_URL" in raised.value.help


@pytest.mark.system
@pytest.mark.usefixtures("image")
def test_a_stack_that_does_not_start_names_its_exits() -> None:
    with pytest.raises(NotObserved) as raised:
        recorded("true", server="sh -c 'exit 7'")
    assert raised.value.exits["the-shop"] == 7
