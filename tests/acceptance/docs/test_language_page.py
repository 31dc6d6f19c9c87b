"""The language on one page: its plan runs, and its lists compile."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.diagnostics import Severity
from planc.pipeline import check
from planc_grammar.core import CORE, EXTENSIONS, extension_of
from support.core_keywords import keywords_in, keywords_in_fragment

PAGE = (Path(__file__).parents[3] / "docs/language.md").read_text("utf-8")
SMALL_PLAN, *PARTS, API_PLAN = (each.removeprefix("plan\n") for each in PAGE.split("```")[1::2])
PLAN = "\n".join(PARTS)
CORE_PART, _, EXTENSIONS_PART = PAGE.partition("## Extensions")
LINES = [
    (place, code)
    for place, rows in re.findall(r"\nIn an? ([\w ]+).*:\n\n((?:- .*\n)+)", PAGE)
    for row in rows.splitlines()
    for code in re.findall(r"`([^`]+)`", row.partition(": ")[2])
]
"""The examples of the lists, each with the place that its list names."""
AROUND = """
use "others.plan"
client tables over sql "psycopg" on port 5432 {
  connect dbname "postgres"
  value(k) query "select v from kv where k = {k}"
}
scenario "load" { run traffic for 1s }
"""
OTHERS = """library "What the lists refer to"
service other {
  command "other"
  ports   http 8000, sql 5432
  ready   tcp on http within 1s
}
cluster db { nodes 1 of other as db }
client account over http on port 8000 { log_in() POST "/login" returns json.token }
"""
COMPOSE = "services: {web: {image: web}}"
SERVER = '''"""A store whose nodes share one folder, so that it needs no replication."""
import json, pathlib, sys, uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SHARED = pathlib.Path({folder!r})

class Handler(BaseHTTPRequestHandler):
    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def store(self, name):
        value = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        scratch = SHARED / uuid.uuid4().hex
        scratch.write_text(json.dumps(value))
        scratch.replace(SHARED / name)
        self.answer({{"id": name}})

    def do_GET(self):
        if self.path == "/status":
            return self.answer({{"leader": "n2"}})
        file = SHARED / self.path.rpartition("/")[2]
        self.answer(json.loads(file.read_text()) if file.exists() else {{}})

    def do_PUT(self):
        self.store(self.path.rpartition("/")[2])

ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
'''


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for folder in ("plans", "shared"):
        (tmp_path / folder).mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "server.py").write_text(SERVER.format(folder=str(tmp_path / "shared")))
    (tmp_path / "plans/page.plan").write_text(PLAN)
    (tmp_path / "plans/api.plan").write_text(API_PLAN)
    (tmp_path / "shop.py").write_text(Path(__file__).with_name("language_page_shop.py").read_text())
    (tmp_path / "plans/small.plan").write_text(SMALL_PLAN)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def plan_with(place: str, line: str) -> str:
    """Return the page's declarations, with a line of a list in its place."""
    plan = PLAN.partition("scenario ")[0] + AROUND
    if not line.startswith("values()"):
        plan = plan.replace("  value(k)", '  values() query "select v from kv"\n  value(k)')
    match place:
        case "file":
            return f"{plan}{line}\n"
        case "service":
            return f"{plan}extend stores {{\n{line}\n}}\n"
        case "cluster":
            plan = plan.replace("service store {", "service store {\nparam cache = 100")
        case "scenario":
            planted = 'extend stores { plant stale "s" }'
            load = "run traffic for 3s { at 1s pause n1 for 1s }"
            return f'{plan}{planted}\nscenario "s" {{\n{load}\n{line}\n}}\n'
    name = {"cluster": "stores", "client": "kv", "SQL client": "tables"}[place]
    return re.sub(rf"(?m)^\w+ {name} .*\n", lambda head: f"{head[0]}{line}\n", plan, count=1)


def test_every_line_of_the_lists_compiles(project: Path) -> None:
    (project / "plans/others.plan").write_text(OTHERS)
    (project / "plans/compose.yaml").write_text(COMPOSE)
    (project / ".env").touch()
    for number, (place, line) in enumerate(LINES):
        (project / f"plans/line{number}.plan").write_text(plan_with(place, line))

    errors = [each for each in check(cache=False).diagnostics if each.severity is Severity.ERROR]

    assert len(LINES) > 35
    assert [(each.span.path, each.message) for each in errors] == []


def test_the_page_shows_the_core_and_nothing_else() -> None:
    inline = re.findall(r"`([^`\n]+)`", CORE_PART)
    shown = keywords_in(PLAN).union(keywords_in(SMALL_PLAN), *map(keywords_in_fragment, inline))

    assert shown == CORE


def test_the_page_ends_with_the_extensions() -> None:
    items = re.findall(r"(?m)^- \[(.+)\]\((.+)\): (.+)", EXTENSIONS_PART)
    listed = {(topic, page) for topics, page, _ in items for topic in topics.split(", ")}

    assert listed == {(each.topic, each.page) for each in EXTENSIONS}
    for _, page, word in items:
        assert extension_of(word.strip("`")).page == page


@pytest.mark.system
def test_the_plan_passes(project: Path, capfd: pytest.CaptureFixture[str]) -> None:
    status = main(["run", "--on", "local"])

    out = capfd.readouterr().out
    assert (status, "8 passed" in out) == (0, True), out
