"""Beside another database, a Redis key counts only as the result of a job."""

from unittest.mock import Mock

import pytest

from planc.init.binding.acknowledgements import Acknowledgement
from planc.init.learning.learned_load import ReadBack, Write
from planc.init.learning.stores.footprint_search import FootprintSearch
from planc.init.learning.stores.footprints import Query, Replays
from planc.init.learning.stores.library_queries import library_queries
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Row, Table
from planc.init.printing.check_printer import CheckPrinter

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


@pytest.mark.parametrize(
    ("column", "is_late", "expected"),
    [
        ("deliveries", True, "is not 0"),
        ("deliveries", False, "is 1"),
        ("notified", True, "is not 0"),
    ],
)
def test_a_job_may_count_twice_and_a_request_may_not(
    column: str, is_late: bool, expected: str
) -> None:
    store = Described("db")

    def snapshot(count: int) -> Snapshot:
        table = Table(store.serial, "", "orders", key=("id",))
        rows = (
            Row(table, {"id": index, "item": f"tea{number}", column: count})
            for index, number in enumerate(NUMBERS)
        )
        return Snapshot(NUMBERS, rows, {store.serial: True})

    snapshots = snapshot(0), [snapshot(0 if is_late else 1)], snapshot(1)
    search = FootprintSearch({store.serial: store}, *snapshots, set())

    (mark,) = search.footprint(Replays(subject=NUMBERS)).marks

    assert mark.description == f"a row in orders where {column} {expected}"


@pytest.mark.parametrize(
    ("shown", "expected"),
    [({"billed"}, "bookings"), ({"12"}, "bills"), (set(), None), ({"billed", "12"}, None)],
)
def test_a_read_is_compared_with_the_table_whose_values_it_shows(
    shown: set[str], expected: str | None
) -> None:
    store = Described("db")
    rows = (
        Row(Table(store.serial, "", name, key=("code",)), {"code": f"tea{number}", **cells})
        for name, cells in {"bills": {"cents": 12}, "bookings": {"state": "billed"}}.items()
        for number in NUMBERS
    )
    before, after = (Snapshot(NUMBERS, each, {store.serial: True}) for each in ([], rows))
    search = FootprintSearch({store.serial: store}, before, [after], after, set())
    write = Write(Mock(index=0), Acknowledgement(), search.footprint(Replays(NUMBERS)))
    read = ReadBack(Mock(), 0, values=frozenset({f"tea{NUMBERS[0]}", *shown}))

    twin = CheckPrinter(Mock(), write, Mock(), has_worker=False).twin(read)

    assert (twin and twin.table) == expected
