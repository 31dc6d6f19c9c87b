"""Decimals are exact, wherever a number comes from and wherever it goes."""

import json
import operator
import pickle
import sqlite3
from decimal import Decimal
from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_formats.case_files.csv_records import csv_records
from planc_formats.case_files.records import BadCaseFile, Reading, Written
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.clients.sql.driver import Dialect, to_parameter, to_plan_value
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_vocabulary import decimals
from planc_vocabulary.decimals import fraction_of, parse_decimal

LONG = "1.000000000000000001"
TEXTS = st.builds("{}e{}".format, st.integers(-(10**24), 10**24), st.integers(-24, 8))
OPERATORS = {
    operator.add: decimals.add,
    operator.sub: decimals.subtract,
    operator.mul: decimals.multiply,
    operator.truediv: decimals.divide,
    operator.floordiv: decimals.floor_divide,
    operator.mod: decimals.remainder,
}


@given(TEXTS, TEXTS)
def test_numbers_calculate_and_compare_as_fractions_do(first: str, second: str) -> None:
    left, right = parse_decimal(first), parse_decimal(second)
    exact = Fraction(first), Fraction(second)

    assert (left < right, left == right) == (exact[0] < exact[1], exact[0] == exact[1])
    for reference, calculate in OPERATORS.items() if right else ():
        assert fraction_of(calculate(left, right)) == reference(*exact)


@given(TEXTS)
def test_a_number_survives_json_text_and_another_process(text: str) -> None:
    value = parse_json(f'{{"a": [{text}]}}')

    assert json.loads(json_text(value), parse_float=Fraction) == {"a": [Fraction(text)]}
    assert Fraction(as_text(value["a"][0])) == Fraction(text)
    assert fraction_of(pickle.loads(pickle.dumps(value))["a"][0]) == Fraction(text)


def test_json_with_a_long_number_has_the_usual_layout() -> None:
    value = {"b": ["é", None, parse_decimal(LONG)], 1: (Decimal("2.50"),)}

    text = json_text(value, separators=(",", ":"), ensure_ascii=False)

    assert text == f'{{"b":["é",null,{LONG}],"1":[2.5]}}'


def test_equal_numbers_are_one_key_whatever_their_source() -> None:
    same = [parse_json("1e23"), 10**23, to_plan_value(1e23), to_plan_value(Decimal("1E+23"))]
    other = [parse_decimal(LONG), 1.0]

    assert len({*same}) == len({*map(canonical, same)}) == 1
    assert len({*other}) == len({*map(canonical, other)}) == len({*map(show, other)}) == 2


def test_an_endless_quotient_is_exact_but_equals_its_rounded_forms() -> None:
    third = decimals.divide(10, 3)

    assert decimals.multiply(third, 3) == 10
    assert third == 10 / 3
    assert third == to_plan_value(Decimal("3.3333333333333333"))
    assert json_text(third) == "3.3333333333333335"


@pytest.mark.parametrize("text", ["1e999999999", "1e-999999999", "0." + "3" * 100_000])
def test_a_huge_number_is_a_double(text: str) -> None:
    assert type(parse_json(text)) is float


def test_a_checker_adds_amounts_exactly() -> None:
    amounts = [number(canonical(each)) for each in (0.1, "0.2", parse_decimal(LONG))]

    assert sum(amounts) - 1 == parse_decimal("0.300000000000000001")


def test_a_parameter_keeps_its_digits() -> None:
    with sqlite3.connect(":memory:") as database:
        parameters = [to_parameter(each, Dialect.SQLITE) for each in (parse_decimal(LONG), 0.1)]
        assert database.execute("select ?, ?", parameters).fetchone() == (LONG, 0.1)
    assert to_parameter([19.99], Dialect.POSTGRES) == [Decimal("19.99")]


def test_a_file_with_semicolons_has_decimal_commas() -> None:
    rows = csv_records("item;price\na;12,50\nb;-1.200,5\nc;3\n", Reading())

    assert [row.fields["price"] for row in rows] == [Written(12.5, "12.50"), -1200.5, 3]


@pytest.mark.parametrize("text", ['a,b\n1,"12,50"\n', "a;b\n1;1,200\n2;1.5\n", "a;b\n1;1,2,3\n"])
def test_any_other_comma_is_ambiguous(text: str) -> None:
    with pytest.raises(BadCaseFile, match="ambiguous"):
        list(csv_records(text, Reading()))
