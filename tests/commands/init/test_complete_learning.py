"""Each recorded write is checked, or is named with its true reason."""

import json
import re
import shutil
import sqlite3
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import quote

import pytest
from tests.commands.init import member_club
from tests.commands.init.member_club import PASSWORD, Club, use
from tests.commands.init.recorded_shop import Shop
from tests.commands.init.test_init_command import planc, require_sandbox
from tests.commands.init.test_learning import ENTRY_POINT, Person, basic, learned, sender

from planc.init.binding import offers, replay
from planc.init.binding.acknowledgements import acknowledgement_of, is_accepted
from planc.init.binding.offers import Page
from planc.init.learning import learner, write_trials
from planc.init.learning.learned_load import Obstacle
from planc.init.learning.stores.sqlite_store import SqliteStore
from planc.init.load_requests import guessed_requests
from planc.init.printing.plan_summary import plan_notes, summary_lines
from planc.init.printing.request_printer import doubt
from planc.init.printing.stack_plan import StackPlan
from planc.init.printing.verdict_gaps import NO_WRITE
from planc.init.recording.exchanges import Answer, Exchange, Recording, SentRequest
from planc.syntax.printer import printed

WRITES = ["posts", "posts/import"]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "job_window", lambda **_: 0)
    monkeypatch.setattr(replay, "_QUEUED_SECONDS", 0)
    monkeypatch.setattr(learner, "_BURST", 10)
    Path("compose.yaml").write_text("services: {web: {image: x}}\n")


class OpenDatabase(SqliteStore):
    """The database of a fake application, which is in memory."""

    def __init__(self, database: sqlite3.Connection) -> None:
        def copy_database(path, known_stamp):
            content = database.serialize()
            return content, None if content == known_stamp else {"": content}

        host = SimpleNamespace(
            service="web",
            data="/data",
            node=SimpleNamespace(launch=SimpleNamespace(sandbox=None)),
            inspector=SimpleNamespace(copy_database=copy_database),
        )
        super().__init__(host, "/data/app.db")


def club_plan(style: str, club: Club, *, logs_in: bool = True) -> StackPlan:
    person = Person()
    person.send = sender(Club())

    def record(method, path, headers, body):
        person.headers = {}
        answer = person(method, path, body, **headers)
        return answer.status, answer.headers, answer.text

    use(record, style, logs_in=logs_in)
    return learned(person.exchanges, club, OpenDatabase(club.database))


@pytest.mark.parametrize("style", ["tokens", "forms"])
def test_a_load_takes_the_writes_that_repeat_and_names_the_others(style: str) -> None:
    plan = club_plan(style, Club())
    text = "\n".join([*map(str, plan.trial_lines('use "compose.yaml"')), *summary_lines(plan)])

    assert sorted(e.step.route.removeprefix("/api")[1:] for e in plan.facts.writes) == WRITES, text
    learned_load = plan.facts.learned_load
    left_out = sorted(label.rpartition("/")[2] for label, _ in learned_load.left_out)
    assert left_out == ["delete", "follow", "profile"]
    [twins] = [label for label, reason in learned_load.left_out if reason is Obstacle.TWINS]
    assert twins.endswith("/posts/delete")
    assert not re.search(f"annabel|benedict|Older|{PASSWORD}|env[.]", text)
    assert "explore together" not in plan.text('use "compose.yaml"')
    assert not re.search(r"open_session\(\) flow [^}]*sign_up", text)


@pytest.mark.parametrize("style", ["tokens", "forms"])
def test_a_sign_up_never_takes_the_place_of_a_login(style: str) -> None:
    """After a lost session, a healthy application would refuse the second sign-up."""
    plan = club_plan(style, Club(), logs_in=False)

    assert "auth " not in plan.text('use "compose.yaml"')
    assert plan.gaps == [NO_WRITE]
    assert "record a login too" in "".join(plan_notes(plan, "", ""))


@pytest.mark.system
@pytest.mark.parametrize("style", ["forms", pytest.param("tokens", marks=pytest.mark.nightly)])
def test_the_plan_for_two_users_has_all_of_their_writes(style: str, tmp_path: Path) -> None:
    """The service also needs PORT, which its command does not mention."""
    (root := tmp_path / "club").mkdir()
    require_sandbox(root)
    shutil.copy(member_club.__file__, root)
    command = "python3 member_club.py"

    status, output = planc(root, "init", "--command", command, "--record", f"{command} use {style}")

    tested = re.findall(r"(?m)^  POST (?:/api)?/(\w+)\S* \(.*\) changes", output)
    assert (status, len(tested), "did not replay" in output) == (0, 8, False), output


def requests_for(body: object, answer: Answer):
    request = SentRequest("POST", "/rpc", (), json.dumps(body).encode())
    return guessed_requests(Recording([Exchange(ENTRY_POINT, request, answer)]))


