"""The holds and the lost answers that are worth a trial."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.points import commits_of_records, points_of
from planc_runtime.races.search.holds import holds, reads_before_change


def write_with(*texts, adds_to=()):
    changes = ("UPDATE", "INSERT")
    trace = [
        SqlStatement("web", "1", text, text, at, text.startswith(changes), text == "COMMIT")
        for at, text in enumerate(texts)
    ]
    return SimpleNamespace(
        places=[Place(Aspect.CELL, "jars", "id = 1", "grams")],
        trace=trace,
        change=Change(added={table: [{}] for table in adds_to}),
    )


def test_holds_without_a_conflict_between_them_are_one():
    write = write_with("SELECT jars", "UPDATE a", "UPDATE b", "UPDATE c", "UPDATE jars", "COMMIT")

    labels = [point.statement.label for _, point in holds(write.trace, write, write)]

    assert labels == ["UPDATE c", "UPDATE jars"]


def test_a_call_is_held_at_a_log_only_if_it_queries_that_log():
    work = ("COMMIT", "SELECT jars", "UPDATE jars")
    logging = write_with("INSERT runs", *work, adds_to=["runs"])
    locking = write_with("SELECT runs", "INSERT runs", "SELECT runs", *work, adds_to=["runs"])

    def places_of_holds(write):
        return [write.trace.index(point.statement) for _, point in holds(write.trace, write, write)]

    assert places_of_holds(logging) == [2]
    assert places_of_holds(locking) == [0, 4, 2, 3]


def test_the_first_query_of_a_new_connection_is_no_read_before_a_change():
    blind = write_with("", "BEGIN", "UPDATE jars", "COMMIT")
    careful = write_with("", "SELECT jars", "UPDATE jars", "COMMIT")

    assert not reads_before_change(blind.trace, blind, blind)
    assert reads_before_change(careful.trace, careful, careful)


def test_the_commit_of_a_record_differs_from_that_of_a_cache():
    write = write_with("UPDATE cache", "COMMIT", "UPDATE jars", "COMMIT", "UPDATE cache", "COMMIT")

    [point] = commits_of_records(list(points_of(write.trace)), write)

    assert point.statement is write.trace[3]


def test_a_point_does_not_match_the_same_statement_of_a_worker():
    [own] = write_with("COMMIT").trace
    of_worker = replace(own, sender="worker")
    _, point = points_of([of_worker, own])

    is_wanted = point.matcher()

    assert [is_wanted(each) for each in (of_worker, of_worker, own)] == [False, False, True]


@pytest.mark.parametrize(
    ("wanted", "of_timer"),
    [
        ("SET zone", ["SET", "UPDATE beats", "COMMIT"]),
        ("COMMIT", ["UPDATE beats", "COMMIT"]),
        ("SELECT jars where id", ["SELECT jars where due"]),
    ],
)
def test_a_point_does_not_count_the_statements_of_a_timer(wanted, of_timer):
    def statements(connection, texts):
        labels = [" ".join(e.split()[: 1 if e.startswith("SET") else 2]) for e in texts]
        return [
            SqlStatement("web", connection, label, text, 0.0, commits=text == "COMMIT")
            for label, text in zip(labels, texts, strict=True)
        ]

    own = statements("1", ["SET", "SELECT jars where id", "SET zone", "UPDATE jars", "COMMIT"])
    timer = statements("2", of_timer)
    [point] = (each for each in points_of(own) if each.statement.sql == wanted)

    held = next(filter(point.matcher(), [*timer, *own[:4], *timer, *own[4:]]))

    assert held is point.statement
