"""The wording check finds terms in prose and identifiers, and allows only whole stored keys."""

import pytest

from .check import findings


@pytest.mark.parametrize(
    "text", ["It is told.", "class WardenClient:", "on_trouble = 1", "took\n  hold", '"a trouble"']
)
def test_a_term_is_found(text):
    assert [line for line, _, _ in findings(f"first line\n{text}")] == [2]


@pytest.mark.parametrize("text", ["troubleshooting", "a finding", 'event["trouble"]', "capability"])
def test_standard_terms_and_stored_keys_are_allowed(text):
    assert list(findings(text)) == []


def test_a_local_term_is_allowed_in_examples():
    assert [*findings("own_seat", "runtime/planc_runtime/engine/run.py")] == [
        (1, "seat", "tenancy")
    ]
    assert [*findings("own_seat", "plans/theatre.plan")] == []
