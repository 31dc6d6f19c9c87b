"""The functions that take a value from a response, and `x or "TEXT"`."""

import pytest

import planc_runtime.api as planc
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope

FIELDS = {
    '<INPUT value="a&amp;b&#x3d;" NAME=t>': "a&b=",
    "<input name='t' value='1' value='2'/><input name=t value=3>": "1",
    "<input type=radio name=t value=1><input type=radio name=t value=2 checked>": "2",
    "<meta name=t content=1><textarea name=t>2</textarea>": "2",
    '<input name="t">': "",
    '<input name="t" value="?a=1&region=eu&copy=2">': "?a=1&region=eu&copy=2",
    "<template><input name=t value=1></template><input name=t value=2>": "2",
    "<!doctype html><template><template><input name=t value=1></template></template>": "1",
    '<input data-name="t" value="1"><input name="t" title=">" value="2">': "2",
    '<!-- <input name="t" value="1"> --><input name="t" value="2">': "2",
    "<script>'<input name=t value=1>'</script><input name=t value=2>": "2",
    "<textarea name=u><input name=t value=1></textarea><input name=t value=2>": "2",
    '<meta name="t" content="a&quot;">': 'a"',
    '<textarea name="t">\r\na &lt; <b>c</b></textarea>': "a < <b>c</b>",
    "<select name=t><option value=1>a<option value=2 selected>b</select>": "2",
    "<select name=t><option disabled>a</option> <option> b  c </option> d</select>": "b c",
    "<select name=u><option selected>a</select><select name=t><option>b</select>": "b",
}


@pytest.mark.parametrize(("page", "value"), FIELDS.items())
def test_the_value_of_a_form_field(page, value):
    assert planc.form_field(page, "t").value(Scope()) == value


@pytest.mark.parametrize(
    "page",
    [
        "",
        None,
        "{}",
        "<input name=T value=1>",
        "<input name=t value='cut",
        "<![x <a>",
        "<meta name=t><input type=radio name=t><template><input name=t></template>",
    ],
)
def test_a_page_without_the_field_has_no_value(page):
    with pytest.raises(Missing):
        planc.form_field(page, "t").value(Scope())


@pytest.mark.parametrize(
    ("value", "pattern", "found"),
    [
        ("/a/1 /a/22", r"/a/(\d+)", ["1", "22"]),
        ("a1 b2", r"[a-z]\d", ["a1", "b2"]),
        ("a1 b2", r"([a-z])(\d)", ["a", "b"]),
        ("a b1", r"[a-z](\d)?", ["1"]),
        (['x"1', None, 23, {"k": "é4"}], r'"1|\d\d|é\d', ['"1', "23", "é4"]),
        ({"k": [5]}, r"\[(\d)\]", ["5"]),
        (None, "n", []),
        ("a", "b", []),
    ],
)
def test_captures(value, pattern, found):
    assert planc.captures(value, pattern).value(Scope()) == found


def test_an_invalid_computed_pattern_has_no_value():
    with pytest.raises(Missing, match="not a valid regular expression"):
        planc.captures("a", "(").value(Scope())


@pytest.mark.parametrize(("record", "value"), [({}, "d"), ({"a": None}, "d"), ({"a": ""}, "")])
def test_a_text_replaces_a_missing_value(record, value):
    assert planc.or_else(planc.var("r")["a"], "d").value(Scope({"r": record})) == value
