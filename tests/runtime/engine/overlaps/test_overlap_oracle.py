"""The oracle of `explore together`, against every interleaving of small programs."""

import copy
import itertools
import json
import time
import uuid
from functools import partial

import pytest

from planc_runtime.optional.databases.contents import TableRows
from planc_runtime.optional.overlaps.bookkeeping import Sighting
from planc_runtime.optional.overlaps.changes import change_between
from planc_runtime.optional.overlaps.oracle import (
    Outcome,
    Serial,
    judge_interruption,
    judge_overlap,
)
from planc_runtime.optional.overlaps.relevance import Relevance
from planc_vocabulary.overlaps import Harm

START = {
    "accounts": [{"id": 1, "balance": 100, "name": "old", "doc": '{"tags": []}', "at": 0}],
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
    return Outcome(relevance.of(change), answers, change, relevance.with_bookkeeping(change))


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
    serial, notes_in = serial_runs(a, b, relevance), (relevance or Relevance()).bookkeeping.notes_in
    found = (judge_overlap(each, serial, notes_in(each.change)) for each in trials)
    return {each.harm for each in found if each is not None and not each.is_bookkeeping}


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
    assert harms(a, b) == {harm}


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


def test_no_serial_order_is_an_alarm():
    programs = [deposit, withdraw, save, rename, tag, add_once, optimistic, rewrite]
    for a, b in itertools.product(programs, repeat=2):
        for trial in serial_runs(a, b)[2:]:
            assert judge_overlap(trial, serial_runs(a, b)) is None, (a, b)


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
