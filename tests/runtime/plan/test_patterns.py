"""Patterns keep the meaning of their dialect, and one that backtracks is stopped."""

import re
from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st
from regress import Regex, RegressError

from planc_runtime.plan.schemas.schema_validator import Validator
from planc_runtime.plan.values import patterns
from planc_runtime.plan.values.patterns import PatternStopped, python_pattern, schema_pattern

BACKTRACKS, SENTENCE = "^(a|a?a|aa)+$", "a" * 80 + "!"
SEARCHES: dict[str, Callable[[], object]] = {
    "matches": lambda: python_pattern(BACKTRACKS).find(SENTENCE),
    "captures": lambda: python_pattern(BACKTRACKS).captures(SENTENCE),
    "schema": lambda: Validator({"not": {"pattern": BACKTRACKS}}, lenient=False).accepts(SENTENCE),
    "mismatches": lambda: [*Validator({"pattern": BACKTRACKS}, lenient=False).mismatches(SENTENCE)],
}


@pytest.mark.parametrize("search", SEARCHES.values(), ids=SEARCHES)
def test_a_search_that_backtracks_is_stopped_and_remembered(search: Callable[[], object]) -> None:
    with patterns.limited(lambda spent: 0.01):
        with pytest.raises(PatternStopped, match="81 characters"):
            search()
        with pytest.raises(PatternStopped):
            patterns.require_none_stopped()
    patterns.require_none_stopped()


@pytest.mark.parametrize("pattern", ["a{e}", "a{i,s}", "a{2}", "a{,1}b", r"\N{DIGIT ONE}", r"\{e"])
@pytest.mark.parametrize("text", ["a{e}", "a{i,s}", "aa", "b", "x1"])
def test_braces_mean_what_they_do_in_python(pattern: str, text: str) -> None:
    expected = re.search(pattern, text)
    assert python_pattern(pattern).find(text) == (expected and expected.start())


ATOMS = r"""
    a b . \d \D \w \W \s \S \. \- \n \x41 \u00e9 \cJ [a-c] [^a] [\w-.] [^\W_] [\s\S] [\D\s] [^] []
    [[] [\b] [a-] [+--] (a|b) (?:ab) (a)?\1 (?<n>b)\k<n> é { \/
""".split()  # noqa: SIM905
PARTS = st.sampled_from([r"^", r"$", r"\b", r"\B", "(?=a)", "(?<!b)", "|"]) | st.builds(
    str.__add__, st.sampled_from(ATOMS), st.sampled_from(["", "", "*", "+?", "?", "{2}", "{1,}"])
)


@given(st.lists(PARTS, max_size=4).map("".join), st.lists(st.text("abAé٣1_ .-,[{/\n\r\b\xa0")))
def test_a_schema_pattern_matches_as_in_javascript(pattern: str, texts: list[str]) -> None:
    try:
        reference = Regex(pattern)
    except RegressError:
        return
    found = [schema_pattern(pattern).find(each) is not None for each in texts]
    assert found == [reference.find(each) is not None for each in texts]


@pytest.mark.parametrize("pattern", [r"^\p{L}.$", r"^é\u{1F600}$", r"^[^\P{L}]\ud83d\ude00$"])
def test_a_schema_pattern_knows_unicode(pattern: str) -> None:
    assert [schema_pattern(pattern).find(each) for each in ("é😀", "1😀")] == [0, None]
