"""A recording becomes a plan that passes on its application, and that has none of its secrets."""

import json
import re
import shutil
import sqlite3
from base64 import b64encode
from contextlib import closing
from copy import deepcopy
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlencode

import pytest
from tests.commands.init import recorded_shop
from tests.commands.init.recorded_shop import ADMIN_PASSWORD, API_KEY, Shop

from planc.cli.init.learned_plan import describe
from planc.cli.main import main
from planc.init.binding import replay
from planc.init.binding.offers import Page
from planc.init.binding.steps import BoundRequests
from planc.init.learning import write_trials
from planc.init.learning.learner import Learner
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.load_requests import recorded_requests
from planc.init.printing.plan_summary import secret_places, summary_lines
from planc.init.printing.stack_plan import StackPlan
from planc.init.project_files import StackProject, project_settings
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recorded_plan.replays import replay_recording
from planc.init.recorded_plan.running_stack import Stores
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    Recording,
    SentRequest,
)
from planc.init.recording.plan_client import Send
from planc_formats.compose.loader import load_stack

ENTRY_POINT = EntryPoint("web", 8000)
SERVICE = """service shop {
  python "recorded_shop:main"
  ports http 8000
  ready GET "/health" on http within 5s
  param forgets = false
}
cluster web {
  nodes 1 of shop
}"""
OWN_PASSWORD = "my-own-Password"


def sender(shop: Shop):
    def send(entry_point: EntryPoint, request: SentRequest) -> Answer:
        status, headers, text = shop.answer(
            request.method, request.target, dict(request.headers), request.body.decode()
        )
        return Answer(status, tuple(headers), text)

    return send


class Person:
    def __init__(self) -> None:
        self.send, self.headers, self.exchanges = sender(Shop()), {}, []

    def __call__(self, method: str, path: str, body: str = "", **headers: str) -> Answer:
        fields = {**self.headers, **{k.replace("_", "-"): v for k, v in headers.items()}}
        request = SentRequest(method, path, tuple(fields.items()), body.encode())
        answer = self.send(ENTRY_POINT, request)
        self.exchanges.append(Exchange(ENTRY_POINT, request, answer))
        if cookie := dict(answer.headers).get("set-cookie"):
            self.headers["cookie"] = cookie.partition(";")[0]
        return answer

    def api(self, method: str, path: str, body: object = None, **headers: str):
        text = "" if body is None else json.dumps(body)
        return json.loads(
            self(method, f"/api/{path}", text, content_type="application/json", **headers).text
        )

    def submit(self, page: str, action: str, **fields: str) -> None:
        token = re.search(r'value="(c\w+)"', self("GET", page).text)[1]
        body = urlencode({"csrf_token": token, **fields})
        self("POST", action, body, content_type="application/x-www-form-urlencoded")


def forms(person: Person) -> None:
    person.submit("/login", "/login", user="admin", password=ADMIN_PASSWORD)
    person.submit("/notes", "/notes", title="Buy milk")
    person.submit("/notes", "/notes", title="Call home")
    person("GET", "/notes")
    person.submit("/notes/1/edit", "/notes/1/edit", title="Buy bread")
    person.submit("/notes", "/notes/2/delete")


def cards(person: Person) -> None:
    """Each id is 1, and so are the API's version, a count and the card's own version."""
    person.api("POST", "1/boards", {"title": "test"})
    person.api("GET", "1/boards/1")
    card = {"text": "test", "colour": "red", "status": "todo", "points": 1}
    key = "0b7e3f52-6c1d-4a8e-9f20-5d4c3b2a1908"
    person.api("POST", "1/boards/1/cards", card, idempotency_key=key)
    shown = person.api("GET", "1/boards/1/cards/1")
    person.api("PUT", "1/boards/1/cards/1", {**shown, "text": "Second thoughts"})
    person.api("DELETE", "1/boards/1/cards/1")


def bearer(person: Person) -> None:
    person.api("POST", "users", {"name": "tester", "again": OWN_PASSWORD, "password": OWN_PASSWORD})
    answer = person.api("POST", "sessions", {"name": "tester", "password": OWN_PASSWORD})
    person.headers["authorization"] = f"Bearer {answer['data']['token']}"
    cards(person)


def basic(person: Person) -> None:
    person.headers["authorization"] = (
        "Basic " + b64encode(f"admin:{ADMIN_PASSWORD}".encode()).decode()
    )
    cards(person)


