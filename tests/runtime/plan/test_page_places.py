"""The functions that find a value by its place in HTML or JSON."""

import pytest

from planc_runtime import api as planc
from planc_runtime.plan.scope import Missing, Scope

PAGE = """<!doctype html><title>Shop</title>
<ul class="notes wide"><li>Buy <b>milk</b> <a href="/notes/7/edit">edit</a>
<li>Call home <a href='/notes/8/edit?a=1&amp;b=2'>edit</a></ul>
<table><form id="old" action="/old"><tr><td>Total<td class=sum>
    12.50
<input type=hidden name=row value=1></form></table>
<form id="review" action="/reviews">
  <input type="HIDDEN" name="token" value="a&quot;b"><input type="hidden" name="empty">
  <input type="hidden" name="tag" value="x"><input type="hidden" name="tag" value="y\nz">
  <input type="hidden" name="off" value="1" disabled><input name="title" value="typed">
  <fieldset disabled><input type="hidden" name="locked" value="1"></fieldset>
  <template><input type="hidden" name="spare" value="1"></template>
  <textarea><input type="hidden" name="quoted" value="1"></form></textarea>
  <!-- <input type="hidden" name="comment" value="1"> -->
  <input type="hidden" name="foreign" value="1" form="old">
</form><input type="hidden" name="outside" value="2" form="review">"""


def value(expression):
    return expression.value(Scope())


@pytest.mark.parametrize(
    "selector", ["#review", "form[action$='views']", "form:has([name='title'][value=typed])"]
)
def test_the_hidden_fields_are_those_that_a_browser_submits(selector):
    assert value(planc.hidden_fields(PAGE, selector)) == {
        "token": 'a"b',
        "empty": "",
        "tag": ["x", "y\r\nz"],
        "outside": "2",
    }


def test_the_first_form_counts_and_a_missing_one_is_named():
    assert value(planc.hidden_fields(PAGE, "form")) == {"row": "1", "foreign": "1"}
    with pytest.raises(Missing, match="the page has no form at `#gone`"):
        value(planc.hidden_fields(PAGE, "#gone"))


@pytest.mark.parametrize(
    ("selector", "expected"),
    [
        ("td.sum", ["12.50"]),
        ("tr td:nth-of-type(1)", ["Total"]),
        ("li:contains('Buy milk') a::attr(href)", ["/notes/7/edit"]),
        ("ul.wide a[href^='/notes/8']::attr(href)", ["/notes/8/edit?a=1&b=2"]),
        ("li ul a", []),
        ("a::attr(title)", []),
    ],
)
def test_a_selector_finds_texts_and_attributes(selector, expected):
    assert value(planc.page_values(PAGE, selector)) == expected


@pytest.mark.parametrize("selector", ["", "ul > li", "a, b", "a[href='x", "a:hover"])
def test_an_unknown_selector_is_an_error_and_not_an_empty_list(selector):
    with pytest.raises((ValueError, Missing), match="selector"):
        value(planc.page_values(PAGE, selector))


def test_a_page_may_be_deeper_than_the_stack():
    assert value(planc.page_values("<div>" * 3000 + "<b>x", "div b")) == ["x"]


def test_an_item_is_found_by_a_text_and_not_by_a_key():
    rows = [{"milk": 1}, {"tags": [{"name": "Buy milk7"}]}, 5]

    assert value(planc.items_with(rows, "milk")) == [rows[1]]
