"""The survey finds the operations of servers on loopback, and keeps only those that a plan can
rely on.
"""

from __future__ import annotations

import socket
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
import uvicorn
from fastapi import FastAPI, Form, HTTPException
from fastapi.responses import HTMLResponse, RedirectResponse
from pydantic import BaseModel, Field

from planc.cli.main import main
from planc.scaffold.plan_summary import summary_lines
from planc.scaffold.request_templates import KEY
from planc.scaffold.stack_facts import Entry
from planc.scaffold.stack_plan import StackPlan
from planc.scaffold.survey import operation_trials, stack_survey
from planc.scaffold.survey.node_networks import NodeNetworks, RunningNode
from planc.scaffold.survey.source_hints import SourceHints, add_hints
from planc_vocabulary.compose.loader import load_stack

Serve = Callable[[Any], int]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(operation_trials, "_VISIBLE_WITHIN", 0)
    monkeypatch.setattr(operation_trials, "_BURST", 30)
    monkeypatch.setattr(stack_survey, "_QUIET_SECONDS", 0)
    Path("compose.yaml").write_text("services: {api: {image: x}}\n")
    Path("planc.yaml").write_text("backend: docker\n")


@pytest.fixture
def serve() -> Iterator[Serve]:
    """Return a function that serves an ASGI application, and returns its port."""
    with ExitStack() as stack:

        def start(app: Any) -> int:
            listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            server = uvicorn.Server(uvicorn.Config(app, log_level="critical", loop="asyncio"))
            thread = threading.Thread(target=server.run, args=([listener],))
            thread.start()
            stack.callback(thread.join)
            stack.callback(setattr, server, "should_exit", True)
            return int(listener.getsockname()[1])

        yield start


def surveyed(port: int) -> tuple[Entry, str, str]:
    """Return the entry point, and its plan and summary. The plan must compile and lint."""
    nodes = [RunningNode("api", ("127.0.0.1",), None)]
    networks = NodeNetworks(nodes)
    networks.ports = lambda service: [port]  # type: ignore[method-assign]
    order = stack_survey.SurveyOrder(
        Path.cwd(), ["api"], [Entry("api", port)], ["api"], [Path.cwd()], {}, {}, may_write=True
    )
    facts = stack_survey.StackSurvey(order, nodes, networks).facts()
    plan = StackPlan(load_stack(".", ["compose.yaml"]), facts)
    Path("plans").mkdir()
    Path("plans/stack.plan").write_text(text := plan.text('use "compose.yaml"'))
    assert main(["check"]) == main(["lint"]) == 0
    return facts.entries[0], " ".join(text.split()), "\n".join(summary_lines(plan))


def read_backs(entry: Entry) -> dict[str, str]:
    return {e.request.label: e.read_back.path for e in entry.operations if e.read_back}


class Note(BaseModel):
    title: str = Field(max_length=40)
    language: str = Field(pattern="^[a-z]{2}$")


def test_a_served_description_gives_writes_that_are_read_back(serve: Serve) -> None:
    app, notes, stock = FastAPI(), dict[str, Note](), list(range(10))

    @app.post("/notes", status_code=201)
    def add_note(note: Note) -> Any:
        if note in notes.values():
            raise HTTPException(409)
        notes[key := str(uuid.uuid4())] = note
        return {"owner_id": 1, "id": key}

    @app.get("/notes/{key}")
    def get_note(key: uuid.UUID) -> Any:
        if str(key) not in notes:
            raise HTTPException(404)
        return notes[str(key)]

    @app.post("/sales")
    def sell() -> Any:
        if not stock:
            raise HTTPException(409)
        return stock.pop()

    @app.get("/account")
    def get_account() -> None:
        raise HTTPException(401)

    app.post("/shutdown")(lambda: notes.clear())

    entry, plan, summary = surveyed(serve(app))

    assert read_backs(entry) == {"POST /notes": f"/notes/{KEY}"}
    assert 'json { title: "example{n}", language: "aa" } returns json.id' in plan
    assert "wait until call api_client.add_note_and_find(unique_number()) on api" in plan
    assert "appears at least once in call api_client.find_add_note(result, n)" in plan
    assert "/sales" not in plan
    assert "/shutdown" not in plan
    assert "1 of 5 operations on api need a login: GET /account" in summary
    assert "wait until call api_client.get_account() on api within patience" in summary
    assert "got 409: POST /sales" in summary


