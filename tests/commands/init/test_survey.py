"""Without a recording, the survey records the operations of servers on loopback by itself."""

import json
import socket
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
import uvicorn
from fastapi import Cookie, FastAPI, Form, Header, HTTPException, Response
from fastapi.responses import HTMLResponse, JSONResponse, RedirectResponse
from pydantic import BaseModel, Field
from tests.commands.init.guessed_plans import LOOPBACK, Clock, guessed, http_to, learned, summary_of
lazy from tests.commands.init.notes_server import serving

from planc.cli.main import main
from planc.init.binding.offers import Page
from planc.init.guessing import operation_trials
from planc.init.guessing.body_repairs import repaired
from planc.init.guessing.example_bodies import examples_in
from planc.init.guessing.source_hints import SourceHints, add_hints
from planc.init.learning import learner, read_back_lists, write_trials
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.exchanges import Answer, EntryPoint
from planc.init.recording.plan_client import Send
from planc.init.recording.survey.request_templates import KEY, NUMBER, ExampleRequest
lazy from planc.init.guessing.grpc_methods import GrpcSender

Serve = Callable[[Any], int]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(operation_trials, "VISIBLE_WITHIN", 0)
    monkeypatch.setattr(learner, "_BURST", 30)
    monkeypatch.setattr(read_back_lists, "MIN_LISTED", 30)
    monkeypatch.setattr(write_trials, "_POLL_SECONDS", 1)
    for module in (learner, write_trials):
        monkeypatch.setattr(module, "time", Clock())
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


def surveyed(port: int, fresh: Send | None = None) -> tuple[StackPlan, str, str]:
    """Return the plan, its text and its summary. It must compile and lint."""
    plan = learned(guessed(port), fresh or http_to(port))
    Path("plans").mkdir()
    Path("plans/stack.plan").write_text(text := plan.text('use "compose.yaml"'))
    assert main(["check"]) == main(["lint"]) == 0
    return plan, " ".join(text.split()), summary_of(plan)


def read_backs(plan: StackPlan) -> dict[str, str]:
    """Return the read that shows whether each write has survived."""
    found = {}
    for write in plan.facts.writes:
        read = write.reads[0] if write.reads else write.listing
        assert read is not None
        found[write.step.label] = read.step.route
    return found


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

    plan, text, summary = surveyed(serve(app))

    assert read_backs(plan) == {"POST /notes": "/notes/{id}"}
    assert 'json { title: "apricot{n}", language: "aa" } returns json.id' in text
    assert "add_note" in text
    assert "/sales" not in text
    assert "/shutdown" not in text
    assert "1 of 5 operations on api need a login: GET /account" in summary
    assert "POST /sales: it takes no unique text" in summary


@pytest.mark.parametrize(("parameter", "path"), [("limit", "/items"), ("", None)])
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
    plan, text, _ = surveyed(serve(app))

    assert read_backs(plan).get("POST /items") == path
    assert ('GET "/items?limit=1000"' in text) is bool(path)
    assert bool(plan.gaps) is not bool(path)


def test_a_list_that_has_rows_must_keep_some(serve: Serve) -> None:
    app = FastAPI()
    app.get("/posts", operation_id="all_posts")(lambda: ["first"])

    @app.get("/drafts")
    def all_drafts() -> Any:
        return []

    _, text, _ = surveyed(serve(app))

    assert "posts() on api has count(json) > 0" in text
    assert "drafts() on api has" not in text
    assert "drafts() on api" in text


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
    plan, _, summary = surveyed(serve(app))

    assert not read_backs(plan)
    assert "PUT /counts/{id}: no table and no recorded read shows its effect" in summary


