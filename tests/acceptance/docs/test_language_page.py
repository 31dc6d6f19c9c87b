"""The language on one page: its plans run, and its lists compile and are complete."""

import re
import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.diagnostics import Severity
from planc.pipeline import check
from planc.vocabulary.functions import FUNCTIONS
from planc_grammar.core import EXTENSIONS, extension_of
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.measures import MEASURES
from support.stores import program

PAGE = (Path(__file__).parents[3] / "docs/language.md").read_text("utf-8")
STORE_PLAN, *SHOP_PARTS = (each.removeprefix("plan\n") for each in PAGE.split("```")[1::2])
SHOP_PLAN = "\n".join(SHOP_PARTS)
LINES = [
    (place, code)
    for place, rows in re.findall(r"\nIn an? (\w+).*:\n\n((?:- .*\n)+)", PAGE)
    for examples in re.findall(r"(?m)^- (?:[^`].*?: )?(`.*)", rows)
    for code in re.findall(r"`([^`]+)`", examples)
]
"""The examples of the lists, each with the place that its list names."""
HOOKS = ("maintenance", "lie", "equivocate", "replay", "silence", "corrupt_messages")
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
    (tmp_path / "shop.py").write_text(Path(__file__).with_name("language_page_shop.py").read_text())
    monkeypatch.chdir(tmp_path)
    return tmp_path


def plan_with(place: str, line: str) -> str:
    """Return the declarations of the store, with a line of a list in its place."""
    plan = STORE_PLAN.partition("scenario ")[0]
    load = "run traffic for 3s { at 1s pause n1 for 1s }"
    if place == "scenario":
        hooks = "".join(f'hook {name} POST "/{name}" on http undo nothing\n' for name in HOOKS)
        plan += f'extend stores {{\n{hooks}metrics GET "/metrics" on http\n}}\n'
        plan = plan.replace("cluster stores {", 'cluster stores {\nalias "primary" to n1')
        before = 'let lease = 2s\nlet victims = n1\nlet usual = 5/s\nmark "warm"\n'
        return (
            f'{plan}scenario "s" {{\n{load}\n{"" if line.startswith("let") else before}{line}\n}}\n'
        )
    plan += f'scenario "s" {{ {load} }}\n'
    if place == "client":
        return plan.replace("client kv {", f"client kv {{\n{line}")
    return plan + {"file": f"{line}\n", "service": f"extend stores {{\n{line}\n}}\n"}[place]


def listed_after(words: str) -> list[str]:
    """Return the code of the page's line that starts with some words."""
    (line,) = (each for each in PAGE.splitlines() if each.startswith(words))
    return re.findall(r"`([^`]+)`", line)


def test_every_line_of_the_page_compiles(project: Path) -> None:
    windows = [each for each in listed_after("A window is") if not each.startswith("mark")]
    lines = [*LINES, *(("scenario", f"expect availability {each} > 0%") for each in windows)]
    (project / "plans/compose.yaml").write_text(COMPOSE)
    (project / ".env").touch()
    (project / "plans/store.plan").write_text(STORE_PLAN)
    (project / "plans/shop.plan").write_text(SHOP_PLAN)
    for number, (place, line) in enumerate(lines):
        (project / f"plans/line{number}.plan").write_text(plan_with(place, line))

    errors = [each for each in check(cache=False).diagnostics if each.severity is Severity.ERROR]

    assert len(LINES) > 100
    assert [(each.span.path, each.message) for each in errors] == []


def test_the_page_lists_every_fault() -> None:
    forms = [re.split(r"[{\[]", each.sentence)[0] for each in FAULTS.values()]

    assert [form for form in forms if f"`{form}" not in PAGE] == []


def test_the_page_lists_every_measure() -> None:
    assert [name for name in MEASURES if not re.search(rf"`expect [^`]*\b{name}\b", PAGE)] == []


def test_the_listed_functions_exist() -> None:
    listed = [*listed_after("- Of values:"), *listed_after("- Of nodes:")]

    assert {each.partition("(")[0] for each in listed} <= FUNCTIONS.keys()


def test_the_page_ends_with_the_extensions() -> None:
    items = re.findall(r"(?m)^- \[(.+)\]\((.+)\): (.+)", PAGE.partition("## Extensions")[2])
    listed = {(topic, page) for topics, page, _ in items for topic in topics.split(", ")}

    assert listed == {(each.topic, each.page) for each in EXTENSIONS}
    for _, page, word in items:
        assert extension_of(word.strip("`")).page == page


@pytest.mark.system
@pytest.mark.parametrize(
    ("plan", "tests"), [(STORE_PLAN, 2), (SHOP_PLAN, 5)], ids=["store", "shop"]
)
def test_the_plan_passes(
    plan: str, tests: int, project: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    if "planc/postgres" in plan:
        program("postgres")
        # The shop imports psycopg, which the host's `python3` may lack.
        plan = plan.replace('"python3 ', f'"{sys.executable} ')
    (project / "plans/page.plan").write_text(plan)

    status = main(["run", "--on", "local"])

    out = capfd.readouterr().out
    assert (status, f"{tests} passed" in out) == (0, True), out