@pytest.mark.parametrize(
    ("success", "failure", "condition"),
    [
        ('{"id": 1, "result": N}', '{"id": 1, "error": {"code": 3}}', "json.result == none"),
        ('{"gut": true}', '{"gut": false}', "json.gut != true"),
        ('{"ret": "ok"}', '{"ret": "no", "why": "down"}', 'json.ret != "ok"'),
        ('{"data": {"add": {"id": N}}}', '{"data": {"add": null}}', "json.data.add.id == none"),
        ('[{"result": N}]', '[{"error": "down"}]', "json[0].result == none"),
        (
            '{"rc": 0, "row": N}',
            '{"rc": 9, "row": null}',
            "code >= 300 or json.rc != 0 or json.row == none",
        ),
        ("{}", '{"fehler": "down"}', 'code != 200 or "{{}}" in text == false'),
    ],
)
def test_only_a_response_like_the_successful_ones_acknowledges(
    success: str, failure: str, condition: str
) -> None:
    recorded, *replays = (Answer(200, (), success.replace("N", each)) for each in "1234")
    bound = requests_for({"id": 1, "params": {"title": "green tea"}}, recorded)
    step, pages = bound.steps[0], [Page(each) for each in replays]

    found = printed(doubt(step, acknowledgement_of(bound, step, pages)))

    assert re.sub(r"[()]| or none", "", found) == condition
    assert is_accepted(step, pages[0])
    assert not is_accepted(step, Page(Answer(200, (), failure)))


def form(action: str, token: str) -> str:
    return f'<form action="{action}"><input type="hidden" name="t" value="{token}"></form>'


PAGES = {
    "second form": lambda token: form("/language", "other") + form("/posts", token),
    "script": lambda token: f'<script>app = {{"t": "{token}"}}</script>'.replace("/", r"\/"),
    "attribute": lambda token: f'<p data-page="{{&quot;t&quot;:&quot;{token}&quot;}}">',
    "second link": lambda token: (
        f'<a href="/a?t=other"><a href="/b?t={quote(token, safe="")}&x=1">'
    ),
    "link in JSON": lambda token: json.dumps({"next": f"/b?t={quote(token, safe='')}"}),
}


@pytest.mark.parametrize("place", PAGES)
@pytest.mark.parametrize("recorded", ["9fK2mQ7xL0pZ4vB8", "9fK2/Q7x+0pZ4vB="])
def test_a_token_is_found_whatever_characters_the_next_one_has(place: str, recorded: str) -> None:
    first, second = (Page(Answer(200, (), PAGES[place](e))) for e in (recorded, "/a7+Qw3e5R1t9Y=="))

    assert second.read(next(first.offers(recorded, "t", "", ())).source, {}) == "/a7+Qw3e5R1t9Y=="


def test_a_wrapped_value_gets_the_line_ends_of_a_browser() -> None:
    page = Page(Answer(200, (), form("/", "dDwtMTA4\nMzE0MjEw")))

    source = next(page.offers("dDwtMTA4\r\nMzE0MjEw", "t", "", ())).source

    assert page.read(source, {}) == "dDwtMTA4\r\nMzE0MjEw"


def test_a_box_is_not_found_by_the_text_of_the_row_above() -> None:
    row = '<tr class="row"><td><input type="checkbox" name="pk" value="{}">{}</td></tr>'
    page = Page(Answer(200, (), row.format(1, "Green tea") + row.format(2, "Not recorded")))
    anchors = [offers.Anchor(0, "Green tea", "note")]

    assert [len([*page.offers(each, "pk", "", anchors)]) for each in "12"] == [1, 0]


def test_a_page_is_parsed_once(monkeypatch: pytest.MonkeyPatch) -> None:
    parsed, parse, person = [], offers.field_value, Person()
    monkeypatch.setattr(offers, "field_value", lambda *given: parsed.append(1) or parse(*given))
    for _ in range(40):
        person.submit("/login", "/login", user="admin")

    guessed_requests(Recording(person.exchanges))

    assert len(parsed) == 40


@pytest.mark.parametrize(
    ("body", "is_read"),
    [
        ({"query": "fragment F on A { id } query { a { ...F } }"}, True),
        ({"query": "fragment F on A { id } mutation { add { ...F } }"}, False),
        ([{"query": "{ a }"}, {"query": "query { b }"}], True),
        ([{"query": "{ a }"}, {"query": "mutation { add }"}], False),
    ],
)
def test_graphql_without_a_mutation_is_a_read(body: object, is_read: bool) -> None:
    assert requests_for(body, Answer(200)).steps[0].is_read == is_read


def test_a_reason_quotes_the_response_without_recorded_values() -> None:
    class Full(Shop):
        def api(self, method, path, headers, body):
            return 422, {"why": f"no room for {headers['x-key']}"}

    person = Person()
    person.headers["x-key"] = "walnut"
    basic(person)

    reason = learned(person.exchanges, Full()).facts.learned_load.left_out[0][1]

    assert reason == 'it got 422 instead of 201; the response: {"why": "no room for ***"}'


def test_a_media_type_and_the_mark_of_a_script_are_no_secrets() -> None:
    kind = "application/vnd.ms-excel.sheet.macroEnabled.12"

    class Strict(Shop):
        def api(self, method, path, headers, body):
            is_known = (headers["x-requested-with"], headers["x-as"]) == ("XMLHttpRequest", kind)
            return super().api(method, path, headers, body) if is_known else (403, {})

    person = Person()
    person.headers = {"x-requested-with": "XMLHttpRequest", "x-as": kind}
    basic(person)

    assert set(learned(person.exchanges, Strict()).draft.variables) == {
        "RECORDED_USER",
        "APP_PASSWORD",
    }