@pytest.mark.parametrize(("parameter", "path"), [("limit", "/items?limit=1000"), ("", None)])
def test_a_list_with_pages_is_not_used_to_read_back(
    parameter: str, path: str | None, serve: Serve
) -> None:
    app, items = FastAPI(openapi_url=None), list[Any]()

    @app.get("/items")
    def list_items(limit: int = 20) -> Any:
        return items[: limit if parameter else 20]

    @app.post("/items")
    def add_item(item: dict[str, Any]) -> None:
        items.append({"label": item.get("label")})

    Path("server.js").write_text("app.post('/items', (req) => save(req.body.label))\n")
    entry, plan, _ = surveyed(serve(app))

    assert read_backs(entry).get("POST /items") == path
    assert 'POST "/items" json { label: "example{n}" }' in plan


def test_a_list_that_has_rows_must_keep_some(serve: Serve) -> None:
    app = FastAPI()
    app.get("/posts", operation_id="all_posts")(lambda: ["first"])

    @app.get("/drafts")
    def all_drafts() -> Any:
        return []

    _, plan, _ = surveyed(serve(app))

    assert "posts() on api has code < 300 and count(json) > 0 within" in plan
    assert "drafts() on api has code < 300 within" in plan


def test_an_echo_of_the_key_is_no_read_back(serve: Serve) -> None:
    app = FastAPI()

    @app.put("/counts/{key}")
    def put_count(key: str, body: dict[str, int]) -> None: ...

    @app.get("/counts/{key}")
    def get_count(key: str) -> Any:
        return {"key": key}

    app.openapi()["paths"]["/counts/{key}"]["put"]["requestBody"]["content"]["application/json"][
        "example"
    ] = {"count": 1}
    entry, plan, summary = surveyed(serve(app))

    assert 'PUT "/counts/key{n}" json { count: int(n) }' in plan
    assert "put_count(unique_number()) on api has code < 300" in plan
    assert not read_backs(entry)
    assert "whether these writes survive" in summary


def test_a_form_that_redirects_is_read_back(serve: Serve) -> None:
    app, lines = FastAPI(openapi_url=None), list[str]()

    @app.post("/sign")
    def sign(line: str = Form()) -> Any:
        lines.append(line)
        return RedirectResponse("/", 302)

    @app.get("/{anything:path}", response_class=HTMLResponse)
    def page(anything: str) -> str:
        return f'<form method="post" action="/sign"><input name="line"></form>{lines}'

    entry, plan, _ = surveyed(serve(app))

    assert [each.label for each in entry.requests] == ["POST /sign", "GET /"]
    assert read_backs(entry) == {"POST /sign": "/"}
    assert "until found == n" in plan
    assert "ok on 301, 302" in plan


def test_a_server_that_only_fails_gets_a_load_but_no_check() -> None:
    class Broken(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_error(500)

    with HTTPServer(("127.0.0.1", 0), Broken) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            _, plan, summary = surveyed(server.server_port)
        finally:
            server.shutdown()

    assert "mix get_root 100%" in plan
    assert "call api_client" not in plan
    assert "a run is inconclusive" in summary


def test_reflection_gives_the_methods_of_a_grpc_server() -> None:
    pytest.importorskip("grpclib")
    from tests.scaffold.notes_server import serving

    with serving("127.0.0.1", 0) as port:
        entry, plan, _ = surveyed(port)

    assert read_backs(entry) == {"GRPC notes.Notes.CreateNote": "notes.Notes.GetNote"}
    assert 'grpc notes.Notes.GetNote { id: "{id}" }' in plan
    assert "returns message.id" in plan


@pytest.mark.parametrize(
    ("source", "path", "field"),
    [
        ("router.post('/pets/:id', (req) => { const { age } = req.body })", f"/pets/{KEY}", "age"),
        ('@app.route("/pets", methods=["POST"])\nage = request.json["age"]', "/pets", "age"),
        ('mux.HandleFunc("POST /pets", add)\n\tAge int `json:"age"`', "/pets", "age"),
        ('@RequestMapping("/v1")\n@PostMapping("pets")\nprivate int age;', "/v1/pets", "age"),
        ("@Controller('pets')\n@Post()\n  age: number;", "/pets", "age"),
        ('.route("/pets", post(add))\n    pub age: u32,', "/pets", "age"),
        ('app.MapPost("/pets", Add);\npublic int Age { get; set; }', "/pets", "Age"),
    ],
)
def test_routes_and_fields_are_found_in_source_code(source: str, path: str, field: str) -> None:
    add_hints(hints := SourceHints(), source)

    assert "POST" in hints.paths[path]
    assert list(hints.field_sets[0]) == [field]
