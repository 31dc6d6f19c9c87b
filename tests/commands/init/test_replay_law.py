"""The law of `planc init`: a request that the learner replays also works in its plan.

The server refuses any byte that the recording did not have. A write is therefore learned only if
its replay is exact, and the plan passes only if its own request is.
"""

import asyncio
import json
import shutil
import socket
import threading
from base64 import b64encode
from collections.abc import Awaitable, Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

import pytest
from tests.commands.init import exact_server
from tests.commands.init.exact_server import KINDS, LOGIN, ExactServer, writes
from tests.commands.init.guessed_plans import LOOPBACK, http_to, summary_of
from tests.commands.init.test_learning import load_of, replayed_from

from planc.cli.main import main
from planc.init.binding.bodies import MAX_BINARY
from planc.init.learning import learner, write_trials
from planc.init.load_requests import guessed_requests, recorded_requests
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    Recording,
    SentRequest,
)
from planc.init.recording.plan_client import ask
from planc_runtime.clients.errors import NoResponse

ENTRY_POINT = EntryPoint("web", 8000, "localhost:8000")
SERVICE = """service exact {
  python "exact_server:main"
  ports http 8000
  ready GET "/health" on http within 5s
  param case = CASE
}
cluster web {
  nodes 1 of exact
}"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "job_window", lambda **_: 0)
    monkeypatch.setattr(learner, "_BURST", 5)
    Path("compose.yaml").write_text("services: {web: {image: x}}\n")


def recorded(seed: int) -> list[Exchange]:
    server, exchanges = ExactServer(seed), []

    def send(method: str, target: str, kind: str = "", body: bytes = b"") -> dict[str, str]:
        headers = {"content-type": kind, "cookie": "sid=1" if exchanges else ""}
        status, cookies, value = server.answer(method, target, headers, body)
        assert status < 300
        request = SentRequest(method, target, tuple(e for e in headers.items() if e[1]), body)
        answer = Answer(status, tuple(("set-cookie", e) for e in cookies), json.dumps(value))
        exchanges.append(Exchange(ENTRY_POINT, request, answer))
        return value

    send("POST", "/login", "application/json", LOGIN)
    for kind, write in exact_server.writes(seed).items():
        send("GET", f"/{kind}/{quote(send('POST', *write)['id'], safe='')}")
    return exchanges


@contextmanager
def served(handler: Callable[..., Awaitable[None]]) -> Iterator[EntryPoint]:
    async def serve() -> None:
        async with await asyncio.start_server(handler, sock=listener):
            await asyncio.to_thread(done.wait)

    listener, done = socket.create_server((LOOPBACK, 0)), threading.Event()
    thread = threading.Thread(target=asyncio.run, args=(serve(),))
    thread.start()
    try:
        yield replace(ENTRY_POINT, port=listener.getsockname()[1])
    finally:
        done.set()
        thread.join()


def learned(
    exchanges: list[Exchange], seed: int, variables: dict[str, str], *, is_guessed: bool = False
) -> StackPlan:
    if is_guessed:
        bound = guessed_requests(Recording(exchanges))
    else:
        with served(ExactServer(seed).serve) as entry_point:
            bound = recorded_requests(
                replayed_from(exchanges, http_to(entry_point.port), variables)
            )
    with served(ExactServer(seed).serve) as entry_point:
        return load_of(bound, http_to(entry_point.port))


@pytest.mark.process
@pytest.mark.parametrize(
    "seeds", [range(4), pytest.param(range(4, 40), marks=pytest.mark.nightly)], ids=str
)
def test_the_replay_and_the_plan_send_the_recorded_bytes(
    seeds: range, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("plans").mkdir()
    Path("planc.yaml").write_text("pytest: isolated\n")
    shutil.copy(exact_server.__file__, "plans")
    variables: dict[str, str] = {}
    for seed in seeds:
        # Guessed values stay in the plan, and recorded ones come from the environment.
        plan = learned(recorded(seed), seed, variables=variables, is_guessed=bool(seed % 2))
        checked = [each.step.path[0] for each in plan.facts.writes]
        assert checked == list(KINDS), f"seed {seed}: {summary_of(plan)}"
        # A new container takes no time on `sim`.
        text = plan.text(SERVICE.replace("CASE", str(seed)))
        Path(f"plans/p{seed}.plan").write_text(
            text.replace("replace_mid_write", "restart_mid_write")
        )
    for name, value in variables.items():
        monkeypatch.setenv(name, value)

    assert main(["run", "--on", "sim"]) == 0


@pytest.mark.parametrize(
    "value", [b"1e400", b"9" * 5000, b"[" * 600 + b"]" * 600], ids=["infinite", "long", "deep"]
)
def test_json_that_no_record_can_hold_is_sent_as_text(
    value: bytes, monkeypatch: pytest.MonkeyPatch
) -> None:
    write = ("/documents", "application/json", b'{"title": "memo", "extra": %b}' % value)
    monkeypatch.setattr(exact_server, "writes", lambda _: {"documents": write})

    plan = learned(recorded(0), 0, {})

    assert plan.checks, summary_of(plan)
    assert value.decode() in plan.text('use "compose.yaml"')


def test_a_login_that_deletes_an_older_cookie_stays_with_its_user() -> None:
    with served(ExactServer(0).serve) as entry_point:
        replayed = replayed_from(recorded(0), http_to(entry_point.port), {})

    assert {(each.user, each.refusal or None) for each in replayed.requests} == {(0, None)}


def test_a_recorded_file_is_a_secret_if_the_application_needs_it() -> None:
    plan = learned(recorded(0), 0, {})

    picture = b64encode(writes(0)["blobs"][2]).decode()
    [variable] = [name for name, value in plan.draft.variables.items() if value == picture]
    text = plan.text('use "compose.yaml"')
    assert f"content: unbase64(env.{variable})" in text
    assert picture[:12] not in text + summary_of(plan)


@pytest.mark.parametrize(
    ("kind", "old", "new", "difference"),
    [
        ("forms", b"%5B%5D", b"[]", "its form is percent-encoded in the usual way"),
        ("documents", b'{"title"', b'{"note": 1, "title"', "its JSON repeats no field"),
        ("uploads", b"image/png", b"image/png\r\nX-Size: 1", "its parts have only the usual"),
        ("uploads", b"PNG", b"PNG" + bytes(MAX_BINARY), "the file has over 64 KiB"),
    ],
    ids=["form", "json", "part", "size"],
)
def test_a_refusal_names_the_difference(
    kind: str, old: bytes, new: bytes, difference: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    target, media_type, body = writes(0)[kind]
    changed = {kind: (target, media_type, body.replace(old, new))}
    monkeypatch.setattr(exact_server, "writes", lambda _: changed)

    plan = learned(recorded(0), 0, {})

    [(_, reason)] = plan.facts.learned_load.left_out
    assert reason.startswith("it got 422 instead of 201; unlike the recorded request, ")
    assert difference in reason


@pytest.mark.parametrize(
    "response", [b"-ERR unknown\r\n", b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"]
)
def test_the_client_does_not_wait_for_a_response_that_never_ends(response: bytes) -> None:
    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readline()
        writer.write(response)
        with closing(writer), suppress(ConnectionError):
            await reader.read()

    with served(respond) as entry_point, pytest.raises(NoResponse):
        ask(LOOPBACK, entry_point, SentRequest("GET", "/"))