def test_a_form_that_redirects_is_read_back(serve: Serve) -> None:
    app, lines = FastAPI(openapi_url=None), list[str]()

    @app.post("/sign")
    def sign(line: str = Form(), csrf: str = Form(), visitor: str = Cookie()) -> Any:
        if csrf != visitor[::-1]:
            raise HTTPException(403)
        lines.append(line)
        return RedirectResponse("/", 302)

    @app.get("/{anything:path}")
    def page(anything: str, visitor: str = Cookie("")) -> Any:
        visitor = visitor or uuid.uuid4().hex
        fields = f'<input type="hidden" name="csrf" value="{visitor[::-1]}"><input name="line">'
        response = HTMLResponse(f'<form method="post" action="/sign">{fields}</form>{lines}')
        response.set_cookie("visitor", visitor)
        return response

    plan, text, _ = surveyed(serve(app))

    assert read_backs(plan) == {"POST /sign": "/"}
    assert "ok on 302" in text
    assert not plan.draft.variables


TOKEN = "4f9c2a7be1d05836"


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
        if (authorization if scheme else session) != scheme + TOKEN:
            raise HTTPException(401)

    def register(account: dict[str, str]) -> None:
        new = Account(**account)
        passwords[new.email] = new.password

    @app.post("/auth/login")
    def log_in(response: Response, username: str = Form(), password: str = Form()) -> Any:
        if passwords.get(username) != password:
            raise HTTPException(401)
        response.set_cookie("session", "guest" if scheme else TOKEN)
        return {"access_token": TOKEN} if scheme else {}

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


@pytest.mark.parametrize("scheme", ["Bearer ", "Token ", ""])
def test_a_new_account_unlocks_the_operations(scheme: str, serve: Serve) -> None:
    first, second = (serve(members_only(is_described=True, scheme=scheme)) for _ in range(2))

    plan, text, summary = surveyed(first, http_to(second))

    assert read_backs(plan) == {"POST /notes": "/notes/{id}"}
    assert "auth once call account.log_in()" in text
    assert (f'"{scheme}{{token}}"' if scheme else "cookies") in text
    assert "wait until call account.sign_up()" in text
    assert TOKEN not in text
    assert not plan.draft.variables
    assert "POST /users/me/password (it may change the account)" in summary
    assert "need a login" not in summary


def test_a_login_is_found_in_source_code(serve: Serve) -> None:
    Path("server.js").write_text(
        "app.use('/auth', auth)\napp.post('/register', a)\napp.post('/login', b)\n"
        "app.post('/notes', (req) => save(req.body.title))\n"
    )
    app = members_only(is_described=False, scheme="Bearer ")

    plan, _, summary = surveyed(serve(app))

    assert "once in each scenario: POST /auth/register, POST /auth/login" in summary
    assert read_backs(plan) == {"POST /notes": "/notes/{id}"}


def test_without_a_sign_up_the_summary_says_how_to_record(serve: Serve) -> None:
    app = members_only(is_described=True, scheme="Bearer ", signs_up=False)
    summary = surveyed(serve(app))[2]

    assert "operations on api need a login: GET /notes/{id}, POST /notes" in summary, summary
    assert "planc init --har FILE" in summary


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
    before: Any, after: Any, condition: str, serve: Serve
) -> None:
    app, jobs = FastAPI(), list[Note]()

    @app.post("/jobs")
    def add_job(note: Note) -> Any:
        jobs.append(note)
        return {"id": len(jobs) - 1, **before}

    @app.get("/jobs/{key}")
    def get_job(key: int) -> Any:
        return {"title": jobs[key].title, **after} if key < len(jobs) else Response(status_code=404)

    _, text, _ = surveyed(serve(app))

    signs = " and ".join(filter(None, ['code != 404 and "{n}" in text', condition]))
    assert f"returns if {signs} then n" in text


