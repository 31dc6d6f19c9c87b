"""The automata agree with the engine of a run, and find every combination of matches."""

import itertools
import re
from random import Random

import pytest

from planc.tools.diff.conditions.pattern_automata import has_automaton, matches, witnesses
from planc_runtime.plan.values.patterns import python_pattern

ATOMS = ("a", "b", "A", ".", "[^a]", r"\d", r"\s", "\n", "^", "$", r"\A", r"\Z")
TEXTS = ["".join(e) for size in range(5) for e in itertools.product("abA7\n", repeat=size)]


def expression(rng, depth=3):
    if depth == 0 or rng.random() < 0.2:
        return rng.choice(ATOMS)
    one, other = expression(rng, depth - 1), expression(rng, depth - 1)
    repeated = f"(?:{one}){rng.choice(('*', '+', '?', '{2}', '{1,2}', '*?'))}"
    return rng.choice((one + other, one + other, f"({one}|{other})", f"(?i:{one})", repeated))


def pattern(rng):
    return expression(rng), rng.choice((0, 0, 0, re.MULTILINE, re.DOTALL))


def combination(patterns, text):
    return tuple(re.search(each, text, flags) is not None for each, flags in patterns)


def test_the_witnesses_have_every_combination_of_matches():
    rng = Random(1)
    for _ in range(60):
        patterns = pattern(rng), pattern(rng)
        found = witnesses(patterns)
        covered = {combination(patterns, each) for each in found}
        assert len(covered) == len(found), patterns
        assert {combination(patterns, each) for each in TEXTS} <= covered, patterns
        for text in (*found, *rng.sample(TEXTS, 40)):
            assert tuple(matches(each, text) for each in patterns) == combination(patterns, text)


@pytest.mark.parametrize(
    "text", [r"(a)\1", "a(?=b)", r"\bok", "a++", "[[:alpha:]]", "a{9999}", "(?a:a)"]
)
def test_a_pattern_without_an_automaton_gives_no_witnesses(text):
    assert not has_automaton((text, 0))
    assert witnesses([(text, 0), ("a", 0)]) is None


def test_the_flags_and_unicode_decide_what_a_class_has():
    assert witnesses([(r"^\d$", 0), ("^[0-9]$", 0)]) == ["", "0", "\N{ARABIC-INDIC DIGIT ZERO}"]
    assert matches(("k", re.IGNORECASE), "\N{KELVIN SIGN}")


@pytest.mark.parametrize("flags", ["", "(?i)", "(?a)", "(?ai)", "(?s)"])
def test_a_class_has_the_characters_that_it_has_in_a_run(flags):
    # `re` and `regex` disagree on a combining mark, a separator, a superscript and the dotless i.
    characters = "aAiIk7_ \n\x1c\u0301\u00b2\u0130\u0131\u0660\u212a"
    for part in (r"\w", r"\W", r"\s", r"[^\S]", r"\d", "[h-l]", "[^h-l_]", "i", "[^k]", "."):
        text = flags + part
        accepted = [each for each in characters if python_pattern(text).find(each) is not None]
        assert [each for each in characters if matches((text, 0), each)] == accepted, text


def test_a_search_with_too_many_states_is_given_up():
    assert witnesses([("a.{20}$", 0), ("b", 0)]) is None
