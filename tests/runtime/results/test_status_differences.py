"""Statuses survive being stored as differences, and logs with whole statuses still open."""

import json
from itertools import pairwise
from pathlib import Path
from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.results.events import StatusEvent, read_events
from planc_runtime.results.status_differences import stored_form, with_whole_statuses

STATUSES = st.recursive(
    st.sampled_from([None, 1, 2, "a", [], [{"a": 1}]]),
    lambda inner: st.dictionaries(st.sampled_from(["a", "b", "c", 7]), inner, max_size=3),
    max_leaves=8,
)


def through_json(value: Any) -> Any:
    return json.loads(json.dumps(value))


@given(st.lists(STATUSES, max_size=6))
def test_differences_give_the_statuses_back(statuses: list[Any]) -> None:
    forms = (stored_form(*pair) for pair in pairwise([None, *statuses]))
    events = through_json([{"kind": "status", "node": "n1", **form} for form in forms])
    assert [each["fields"] for each in with_whole_statuses(events)] == through_json(statuses)


def test_a_difference_has_only_what_has_changed() -> None:
    earlier = {"stats": {"hits": 1, "misses": 0}, "name": "a", "link": "up"}
    later = {"stats": {"hits": 2, "misses": 0}, "name": "a"}
    assert stored_form(earlier, later) == {"changed": {"stats": {"hits": 2}}, "removed": [["link"]]}


def test_each_node_has_its_own_status_in_both_forms(tmp_path: Path) -> None:
    lines = [
        {"node": "n1", "fields": {"term": 1, "id": 1}, "version": 2},
        {"node": "n2", "fields": {"term": 1, "id": 2}},
        {"node": "n1", "changed": {"term": 2}},
        {"node": "n2", "fields": {"id": 3}},
    ]
    text = "".join(json.dumps({"kind": "status", "t": 0, **each}) + "\n" for each in lines)
    (tmp_path / "events.jsonl").write_text(text)
    statuses = [each.fields for each in read_events(tmp_path) if isinstance(each, StatusEvent)]
    assert statuses == [{"term": 1, "id": 1}, {"term": 1, "id": 2}, {"term": 2, "id": 1}, {"id": 3}]
