"""The oracle of `explore together`, against every interleaving of small programs."""

import copy
import itertools
import json
import time
import uuid
from collections import Counter
from dataclasses import replace
from functools import partial

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.races.judge.oracle import (
    RunOutcome,
    Serial,
    judge_effects,
    judge_interruption,
    judge_overlap,
    judge_retry,
)
from planc_runtime.races.judge.relevance import Relevance
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.facts import Sighting
from planc_runtime.races.stack.table_comparison import change_between
from planc_vocabulary.overlaps import Harm

START = {
    "accounts": [{"id": 1, "balance": 100, "name": "old", "doc": '{"tags": []}', "at": 0}],
    "meters": [{"id": 1, "paid_until": int(time.time()) + 600, "seen": time.time(), "plate": ""}],
    "archive": [],
    "items": [{"id": 1, "word": "kept"}],
    "audit_log": [],
}
IDS = itertools.count(2)


# A program yields between its statements, and returns whether it acknowledges.
def deposit(db):
    balance = db["accounts"][0]["balance"]
    yield
    db["accounts"][0].update(balance=balance + 10, at=time.time())
    return True


def atomic_deposit(db):
    yield
    db["accounts"][0]["balance"] += 10
    return True


def withdraw(db):
    if db["accounts"][0]["balance"] < 80:
        return False
    yield
    db["accounts"][0]["balance"] -= 80
    return True


def save(db):
    row = dict(db["accounts"][0])
    yield
    db["accounts"][0].update(row, name="new")
    return True


def rename(db):
    is_new = db["accounts"][0]["name"] != "other"
    yield
    db["accounts"][0]["name"] = "other"
    if is_new:
        db["audit_log"].append({"id": next(IDS), "line": "renamed"})
    return True


def tag(db):
    doc = db["accounts"][0]["doc"]
    yield
    db["accounts"][0]["doc"] = doc.replace("[", f'["{uuid.uuid4()}",').replace(",]", "]")
    return True


def add_once(db):
    is_absent = all(each["word"] != "once" for each in db["items"])
    yield
    if is_absent:
        db["items"].append({"id": next(IDS), "word": "once"})
    return True


def welcome(db):
    is_new = db["accounts"][0]["name"] == "old"
    yield
    if is_new:
        db["accounts"][0]["name"] = "welcomed"
        db["accounts"][0]["balance"] += 10
    return True


def optimistic(db):
    balance = db["accounts"][0]["balance"]
    yield
    if db["accounts"][0]["balance"] != balance:
        return False
    db["accounts"][0]["balance"] = balance + 10
    return True


def rewrite(db):
    db["items"].clear()
    yield
    db["items"] += [{"id": next(IDS), "word": each} for each in ("kept", "added")]
    return True


def short_id():
    """Return an id that does not look like one."""
    return f"user{next(IDS)}"


def sign_up(db):
    yield
    user = short_id()
    db["items"].append({"id": next(IDS), "word": json.dumps({"acl": {user: {"read": True}}})})
    return True


def share(db):
    doc = json.loads(db["accounts"][0]["doc"])
    yield
    db["accounts"][0]["doc"] = json.dumps(doc | {short_id(): "reader"})
    return True


def atomic_share(db):
    yield
    doc = json.loads(db["accounts"][0]["doc"])
    db["accounts"][0]["doc"] = json.dumps(doc | {short_id(): "reader"})
    return True


def outcome(programs, schedule, acknowledged=None, relevance=None):
    db = copy.deepcopy(START)
    running, results = [each(db) for each in programs], {}
    for index in schedule:
        try:
            next(running[index])
        except StopIteration as end:
            results.setdefault(index, end.value)
    before, after = ({k: TableRows(("id",), v) for k, v in e.items()} for e in (START, db))
    change = change_between(before, after)
    answers = acknowledged or tuple(results.get(each, False) for each in range(len(programs)))
    relevance = relevance or Relevance()
    facts, all_facts = relevance.of(change), relevance.with_bookkeeping(change)
    return RunOutcome(facts, answers, change, all_facts, renewed=relevance.renewals(change))


def having_repeated(*programs, seconds_later=2.0):
    relevance = having_seen(*programs)
    for program in programs:
        first, second = (outcome([program], (0, 0)).change for _ in range(2))
        relevance.learn_repetition(first, replace(second, read_at=first.read_at + seconds_later))
    return relevance


def having_seen(*programs):
    relevance = Relevance()
    writes = [Sighting(str(each), outcome([each], (0, 0)).change, ()) for each in programs]
    relevance.bookkeeping.learn_calls([], writes)
    return relevance


def serial_runs(a, b, relevance=None):
    run = partial(outcome, relevance=relevance)
    both = (run([a, b], each) for each in ((0, 0, 1, 1), (1, 1, 0, 0)))
    return Serial(run([a], (0, 0)), run([b], (0, 0)), *both)


def harms(a, b, relevance=None):
    schedules = set(itertools.permutations((0, 0, 1, 1)))
    trials = (outcome([a, b], each, relevance=relevance) for each in schedules)
    serial, kept = serial_runs(a, b, relevance), (relevance or Relevance()).bookkeeping
    found = (judge_overlap(e, serial, kept.notes_in(e.change), kept.histories) for e in trials)
    return {each.harm for each in found if each is not None and not each.needs_read}


