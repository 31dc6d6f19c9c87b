"""Each usual kind of write gets the check of its own effect, in each style of API."""

from __future__ import annotations

import pytest
from tests.commands.init.issue_tracker import Extensions, Forms, GraphQl, Links, Rest, Trpc
from tests.commands.init.test_complete_learning import project
from tests.commands.init.test_routes_and_ids import learned

__all__ = ["project"]
SESSION = [
    ("create", "project", {"title": "My garden"}, "+projects"),
    ("create", "issue", {"title": "Dig it", "size": "small", "project_id": 1}, "+issues"),
    ("create", "label", {"title": "Very urgent"}, "+labels"),
    ("create", "comment", {"title": "Half done", "issue_id": 1}, "+comments"),
    ("get", "issue", {"id": 1}, ""),
    ("update", "issue", {"id": 1, "title": "Rake it"}, "+issues"),
    ("update", "issue", {"id": 1, "done": True}, "+issues where done is 1"),
    ("update", "issue", {"id": 1, "done": False}, "+issues where done is 0"),
    ("update", "issue", {"id": 1, "status_id": 5}, "+issues where status_id is 5"),
    ("update", "issue", {"id": 1, "due": "2017-03-04"}, "+issues where due is '2015-01-01'"),
    ("star", "issue", {"id": 1}, "+stars"),
    ("tag", "issue", {"id": 1, "label_id": 1}, "+taggings"),
    ("unstar", "issue", {"id": 1}, "-stars"),
    ("untag", "issue", {"id": 1, "label_id": 1}, "-taggings"),
    ("trash", "issue", {"id": 1}, "-issues where deleted_at is null"),
    ("restore", "issue", {"id": 1}, "+issues where deleted_at is null"),
    ("update", "setting", {"title": "Our tracker"}, "overwrites"),
    ("get", "setting", {}, ""),
    ("delete", "comment", {"id": 1}, "-comments"),
    ("delete", "project", {"id": 1}, "-projects"),
]


def effect(write) -> str:
    for mark in write.footprint.marks:
        return "+-"[mark.is_removed] + mark.description.removeprefix("a row in ")
    return "overwrites" * write.overwrites


@pytest.mark.sampled(2)
@pytest.mark.parametrize("style", [Forms, Extensions, Links, GraphQl, Trpc])
def test_each_write_is_checked_by_its_effect(style: type[Rest]) -> None:
    def use(person) -> None:
        for verb, noun, fields, _ in SESSION:
            style().request(person, verb, noun, dict(fields))

    lesson, text = learned(use, style)

    assert lesson.left_out == []
    assert list(map(effect, lesson.writes)) == [each for *_, each in SESSION if each]
    assert "setting" not in text.partition(" mix ")[2].partition("}")[0]
