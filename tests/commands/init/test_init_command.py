"""From a start command to a verdict, for a service that knows nothing about planc."""

import sqlite3
import subprocess
from contextlib import closing

import pytest

from planc.project.host_capabilities import HostCapabilities
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.realtime]

SERVER = """
import json, os, sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect(os.environ["NOTES_FILE"])
database.execute("create table if not exists notes (id integer primary key, text)")

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/notes":
            rows = database.execute("select id, text from notes")
            return self.reply(200, [{"id": id, "text": text} for id, text in rows])
        number = self.path.removeprefix("/notes/")
        row = database.execute("select text from notes where id = ?", [number]).fetchone()
        self.reply(200 if row or self.path == "/health" else 404, {"text": row and row[0]})

    def do_POST(self):
        note = json.loads(self.rfile.read(int(self.headers["Content-Length"])) or "{}")
        if self.path != "/notes" or "text" not in note:
            return self.reply(404 if self.path != "/notes" else 400, {"error": "text is required"})
        cursor = database.execute("insert into notes (text) values (?)", [note["text"]])
        database.commit()
        self.reply(201, {"id": cursor.lastrowid})

    def reply(self, status, value):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

HTTPServer(("127.0.0.1", 4711), Handler).serve_forever()
"""
FORGETS = 'database.execute("delete from notes"); database.commit()\n\nclass Handler'


def require_sandbox(project):
    if reason := HostCapabilities(project).here("local", ["file_view"]).missing.get("file_view"):
        pytest.skip(reason)


def planc(project, *words):
    done = launch.planc(*words, cwd=project, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


@pytest.mark.nightly
def test_a_start_command_gets_a_verdict_and_spares_the_developers_data(tmp_path):
    project, data = tmp_path / "project", tmp_path / "mine.db"
    project.mkdir()
    (tmp_path / ".git").mkdir()  # The service is in a subfolder of its repository.
    require_sandbox(project)
    (project / "notes.py").write_text(SERVER)
    (project / ".env").write_text(f"NOTES_FILE={data}\n")
    with closing(sqlite3.connect(data)) as database:
        database.executescript("create table notes (id integer primary key, text)")
    before = data.read_bytes()

    status, output = planc(project, "init", "--command", "python3 missing.py")
    assert (status, "can't open file" in output) == (2, True), output
    assert not (project / "plans").exists()

    status, output = planc(project, "init", "--command", "python3 notes.py")
    assert (status, "leaves a row in notes" in output) == (0, True), output
    assert "listens on port 4711 and answers GET /health with 200" in output
    status, output = planc(project, "run")
    assert status == 0, output

    (project / "notes.py").write_text(SERVER.replace("\nclass Handler", FORGETS))
    status, output = planc(project, "run")
    assert (status, "missing" in output) == (1, True), output
    assert data.read_bytes() == before

    library = project / "plans/start.plan"
    library.write_text(edited := f"{library.read_text()}# Mine.\n")
    status, output = planc(project, "init", "--command", "python3 other.py")
    assert (status, library.read_text()) == (2, edited), output


BROKEN = """
import os
from wsgiref.simple_server import make_server

def app(environ, start_response):
    raise RuntimeError(f"there is no folder dist for {os.environ['API_TOKEN']}")

make_server("127.0.0.1", 4711, app).serve_forever()
"""


def test_a_service_that_answers_only_with_errors_shows_what_it_logged(tmp_path):
    require_sandbox(tmp_path)
    (tmp_path / "app.py").write_text(BROKEN)
    (tmp_path / ".env").write_text("API_TOKEN=kq83Hd7sLw02mZx5\n")

    status, output = planc(tmp_path, "init", "--command", "python3 app.py")

    assert (status, "usual health paths with 500" in output) == (2, True), output
    assert "RuntimeError: there is no folder dist" in output
    assert "kq83Hd7sLw02mZx5" not in output
    assert not (tmp_path / "plans").exists()
