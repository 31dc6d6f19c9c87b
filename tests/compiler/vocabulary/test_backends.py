"""Tests that the table of backends is complete and matches the documentation."""

from pathlib import Path

import pytest

from planc.vocabulary import BACKENDS, FAULTS
from planc.vocabulary.backends import CAPABILITIES, Mode
from planc.vocabulary.backends.reference import FILE, OTHER_FEATURES, render

REFERENCE = Path(__file__).parents[3] / "docs" / "reference" / FILE
MODES = [
    pytest.param(mode, id=f"{name}-{mode.name}")
    for name, backend in BACKENDS.items()
    for mode in backend.modes
]


@pytest.mark.parametrize("mode", MODES)
def test_every_mode_has_an_entry_for_every_capability(mode: Mode) -> None:
    assert set(mode.support) == set(CAPABILITIES)
    assert all(support.means for support in mode.support.values())


def test_every_capability_that_a_fault_needs_is_in_the_table() -> None:
    needed = {word.capability for word in FAULTS.values()} - {"hooks"}

    assert needed | set(OTHER_FEATURES) == set(CAPABILITIES)


def test_every_fault_has_an_effect_counter_or_a_reason() -> None:
    capabilities = {word.capability for word in FAULTS.values()} - {"hooks"}
    counters = {kind: row.effect for kind, row in FAULTS.items() if row.effect}

    assert set(counters) == capabilities
    assert all(counter.counted or counter.caveat for counter in counters.values())


def test_the_documentation_shows_the_table() -> None:
    command = "python -m planc.vocabulary.backends.reference docs/reference"

    assert REFERENCE.read_text("utf-8") == render(), command
