"""Tenants in the host, ids in lists, and forms that both create and update."""

import json
from base64 import b64decode, b64encode
from urllib.parse import parse_qsl, urlsplit

from tests.commands.init import test_learning
from tests.commands.init.task_board import Board
from tests.commands.init.test_complete_learning import OpenDatabase, project
from tests.commands.init.test_learning import ENTRY_POINT, Person, sender
from tests.commands.init.test_routes_and_ids import FORM, bound

from planc.init.binding.offers import Page
from planc.init.printing.plan_summary import summary_lines
from planc.init.recording.exchanges import Answer

__all__ = ["project"]
PASSWORD = "Garden-path-41"


class Forms(Board):
    def answer(self, method, path, headers, body):
        url = urlsplit(path)
        result = self.result(url.path, dict(parse_qsl(f"{url.query}&{body}")), headers)
        status, result = result if isinstance(result, tuple) else (200, result)
        return status, [], json.dumps(result)


def learned(kind: type[Forms], *requests: tuple[str, str, dict[str, str]]) -> tuple[int, str]:
    """Return the number of checked writes, and the plan with its summary."""
    person, board = Person(), kind()
    person.send = sender(kind())
    for path, body, headers in requests:
        person("POST" if body else "GET", path, body, content_type=FORM, **headers)
    plan = test_learning.learned(person.exchanges, board, OpenDatabase(board.database))
    lines = [plan.text('use "compose.yaml"'), *summary_lines(plan)]
    return len(plan.facts.writes), "\n".join(lines)


class Subscriptions(Forms):
    def result(self, path, fields, headers):
        if fields["environment"] != "Production":
            return 403, {"message": "The environment is not one of Production, Development"}
        card = int(fields.get("id") or self.add_card(None, ""))
        self.change(card, "title = ?, clicks = ?", fields["title"], fields["due"])
        return {"id": card}


def test_an_update_by_the_form_of_the_creation_is_checked() -> None:
    rest = "environment=Production&due=2020-06-15"
    count, text = learned(
        Subscriptions,
        ("/cards/add", f"id=&title=Dig+it&{rest}", {}),
        ("/cards/add", f"id=1&title=Rake+it&{rest}", {}),
    )

    assert count == 2, text
    assert "update_card(" in text
    assert 'environment: "Production"' in text
    assert "env." not in text


class Tenants(Forms):
    def result(self, path, fields, headers):
        user = b64decode(headers["authorization"][6:]).decode().partition(":")[0]
        if path == "/users":
            return {"ok": bool(self.add_list(fields["username"]))} if user == "root" else (401, {})
        if not self.one("select id from lists where title = ?", user):
            return 401, {}
        if path == "/me":
            return {"name": user}
        if (path, headers.get("host")) != (f"/{user}/add", f"{user}.{ENTRY_POINT.host}"):
            return 404, {}
        return {"id": self.add_card(None, fields["title"])}


def test_a_tenant_that_an_administrator_creates_is_made_up_everywhere() -> None:
    root, alice = (
        {"authorization": f"Basic {b64encode(each.encode()).decode()}"}
        for each in ("root:Trial-only-19", f"alice:{PASSWORD}")
    )
    count, text = learned(
        Tenants,
        ("/users", f"username=alice&password={PASSWORD}", root),
        ("/me", "", alice),
        ("/alice/add", "title=Dig+it", {**alice, "host": f"alice.{ENTRY_POINT.host}"}),
    )

    assert count == 1, text
    assert "create_card(" in text
    assert not any(each in text for each in ("alice", "username: env.", "shows_me"))


def test_a_recording_without_a_checked_write_refers_to_the_reasons() -> None:
    class Forgetful(Forms):
        def result(self, path, fields, headers):
            return {}

    _, text = learned(Forgetful, ("/cards", "title=Dig+it", {}))

    assert "a checked write: each recorded one was left out" in text


def test_an_id_in_a_json_list_is_found_by_the_text_of_its_row() -> None:
    row = '{{"id":{},"user_id":2,"title":"{}"}}'.format
    requests = bound(
        ("POST /import", '{"title": "Dig it"}', "{}"),
        ("GET /feeds", "", f"[{row(1, 'Dig it')}]"),
        ("DELETE /feeds/1", "", "{}"),
    )
    page = Page(Answer(200, (), f"[{row(1, 'Old')},{row(8, 'New7000001')}]"))

    assert page.read(requests.steps[2].slots[0].origin.source, {0: 7000001}) == "8"


def test_each_link_of_a_row_has_its_own_token() -> None:
    row = '<a href="/?do=edit&key={0}&nonce=26845d852{1}">'
    row += '<a href="/?do=drop&key={0}&nonce=e719d76b0{1}">'
    requests = bound(
        ("POST /links", '{"key": "seeds"}', "{}"),
        ("GET /links", "", row.format("seeds", 1)),
        ("GET /?do=edit&key=seeds&nonce=26845d8521", "", "{}"),
        ("GET /?do=drop&key=seeds&nonce=e719d76b01", "", "{}"),
    )
    page = Page(Answer(200, (), row.format("old", 2) + row.format("new7000001", 3)))

    found = [page.read(each.slots[-1].origin.source, {0: 7000001}) for each in requests.steps[2:]]
    assert found == ["26845d8523", "e719d76b03"]


def test_a_slug_that_an_edit_keeps_comes_from_its_form() -> None:
    requests = bound(
        ("POST /posts", '{"title": "First frost"}', '{"id": 7}'),
        ("GET /posts/7", "", '<input name="slug" value="first-frost">'),
        ("PUT /posts/7", '{"slug": "first-frost", "body": "Dig it"}', "{}"),
    )

    assert requests.steps[2].needs == {0, 1}
