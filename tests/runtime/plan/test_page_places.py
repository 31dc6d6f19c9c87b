"""The functions that find a value by its place in HTML or JSON."""

import pytest

from planc_runtime import api as planc
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope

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
        ("ul > li:first-child > b", ["milk"]),
        ("td.sum, b, li b", ["milk", "12.50"]),
        ("li:not(:contains('milk'))", ["Call home edit"]),
        ("li:contains('milk') + li:contains('home')", ["Call home edit"]),
        ("table > tbody > tr > td.sum", ["12.50"]),
    ],
)
def test_a_selector_finds_texts_and_attributes(selector, expected):
    assert value(planc.page_values(PAGE, selector)) == expected


@pytest.mark.parametrize("selector", ["", "ul >", "a[href='x", "a:has(b", "a:frist-child"])
def test_an_unknown_selector_is_an_error_and_not_an_empty_list(selector):
    with pytest.raises((ValueError, Missing), match="selector"):
        value(planc.page_values(PAGE, selector))


@pytest.mark.parametrize(
    ("page", "selector", "expected"),
    [
        ("<p id=7 class='a 2xl'>x", "#7.2xl", ["x"]),
        ("<p wire:key=7 data-n=1>x", "[wire:key=7][data-n=1][data-n^='']", ["x"]),
        (r"<p title='\d+ :contains(é)'>x", r"[title='\d+ :contains(é)']", ["x"]),
        ("<p class=md:flex>x", r".md\:flex", ["x"]),
        ("<svg viewBox='0 1'/>", "SVG::attr(viewBox)", ["0 1"]),
        ("<p>x", "p:contains('x')::attr(planc-contains-1)", []),
    ],
)
def test_a_name_or_a_value_needs_no_escapes(page, selector, expected):
    assert value(planc.page_values(page, selector)) == expected


@pytest.mark.parametrize(
    ("page", "selector", "expected"),
    [
        ("<tr class=new><td>1<td>2", "tr.new td", ["1", "2"]),
        (PAGE, "form#old td.sum", ["12.50"]),
        ("<turbo-stream><template><tr><td>1</template></turbo-stream>", "td", ["1"]),
        ("<template><li>{name}</template><li>pen", "li", ["pen"]),
        ("<!doctype html><template><li>{name}</template>", "li", []),
        ("<!doctype html><template><li>{name}</template>", "template li", ["{name}"]),
        ("<!doctype html><body><noscript><p>Sorry</noscript>", "noscript p", ["Sorry"]),
    ],
)
def test_a_selector_finds_what_a_browser_moves_or_sets_aside(page, selector, expected):
    assert value(planc.page_values(page, selector)) == expected


def test_a_form_in_a_table_is_found_by_its_fields():
    assert value(planc.hidden_fields(PAGE, "form:has([name=row])")) == {"row": "1", "foreign": "1"}


def test_a_page_may_be_deeper_than_the_stack():
    assert value(planc.page_values("<div>" * 3000 + "<b>x", "div b")) == ["x"]


def test_an_item_is_found_by_a_text_and_not_by_a_key():
    rows = [{"milk": 1}, {"tags": [{"name": "Buy milk7"}]}, 5]

    assert value(planc.items_with(rows, "milk")) == [rows[1]]
