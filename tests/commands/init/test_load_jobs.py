"""The learner of a load waits for the jobs of its writes, and for nothing else."""

import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing

import pytest
from tests.commands.init.guessed_plans import Clock
from tests.commands.init.recorded_shop import Shop
from tests.commands.init.test_complete_learning import OpenDatabase
from tests.commands.init.test_learning import Person, basic, replayed_from, sender

from planc.init.learning import learner, write_trials
from planc.init.learning.learned_load import Write
from planc.init.learning.learner import Learner
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.load_requests import recorded_requests

SCHEMA = """create table boards (id integer primary key, title text);
create table receipts (id integer primary key, board_id integer);
create table scheduler (id integer primary key, runs integer);
insert into scheduler values (1, 0)"""


class ShopWithJobs(Shop, Clock):
    """Each board gets a receipt after a delay, and a timer counts whenever time passes."""

    delay: float | None = None

    def __init__(self, database: sqlite3.Connection) -> None:
        super().__init__()
        self.database, self.due = database, {}

    def add(self, kind, fields):
        row = super().add(kind, fields)
        self.database.execute("insert into boards values (:id, :title)", row)
        if self.delay is not None:
            self.due[row["id"]] = self.now + self.delay
        return row

    def sleep(self, seconds: float) -> None:
        super().sleep(seconds)
        self.database.execute("update scheduler set runs = runs + 1")
        for board in [board for board, time in self.due.items() if time <= self.now]:
            del self.due[board]
            self.database.execute("insert into receipts (board_id) values (?)", [board])


@pytest.fixture
def shop(monkeypatch: pytest.MonkeyPatch) -> Iterator[ShopWithJobs]:
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as database:
        database.executescript(SCHEMA)
        shop = ShopWithJobs(database)
        monkeypatch.setattr(write_trials, "time", shop)
        monkeypatch.setattr(learner, "_BURST", 10)
        yield shop


def learned_write(
    shop: ShopWithJobs,
    *,
    has_worker: bool = False,
    declared: int = 0,
    reached: Callable[[], frozenset[str]] = frozenset,
) -> Write:
    basic(person := Person())
    replayed = replayed_from(person.exchanges[:1], sender(Shop()), {})
    replayed.requests[0].slow_jobs = {"receipts": declared} if declared else {}
    with closing(SystemStores({})) as stores:
        stores._add("application", OpenDatabase(shop.database), None)
        learning = Learner(recorded_requests(replayed), sender(shop), lambda: reached)
        learning.prepare(stores, has_worker=has_worker)
        learning.send(is_held=False)
        learning.conclude()
    [write] = learning.learned_load.writes
    return write


@pytest.mark.parametrize(("delay", "has_worker"), [(0.1, False), (1.9, False), (4.9, True)])
def test_a_late_job_gets_a_check(shop: ShopWithJobs, delay: float, has_worker: bool) -> None:
    shop.delay = delay

    marks = learned_write(shop, has_worker=has_worker).footprint.marks

    assert {each.table: each.is_late for each in marks} == {"boards": False, "receipts": True}


@pytest.mark.parametrize(("declared", "tables"), [(0, ["boards"]), (20, ["boards", "receipts"])])
def test_a_slow_job_gets_a_check_if_the_recorded_plan_has_seen_it(
    shop: ShopWithJobs, declared: int, tables: list[str]
) -> None:
    shop.delay = 8

    marks = learned_write(shop, has_worker=True, declared=declared).footprint.marks

    assert [each.table for each in marks] == tables


def test_a_timer_is_neither_checked_nor_awaited(shop: ShopWithJobs) -> None:
    marks = learned_write(shop).footprint.marks

    assert [each.table for each in marks] == ["boards"]
    assert shop.now < 3


def test_a_write_reaches_the_services_that_both_fitting_replays_reach(shop: ShopWithJobs) -> None:
    receivers = iter([frozenset({"web", "db", "auth"}), frozenset({"web", "db", "metrics"})])

    assert learned_write(shop, reached=receivers.__next__).reaches == {"web", "db"}