def graphql(person: Person) -> None:
    person.headers["x-api-key"] = API_KEY
    query = "mutation($motto: String, $size: Size) { addShirt(motto: $motto, size: $size) { id } }"
    person.api("POST", "graphql", {"query": query, "variables": {"motto": "Hello", "size": "L"}})
    person.api(
        "POST",
        "graphql",
        {"query": "query($id: ID) { shirt(id: $id) { motto } }", "variables": {"id": "1"}},
    )


def sanitized(exchange: Exchange) -> Exchange:
    """Remove what Chrome leaves out of a HAR file. The bodies of pages go when the tab moves on."""
    request, answer = exchange.request, exchange.answer
    sent = tuple(each for each in request.headers if each[0] not in ("cookie", "authorization"))
    got = tuple(each for each in answer.headers if each[0] != "set-cookie")
    text = None if request.target == "/login" or request.method == "POST" else answer.text
    return Exchange(ENTRY_POINT, replace(request, headers=sent), Answer(answer.status, got, text))


CARDS = [
    "POST /api/1/boards",
    "POST /api/1/boards/{id}/cards",
    "PUT /api/1/boards/{id}/cards/{id}",
    "DELETE /api/1/boards/{id}/cards/{id}",
]
NOTES = ["POST /notes/{id}/edit", "POST /notes/{id}/delete"]
ADMIN = {"RECORDED_USER": "admin", "APP_PASSWORD": ADMIN_PASSWORD}
CASES = {
    "forms": (forms, False, NOTES, ADMIN),
    "forms-sanitized": (forms, True, NOTES, ADMIN),
    "bearer": (bearer, False, CARDS, {}),
    "bearer-sanitized": (bearer, True, CARDS, {}),
    "basic": (basic, False, CARDS, ADMIN),
    "graphql": (graphql, False, ["POST /api/graphql addShirt"], {"APP_TOKEN": API_KEY}),
}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "job_window", lambda **_: 0)
    for name in ("APP_PASSWORD", "APP_TOKEN"):
        monkeypatch.delenv(name, raising=False)
    Path("compose.yaml").write_text("services: {web: {image: x}}\n")


def replayed_from(
    exchanges: list[Exchange], send: Send, variables: dict[str, str]
) -> ReplayedRecording:
    """Return the recording of a stack without tables."""
    stack = SimpleNamespace(
        send=send,
        save=int,
        effect=lambda *_: frozenset(),
        await_late_work=lambda: None,
        stores=lambda _: Stores(),
    )
    replayed = replay_recording(Recording(exchanges), stack, None, variables, print)
    variables |= replayed.secrets
    return replayed


def load_of(bound: BoundRequests, send: Send, database: Store | None = None) -> StackPlan:
    with closing(SystemStores({})) as stores:
        if database:
            stores._add("application", database, None)
        learner = Learner(bound, send, lambda: lambda: frozenset({"web"}))
        learner.prepare(stores, has_worker=False)
        learner.send(is_held=False)
        learner.conclude()
    return StackPlan(load_stack(".", ["compose.yaml"]), StackFacts(True, learner.learned_load))


def learned(exchanges: list[Exchange], shop=None, database: Store | None = None) -> StackPlan:
    """The recording gets a copy of the application, so that the load finds it unused."""
    shop, copies = shop or Shop(), {}
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as copy:
        if original := getattr(shop, "database", None):
            original.backup(copy)
            copy.row_factory, copies[id(original)] = original.row_factory, copy
        bound = recorded_requests(replayed_from(exchanges, sender(deepcopy(shop, copies)), {}))
    return load_of(bound, sender(shop), database)


def plan_of(name: str) -> StackPlan:
    use, is_sanitized, *_ = CASES[name]
    use(person := Person())
    return learned([sanitized(each) if is_sanitized else each for each in person.exchanges])


@pytest.mark.parametrize("name", CASES)
def test_each_write_is_checked_and_no_secret_is_written(name: str) -> None:
    plan = plan_of(name)
    text, summary = plan.text('use "compose.yaml"'), "\n".join(summary_lines(plan))

    assert [each.step.label for each in plan.facts.writes] == CASES[name][2], summary
    assert plan.draft.variables == CASES[name][3]
    assert plan.gaps == []
    for secret in (ADMIN_PASSWORD, API_KEY, OWN_PASSWORD, r"\b[tcs]0000\w+", "YWRtaW46"):
        assert not re.search(secret, text + summary)


