"""A record gives back what a judgement needs, also after masking, and keeps nothing else."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.databases.contents import TableRows
from planc_runtime.history import Outcome
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.answers import (
    Acknowledgement,
    is_broken,
    is_refusal,
    is_served,
    leaves_of,
    values_in,
)
from planc_runtime.races.record.cells import is_generated
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.encoding import Decoder, Encoder
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.masked_files import mask_folder
from planc_runtime.results.redaction import TRIALS
from support.scripted_trials import json_reply, studied

SCALARS = st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False) | st.text()
DOCUMENTS = st.recursive(
    SCALARS,
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(), inner, max_size=4),
)
ROWS = st.lists(st.dictionaries(st.sampled_from("abc"), DOCUMENTS, max_size=3), max_size=3)
TOKEN, OTHER_TOKEN = "5f" * 16, "6e" * 16


def lines_of(*entries):
    encoder = Encoder()
    for each in entries:
        encoder.add(each)
    return encoder.lines


def stored(value):
    [entry] = Decoder().entries(lines_of(value))
    return entry


def change_of(before, after):
    tables = (
        {"notes": TableRows(("id",), [row | {"id": at} for at, row in enumerate(rows)])}
        for rows in (before, after)
    )
    return change_between(*tables)


@given(ROWS, ROWS)
def test_a_change_comes_back_equal(before, after):
    assert stored(change := change_of(before, after)) == change


@given(DOCUMENTS, st.sampled_from([200, 302, 404, 429, 500]))
def test_a_reply_says_the_same_about_its_call(body, status):
    reply = json_reply(body, status)
    again = stored(reply)

    for reading in (leaves_of, values_in, is_served, is_broken, is_refusal, Acknowledgement.of):
        assert reading(again) == reading(reply)


def test_a_page_and_its_cookies_are_not_stored():
    headers = {"content-type": "text/html", "set-cookie": "id=made-up-cookie"}
    page = f"<html><input value='made-up-field'><p>Saved</p>{'<p>more</p>' * 999}"

    text = "".join(
        lines_of(Reply(Outcome.OK, page, fields={"status": 200, "headers": headers, "text": page}))
    )

    assert ("made-up" in text, "Saved" in text, len(text) < 1000) == (False, True, True)


def test_a_statement_is_stored_once_and_without_its_literals():
    sent = [
        SqlStatement(
            "web", "db 1", "UPDATE users", f"update users set pin = 'p{at}' where id = {at}", at
        )
        for at in range(50)
    ]

    assert "".join(lines_of(sent)).count("update users") == 1
    assert {each.sql for each in stored(sent)} == {"update users set pin = ? where id = ?"}


def test_each_entry_is_read_with_what_was_known_about_a_call_at_its_time():
    entry, encoder = studied("api.vote"), Encoder()
    encoder.add(entry)
    entry.needs_fresh_records = True
    encoder.add(entry)

    assert [each.needs_fresh_records for each in Decoder().entries(encoder.lines)] == [False, True]


@pytest.mark.parametrize("secret", [TOKEN, "value", "Place", 424242], ids=str)
def test_masking_hides_the_tokens_of_rows_and_keeps_them_apart(tmp_path, secret):
    SECRETS.begin_scenario(())
    one, same, other = (change_of([], [{"token": each}]) for each in (secret, secret, OTHER_TOKEN))
    reply = json_reply({"token": secret, "count": 7})
    (tmp_path / TRIALS).write_text("\n".join(lines_of(one, same, other, reply)) + "\n")

    mask_folder(tmp_path, SECRETS.redactor())

    lines = (tmp_path / TRIALS).read_text().splitlines()
    one, same, other, reply = Decoder().entries(lines)
    assert str(secret) not in repr([*one.facts.values(), one.added, reply.fields])
    assert one == same != other
    assert (reply.fields["json"]["count"], one.facts[Place(Aspect.ADDED, "notes")]) == (7, 1)
    assert is_generated(other.added["notes"][0]["token"])
