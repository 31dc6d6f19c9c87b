"""The readers of the files of `cases from`."""

import csv
import io
import random

import pytest

from planc_formats.case_files.records import MAX_ROWS, BadCaseFile, Reading, Written
from planc_formats.case_files.table import MAX_BYTES, read_table

PLAIN = "item,unit_price\ncafé,2.5\npen,3\n"
SAVED = {
    "plain.csv": PLAIN.encode(),
    "excel.csv": PLAIN.replace("\n", "\r\n").encode("utf-8-sig"),
    "mac.csv": PLAIN.replace("\n", "\r").encode(),
    "unicode.txt": PLAIN.replace(",", "\t").encode("utf-16"),
    "unmarked.csv": PLAIN.encode("utf-16-le"),
    "semicolons.csv": PLAIN.replace(",", ";").strip().encode(),
    "declared.csv": ("sep=;\n" + PLAIN.replace(",", ";")).encode(),
    "margins.csv": ",,,\n,item,unit price,\n,café,2.5,\n\n,pen,3,\n,,,\n".encode(),
    "typed.csv": 'item  , unit-price, xfail\n"café" , 2.5\npen   , "3"\n'.encode(),
    "list.JSON": b'[{"item": "caf\\u00e9", "unit_price": 2.5},\n{"unit_price": 3, "item": "pen"}]',
    "lines.jsonl": '{"item": "café", "unit_price": 2.5}\n{"item": "pen", "unit_price": 3}'.encode(),
}


@pytest.mark.parametrize("name", SAVED)
def test_the_way_of_saving_changes_no_value(name):
    assert [row.values for row in read_table(name, SAVED[name], Reading())] == [
        {"item": "café", "unit_price": 2.5},
        {"item": "pen", "unit_price": 3},
    ]


def column(text, name="a.csv", **uses):
    """Return the values of the first column, and the line and message of each warning."""
    warnings = []
    rows = read_table(name, text.encode(), Reading(**uses, warn=warnings.append))
    return [next(iter(row.values.values())) for row in rows], [(e.line, str(e)) for e in warnings]


COLUMNS = {
    'a\n3.9\n"3.10"\n2.0\n-12\n': [3.9, Written(3.1, "3.10"), Written(2.0, "2.0"), -12],
    "a\n0.00001\n-0\n1.200\n": [Written(1e-5, "0.00001"), Written(0, "-0"), Written(1.2, "1.200")],
    "a\nTRUE\nfalse\n": [Written(True, "TRUE"), False],
    "a\n01067\n10115\n": ["01067", "10115"],
    "a\n3.10\nlatest\ntrue\n": ["3.10", "latest", "true"],
    "a\n+1\n1e5\n5s\nnone\nNaN\n{x}\n": ["+1", "1e5", "5s", "none", "NaN", "{x}"],
    "a:text\n1\nTRUE\n1.50\n": ["1", "TRUE", "1.50"],
    "a;b\n0.125;x\n1.25;x\n": [0.125, 1.25],
    "a;b\n1.200;x\n1.2.0;x\n": ["1.200", "1.2.0"],
    "a,b\n,\n1,x\n\n,\n2,x\n\n": ["", 1, "", 2],
    "a\nx\n\ny\n\n": ["x", "", "y"],
    'a,b\nx,y\n"",\n': ["x", ""],
    "a,b\n ann ,x\n  ,x\n": [" ann ", "  "],
    "a,b\n 3,x\n": [Written(3, " 3")],
    'a,b\n" 3",x\n': [" 3"],
    'a,b\n "x, ""y"" " ,z\n5" disk,"z"\n': ['x, "y" ', '5" disk'],
    'a,b\n"x, ""y"" ,\n ""z"" ",z\n': ['x, "y" ,\n "z" '],
    'a    , b\nann  , x\n" b ", x\n': ["ann", " b "],
}


@pytest.mark.parametrize("text", COLUMNS)
def test_a_column_has_one_type_and_its_cells_keep_their_text(text):
    assert repr(column(text)) == repr((COLUMNS[text], []))


def test_a_cell_can_be_longer_than_the_default_limit_of_the_standard_library():
    assert column("a\n" + "x" * 200_000) == (["x" * 200_000], [])


def test_a_number_of_json_keeps_its_digits():
    values, _ = column('[{"a": [3.10, 2.5, 1E2]}]', "a.json")
    assert values == [[Written(3.1, "3.10"), 2.5, Written(100.0, "1E2")]]


def test_a_mixed_column_keeps_its_numbers_for_a_plan_that_calculates():
    assert column("a\n2\nn/a\n", calculated={"a"}) == ([2, "n/a"], [])


def test_a_warning_names_what_may_not_be_meant():
    assert column("a\n-1\nmany\n", used_as_values={"a"})[1] == [
        (3, "`many` makes the column `a` one of strings, so `-1` in line 2 is no number")
    ]
    assert column("a\n01067\n10115\n", used_as_values={"a"})[1] == []
    assert column("a,b\nx,y\n,\n,\n") == (
        ["x"],
        [(3, "the empty cells at the end of the file get no test")],
    )


@pytest.mark.parametrize("separator", ",;\t|")
def test_text_columns_keep_what_the_standard_library_writes(separator):
    draw = random.Random(1)
    cells = ("".join(draw.choices('a1 ,;\t|"\n\\é', k=draw.randrange(6))) for _ in range(600))
    rows = [[first, "x", next(cells)] for first in cells]
    file = io.StringIO()
    csv.writer(file, delimiter=separator).writerows([["a:text", "b", "c:text"], *rows])
    found = read_table("a.csv", file.getvalue().encode(), Reading())
    assert [[*each.values.values()] for each in found] == rows


@pytest.mark.parametrize(
    ("name", "data"),
    [
        ("a.csv", b'a,Tags,XFAIL\n1,"slow, big-one",BUG-1\n2,,\n'),
        ("a.json", b'[\n{"a": 1, "tags": ["slow", "big-one"], "xfail": "BUG-1"},\n{"a": 2}]'),
    ],
)
def test_marks_are_no_variables(name, data):
    assert [(e.line, e.values, e.tags, e.xfail) for e in read_table(name, data, Reading())] == [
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
    "`1,5` in the column `b` is ambiguous": ("csv", b"a;b\n1;1,5\n2;2.5\n", 2),
    "`1.200` in the column `b` is ambiguous": ("csv", b"a;b\n1;950\n1;1.200\n", 3),
    "too large": ("json", b'[{"a": 1e999}]', 1),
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
        read_table(f"a.{suffix}", data, Reading())
    assert caught.value.line == line
