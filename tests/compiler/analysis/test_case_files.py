"""The readers of the files of `cases from`."""

from __future__ import annotations

import csv
import io
import random

import pytest

from planc_formats.case_files.records import BadCaseFile
from planc_formats.case_files.table import MAX_BYTES, MAX_ROWS, read_table

PLAIN = "item,unit_price\ncafé,2.5\npen,3\n"
SAVED = {
    "plain.csv": PLAIN.encode(),
    "excel.csv": PLAIN.replace("\n", "\r\n").encode("utf-8-sig"),
    "mac.csv": PLAIN.replace("\n", "\r").encode(),
    "unicode.txt": PLAIN.replace(",", "\t").encode("utf-16"),
    "semicolons.csv": PLAIN.replace(",", ";").strip().encode(),
    "declared.csv": ("sep=;\n" + PLAIN.replace(",", ";")).encode(),
    "margins.csv": ",,,\n,item,unit price,\n,café,2.5,\n\n,pen,3,\n,,,\n".encode(),
    "typed.csv": 'item  , unit-price, xfail\n"café" , 2.50\npen   , "3"\n'.encode(),
    "list.JSON": b'[{"item": "caf\\u00e9", "unit_price": 2.5},\n{"unit_price": 3, "item": "pen"}]',
    "lines.jsonl": '{"item": "café", "unit_price": 2.5}\n{"item": "pen", "unit_price": 3}'.encode(),
}


@pytest.mark.parametrize("name", SAVED)
def test_the_way_of_saving_changes_no_value(name):
    assert [row.values for row in read_table(name, SAVED[name])] == [
        {"item": "café", "unit_price": 2.5},
        {"item": "pen", "unit_price": 3},
    ]


def test_the_type_of_a_cell_depends_on_no_other_cell():
    texts = ["007", "+1", "1e5", "5s", "50%", "none", "NaN", "", "1.2.3", "{x}", "1 + 1"]
    cells = {"-12": -12, "0.50": 0.5, "TRUE": True, "false": False} | {e: e for e in texts}
    data = "a,b:text\n" + "".join(f'{cell},"{cell}"\n' for cell in cells)
    found = [row.values for row in read_table("a.csv", data.encode())]
    assert repr(found) == repr([{"a": value, "b": cell} for cell, value in cells.items()])


@pytest.mark.parametrize("separator", ",;\t|")
def test_text_columns_keep_what_the_standard_library_writes(separator):
    draw = random.Random(1)
    cells = ("".join(draw.choices('a1 ,;\t|"\n\\é', k=draw.randrange(6))) for _ in range(600))
    rows = [[first, "x", next(cells)] for first in cells]
    file = io.StringIO()
    csv.writer(file, delimiter=separator).writerows([["a:text", "b", "c:text"], *rows])
    assert [[*e.values.values()] for e in read_table("a.csv", file.getvalue().encode())] == rows


@pytest.mark.parametrize(
    ("name", "data"),
    [
        ("a.csv", b'a,Tags,XFAIL\n1,"slow, big-one",BUG-1\n2,,\n'),
        ("a.json", b'[\n{"a": 1, "tags": ["slow", "big-one"], "xfail": "BUG-1"},\n{"a": 2}]'),
    ],
)
def test_marks_are_no_variables(name, data):
    assert [(e.line, e.values, e.tags, e.xfail) for e in read_table(name, data)] == [
        (2, {"a": 1}, ("slow", "big-one"), "BUG-1"),
        (3, {"a": 2}, (), ""),
    ]


MISTAKES = {
    "no rows": ("csv", b"a,b\n", 1),
    "no cell for the column `b`": ("csv", b'a,b\n"x\ny",1\n2\n', 4),
    "cell 2 has no name": ("csv", b"Orders\na,b\n1,2\n", 2),
    "does not end with one": ("csv", b'a,b\n1,"x\n2,y\n', 2),
    "`a` occurs twice": ("csv", b"a,a\n1,2\n", 1),
    "repeats the header": ("csv", b"a,b\n1,2\na,b\n", 3),
    "`1,5` in the column `b` is ambiguous": ("csv", b"a;b\n1;1,5\n", 2),
    "cannot be that of a variable": ("csv", b"pen,1\ncup,2\n", 1),
    "not UTF-8": ("csv", b"a\nx\ncaf\xe9\n", 3),
    "needs a reason": ("csv", b"a,xfail\n1,FALSE\n", 2),
    "is not a tag": ("csv", b"a,tags\n1,_x\n", 2),
    "more than 10,000 rows": ("csv", b"a\n" + b"1\n" * (MAX_ROWS + 1), MAX_ROWS + 2),
    "larger than 2 MiB": ("csv", b"a" * (MAX_BYTES + 1), 1),
    "invalid JSON": ("json", b'[{"a": 1}\n{"a": 2}]', 2),
    "not an object": ("json", b'[{"a": 1},\n[2]]', 2),
    "lacks `b`": ("json", b'[{"a": 1, "b": 2},\n{"a": 2}]', 2),
    "`b` occurs twice": ("json", b'[{"b": 1, "b": 2}]', 1),
    "NaN": ("json", b'[{"a": NaN}]', 1),
    "surrogate": ("json", b'[{"a": "\\ud800"}]', 1),
    "nested": ("json", b'[{"a": ' + b"[" * 30 + b"]" * 30 + b"}]", 1),
}


@pytest.mark.parametrize("message", MISTAKES)
def test_a_mistake_has_its_line(message):
    suffix, data, line = MISTAKES[message]
    with pytest.raises(BadCaseFile, match=message) as caught:
        read_table(f"a.{suffix}", data)
    assert caught.value.line == line
