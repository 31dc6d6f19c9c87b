"""The survey finds the operations of servers on loopback, and keeps only those that a plan can
rely on.
"""

from __future__ import annotations

import json
import re
import socket
import textwrap
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
import uvicorn
from fastapi import Cookie, FastAPI, Form, Header, HTTPException, Response
from fastapi.responses import HTMLResponse, JSONResponse, RedirectResponse
from pydantic import BaseModel, Field

from planc.cli.main import main
from planc.scaffold.plan_summary import summary_lines
from planc.scaffold.request_templates import KEY, NUMBER, Request
from planc.scaffold.stack_facts import Completion, Entry, Operation, StackFacts
from planc.scaffold.stack_plan import StackPlan
from planc.scaffold.survey import background_work, operation_trials, stack_survey
from planc.scaffold.survey.body_repairs import repaired
from planc.scaffold.survey.http_sender import Response as Answer
from planc.scaffold.survey.node_networks import NodeNetworks, RunningNode
from planc.scaffold.survey.source_hints import SourceHints, add_hints
from planc_vocabulary.compose.loader import load_stack

Serve = Callable[[Any], int]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(operation_trials, "_VISIBLE_WITHIN", 0)
    monkeypatch.setattr(operation_trials, "_BURST", 30)
    monkeypatch.setattr(background_work, "_STABLE_SECONDS", 0)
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

    assert entry.exercised == {"POST /sign", "GET /"}
    assert read_backs(entry) == {"POST /sign": "/"}
    assert "until found == n" in plan
    assert "ok on 301, 302" in plan


class Memo(BaseModel):
    title: str


def members_only(*, is_described: bool, scheme: str, signs_up: bool = True) -> FastAPI:
    """Return an API whose notes need a token of this scheme, or without one a cookie."""
    app = FastAPI(openapi_url="/openapi.json" if is_described else None)
    passwords, notes = {"root@example.com": "secret"}, list[Any]()

    class Account(BaseModel):
        email: str
        password: str

    def check(authorization: str, session: str) -> None:
        if (authorization if scheme else session) != f"{scheme}abc":
            raise HTTPException(401)

    def register(account: dict[str, str]) -> None:
        new = Account(**account)
        passwords[new.email] = new.password

    @app.post("/auth/login")
    def log_in(response: Response, username: str = Form(), password: str = Form()) -> Any:
        if passwords.get(username) != password:
            raise HTTPException(401)
        response.set_cookie("session", "abc")
        return {"access_token": "abc"} if scheme else {}

    @app.post("/notes")
    def add(note: Memo, authorization: str = Header(""), session: str = Cookie("")) -> Any:
        check(authorization, session)
        notes.append(note)
        return {"id": len(notes) - 1}

    @app.get("/notes/{key}")
    def show(key: int, authorization: str = Header(""), session: str = Cookie("")) -> Any:
        check(authorization, session)
        return notes[key] if key < len(notes) else Response(status_code=404)

    app.post("/users/me/password")(lambda: passwords.clear())
    if signs_up:
        app.post("/auth/register")(register)
    return app


@pytest.mark.parametrize(
    ("scheme", "setting"),
    [("Bearer ", "timeout"), ("Token ", 'header Authorization "Token {token}"'), ("", "cookies")],
)
def test_a_new_account_unlocks_the_operations(scheme: str, setting: str, serve: Serve) -> None:
    entry, plan, summary = surveyed(serve(members_only(is_described=True, scheme=scheme)))

    assert read_backs(entry) == {"POST /notes": f"/notes/{KEY}"}
    assert f"auth call api_account.log_in() {setting}" in plan
    assert "username=planctester%40example.com" in plan
    assert plan.count("wait until call api_account.sign_up()") == plan.count('scenario "')
    assert "wait until call api_account.log_in() on api has code < 400" in plan
    assert "POST /users/me/password (it may change the account)" in summary
    assert "need a login" not in summary


def test_a_login_is_found_in_source_code(serve: Serve) -> None:
    Path("server.js").write_text(
        "app.use('/auth', auth)\napp.post('/register', a)\napp.post('/login', b)\n"
        "app.post('/notes', (req) => save(req.body.title))\n"
    )
    app = members_only(is_described=False, scheme="Bearer ")

    entry, _, summary = surveyed(serve(app))

    assert "a new account and its login: POST /auth/register, POST /auth/login" in summary
    assert read_backs(entry) == {"POST /notes": f"/notes/{KEY}"}


