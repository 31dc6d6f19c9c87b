"""Routes in a query, links that change data, and ids that are all 1 in a fresh system."""

import re

from tests.commands.init import test_learning
from tests.commands.init.task_board import Board
from tests.commands.init.test_complete_learning import OpenDatabase, project
from tests.commands.init.test_learning import ENTRY_POINT, Person, sender

from planc.init.binding.acknowledgements import acknowledgement_of, is_accepted
from planc.init.binding.offers import Page
from planc.init.binding.steps import BoundRequests, Unique
from planc.init.load_requests import guessed_requests
from planc.init.printing.request_printer import doubt
from planc.init.recording.exchanges import Answer, Exchange, Recording, SentRequest
from planc.syntax.printer import printed

__all__ = ["project"]
FORM = "application/x-www-form-urlencoded"


def learned(use, kind: type[Board] = Board, *, has_database: bool = True):
    """Return the learned load and the text of its plan."""
    person, board = Person(), kind()
    person.send = sender(kind())
    use(person)
    database = OpenDatabase(board.database) if has_database else None
    plan = test_learning.learned(person.exchanges, board, database)
    return plan.facts.learned_load, re.sub(" +", " ", plan.text('use "compose.yaml"'))


def bound(*lines: tuple[str, str, str]) -> BoundRequests:
    """Each line has a method with its target, a body and a response."""
    exchanges = [
        Exchange(ENTRY_POINT, SentRequest(*start.split(), (), body.encode()), Answer(200, (), text))
        for start, body, text in lines
    ]
    return guessed_requests(Recording(exchanges))


def browse(person: Person) -> None:
    person("GET", "/")
    person(
        "POST",
        "/?unit=ListUnit&action=save",
        "title=My+garden&copyDefaultRoles=1",
        content_type=FORM,
    )
    person("POST", "/?unit=CardUnit&action=save&list_id=1", "title=Dig+it", content_type=FORM)
    person("GET", "/?unit=ListUnit&action=show&list_id=1")
    for action in ("show", "open", "follow", "jump"):
        person("GET", f"/?unit=CardUnit&action={action}&card_id=1")
    person("GET", "/?unit=CardStateUnit&action=close&card_id=1")
    person("GET", "/?unit=CardUnit&action=remove&card_id=1")


def test_routes_stay_and_no_check_follows_a_link_that_may_change_data() -> None:
    learned_load, text = learned(browse)

    assert [each.step.label for each in learned_load.writes] == [
        "POST /?unit=ListUnit&action=save",
        "POST /?unit=CardUnit&action=save",
    ]
    assert not re.search("action=(close|remove)", text)
    assert "copyDefaultRoles:" in text
    assert "env." not in text


def test_the_progress_tells_the_routes_at_one_path_apart(capsys) -> None:
    learned(browse)

    assert capsys.readouterr().out.splitlines() == [
        "  replaying POST /?unit=ListUnit&action=save with made-up values",
        "  replaying POST /?unit=CardUnit&action=save with made-up values",
    ]


def test_no_link_that_may_change_data_is_tried_as_a_read() -> None:
    sent = []

    class Watched(Board):
        def answer(self, method, path, headers, body):
            sent.extend(re.findall("action=(close|remove)", path))
            return super().answer(method, path, headers, body)

    learned(browse, Watched)

    assert sent == 2 * ["close", "remove"], "only the person and the replay have followed them"


def test_a_redirect_to_another_route_in_the_query_acknowledges_nothing() -> None:
    write = learned(browse)[0].writes[0]
    refusal = Answer(302, (("location", "/?unit=AuthUnit&action=login"),))

    assert write.acknowledgement.location == "/?unit=ListUnit&action=show"
    assert not is_accepted(write.step, Page(refusal))


def test_without_a_database_a_link_with_a_verb_is_named() -> None:
    learned_load, _ = learned(browse, has_database=False)

    assert "may change data" in dict(learned_load.left_out)["GET /?unit=CardUnit&action=remove"]


def test_words_that_a_person_typed_into_a_query_are_no_route() -> None:
    requests = bound(*((f"POST /add?who={e}", "", f"/?who={e}") for e in ("anna", "ben", "anna")))

    assert isinstance(requests.steps[0].slots[0].origin, Unique)


def test_the_id_of_the_owner_is_not_taken_for_that_of_the_record() -> None:
    class Named(Board):
        def created(self, card):
            return {"user_id": 1, "objectId": card}

    def use(person: Person) -> None:
        person.api("POST", "cards", {"title": "Dig it"})
        person.api("PUT", "cards/1", {"title": "Rake it"})

    learned_load, text = learned(use, Named)

    assert len(learned_load.writes) == 2
    assert "returns json.objectId" in text


