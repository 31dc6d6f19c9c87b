"""The table of backends is whole, and the documentation shows it."""

from __future__ import annotations

from pathlib import Path

import pytest

from planc.vocabulary import BACKENDS, FAULTS
from planc.vocabulary.backends import CAPABILITIES, Mode
from planc.vocabulary.backends.effect_counters import EFFECT_COUNTERS
from planc.vocabulary.backends.reference import FILE, OTHER_FEATURES, render

REFERENCE = Path(__file__).parents[2] / "docs" / "reference" / FILE
RUNGS = [
    pytest.param(rung, id=f"{name}-{rung.name}")
    for name, backend in BACKENDS.items()
    for rung in backend.modes
]


@pytest.mark.parametrize("rung", RUNGS)
def test_every_rung_has_an_entry_for_every_ability(rung: Mode) -> None:
    assert set(rung.support) == set(CAPABILITIES)
    assert all(way.means for way in rung.support.values())


def test_every_ability_that_a_fault_needs_is_in_the_table() -> None:
    needed = {word.capability for word in FAULTS.values()} - {"hooks"}

    assert needed | set(OTHER_FEATURES) == set(CAPABILITIES)


def test_of_every_fault_it_is_said_how_a_system_is_seen_to_meet_it() -> None:
    troubles = {word.capability for word in FAULTS.values()} - {"hooks"}

    assert set(EFFECT_COUNTERS) == troubles
    assert all(sign.counted or sign.caveat for sign in EFFECT_COUNTERS.values())


def test_the_documentation_shows_the_table() -> None:
    command = "python -m planc.vocabulary.backends.reference docs/reference"

    assert REFERENCE.read_text("utf-8") == render(), command
