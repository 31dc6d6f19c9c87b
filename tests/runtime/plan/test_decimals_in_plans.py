"""A plan calculates exactly with the numbers of its literals, cells, mocks and helpers."""

from pathlib import Path

import pytest

from support import launch

HELPERS = """
from decimal import Decimal


def half(x):
    return x * 0.5


def exact(x):
    return Decimal(str(x))
"""
PLAN = """plan "Decimals"

let third = 1 / 3
let long = 1.000000000000000001

mock shop {
  POST "/echo" -> 200 json json
  GET "/cart"  -> 200 json { before: 30.00, prices: [0.1, 0.2], long: long, mean: 10 / 3 }
}

scenario "arithmetic" {
  let cart = http GET "{shop.url}/cart"
  let it = cart.json
  expect it.before - 19.99 == 10.01
  expect sum(it.prices) == 0.3 and sum(p * 3 for p in it.prices) == 0.9
  expect it.before * third == 10 and it.before / 7 * 7 == 30
  expect it.mean == it.before / 9
  expect it.before % 0.1 == 0 and it.before // 0.1 == 300 and it.prices[0] ** 2 == 0.01
  expect 0.3 % 0.1 == 0 and 0.3 // 0.1 == 3 and 1.1 ** 2 == 1.21 and 0.3 / 0.1 == 3
  expect it.long > 1 and -it.long < -1 and abs(-long) == it.long and long != 1
  expect 0.8 in it.prices[0] +/- 0.7
  expect round(2.675, 2) == 2.68 and round(it.long, 20) == long
  expect count(distinct([it.long, 1, 1.0])) == 2 and max([1, it.long]) == long
  expect 100/min * 3min == 300
}

scenario "conversions" {
  let echo = http POST "{shop.url}/echo" json { n: long, small: 0.0000001 }
  expect echo.text contains "1.000000000000000001"
  expect "{echo.json.n} {echo.json.small}" == "1.000000000000000001 0.0000001"
  expect float("1.000000000000000001") == long and float(long) == long
  expect json("[1.000000000000000001, 1.25e1]") == [long, 12.50]
  expect int("9007199254740993.5") == 9007199254740993
}

scenario "helpers" {
  let half = python "helpers:half"(19.99)
  let back = python "helpers:exact"(long)
  let cents = python "helpers:exact"(0.1)
  expect half == 9.995 and back == long and cents == 0.1 and cents + 0.2 == 0.3
  expect cents <= 0.1 and cents >= 0.1 and 0.1 in [cents]
}

scenario "cells" {
  cases from "prices.csv"
  expect price * 3 == thrice and price + price + price != thrice + 0.000000000000000001
  expect "{price}" == written
}

scenario "a loop" for price in [0.1, 0.7] {
  let total = 0
  repeat 10 times { set total = total + price }
  expect total == price * 10 and price * 3 in [0.3, 2.1]
}
"""
PRICES = """price;thrice;written:text
0,10;0,3;0.10
12345678901234567,890;37037036703703703,67;12345678901234567.890
"""


@pytest.mark.process
def test_every_source_of_numbers_is_exact(tmp_path: Path) -> None:
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    (tmp_path / "plans").mkdir()
    for name, text in {"main.plan": PLAN, "helpers.py": HELPERS, "prices.csv": PRICES}.items():
        (tmp_path / "plans" / name).write_text(text)

    result = launch.planc("run", "-n", "1", cwd=tmp_path)

    assert "7 passed" in result.stdout, result.stdout + result.stderr