def test_a_write_whose_id_no_replay_has_traced_is_named() -> None:
    """Without restores, nothing tells the first list from the first card within it."""

    def use(person: Person) -> None:
        person.api("POST", "lists", {"title": "My garden"})
        person.api("POST", "lists/1/cards", {"title": "Dig it"})
        person.api("GET", "lists/1/cards/1")
        person.api("DELETE", "lists/1/cards/1")

    learned_load, _ = learned(use)

    assert [write.step.route for write in learned_load.writes] == [
        "/api/lists",
        "/api/lists/{id}/cards",
    ]
    [(label, reason)] = learned_load.left_out
    assert label == "DELETE /api/lists/{id}/cards/{id}"
    assert reason.startswith("it got 404")


def test_a_reply_needs_only_the_creation_of_its_parent() -> None:
    record = '{"user_id": 1, "objectId": 1, "mail": "ann@example.org"}'
    requests = bound(
        ("POST /notes", '{"text": "Dig it", "mail": "ann@example.org"}', record),
        ("PUT /notes/1", '{"like": true}', record),
        ("POST /replies", '{"text": "Why", "mail": "ann@example.org", "pid": 1, "paid": 1}', "{}"),
    )
    *_, parent, paid = requests.steps[2].slots

    assert requests.steps[2].needs == {0}
    assert (parent.origin.source.place, paid.origin.value) == (("objectId",), 1)


def test_another_field_of_one_form_is_another_write() -> None:
    requests = bound(
        ("POST /notes", '{"title": "Dig it"}', '{"id": 1}'),
        ("PUT /notes/1", '{"title": "Rake it", "remark": ""}', "{}"),
        ("PUT /notes/1", '{"title": "", "remark": "Half done"}', "{}"),
        ("PUT /notes/1", '{"title": "", "remark": "All done"}', "{}"),
    )

    assert requests.omitted == {3}


def test_ids_without_an_underscore_come_from_the_creation() -> None:
    requests = bound(
        ("POST /wiki?action=add", '{"title": "Dig it"}', '{"pageid": 2, "newrevid": 2}'),
        ("POST /wiki?action=edit", '{"pageid": 2, "baserevid": 2}', '{"oldrevid": 2}'),
        ("POST /wiki?action=move", '{"fromid": 2}', "{}"),
    )

    places = [slot.origin.source.place for step in requests.steps[1:] for slot in step.body_slots]
    assert places == [("pageid",), ("newrevid",), ("pageid",)]


def test_an_id_of_any_name_from_the_same_route_precedes_that_of_another_record() -> None:
    requests = bound(
        ("POST /lists", '{"title": "My garden"}', '{"id": 1}'),
        ("POST /cards", '{"title": "Dig it"}', '{"entry_id": 1}'),
        ("GET /cards/1", "", "{}"),
    )

    assert requests.steps[2].needs == {1}


def test_the_fields_of_the_second_form_with_one_action_are_read_from_that_form() -> None:
    form = '<form class="{}" action="/notes/7"><input name="token" value="{}">{}</form>'
    page = form.format("drop", "a1b2c3d4e5f6", "")
    page += form.format("edit", "f6e5d4c3b2a1", 'Dig it <input name="was_open" value="1">')
    requests = bound(
        ("POST /notes", '{"title": "Dig it"}', '{"id": 7}'),
        ("GET /notes/7", "", page),
        ("PUT /notes/7", '{"token": "f6e5d4c3b2a1", "was_open": "1"}', "{}"),
    )

    other = Page(Answer(200, (), page.replace("Dig it", "")))
    values = [other.read(each.origin.source, {}) for each in requests.steps[2].body_slots]
    assert values == ["f6e5d4c3b2a1", "1"]


def test_a_redirect_to_the_login_below_the_records_acknowledges_nothing() -> None:
    requests = bound(("POST /users", '{"name": "Ann"}', ""))
    pages = [Page(Answer(302, (("location", f"/users/{each}"),))) for each in (1, 2)]

    guard = printed(
        doubt(requests.steps[0], acknowledgement_of(requests, requests.steps[0], pages))
    )

    pattern = guard.split('"')[-2]
    assert re.search(pattern, "http://localhost:8000/users/3")
    assert not re.search(pattern, "http://localhost:8000/users/sign_in?next=3")
