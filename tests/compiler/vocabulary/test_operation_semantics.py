"""Tests for the notation of operation semantics and for the checkers' argument order."""

import pytest

from planc_vocabulary.operation_semantics import Meaning, infer_from_names, parse_meaning
from planc_vocabulary.operation_verbs import VERBS, canonical_verb
from planc_vocabulary.parameter_roles import ROLES


@pytest.mark.parametrize("verb", VERBS.values(), ids=str)
def test_every_verb_round_trips(verb: object) -> None:
    meaning = Meaning(verb.name, verb.roles)
    assert parse_meaning(str(meaning)) == meaning
    assert meaning.in_order


def test_a_custom_verb_is_never_in_the_checkers_order() -> None:
    assert not Meaning("book", ("key", "value")).in_order


def test_no_name_belongs_to_two_verbs_or_two_roles() -> None:
    verbs = [name for verb in VERBS.values() for name in verb.names]
    roles = [name for role in ROLES.values() for name in role.names]
    assert len(set(verbs)) == len(verbs)
    assert len(set(roles)) == len(roles)


@pytest.mark.parametrize(
    ("text", "order"),
    [
        ("write(value, key)", (1, 0)),
        ("write(number, key)", (1, 0)),
        ("cas(new, old, key)", (2, 1, 0)),
        ("write(key, value, token)", (0, 1, 2)),
        ("write(token, key, value)", (1, 2, 0)),
        ("book(value, key)", (1, 0)),
        ("read()", ()),
    ],
)
def test_checkers_get_the_key_first(text: str, order: tuple[int, ...]) -> None:
    assert parse_meaning(text).order == order


@pytest.mark.parametrize("text", ["", "write", "write(seat)", "write(key", "write(key,,value)"])
def test_invalid_notation_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="not an operation signature"):
        parse_meaning(text)


def test_semantics_default_to_what_the_names_imply() -> None:
    assert str(infer_from_names("put", ("id", "text"))) == "write(key, value)"
    assert str(infer_from_names("book", ("seat",))) == "book(value)"
    assert canonical_verb("final_read") == "final_read"
