"""Masking works alike for a few secrets and for very many, and keeps a history's values apart."""

import base64
import json
from random import Random
from urllib.parse import quote

import pytest

from planc_runtime.results import secret_search
from planc_runtime.results.masked_files import mask_folder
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


@pytest.mark.parametrize("count", [1, 300])
def test_each_spelling_is_found_however_many_secrets_there_are(count):
    draw = Random(count)
    for length in range(9, 30):
        value = base64.b64encode(draw.randbytes(length)).decode()
        redactor, data = Redactor([*tokens(count), value]), value.encode()
        wrapped = (base64.b64encode(b"x" * n + data + b"y").decode() for n in range(3))

        for text in (value, f"ann{value}.", quote(value, safe=""), f"0{data.hex()}", *wrapped):
            readable = redactor.data(f"a={text};").replace("*", "")
            assert len(readable) <= len("a=;") + 12, text
            assert "*" in redactor.data(text)


@pytest.mark.parametrize("count", [0, 300])
def test_a_short_secret_is_masked_unless_it_is_a_part_of_a_word_or_a_number(count):
    redactor = Redactor([*tokens(count), "4821", "root", "a1B2", "x7"])

    text = redactor.data('sess_4821 pin4821 148210 root/ rooted anna1B2 x7 token=x7 "x7"')

    assert text == 'sess_**** pin**** 148210 ****/ rooted ann**** x7 token=** "**"'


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

    assert mask_folder(tmp_path, Redactor([first, "ab12"]))
    assert mask_folder(tmp_path, Redactor([second, "cd34"]))

    masked = [json.loads(each) for each in file.read_text().splitlines()]
    shown = [each["args"][0] for each in masked]
    assert [*map(shown.index, shown)] == [*map(values.index, values)]
    assert [each["value"] for each in masked] == [{each: each} for each in shown]
    assert not [each for each in values if each in file.read_text()]


@pytest.mark.parametrize("user", [b"a:", b"an:", b"ann:"])
@pytest.mark.parametrize("password", ["Gt7h2k9s4x", "Gt7h2k9s4xq", "Gt7h2k9s4xqz"])
def test_no_character_of_a_secret_can_be_decoded_from_base64(user, password):
    encoded = base64.b64encode(user + password.encode() + b"@host")

    masked = Redactor([password]).masked(encoded)

    # A character of Base64 has six bits, and those at the two ends are shared with a neighbour.
    assert 6 * masked.count(b"*") > 8 * len(password) - 12
    assert 6 * masked.index(b"*") < 8 * len(user) + 6
