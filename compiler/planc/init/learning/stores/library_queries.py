"""Printer of a selection as a call of the library `stores`, for MongoDB and Redis."""

from collections.abc import Callable, Mapping
from typing import Any

from planc.init.binding.template_nodes import numbered_text
from planc.init.learning.stores.footprints import Query, Reader
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.tables import Table
from planc.init.recording.survey.request_templates import NUMBER, Place
from planc.syntax.printer import literal, printed


def library_queries(
    service: str,
    client: str,
    selection: Selection,
    source_of: Callable[[Table], Mapping[str, Any]],
    settings: Mapping[str, Any],
) -> tuple[Query, Query] | None:
    """`source_of` returns the fields that name a table, and `settings` has further fields."""
    anchor, condition = selection.anchor, selection.condition
    if any("." in str(step) or not str(step).isprintable() for e in selection.places for step in e):
        return None
    if not all(each.name.isprintable() for each in selection.tables):
        return None
    query = {**source_of(anchor.table), "field": _path(anchor.place)}
    if anchor.is_part:
        query["pattern"] = anchor.pattern
    if selection.links:
        query["join"] = [
            {**source_of(each.target), "from": _path(first), "to": _path(second)}
            for each in selection.links
            for first, second in each.pairs
        ]
    if condition is not None:
        keyword = "where_not" if condition.is_negated else "where"
        query[keyword] = {_path(condition.place): condition.value}
    if selection.times > 1:
        query["times"] = selection.times
    text = literal({**query, **settings})
    reader = Reader(service, client, "", use='use "planc/stores"')
    row = printed(numbered_text(NUMBER if anchor.is_part else anchor.template))
    return Query(reader, "values", "", text), Query(reader, "has", "", f"{text}, {row}")


def _path(place: Place) -> str:
    return ".".join(map(str, place))