@pytest.mark.parametrize(
    ("a", "b", "harm"),
    [
        (deposit, deposit, Harm.LOST_UPDATE),
        (save, atomic_deposit, Harm.LOST_UPDATE),
        (tag, tag, Harm.LOST_UPDATE),
        (withdraw, withdraw, Harm.DUPLICATE),
        (welcome, welcome, Harm.DUPLICATE),
        (add_once, add_once, Harm.DUPLICATE),
        (rewrite, rewrite, Harm.DUPLICATE),
    ],
)
def test_a_race_has_one_harm_in_all_interleavings(a, b, harm):
    assert harms(a, b, having_repeated(a, b) if a is tag else None) == {harm}


def test_correct_programs_differ_in_no_interleaving():
    for a, b in itertools.product([atomic_deposit, rename, optimistic], repeat=2):
        assert not harms(a, b, having_seen(a, b)), (a, b)


@pytest.mark.parametrize(
    ("program", "expected"), [(sign_up, set()), (atomic_share, set()), (share, {Harm.LOST_UPDATE})]
)
def test_of_an_object_with_random_keys_only_the_size_is_compared(program, expected):
    relevance = Relevance()
    relevance.learn_repetition(*(outcome([program], (0, 0)).change for _ in range(2)))

    assert harms(program, program, relevance) == expected
    assert relevance.random_columns in (["items.word.acl.*"], ["accounts.doc.*"])


def test_a_counter_that_late_work_has_disturbed_is_compared_once_it_adds_up():
    relevance = Relevance()
    once, twice = outcome([deposit], (0, 0)).change, outcome([deposit] * 2, (0, 0, 1, 1)).change
    relevance.learn_repetition(once, twice)
    assert not harms(deposit, deposit, relevance)

    relevance.learn_counters([once, once, twice, twice])

    assert harms(deposit, deposit, relevance) == {Harm.LOST_UPDATE}


def close(db, **row):
    if db["accounts"][0]["name"] == "closed":
        return False
    yield
    db["accounts"][0]["name"] = "closed"
    db["audit_log"].append({"id": next(IDS), "account": 1, **row})
    return True


@pytest.mark.parametrize(
    ("row", "expected"),
    [
        ({"line": "closed"}, set()),
        ({"line": "paid out", "cents": 100}, {Harm.DUPLICATE}),
        ({}, {Harm.DUPLICATE}),
        ({"remark": ""}, {Harm.DUPLICATE}),
    ],
)
def test_the_content_of_a_table_tells_a_log_from_a_record(row, expected):
    program = partial(close, **row)

    assert harms(program, program, having_seen(program, rename)) == expected
    assert harms(program, program, having_seen(program)) == {Harm.DUPLICATE}


def test_a_deletion_may_enter_the_history_of_several_writes_twice():
    def delete(db):
        exists = bool(db["items"])
        yield
        db["archive"] += ({**row, "reason": None} for row in db["items"])
        db["items"].clear()
        db["audit_log"] += [{"id": next(IDS), "cents": 100}] * exists
        return True

    assert not harms(delete, delete, having_seen(delete, rename))
    assert harms(delete, delete, having_seen(delete)) == {Harm.NOT_SERIAL}


def test_no_serial_order_is_an_alarm():
    programs = [deposit, withdraw, save, rename, tag, add_once, optimistic, rewrite]
    for a, b in itertools.product(programs, repeat=2):
        relevance = having_repeated(a, b)
        for trial in serial_runs(a, b, relevance)[2:]:
            assert judge_overlap(trial, serial_runs(a, b, relevance)) is None, (a, b)


def test_the_culprit_is_the_call_that_overwrites():
    trial = outcome([atomic_deposit, save], (0, 1, 0, 1))

    assert judge_overlap(trial, serial_runs(atomic_deposit, save)).culprit == 1


@pytest.mark.parametrize(
    ("programs", "schedule", "is_acknowledged", "harm"),
    [
        ([rewrite], (0,), False, Harm.LOST_DATA),
        ([deposit], (0,), True, Harm.PARTIAL_WRITE),
        ([deposit, deposit], (0, 0, 1, 1), True, Harm.DOUBLE_WRITE),
        ([deposit], (0,), False, None),
        ([deposit], (0, 0), False, None),
    ],
)
def test_an_interrupted_write(programs, schedule, is_acknowledged, harm):
    trial = outcome(programs, schedule, (is_acknowledged,))

    difference = judge_interruption(trial, outcome(programs[:1], (0, 0)))

    assert (difference and difference.harm) is harm


def pay(db):
    until = db["meters"][0]["paid_until"]
    yield
    db["meters"][0]["paid_until"] = until + 1800
    return True


def check_in(db):
    yield
    db["meters"][0].update(seen=time.time(), plate="parked")
    return True


def register(db):
    row = dict(db["meters"][0])
    yield
    db["meters"][0].update(row, plate="parked")
    return True