def test_without_a_sign_up_the_printed_lines_log_in(serve: Serve) -> None:
    app = members_only(is_described=True, scheme="Bearer ", signs_up=False)
    summary = surveyed(serve(app))[2] + "\n"

    assert "operations on api need a login: GET /notes/{id}, POST /notes" in summary
    assert 'body "username=USER&password=PASSWORD"' in summary
    assert "returns json.access_token" in summary
    added = re.findall(r"(?m)(?:^ {6}.*\n)+", summary)
    account, settings, check = (textwrap.dedent(each) for each in added)
    text = (path := Path("plans/stack.plan")).read_text()
    text = text.replace("  header Host", f"{settings}  header Host")
    path.write_text(text.replace("fault recovery {\n", f"{account}fault recovery {{\n{check}"))
    assert "auth call api_account.log_in()" in settings
    assert main(["check"]) == 0


@pytest.mark.parametrize(
    ("before", "after", "condition"),
    [
        ({"status": "queued"}, {"status": "done"}, '(json.status or none) == "done"'),
        ({"state": "new"}, {"state": "baked"}, '(json.state or none) == "baked"'),
        ({"processed": False}, {"processed": True}, "(json.processed or none) == true"),
        ({"result": None}, {"result": 7}, "(json.result or none) != none"),
        ({"status": "success"}, {"status": "success"}, ""),
        ({"source": "db"}, {"source": "cache"}, ""),
    ],
)
def test_the_work_of_a_write_must_get_done(
    before: Any, after: Any, condition: str, serve: Serve, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(operation_trials, "_INLINE_WORK_WITHIN", 10 if condition else 0.2)
    app, jobs = FastAPI(), list[Note]()

    @app.post("/jobs")
    def add_job(note: Note) -> Any:
        jobs.append(note)
        return {"id": len(jobs) - 1, **before}

    @app.get("/jobs/{key}")
    def get_job(key: int) -> Any:
        return {"title": jobs[key].title, **after} if key < len(jobs) else Response(status_code=404)

    _, plan, _ = surveyed(serve(app))

    signs = " and ".join(filter(None, ['text contains "example{n}"', condition]))
    assert f"returns if {signs} then n" in plan


def test_work_that_ends_in_several_ways_is_not_required(
    serve: Serve, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(background_work, "_SAMPLE_SECONDS", 0.2)
    app, jobs = FastAPI(), list[Note]()

    @app.post("/payments")
    def pay(note: Note) -> Any:
        jobs.append(note)
        return {"id": len(jobs) - 1, "status": "pending"}

    @app.get("/payments/{key}")
    def get_payment(key: int) -> Any:
        return {"notes": jobs[key : key + 1], "status": ("paid", "declined")[key % 2]}

    entry, plan, _ = surveyed(serve(app))

    assert read_backs(entry)
    assert "json.status" not in plan


def test_a_body_is_corrected_and_has_no_invented_field(serve: Serve) -> None:
    app, books = FastAPI(openapi_url=None), list[Any]()

    @app.post("/books")
    def add_book(book: dict[str, Any]) -> Any:
        if type(book.get("pages")) is not int:
            return JSONResponse({"pages": ["A valid integer is required."]}, 400)
        books.append({"title": book.get("title"), "pages": book["pages"]})
        return {"id": len(books) - 1}

    app.get("/books/{key:int}")(lambda key: books[int(key)] if int(key) < len(books) else {})
    Path("server.js").write_text("app.post('/books', (req) => f(req.body.title, req.body.hint))\n")

    _, plan, _ = surveyed(serve(app))

    assert 'POST "/books" json { title: "example{n}", pages: 1 }' in plan


@pytest.mark.parametrize(
    ("errors", "body"),
    [
        ({"size": ["This field is required."]}, {"x": 1, "size": f"example{NUMBER}"}),
        ({"message": ["property x should not exist", "age must be a number"]}, {"age": 1}),
        ({"message": ["x must be one of the following values: red, blue"]}, {"x": "red"}),
        ({"issues": [{"path": ["x"], "message": "Expected boolean"}]}, {"x": False}),
        ({"errors": [{"field": "qty", "defaultMessage": "must not be null"}]}, {"x": 1, "qty": 1}),
        ({"error": "price is required"}, {"x": 1, "price": 1}),
        ({"error": "Bad Request", "path": "/books", "status": 400}, None),
    ],
)
def test_validation_errors_name_the_fields(errors: Any, body: Any) -> None:
    request = repaired(Request("", "POST", "/", json=[{"x": 1}]), Answer(400, json.dumps(errors)))

    assert (request and request.json[0]) == body


def test_the_fields_of_a_path_come_from_the_type_of_its_name() -> None:
    source = (
        "class Author(models.Model):\n    name = models.CharField()\n"
        "class Category(models.Model):\n    rank = models.IntegerField()\n"
        "public record BookRequest(@Size(max = 9) String title, int pages) {}\n"
        '\t_, err = db.Exec("DELETE FROM books")\n'
    )
    add_hints(hints := SourceHints(), source)

    assert hints.fields_for("/api/categories/")[0] == {"rank": "IntegerField"}
    assert hints.fields_for(f"/books/{KEY}")[0] == {"title": "String", "pages": "int"}
    assert not any("err" in each for each in hints.field_sets)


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


WORKOUT = json.dumps({"kind": "run", "name": "{{name}}", "laps": [{"metres": 400}]}, indent=2)
EXAMPLES = {
    "add.sh": f"curl -X POST $URL/workouts -H 'Authorization: Bearer $TOKEN' -d '{WORKOUT}'",
    "README.md": f"\ufeff**POST** `/workouts`\r\n```json\r\n{WORKOUT}\r\n```",
    "postman.json": json.dumps([{"body": {"raw": WORKOUT}, "url": {"raw": "{{url}}/workouts"}}]),
    "insomnia.json": json.dumps([{"body": {"text": WORKOUT}, "url": "{{ _.url }}/workouts"}]),
}


@pytest.mark.parametrize("file", EXAMPLES)
def test_a_body_that_cannot_be_guessed_comes_from_an_example(serve, file):
    app, rows = FastAPI(openapi_url=None), []
    app.get("/api/workouts")(lambda: rows)

    @app.post("/api/workouts")
    def add(body: dict):
        if body.get("kind") != "run" or not body.get("laps") or not body["name"].isalnum():
            raise HTTPException(400)
        rows.append(body)

    Path("app.js").write_text("app.post('/api/workouts', add)")
    Path(file).write_text(EXAMPLES[file], encoding="utf-8")

    entry, _, _ = surveyed(serve(app))

    assert read_backs(entry) == {"POST /api/workouts": "/api/workouts"}


def test_a_queued_record_may_wait_for_the_jobs_ahead_of_it():
    states = iter(["queued"] * 8)

    def create():
        return {"status": "queued"}, lambda: {"status": next(states, "done")}

    assert background_work.find_completion(create, [{}], patience=0, backlog=60).value == "done"


@pytest.mark.parametrize(("seconds", "is_crashed"), [(2.0, True), (0.01, False)])
def test_a_worker_is_crashed_during_a_job_that_is_long_enough(seconds, is_crashed):
    Path("compose.yaml").write_text("services: {api: {image: x}, worker: {image: x}}\n")
    write = Operation(Request("add", "POST", "/jobs", json=[{"name": NUMBER}]), key_place=("id",))
    write.read_back = Request("get", "GET", f"/jobs/{KEY}")
    write.completion = Completion(("status",), "done", seconds, True)
    facts = StackFacts(entries=[Entry("api", 80, operations=[write])], links=[("worker", "api")])
    facts.lasting = {"api"}
    plan = StackPlan(load_stack(".", ["compose.yaml"]), facts)
    Path("plans").mkdir()
    Path("plans/stack.plan").write_text(text := plan.text('use "compose.yaml"'))

    assert main(["check"]) == main(["lint"]) == 0
    assert ("crash target" in text) is (", api_late_writes for" in text) is is_crashed
    assert ("the short jobs of worker" in "".join(summary_lines(plan))) is not is_crashed
