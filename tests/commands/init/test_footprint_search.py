"""Beside another database, a Redis key counts only as the result of a job."""

from __future__ import annotations

import pytest

from planc.optional.init.learning.stores.footprint_search import FootprintSearch
from planc.optional.init.learning.stores.footprints import Query, Replays
from planc.optional.init.learning.stores.library_queries import library_queries
from planc.optional.init.learning.stores.selections import Selection
from planc.optional.init.learning.stores.snapshots import Snapshot
from planc.optional.init.learning.stores.store import Store
from planc.optional.init.learning.stores.tables import Row, Table

NUMBERS = (7310001, 7310002, 7310003)


class Described(Store):
    def read(self) -> list[Row]:
        return []

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        return library_queries(self.service, "client", selection, lambda table: {}, {})

    def close(self) -> None:
        pass


@pytest.mark.parametrize(
    ("early", "late", "has_unreadable", "expected"),
    [
        (["orders", "mail:*"], [], False, ["orders"]),
        (["orders"], ["mail:*"], False, ["orders", "mail:*"]),
        (["orders"], ["order:*"], False, ["orders"]),
        (["order:*"], [], False, ["order:*"]),
        (["order:*"], [], True, []),
    ],
)
def test_which_keys_count(
    early: list[str], late: list[str], has_unreadable: bool, expected: list[str]
) -> None:
    sql, redis = Described("db"), Described("redis")
    redis.is_secondary = True
    stores = {each.serial: each for each in (sql, redis)}

    def snapshot(names: list[str]) -> Snapshot:
        rows = (
            Row(
                Table((redis if "*" in name else sql).serial, "", name, key=("id",)),
                {"id": index, "to" if name == "mail:*" else "item": f"tea{number}"},
            )
            for name in names
            for index, number in enumerate(NUMBERS)
        )
        return Snapshot(NUMBERS, rows, dict.fromkeys(stores, True))

    snapshots = snapshot([]), [snapshot(early)], snapshot(early + late)
    search = FootprintSearch(stores, *snapshots, set(), has_unreadable=has_unreadable)

    found = search.footprint(Replays(NUMBERS))

    assert [each.description.split()[-1] for each in found.marks] == expected
    assert len(found.left_out) == len(early + late) - len(expected)


@pytest.mark.parametrize(
    ("copies", "expected"), [(["feed", "search"], set()), (["ledger"], {"ledger"})]
)
def test_a_text_of_its_own_counts_and_widely_spread_copies_do_not(
    copies: list[str], expected: set[str]
) -> None:
    store = Described("db")
    texts = {"pages": "tea", **dict.fromkeys(copies, "tea"), "contents": "leaf"}
    rows = (
        Row(Table(store.serial, "", name, key=("id",)), {"id": index, "text": f"{text}{number}"})
        for name, text in texts.items()
        for index, number in enumerate(NUMBERS)
    )
    before, after = (Snapshot(NUMBERS, each, {store.serial: True}) for each in ([], rows))

    search = FootprintSearch({store.serial: store}, before, [after], after, set())

    marks = search.footprint(Replays(NUMBERS)).marks
    assert {each.description.split()[-1] for each in marks} == {"pages", "contents", *expected}