def test_a_time_is_compared_once_equal_runs_a_second_apart_agree_on_it():
    assert harms(pay, pay, having_repeated(pay)) == {Harm.LOST_UPDATE}
    assert not harms(pay, pay, having_repeated(pay, seconds_later=0.1))


def test_a_time_that_follows_the_clock_counts_as_renewed_or_not():
    relevance = having_repeated(check_in, register)

    assert not harms(check_in, check_in, relevance)
    assert harms(check_in, register, relevance) == {Harm.LOST_UPDATE}


def rename_once(db, name):
    if db["accounts"][0]["name"] != "old":
        return False
    yield
    db["accounts"][0]["name"] = name()
    return True


@pytest.mark.parametrize(
    ("name", "expected"), [(lambda: "closed", set()), (short_id, {Harm.BOTH_SUCCEED})]
)
def test_a_call_and_its_copy_leave_right_tables_unless_each_stores_its_own_value(name, expected):
    program = partial(rename_once, name=name)

    assert harms(program, program, having_repeated(program)) == expected


def test_ids_that_do_not_differ_between_runs_are_compared():
    ann, bob = (partial(rename_once, name=partial(str, uuid.uuid4())) for _ in range(2))

    assert harms(ann, bob, having_repeated(ann, bob)) == {Harm.LOST_UPDATE}


def test_the_answers_and_the_tables_must_be_those_of_one_order():
    def add_if_open(db):
        is_open = db["accounts"][0]["name"] == "old"
        yield
        if db["accounts"][0]["name"] == "old":
            db["items"].append({"id": next(IDS), "word": "late"})
        return is_open

    closes = partial(rename_once, name=lambda: "closed")

    assert harms(add_if_open, closes) == {Harm.LOST_UPDATE}


def test_a_difference_without_a_name_of_its_own_counts():
    def number(db):
        count = len(db["items"])
        yield
        db["items"].append({"id": next(IDS), "word": count})
        return True

    assert harms(number, number) == {Harm.NOT_SERIAL}


def test_a_mix_of_both_orders_names_a_place_of_each():
    def top_up(db):
        yield
        if db["accounts"][0]["name"] == "old":
            db["accounts"][0]["balance"] += 10
        return True

    def close(db):
        balance = db["accounts"][0]["balance"]
        yield
        db["accounts"][0]["name"] = "closed"
        db["archive"].append({"id": next(IDS), "paid_out": balance})
        return True

    found = judge_overlap(outcome([top_up, close], (1, 0, 0, 1)), serial_runs(top_up, close))

    assert found.harm is Harm.NOT_SERIAL
    columns = {found.places[0].column, found.counterparts[0].column}
    assert columns == {"balance", "paid_out"}


MAIL = Place(Aspect.SENT, "mail", column="POST /mails")


def with_mails(run, count):
    return replace(run, sent=+Counter({MAIL: count}))


def test_a_refused_call_must_not_have_reached_a_mock():
    serial = Serial(
        *map(with_mails, serial_runs(optimistic, optimistic), (1, 1, 2, 2), strict=False)
    )
    trial = outcome([optimistic] * 2, (0, 1, 0, 1))

    assert judge_effects(with_mails(trial, 1), serial, were_apart=True) is None
    assert judge_effects(with_mails(trial, 2), serial, were_apart=True).harm is Harm.DOUBLE_EFFECT


def archive(db):
    if not db["items"]:
        return False
    word = db["items"].pop()["word"]
    yield
    db["archive"].append({"id": next(IDS), "word": word})
    return True


def order(db):
    db["items"].append({"id": next(IDS), "word": "order"})
    yield
    db["archive"].append({"id": next(IDS), "word": "line"})
    return True


def approve(db):
    if db["accounts"][0]["name"] != "old":
        return False
    db["accounts"][0]["name"] = "approved"
    yield
    db["items"].append({"id": next(IDS), "word": "badge"})
    return True


@pytest.mark.parametrize(
    ("program", "stopped", "mails", "expected"),
    [
        (archive, (0,), (0, 0, 0), (Harm.LOST_DATA, False)),
        (approve, (0,), (0, 0, 0), (Harm.UNFINISHED_WRITE, False)),
        pytest.param(order, (0,), (0, 0, 0), (Harm.UNFINISHED_WRITE, True), id="spare rows"),
        pytest.param(order, (0, 0), (2, 1, 2), None, id="the failed call counts"),
        pytest.param(approve, (0, 0), (0, 1, 1), (Harm.UNFINISHED_WRITE, False), id="no mail"),
        pytest.param(approve, (), (2, 1, 1), (Harm.REPEATED_EFFECT, False), id="two mails"),
        (approve, (), (1, 1, 1), None),
    ],
)
def test_a_stopped_and_retried_write_ends_as_the_whole_write(program, stopped, mails, expected):
    schedules = ((*stopped, 1, 1), (0, 0), (0, 0, 1, 1))
    runs = (outcome([program] * 2, each) for each in schedules)

    difference = judge_retry(*map(with_mails, runs, mails, strict=False))

    assert (difference and (difference.harm, difference.needs_read)) == expected