def test_a_choice_is_sent_as_recorded_and_a_typed_text_is_not() -> None:
    text = re.sub(" +", " ", plan_of("bearer").text('use "compose.yaml"'))

    assert re.search(
        '{ text: "(?!test)[a-z]{4}{n}", colour: "red", status: "todo", points: 1 }', text
    )
    assert "create_card(board_id, other n)" in text, text


@pytest.mark.process
def test_the_plans_tell_a_healthy_application_from_one_that_undoes_changes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    Path("plans").mkdir()
    Path("planc.yaml").write_text("pytest: isolated\n")
    shutil.copy(recorded_shop.__file__, "plans")
    wanted = dict.fromkeys(CASES, "passed") | {
        "forms-forgets": "failed",
        "bearer-forgets": "failed",
    }
    for name in wanted:
        service = SERVICE.replace("false", "true") if "forgets" in name else SERVICE
        plan = plan_of(name.removesuffix("-forgets"))
        # On `sim`, a new container takes no time, so no request would meet it.
        text = plan.text(service).replace("new_container", "graceful_restart")
        Path(f"plans/{name.replace('-', '_')}.plan").write_text(text)
    monkeypatch.setenv("APP_PASSWORD", ADMIN_PASSWORD)
    monkeypatch.setenv("APP_TOKEN", API_KEY)
    monkeypatch.setenv("RECORDED_USER", "admin")
    assert main(["lint"]) == 0

    main(["run", "--on", "sim"])

    summaries = [
        json.loads(e.read_text()) for e in Path("reports").glob("*/scenarios/*/summary.json")
    ]
    assert {each["plan"].replace("_", "-"): each["verdict"] for each in summaries} == wanted


def test_a_login_that_a_fresh_system_refuses_is_named() -> None:
    bearer(person := Person())
    plan = learned(person.exchanges[1:])

    summary = "\n".join(summary_lines(plan))
    assert "POST /api/sessions: it got 401 instead of 200; record the sign-up too" in summary
    assert "planc init --har FILE" in summary
    assert "expect reached" in plan.text('use "compose.yaml"')


def test_a_write_that_a_quota_ends_is_left_out() -> None:
    class Limited(Shop):
        def api(self, method, path, headers, body):
            is_full = path == "1/boards" and len(self.rows) > 150
            return (402, {}) if is_full else super().api(method, path, headers, body)

    basic(person := Person())
    plan = learned(person.exchanges, Limited())

    assert plan.facts.writes == []
    assert "402 instead of 201 after many writes" in "\n".join(summary_lines(plan))


@pytest.mark.parametrize("status", [403, 404])
@pytest.mark.parametrize("is_private", [False, True])
def test_no_check_uses_a_read_that_needs_the_writers_cookie(status: int, is_private: bool) -> None:
    """The checks run in another session, where such a read would hide a record that came back."""

    class ByCookie(Shop):
        def answer(self, method, path, headers, body):
            wanted = f"card={path.rpartition('/')[2] if is_private else ''}"
            is_permitted = wanted in headers.get("cookie", "")
            code, fields, text = super().answer(method, path, headers, body)
            if method == "POST" and path.endswith("/cards") and code == 201:
                fields = [*fields, ("set-cookie", f"card={json.loads(text)['id']}; Path=/")]
            if method == "GET" and "/cards/" in path and code == 200 and not is_permitted:
                return status, [], ""
            return code, fields, text

    person = Person()
    person.send = sender(ByCookie())
    basic(person)
    plan = learned(person.exchanges, ByCookie())

    assert [each.step.label for each in plan.facts.writes] == (CARDS[:1] if is_private else CARDS)
    assert ("shows its effect to another client" in "\n".join(summary_lines(plan))) == is_private


@pytest.mark.parametrize(
    ("name", "value", "place"),
    [
        (
            "authorization",
            f"Token {API_KEY}",
            "the value of the header Authorization, without `Token `",
        ),
        ("x-auth-token", f"Token {API_KEY}", "the whole value of the header X-Auth-Token"),
        (
            "authorization",
            f"Basic {b64encode(b'admin:secret').decode()}",
            "the password in the header Authorization, without the user and not in Base64",
        ),
    ],
)
def test_the_place_of_a_secret_is_named(
    name: str, value: str, place: str, capsys: pytest.CaptureFixture[str]
) -> None:
    class Open(Shop):
        def answer(self, method, path, headers, body):
            return super().answer(
                method, path, {"x-api-key": API_KEY, "content-type": "application/json"}, body
            )

    person = Person()
    person.send, person.headers = sender(Open()), {name: value}
    person.api("POST", "1/boards", {"title": "Plans"})
    person.api("GET", "1/boards/1")
    plan = learned(person.exchanges, Open())

    [variable] = plan.draft.variables
    config, _ = project_settings(Path.cwd(), "docker")
    describe(Path(), StackProject(config, "plans/stack.plan", plan))
    output = capsys.readouterr().out
    assert f"export {variable}=...  # the recorded secret: {place}\n" in output
    assert API_KEY not in output


