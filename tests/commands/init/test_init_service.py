"""`planc init` for a start command: what it proposes, refuses and prints, without starting it."""

import re
import shlex
import socket
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from planc.cli.init import command_route, compose_route
from planc.cli.main import main
from planc.cli.place import Place
from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.plan_summary import plan_notes
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.exchanges import EntryPoint
from planc.init.service.first_start import OpenPort, probed
from planc.init.service.library_printer import StartLibrary
from planc.init.service.library_stack import library_stack
from planc.init.service.start_options import StartOptions
from planc.init.service.wiring import wire
from planc.init.starting.stack_facts import long_running

PROCFILE = "web: touch ran && python3 app.py --port $PORT\nrelease: python3 migrate.py\n"
DATABASES = "services:\n  db: {image: 'postgres:16'}\n  cache: {image: redis}\n"
STACK = "services:\n  web: {image: shop, ports: ['80:80']}\n"


@pytest.fixture(autouse=True)
def started(tmp_path, monkeypatch):
    """Return the options of each service that would have been started."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(compose_route, "_docker", lambda *_: (Place(), ["start an engine"]))
    found = []
    monkeypatch.setattr(command_route, "init_service", lambda _, e, __: found.append(e) or 0)
    return found


def proposed(output):
    return shlex.split(next(e for e in output.splitlines() if e.startswith("  planc init")))[1:]


def answer(monkeypatch, text):
    monkeypatch.setattr(command_route, "has_person", lambda: True)
    monkeypatch.setattr("builtins.input", lambda _: text)


def test_without_a_terminal_the_proposal_is_only_printed(started, capsys):
    Path("Procfile").write_text(PROCFILE)

    assert main(["init"]) == 0
    assert ([*Path().iterdir()], started) == ([Path("Procfile")], [])
    assert main(proposed(capsys.readouterr().out)) == 0
    assert [(e.commands, e.setups) for e in started] == [
        (["touch ran && python3 app.py --port $PORT"], ["python3 migrate.py"])
    ]


@pytest.mark.parametrize(("text", "count"), [("y", 1), ("Yes ", 1), ("", 0), ("n", 0)])
def test_a_terminal_is_asked(started, monkeypatch, text, count):
    Path("Procfile").write_text(PROCFILE)
    answer(monkeypatch, text)

    assert main(["init"]) == 0
    assert len(started) == count


def test_a_flag_replaces_only_its_part_of_the_proposal(started, monkeypatch):
    Path("Procfile").write_text(PROCFILE)
    answer(monkeypatch, "y")

    assert main(["init", "--setup", "make schema", "--env", "A=b=c"]) == 0
    assert [(len(e.commands), e.setups, e.variables) for e in started] == [
        (1, ["make schema"], {"A": "b=c"})
    ]


def test_a_compose_file_of_databases_leads_to_the_service(capsys):
    Path("Procfile").write_text(PROCFILE)
    Path("compose.yaml").write_text(DATABASES)

    assert main(["init"]) == 0
    words = proposed(output := capsys.readouterr().out)
    assert {words[at + 1] for at, e in enumerate(words) if e == "--with"} == {"postgres", "redis"}
    assert "planc init --no-start" in output
    assert not Path("plans").exists()


@pytest.mark.parametrize("compose", [STACK, DATABASES])
def test_without_an_engine_a_command_is_offered(compose, capsys):
    Path("compose.yaml").write_text(compose)

    assert main(["init"]) == 0
    assert "--command" in proposed(capsys.readouterr().out)


def test_without_an_engine_a_declared_command_replaces_the_plan_from_the_files(capsys):
    Path("compose.yaml").write_text(STACK)
    Path("backend").mkdir()
    Path("backend/Procfile").write_text(PROCFILE)
    Path("backend/app.py").write_text("app = Flask(__name__)")

    assert main(["init"]) == 0
    assert proposed(capsys.readouterr().out)[:3] == ["init", "backend", "--command"]
    assert not Path("plans").exists()


def test_the_example_says_how_to_test_the_real_service(capsys):
    Path("server.rb").write_text("")

    assert main(["init"]) == 0
    assert "planc init --command 'COMMAND'" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--with", "postgres"], "name the command"),
        (["--command", "x", "--example"], "exclude --example"),
        (["--command", "x", "--env", "A"], "NAME=VALUE"),
        (["--command", "echo 'a"], "unclosed quote"),
        (["--command", " "], "empty"),
        (["--command", "x", "--with", "postgress"], "postgres"),
        (["missing", "--command", "x"], "no folder"),
    ],
)
def test_a_mistake_writes_nothing(words, message, monkeypatch, tmp_path, capsys):
    monkeypatch.undo()
    monkeypatch.chdir(tmp_path)

    assert main(["init", *words]) == 2
    assert message in capsys.readouterr().err
    assert [*Path().iterdir()] == []


def test_the_library_is_a_stack_for_the_survey(capsys):
    commands = ["""app --name '{a "b"}' --port $PORT""", "work"]
    options = StartOptions(commands, ["make"], ["migrate", "seed"], ["postgres", "redis", "mysql"])
    ports = {"web": [OpenPort(3000, "/health", 200), OpenPort(9100, "/", 404)]}
    Path("plans").mkdir()
    library = StartLibrary(options, wire(Path.cwd(), options.databases), ports)
    Path("plans/start.plan").write_text(library.text())

    assert main(["check"]) == 0, capsys.readouterr().out
    assert re.findall(r'setup +once "(\w+)"', library.text()) == ["migrate", "seed"]
    stack = library_stack(Path.cwd(), "plans/start.plan", {})
    assert len(long_running(stack)) == 5
    assert [each["target"] for each in stack.services["web"].settings["ports"]] == [3000, 9100]
    assert {"web", "postgres"} < set(stack.services["worker"].dependencies)
    notes = plan_notes(StackPlan(stack, StackFacts()), "plans/service.plan", "plans/start.plan")
    assert "delete its `restart` line in plans/start.plan" in "\n".join(notes)


@contextmanager
def serving(statuses):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            other = statuses.get("/*" * self.path.count("/"), statuses.get("*", 404))
            self.send_response(statuses.get(self.path, other))
            self.end_headers()
            self.wfile.write(b"ok" if self.path in statuses else b"No page. See our health blog.")

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


@pytest.mark.parametrize(
    ("statuses", "path", "is_final"),
    [
        ({"/healthz": 200, "/": 200}, "/healthz", True),
        ({"*": 200}, "/", True),
        ({"/*": 302, "/*/*": 200, "/": 200}, "/", True),
        ({"/*": 302, "/*/*": 200, "/api/health": 200}, "/api/health", True),
        ({"*": 401}, "/", True),
        ({"/": 302}, "/ready", True),
        ({"/": 500}, "/ready", True),
        ({"/health": 503, "/": 200}, "/", False),
    ],
)
def test_the_request_that_shows_a_service_ready(statuses, path, is_final):
    with serving(statuses) as port:
        found = probed("127.0.0.1", EntryPoint("web", port))

    assert found == (OpenPort(port, path, statuses.get(path, statuses.get("*", 404))), is_final)


def test_a_port_that_has_closed_again_is_no_answer():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))

        assert probed("127.0.0.1", EntryPoint("web", closed.getsockname()[1])) == (None, False)


def test_without_an_engine_a_service_that_is_built_gets_no_plan_from_the_files(capsys):
    Path("compose.yaml").write_text("services:\n  web: {build: .}\n  db: {image: mariadb}\n")
    Path("Dockerfile").write_text("FROM scratch\n")

    assert main(["init"]) == 0
    assert proposed(capsys.readouterr().out)[:4] == ["init", "--command", "COMMAND", "--with"]
    assert not Path("plans").exists()
