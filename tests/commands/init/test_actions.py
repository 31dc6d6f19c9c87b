"""The plan of a recording has one line for each action, and finds each value by its place."""

import json
import re
import shutil
from functools import partial
from pathlib import Path
from urllib.parse import urlencode

import pytest
from tests.commands.init import note_board
from tests.commands.init.note_board import Board
from tests.commands.init.test_learning import Person, sender
from tests.commands.init.test_recorded_plans import both_ways, files_of, project, replayed_plan

from planc.cli.main import main
from planc.init.recorded_plan.plan_printer import RecordedPlan
from planc.init.recorded_plan.running_stack import Touch
from planc_formats.compose.loader import load_stack

__all__ = ["project"]


def visitor(application):
    person = Person()
    person.send = sender(application)
    return person


def submit(person, page, action, **typed):
    hidden = dict(re.findall(r'name="(\w+)" value="(\w+)"', person("GET", page).text))
    kind = "application/x-www-form-urlencoded"
    answer = person("POST", action, urlencode(hidden | typed), content_type=kind)
    if location := dict(answer.headers).get("location"):
        person("GET", location)
    return answer


def with_notes(**options):
    person = visitor(Board(**options))
    for text in ("Buy milk", "Call home"):
        submit(person, "/notes/new", "/notes", text=text)
    person("GET", "/notes")
    submit(person, "/notes/2", "/notes/2", text="Call Ann")
    return person.exchanges


def calls_in(text):
    return re.findall(r"call web_client\.(\w+)", text)


@both_ways
def test_a_form_is_one_line_with_the_name_of_its_button(restores):
    _, text = replayed_plan(with_notes(), Board(), restores=restores)

    assert calls_in(text) == ["add_note", "add_note_again", "get_notes", "save_note"]
    assert ("hidden_fields(text, \"form[action='/notes']\")" in text) == restores
    assert re.search(r"""page_values\(text, "tr:contains\('[\w ]+'\) a::attr\(href\)"\)""", text)
    assert 'receipt"' not in text


@pytest.mark.process
def test_the_printed_calls_do_what_the_user_did():
    plan, _ = replayed_plan(with_notes(), Board())
    text = plan.text("")
    calls = "\n".join(re.findall(r".*call web_client.*", text))
    client = text[text.index("client web_client") :].replace(
        "ok on", 'all_notes() GET "/notes" returns page_values(text, "tr td:nth-of-type(1)")\nok on'
    )
    first, _, third = re.findall(r'text: "([\w ]+)', client)
    Path("planc.yaml").write_text("pytest: isolated\n")
    shutil.copy(note_board.__file__, "plans")
    Path("plans/board.plan").write_text(f"""plan "Board"
service board {{
  python "note_board:main"
  ports http 8000
  ready GET "/notes" on http within 5s
}}
cluster web {{ nodes 1 of board }}
scenario "in order" {{
{calls}
expect call web_client.all_notes() on web has count(captures(value, "^{first}$|^{third}")) == 2
}}
{client}""")

    assert main(["run", "--on", "sim"]) == 0


def test_a_page_after_a_redirect_stays_if_the_next_action_needs_it():
    class Hidden(Board):
        def answer(self, method, path, headers, body):
            status, fields, text = super().answer(method, path, headers, body)
            return status, [*fields, ("set-cookie", "seen=1")], text

    person = visitor(Hidden(needs_receipt=True))
    person("GET", "/notes")
    for text in ("Buy milk", "Call home"):
        submit(person, "/notes/new", "/notes", text=text)

    plan, text = replayed_plan(person.exchanges, Hidden(needs_receipt=True))

    assert plan.replayed.refused_writes == []
    assert calls_in(text)[1:4] == ["add_note", "get_receipt", "add_note_again"]


def test_the_page_after_a_write_to_several_tables_is_listed_once(monkeypatch):
    class WithTickets(Board):
        def add(self, kind, text):
            super().add("tickets", text)
            return super().add(kind, text)

    monkeypatch.setattr(Touch, "adds_rows", True)

    _, text = replayed_plan(with_notes(), WithTickets())

    assert calls_in(text)[:4] == ["add_note", "get_receipt", "add_note_again", "get_notes"]


