"""Tests that every property and measure declares its controls, and that each is implemented."""

from pathlib import Path

import pytest

from planc.vocabulary.expectations import HISTORY_PROPERTIES, NO_LOST_WRITES
from planc_runtime.mutate.defects.registry import DEFECTS
from planc_vocabulary.controls.argument_parser import ControlSettings, parse_control
from planc_vocabulary.controls.catalog import CONTROLS
from planc_vocabulary.controls.controls_by_property import (
    CROSS_SERVICE_CONTROLS,
    FLOW_CONTROL,
    INVARIANT_CONTROLS,
    PROPERTY_CONTROLS,
    RETRY_CONTROL,
)
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.operation_verbs import VERBS

DOCS = Path(__file__).parents[3] / "docs"
MANUAL = (DOCS / "reference/defects.md").read_text() + (DOCS / "internals/controls.md").read_text()

MEASURE_CONTROLS = {name: row.controls for name, row in MEASURES.items()}


def controls_of(measure):
    return {*measure.raised_by, *measure.lowered_by, *measure.regressed_by}


def test_every_property_declares_a_control():
    declared = {name for name, controls in PROPERTY_CONTROLS.items() if controls}

    assert declared == {*HISTORY_PROPERTIES, NO_LOST_WRITES}


def test_every_measure_declares_a_control_or_why_it_has_none():
    for name, measure in MEASURE_CONTROLS.items():
        assert bool(controls_of(measure)) != bool(measure.exempt), name


def test_the_declared_controls_are_exactly_the_implemented_ones():
    declared = set().union(
        *PROPERTY_CONTROLS.values(),
        *CROSS_SERVICE_CONTROLS.values(),
        {RETRY_CONTROL, FLOW_CONTROL, *INVARIANT_CONTROLS.values()},
        *map(controls_of, MEASURE_CONTROLS.values()),
    )

    assert declared == CONTROLS.keys() == DEFECTS.keys()
    assert set().union(*(control.verbs for control in CONTROLS.values())) <= VERBS.keys()


def test_the_manual_has_the_controls_of_every_property():
    rows = [line.split("|")[1:3] for line in MANUAL.splitlines() if line.startswith("| `")]
    documented = {
        word: set(controls.split("`")[1::2])
        for words, controls in rows
        for word in words.replace("no acknowledged write is lost", NO_LOST_WRITES).split("`")[1::2]
    }

    assert CONTROLS.keys() <= documented.keys()
    for name, controls in PROPERTY_CONTROLS.items():
        assert documented.get(name) == set(controls), name


@pytest.mark.parametrize(
    "settings",
    [
        ControlSettings("stale-reads"),
        ControlSettings("late-responses", delay=0.0125, share=0.005),
        ControlSettings("slowdown", delay=7200, onset="mark"),
        ControlSettings("no-recovery", fault=3),
        ControlSettings("dropped-writes", when="overlap", operations=frozenset({"shop.pay"})),
        ControlSettings("error-responses", lines=frozenset()),
        ControlSettings("false-successes", load=False, lines=frozenset({7, 12})),
    ],
    ids=str,
)
def test_the_settings_in_a_replay_command_are_those_of_the_run(settings):
    assert parse_control(str(settings)) == settings


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("stale", "there is no control `stale`"),
        ("lost-data:delay=1s", "has no setting `delay`; it has none"),
        ("dropped-writes:when=restart", "must be overlap or retry or sometimes, not `restart`"),
        ("late-responses:delay=soon", "must be a duration such as 500ms, not `soon`"),
        ("late-responses:share=0%", "must be above 0%"),
        ("no-recovery:fault=0", "the number of a fault, from 1"),
    ],
)
def test_a_wrong_control_is_explained(text, message):
    with pytest.raises(ValueError, match=message):
        parse_control(text)
