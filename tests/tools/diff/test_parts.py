"""The diff looks through titled parts, and into the clean-up."""

import pytest

from .test_names_and_blocks import COUNT, READ, unproven

FIRST = f"let limit = 5; expect {COUNT} < limit"
BODY = (
    f'{READ}; steps "one" {{ {FIRST} }}; steps "two" {{ let limit = 7; expect {COUNT} < limit }}; '
    'after scenario { call api.write("a", a) }'
)


@pytest.mark.parametrize(
    ("old", "new", "is_stopped"),
    [
        ("limit = 5", "limit = 6", True),
        ("limit = 7", "limit = 8", True),
        (f'steps "one" {{ {FIRST} }}', "", True),
        ('write("a", a)', 'write("b", a)', True),
        ('"one"', '"first"', False),
        (f'steps "one" {{ {FIRST} }}', FIRST.replace("limit", "most"), False),
        ("limit", "most", False),
    ],
)
def test_an_edit(tmp_path, old, new, is_stopped):
    assert bool(unproven(tmp_path, BODY, old, new)) is is_stopped


MEASURE = "run load for 1s; expect availability >= 95%"


@pytest.mark.parametrize(
    ("old", "new"),
    [(MEASURE, f'steps "b" {{ {MEASURE} }}'), (f'steps "b" {{ {MEASURE} }}', MEASURE)],
)
def test_a_title_changes_the_runs_that_a_measure_covers(tmp_path, old, new):
    assert unproven(tmp_path, f"run load for 9s; {old}", old, new)