def test_work_that_ends_in_several_ways_is_not_required(serve: Serve) -> None:
    app, jobs = FastAPI(), list[Note]()

    @app.post("/payments")
    def pay(note: Note) -> Any:
        jobs.append(note)
        return {"id": len(jobs) - 1, "status": "pending"}

    @app.get("/payments/{key}")
    def get_payment(key: int) -> Any:
        return {"notes": jobs[key : key + 1], "status": ("paid", "declined")[key % 2]}

    plan, text, _ = surveyed(serve(app))

    assert read_backs(plan)
    assert "json.status" not in text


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

    _, text, _ = surveyed(serve(app))

    assert 'POST "/books" json { title: "apricot{n}", pages: 1 }' in text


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
    response = Page(Answer(400, text=json.dumps(errors)))

    request = repaired(ExampleRequest("", "POST", "/", json=[{"x": 1}]), response)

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


def test_a_server_that_only_fails_cannot_pass() -> None:
    class Broken(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_error(500)

    with HTTPServer(("127.0.0.1", 0), Broken) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            _, text, summary = surveyed(server.server_port)
        finally:
            server.shutdown()

    assert "expect reached" in text
    assert "call api_client" not in text
    assert "a run is inconclusive" in summary


def test_reflection_gives_the_methods_of_a_grpc_server() -> None:
    pytest.importorskip("grpclib")
    with serving(LOOPBACK, 0) as first, serving(LOOPBACK, 0) as second:
        sender = GrpcSender(LOOPBACK, EntryPoint("api", second), float("inf"))
        with closing(sender):
            plan, text, _ = surveyed(first, lambda _, request: sender.exchange(request))

    assert read_backs(plan) == {
        f"GRPC notes.Notes.{each}Note": "notes.Notes.GetNote"
        for each in ("Create", "Update", "Delete")
    }
    assert "returns message.id" in text
    assert 'until code == "NOT_FOUND"' in text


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

    plan, _, _ = surveyed(serve(app))

    assert read_backs(plan) == {"POST /api/workouts": "/api/workouts"}


@pytest.mark.parametrize(
    ("text", "path", "body"),
    [
        ('POST {{url}}/roles/:id/grants\n\n{"a": 1}', "/roles/{id}/grants", {"a": 1}),
        ('POST {{url}}/roles/{{role}}/grants\n\n{"a": 1}', "/roles/{id}/grants", {"a": 1}),
        ('PUT `/roles/{role_id}`\n```\n{"a": 1}', "/roles/{id}", {"a": 1}),
        ("curl localhost:80/a\ncurl -d '{\"b\": 1}' \\\n  http://localhost/b", "/b", {"b": 1}),
        ("curl -H 'Referer: http://x/a' --data='{\"b\": 1}' $URL/b", "/b", {"b": 1}),
        (r'curl "$URL/c/$ID/d" -d "{\"c\": $N}"', "/c/{id}/d", {"c": 1}),
        ('POST /e\n{"id": {{id}}, // why\n"u": "http://x",}', "/e", {"id": 1, "u": "http://x"}),
    ],
)
def test_an_example_belongs_to_its_whole_path(text: str, path: str, body: Any) -> None:
    assert examples_in(text) == [(path.replace("{id}", KEY), body)]


class Shelf(BaseModel):
    label: str
    room: str


class Book(BaseModel):
    title: str
    author_id: int


class Seat(BaseModel):
    id: int
    guest: str


def test_each_record_gets_an_id_of_its_own(serve: Serve) -> None:
    app, seats = FastAPI(), dict[int, Seat]()

    @app.post("/seats")
    def put_seat(seat: Seat) -> None:
        seats[seat.id] = seat

    @app.get("/seats/{key}")
    def get_seat(key: int) -> Any:
        return seats.get(key) or Response(status_code=404)

    plan, text, _ = surveyed(serve(app))

    assert read_backs(plan) == {"POST /seats": "/seats/{id}"}
    assert "id: int(n)" in text


def test_the_survey_knows_the_learners_names_for_an_id(serve: Serve) -> None:
    app, memos = FastAPI(), list[Memo]()

    @app.post("/memos")
    def add_memo(memo: Memo) -> Any:
        memos.append(memo)
        return {"owner_id": 9999, "pk": len(memos) - 1}

    @app.get("/memos/{key}")
    def get_memo(key: int) -> Any:
        return memos[key] if key < len(memos) else Response(status_code=404)

    assert "returns json.pk" in surveyed(serve(app))[1]


class Product(BaseModel):
    title: str
    category_id: int


class Member(BaseModel):
    name: str
    member_id: int


def shop() -> FastAPI:
    """Return an API with a write that works once, and one that works once for each product."""
    app, products, prices, owners = FastAPI(), list[Product](), dict[int, Memo](), list[Memo]()
    members = dict[int, Member]()

    @app.post("/setup")
    def set_up(owner: Memo) -> Any:
        if owners:
            raise HTTPException(409)
        owners.append(owner)
        return {"id": 1}

    @app.post("/members")
    def add_member(member: Member) -> Any:
        if members.setdefault(member.member_id, member) is not member:
            raise HTTPException(409)
        return {"id": len(members) - 1}

    @app.post("/products")
    def add_product(product: Product) -> Any:
        products.append(product)
        return {"id": len(products)}

    @app.post("/products/{key}/price")
    def set_price(key: int, price: Memo) -> None:
        if prices.setdefault(key, price) is not price:
            raise HTTPException(409)

    @app.get("/products/{key}/price")
    def get_price(key: int) -> Any:
        return prices.get(key) or Response(status_code=404)

    app.get("/products")(lambda: products)
    app.get("/members")(lambda: list(members.values()))
    return app


def test_only_writes_that_a_load_can_repeat_are_recorded(serve: Serve) -> None:
    plan, text, summary = surveyed(serve(shop()), http_to(serve(shop())))

    assert read_backs(plan) == {
        "POST /members": "/members",
        "POST /products": "/products",
        "POST /products/{id}/price": "/products/{id}/price",
    }, summary
    assert "got 409: POST /setup" in summary
    assert "category_id: 1 }" in text


def library() -> FastAPI:
    """Return an API whose records have their ids in different places, and refer to each other."""
    app, rows = FastAPI(), dict[Any, Any]()

    def found(*key: object) -> Any:
        if key not in rows:
            raise HTTPException(404)
        return rows[key]

    def added(kind: object, row: Any) -> int:
        rows[kind, key := 1 + sum(each[0] == kind for each in rows)] = row
        return key

    @app.post("/books", status_code=201)
    def add_book(book: Book, response: Response) -> None:
        found("author", book.author_id)
        response.headers["Location"] = f"/books/{added('book', book)}"

    @app.get("/books/{key}")
    def get_book(key: int) -> Any:
        return found("book", key)

    @app.post("/authors")
    def add_author(author: Memo) -> Any:
        return {"id": added("author", author)}

    @app.post("/books/{book}/reviews")
    def add_review(book: int, review: Memo) -> Any:
        return found("book", book) and {"id": added(book, review)}

    @app.get("/books/{book}/reviews/{key}")
    def get_review(book: int, key: int) -> Any:
        return found(book, key)

    @app.post("/quotes")
    def add_quote(quote: Book) -> None:
        found("author", quote.author_id)
        added("quote", quote)

    @app.get("/quotes")
    def list_quotes() -> Any:
        return [row for key, row in rows.items() if key[0] == "quote"]

    @app.post("/shelves")
    def add_shelf(shelf: Shelf) -> None:
        rows["shelf", shelf.label] = shelf

    @app.get("/shelves/{label}")
    def get_shelf(label: str) -> Any:
        return found("shelf", label)

    return app


def test_records_are_read_back_wherever_their_ids_are(serve: Serve) -> None:
    plan, text, summary = surveyed(serve(library()), http_to(serve(library())))

    assert read_backs(plan) == {
        "POST /books": "/books/{id}",
        "POST /books/{id}/reviews": "/books/{id}/reviews/{id}",
        "POST /quotes": "/quotes",
        "POST /shelves": "/shelves/{id}",
    }, summary
    assert "author_id: author_id" in text
    assert "/shelves/example" not in text
