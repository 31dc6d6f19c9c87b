"""Masking works alike for a few secrets and for very many, and keeps a history's values apart."""

import json
from random import Random

import pytest

from planc_runtime.results import secret_search
from planc_runtime.results.redaction import Redactor


def tokens(count, prefix=""):
    draw = Random(count)
    return [f"{prefix}{draw.getrandbits(96):024x}" for _ in range(count)]


@pytest.mark.parametrize("prefix", ["", "eyJhbGciOiJIUzI1NiJ9."])
@pytest.mark.parametrize("count", [1, 300])
def test_a_secret_is_found_at_any_offset_and_when_it_was_cut(count, prefix):
    values = tokens(count, prefix)
    redactor, last = Redactor(values), values[-1]

    for shift in range(9):
        assert redactor.data("y" * shift + last) == "y" * shift + "*" * len(last)
    assert redactor.data(f"{last[:-5]}… and") == "*" * (len(last) - 5) + "… and"
    assert redactor.data(f"{last[:-1]}z") == f"{last[:-1]}z"


def test_many_secrets_are_found_between_binary_data():
    values = tokens(300)
    first, last = values[0].encode(), values[-1].encode()
    # Two halves of a head that other bytes keep apart are no secret.
    apart = b"00000000" + first[:4] + b"\0\xff" + first[4:]
    parts = [b"", b"\0" * 99, b"\xfe12345678\0", apart + b"\0", b"\x01abc", b""]

    for secret in (first, last):
        masked = Redactor(values).masked(secret.join(parts))
        assert masked == (b"*" * len(secret)).join(parts)


def test_the_searches_of_a_text_do_not_grow_with_the_secrets(monkeypatch):
    searches, search = [], secret_search._offsets
    monkeypatch.setattr(secret_search, "_offsets", lambda *a: searches.append(a) or search(*a))
    values = tokens(2000)

    masked = Redactor(values).data(" ".join(values))

    assert (set(masked), searches) == ({"*", " "}, [])


def test_a_history_keeps_equal_values_equal_and_different_ones_different(tmp_path):
    first, second = tokens(2)
    values = [first, second, first, f"{first}-1", first + second, second + first, "ab12", "cd34"]
    rows = [{"args": [each], "value": {each: each}} for each in values]
    (file := tmp_path / "history.jsonl").write_text("".join(f"{json.dumps(e)}\n" for e in rows))

    assert Redactor([first, "ab12"]).file(file)
    assert Redactor([second, "cd34"]).file(file)

    masked = [json.loads(each) for each in file.read_text().splitlines()]
    shown = [each["args"][0] for each in masked]
    assert [*map(shown.index, shown)] == [*map(values.index, values)]
    assert [each["value"] for each in masked] == [{each: each} for each in shown]
    assert not [each for each in values if each in file.read_text()]
