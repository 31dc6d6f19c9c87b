"""Tests that the names in a plan become valid, distinct Python names."""

import keyword

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc.emit.python_names import Names, identifier, name_of_test


@pytest.mark.parametrize(
    ("name", "made"),
    [
        ("store", "store"),
        ("class", "class_"),
        ("match", "match_"),
        ("print", "print_"),
        ("planc", "planc_"),
        ("s", "s_"),
        ("run", "run_"),
        ("PLAN", "PLAN_"),
        ("test_chaos", "plan_test_chaos"),
        ("setup_module", "plan_setup_module"),
        ("pytest_plugins", "plan_pytest_plugins"),
        ("__import__", "plan_import__"),
        ("_", "plan_"),
        ("a-b", "a_b"),
        ("2nd", "plan_2nd"),
        ("é", "plan_"),
    ],
)
def test_identifiers(name: str, made: str) -> None:
    assert identifier(name) == made


@given(st.text())
def test_an_identifier_is_valid(name: str) -> None:
    made = identifier(name)

    assert made.isascii()
    assert made.isidentifier()
    assert not keyword.iskeyword(made)
    assert not made.startswith(("test", "_"))


@pytest.mark.parametrize(
    ("title", "made"),
    [
        ("an acknowledged write is never lost", "test_an_acknowledged_write_is_never_lost"),
        ("import os; print('x')", "test_import_os_print_x"),
        ("", "test_scenario"),
        ("漢字", "test_漢字"),
        ("Лидер выбран", "test_лидер_выбран"),
        ("cafe\u0301", "test_caf\u00e9"),
        ("100 %", "test_100"),
        ("👍", "test_scenario_5d57d3"),
        ("word " * 40, "test_" + "_".join(["word"] * 12)),
    ],
)
def test_names_of_tests(title: str, made: str) -> None:
    assert name_of_test(title) == made


def test_a_name_is_allocated_once() -> None:
    names = Names()

    assert names.allocate("a#kv", "kv") == "kv"
    assert names.allocate("b#kv", "kv") == "kv_2"
    assert names.allocate("a#kv", "kv") == "kv"


def test_a_function_shadows_only_names_that_it_does_not_use() -> None:
    module = Names()
    module.allocate("a#store", "store")
    module.allocate("a#size", "size")

    local = module.inside(["a#store"])

    assert local.allocate("size", "size") == "size"
    assert local.allocate("store", "store") == "store_2"
    assert local.block().allocate("size", "size") == "size"
    assert local.block().allocate("other", "size") == "size_2"
