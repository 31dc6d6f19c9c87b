"""The language on one page: its plan runs, its tables compile, and every keyword is explained."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.cli.output.word_help import explain_word
from planc.pipeline import check
from planc_grammar.keywords import load_keywords
from planc_grammar.reference import read_pages

PAGE = explain_word("language")
PLAN = PAGE.split("```")[1].removeprefix("plan\n")
ROWS = [line.rpartition(" | ")[2] for line in PAGE.splitlines() if line.startswith("| ")]
LINES = [code.replace("\\|", "|") for row in ROWS for code in re.findall(r"`([^`]+)`", row)]
SERVER = '''"""A store whose nodes share one folder, so that it needs no replication."""
import json, os, pathlib, sys, uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SHARED = pathlib.Path({folder!r})
is_leader = os.environ["PEERS"].startswith(sys.argv[1] + ":")

class Handler(BaseHTTPRequestHandler):
    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def store(self, name, **more):
        value = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        scratch = SHARED / uuid.uuid4().hex
        scratch.write_text(json.dumps(value | more))
        scratch.replace(SHARED / name)
        self.answer({{"id": name}})

    def do_GET(self):
        file = SHARED / self.path.rpartition("/")[2]
        default = {{"ok": True, "value": None, "role": "leader" if is_leader else "follower"}}
        self.answer(json.loads(file.read_text()) if file.exists() else default)

    def do_PUT(self):
        self.store(self.path.rpartition("/")[2])

    def do_POST(self):
        self.store(uuid.uuid4().hex, done=True)

ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
'''


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for folder in ("plans", "shared"):
        (tmp_path / folder).mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "server.py").write_text(SERVER.format(folder=str(tmp_path / "shared")))
    (tmp_path / "plans/page.plan").write_text(PLAN)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_the_command_prints_the_page_of_the_manual(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["explain", "language"]) == 0
    assert capsys.readouterr().out == (Path(__file__).parents[2] / "docs/language.md").read_text()
    assert len(PAGE.split()) < 1000


def test_every_line_of_the_tables_compiles(project: Path) -> None:
    scenarios = (
        f'scenario "{number}" {{\n  run traffic for 3s {{ crash n3 for 1s }}\n  {line}\n}}\n'
        for number, line in enumerate(LINES)
    )
    (project / "plans/page.plan").write_text(PLAN + "".join(scenarios))

    assert len(LINES) > 35
    # The page's one workload cannot have the operations of every property.
    assert [e.message for e in check(cache=False).diagnostics if e.code != "PLC0583"] == []


@pytest.mark.system
def test_the_plan_passes(project: Path, capfd: pytest.CaptureFixture[str]) -> None:
    flows = 'workload flows on stores { client jobs }\nscenario "f" { run flows for 1s at 5/s }\n'
    (project / "plans/page.plan").write_text(PLAN + flows)

    status = main(["run", "--on", "local"])

    out = capfd.readouterr().out
    assert (status, "4 passed" in out) == (0, True), out


def test_every_keyword_has_a_meaning_and_an_example(monkeypatch: pytest.MonkeyPatch) -> None:
    pages = read_pages()
    monkeypatch.setattr("planc.cli.output.word_help.read_pages", lambda: pages)
    for word in (word for role in load_keywords().values() for word in role):
        section = explain_word(word).partition("\n## ")[2]
        meaning, example = section.split("```")[:2]
        assert len(meaning.partition("\n")[2].split()) >= 5, word
        assert re.search(rf"\b{word}\b", example), word


def test_a_percentile_is_explained_with_its_measure() -> None:
    assert explain_word("p99.9").startswith("# latency\n")


def test_a_word_of_another_tool_leads_to_the_keyword(
    project: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["explain", "freeze"]) == 2
    assert "did you mean `pause`?" in capsys.readouterr().err
    (project / "client").mkdir()
    assert main(["explain", "client"]) == 0
    assert "A client defines a protocol" in capsys.readouterr().out