def test_the_summary_claims_only_what_the_plan_checks() -> None:
    plan = plan_of("bearer")
    plan.facts.learned_load.left_out.append((CARDS[0], "it sends no text"))
    summary = "\n".join(summary_lines(plan))

    of_each, _, of_one = summary.partition("the plan checks that one new")
    assert "is shown by" in of_each
    assert "after each incident" in of_one
    assert "after each incident" not in of_each
    assert f"another {CARDS[0]}: it sends no text" in summary


def test_a_key_in_the_query_is_a_secret() -> None:
    class ByQuery(Shop):
        def answer(self, method, path, headers, body):
            path, _, key = path.partition("?key=")
            headers = {**headers, "x-api-key": API_KEY if key == 2 * API_KEY else ""}
            return super().answer(method, path, headers, body)

    person = Person()
    person.send = sender(ByQuery())
    person.api("POST", f"1/boards?key={2 * API_KEY}", {"title": "Plans"})
    person.api("GET", f"1/boards/1?key={2 * API_KEY}")
    plan = learned(person.exchanges, ByQuery())

    assert plan.draft.variables == {"APP_TOKEN": 2 * API_KEY}
    steps = plan.facts.learned_load.bound.steps
    assert secret_places(steps, "APP_TOKEN") == "the query parameter `key`"
    assert API_KEY not in plan.text('use "compose.yaml"')


def test_a_change_waits_for_a_record_that_a_queue_stores(monkeypatch: pytest.MonkeyPatch) -> None:
    class Queued(Shop):
        is_behind = False

        def add(self, kind, fields):
            self.is_behind = kind == "card"
            return super().add(kind, fields)

        def card(self, method, *arguments):
            return (
                (404, {})
                if self.is_behind and method != "GET"
                else super().card(method, *arguments)
            )

    shop = Queued()
    monkeypatch.setattr(replay.time, "sleep", lambda _: setattr(shop, "is_behind", False))
    basic(person := Person())

    assert [each.step.label for each in learned(person.exchanges, shop).facts.writes] == CARDS


def test_the_id_and_the_slug_of_a_redirect_are_found_for_other_records() -> None:
    recorded = Page(Answer(302, (("location", "/topic/5/summer-rota7/"),)))
    replayed = Page(Answer(302, (("location", "/topic/18/winter-rota/"),)))

    offers = [next(recorded.offers(each, "id", "", ())) for each in ("5", "summer-rota7")]

    assert [replayed.read(each.source, {}) for each in offers] == ["18", "winter-rota"]


def test_one_record_of_a_write_is_unread_when_its_footprint_is_taken(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Otherwise the rows that a read adds, such as visits, would seem to be the write's."""
    viewed, unread = set(), []

    class Counting(Shop):
        def api(self, method, path, headers, body):
            viewed.update([path.replace("1/boards", "board")] * (method == "GET"))
            return super().api(method, path, headers, body)

    shop, snapshot = Counting(), SystemStores.snapshot

    def watched(stores, numbers):
        unread.append(sorted(shop.rows.keys() - viewed))
        return snapshot(stores, numbers)

    monkeypatch.setattr(SystemStores, "snapshot", watched)
    basic(person := Person())
    learned(person.exchanges[:2], shop)

    # Two replays have fitted the write and measured it, and the third is the first trial.
    assert "board/3" in unread[-1]


@pytest.mark.parametrize("complaint", ["", "sign and mark are too long"])
def test_texts_that_a_number_makes_too_long_stay_constant(complaint: str) -> None:
    class Narrow(Shop):
        def api(self, method, path, headers, body):
            if method == "POST" and len(body["sign"] + body["mark"]) > 10:
                return 422, {"error": complaint}
            return super().api(method, path, headers, body)

    person = Person()
    person.headers["x-api-key"] = API_KEY
    person.api("POST", "1/boards", {"sign": "tulip", "title": "Plans", "mark": "daisy"})
    person.api("GET", "1/boards/1")

    text = learned(person.exchanges, Narrow()).text('use "compose.yaml"')

    assert re.findall(r'(\w+): "\w+{n}"', text) == ["title"]
    assert not re.search("tulip|daisy", text)