def test_a_hidden_field_that_each_click_changes_stays_a_constant():
    submit(person := visitor(Board()), "/lamp", "/lamp")

    _, text = replayed_plan(person.exchanges, Board())

    assert calls_in(text) == ["switch_lamp"]
    assert 'form { token: token_value, to: "on" }' in text


def test_a_value_in_a_text_is_found_without_its_markup():
    person = visitor(Board())
    key = re.search(r"T-\d+", submit(person, "/lamp", "/tickets").text)[0]
    person("GET", f"/tickets/{key}")

    _, text = replayed_plan(person.exchanges, Board())

    assert 'returns first(page_values(text, "td.code"))' in text


LINK = '<a href="/notes/{k}">open</a>'


@pytest.mark.parametrize(
    ("row", "texts", "selector"),
    [
        (
            '<li><b>Note</b><input value="{v}"><br>' + LINK,
            ("Buy milk", "Call home"),
            "li:has([value",
        ),
        ("<dt>{v}<dd>" + LINK, ("Buy milk", "Call home"), "') + dd a::attr(href)"),
        ("<li>{v} " + LINK, ("Buy milk", "Call home", "Call home"), "li:contains('"),
        ("<li><!-- {v} -->" + LINK, ("Buy milk", "Call home"), "li:nth-of-type(2) a"),
    ],
    ids=["in a field", "in the element before", "in two rows", "not shown"],
)
def test_an_id_has_a_selector_wherever_the_text_of_its_record_is(row, texts, selector):
    class Listing(Board):
        def answer(self, method, path, headers, body):
            if (method, path) != ("GET", "/notes"):
                return super().answer(method, path, headers, body)
            rows = (row.format(k=k, v=v) for k, v in self.state["notes"].items())
            return 200, [], f"<main>{''.join(rows)}</main>"

    person = visitor(Listing())
    for text in texts:
        submit(person, "/notes/new", "/notes", text=text)
    person("GET", "/notes")
    submit(person, f"/notes/{len(texts)}", f"/notes/{len(texts)}", text="Call Ann")

    plan, text = replayed_plan(person.exchanges, Listing())

    assert plan.replayed.refused_writes == []
    assert selector in text
    assert "(?s)" not in text


def test_a_row_in_json_is_found_by_its_text():
    class Listing(Board):
        def answer(self, method, path, headers, body):
            notes = self.state["notes"]
            if method == "POST":
                self.add("notes", json.loads(body)["text"])
            elif method == "DELETE" and not notes.pop(int(path.rpartition("/")[2]), None):
                return 404, [], "{}"
            rows = [{"id": key, "text": text} for key, text in notes.items()]
            return 200, [], json.dumps({"notes": rows} if method == "GET" else {})

    person = visitor(Listing())
    for text in ("Buy milk", "Call home"):
        person("POST", "/notes", json.dumps({"text": text}), content_type="application/json")
    person("GET", "/notes")
    person("DELETE", "/notes/2")

    _, text = replayed_plan(person.exchanges, Listing())

    assert re.search(r'returns first\(items_with\(json\.notes, "[\w ]+"\)\)\.id', text)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("", ""),
        ("crash web", 'crash web\n    xfail duplicate by web_client.add_note "known"'),
        pytest.param("    crash web\n", "", marks=pytest.mark.nightly),
    ],
)
def test_a_saved_plan_is_updated_with_its_edits(before, after):
    replayed = replayed_plan(with_notes(), Board())[0].replayed
    plan_of = partial(RecordedPlan, replayed, load_stack(".", ["compose.yaml"]), [], [], {})
    for path, text in files_of(plan_of()).texts.items():
        Path(path).write_text(text)
    saved = Path("plans/stack.plan")
    saved.write_text(edited := saved.read_text().replace(before, after))

    files = files_of(plan_of())

    assert (files.path, files.notes) == (str(saved), [])
    assert files.texts[str(saved)] == edited
