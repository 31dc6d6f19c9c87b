"""Each usual kind of write gets the check of its own effect or is named, in each style of API."""

import pytest
from tests.commands.init.issue_tracker import Extensions, Forms, GraphQl, Links, Rest, Trpc
from tests.commands.init.test_complete_learning import project
from tests.commands.init.test_routes_and_ids import learned

__all__ = ["project"]
LEFT_OUT = "left out"
SESSION = [
    ("create", "project", {"title": "My garden"}, "+projects"),
    ("create", "issue", {"title": "Dig it", "size": "small", "project_id": 1}, "+issues"),
    ("create", "label", {"title": "Very urgent"}, "+labels"),
    ("create", "comment", {"title": "Half done", "issue_id": 1}, "+comments"),
    ("get", "issue", {"id": 1}, ""),
    ("update", "issue", {"id": 1, "title": "Rake it"}, "+issues"),
    ("update", "issue", {"id": 1, "done": True}, "+issues where done is 1"),
    ("update", "issue", {"id": 1, "done": False}, LEFT_OUT),
    ("update", "issue", {"id": 1, "status_id": 5}, LEFT_OUT),
    ("update", "issue", {"id": 1, "due": "2017-03-04"}, LEFT_OUT),
    ("star", "issue", {"id": 1}, LEFT_OUT),
    ("tag", "issue", {"id": 1, "label_id": 1}, "+taggings"),
    ("unstar", "issue", {"id": 1}, LEFT_OUT),
    ("untag", "issue", {"id": 1, "label_id": 1}, LEFT_OUT),
    ("trash", "issue", {"id": 1}, "-issues where deleted_at is null"),
    ("restore", "issue", {"id": 1}, LEFT_OUT),
    ("update", "setting", {"title": "Our tracker"}, LEFT_OUT),
    ("get", "setting", {}, ""),
    ("delete", "comment", {"id": 1}, "-comments"),
    ("delete", "project", {"id": 1}, "-projects"),
]


def effect(write) -> str:
    for mark in write.footprint.marks:
        return "+-"[mark.is_removed] + mark.description.removeprefix("a row in ")
    return ""


@pytest.mark.sampled(2)
@pytest.mark.parametrize("style", [Extensions, Links, GraphQl, Trpc])
def test_each_write_is_checked_by_its_effect_or_named(style: type[Rest]) -> None:
    def use(person) -> None:
        for verb, noun, fields, _ in SESSION:
            style().request(person, verb, noun, dict(fields))

    learned_load, text = learned(use, style)

    effects = [expected for *_, expected in SESSION if expected]
    assert len(learned_load.left_out) == effects.count(LEFT_OUT)
    assert list(map(effect, learned_load.writes)) == [each for each in effects if each != LEFT_OUT]
    assert "setting" not in text.partition(" mix ")[2].partition("}")[0]


def test_a_write_whose_id_leaves_the_first_page_of_its_list_is_named() -> None:
    def use(person) -> None:
        Forms().request(person, "create", "project", {"title": "My garden"})
        Forms().request(person, "delete", "project", {"id": 1})

    learned_load, _ = learned(use, Forms)

    assert list(map(effect, learned_load.writes)) == ["+projects"]
    assert [label for label, _ in learned_load.left_out] == ["POST /projects/{id}/delete"]
